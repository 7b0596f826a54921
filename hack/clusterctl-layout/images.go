package main

import (
	"fmt"
	"regexp"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// clusterctl lists and overrides only the images of Deployments and DaemonSets. Those cannot have
// a variable, because list-images parses them without substitution. All others get this one.
const repositoryVariable = "GUESTCLUSTER_IMAGE_REPOSITORY"

// imageLine matches a line's start, and an image's repository and name, split as clusterctl's overrides split them.
var imageLine = regexp.MustCompile(`(?m)^( *(?:- )?image: ["']?)([\w.:/-]+)/([\w.:@-]+)`)

// withVariable makes the repository of each image a variable, and returns the images.
func withVariable(text string) (_ string, images []string) {
	text = imageLine.ReplaceAllStringFunc(text, func(line string) string {
		m := imageLine.FindStringSubmatch(line)
		images = append(images, m[2]+"/"+m[3])
		return fmt.Sprintf("%s${%s:=%s}/%s", m[1], repositoryVariable, m[2], m[3])
	})
	return text, images
}

const listingHead = `---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: guestcluster-step-images
  namespace: ` + guestcluster.SystemNamespace + `
  labels:
    app.kubernetes.io/part-of: guestcluster
  annotations:
    kubernetes.io/description: Has no pods. It adds the images of the Tasks to clusterctl init list-images.
spec:
  replicas: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: guestcluster-step-images
  template:
    metadata:
      labels:
        app.kubernetes.io/name: guestcluster-step-images
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
`

const listingContainer = `      - name: image-%d
        image: %s
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
`

// listing returns a Deployment that shows images to clusterctl, so that a mirror filled from its list is complete.
func listing(images []string) string {
	if len(images) == 0 {
		return ""
	}
	text := listingHead
	for i, image := range images {
		text += fmt.Sprintf(listingContainer, i, image)
	}
	return text
}
