package scc

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"gomodules.xyz/jsonpatch/v2"
	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// Webhook is the mutating admission webhook for new and updated pods.
type Webhook struct{ Client kubernetes.Interface }

func (h Webhook) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "expected an AdmissionReview", http.StatusBadRequest)
		return
	}
	response := &admissionv1.AdmissionResponse{UID: review.Request.UID}
	if patch, err := h.patch(r.Context(), review.Request); err != nil {
		response.Result = &metav1.Status{Message: err.Error(), Code: http.StatusForbidden, Reason: metav1.StatusReasonForbidden}
	} else {
		response.Allowed, response.Patch, response.PatchType = true, patch, new(admissionv1.PatchTypeJSONPatch)
	}
	review.Request, review.Response = nil, response
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(review)
}

func (h Webhook) patch(ctx context.Context, request *admissionv1.AdmissionRequest) ([]byte, error) {
	pod := &corev1.Pod{}
	if err := json.Unmarshal(request.Object.Raw, pod); err != nil {
		return nil, fmt.Errorf("decode the pod: %w", err)
	}
	if request.Operation == admissionv1.Update {
		old := &corev1.Pod{}
		err := json.Unmarshal(request.OldObject.Raw, old)
		if err != nil {
			return nil, fmt.Errorf("decode the old pod: %w", err)
		}
		if skipsUpdate(old, pod) {
			return []byte("[]"), nil
		}
	}
	namespace, err := h.Client.CoreV1().Namespaces().Get(ctx, pod.Namespace, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read the pod's namespace: %w", err)
	}
	usable := func(name string) (bool, error) { return h.usable(ctx, name, pod, request.UserInfo) }
	pod, err = admit(constraintsFor(namespace.Labels[modeLabel]), pod, request.Operation, usable)
	if err != nil {
		return nil, err
	}
	patch := []jsonpatch.Operation{jsonpatch.NewOperation("add", "/metadata/annotations", pod.Annotations)}
	if request.Operation == admissionv1.Update {
		return json.Marshal(patch)
	}
	patch = append(patch, jsonpatch.NewOperation("add", "/spec/securityContext", pod.Spec.SecurityContext))
	for field, list := range map[string][]corev1.Container{"initContainers": pod.Spec.InitContainers, "containers": pod.Spec.Containers} {
		for i, container := range list {
			patch = append(patch, jsonpatch.NewOperation("add", fmt.Sprintf("/spec/%s/%d/securityContext", field, i), container.SecurityContext))
		}
	}
	return json.Marshal(patch)
}

// usable reports whether the pod's ServiceAccount or the caller may use an SCC
// (sccadmission/scc_authz_check.go, allowedForType).
func (h Webhook) usable(ctx context.Context, name string, pod *corev1.Pod, caller authenticationv1.UserInfo) (bool, error) {
	account := authenticationv1.UserInfo{
		Username: "system:serviceaccount:" + pod.Namespace + ":" + pod.Spec.ServiceAccountName,
		Groups:   []string{"system:serviceaccounts", "system:serviceaccounts:" + pod.Namespace},
	}
	use := &authorizationv1.ResourceAttributes{
		Verb: "use", Group: "security.openshift.io", Resource: "securitycontextconstraints", Name: name, Namespace: pod.Namespace,
	}
	for _, user := range []authenticationv1.UserInfo{account, caller} {
		review, err := h.Client.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{User: user.Username, Groups: user.Groups, ResourceAttributes: use},
		}, metav1.CreateOptions{})
		if err != nil {
			return false, fmt.Errorf("authorize %s for SCC %s: %w", user.Username, name, err)
		}
		if review.Status.Allowed {
			return true, nil
		}
	}
	return false, nil
}
