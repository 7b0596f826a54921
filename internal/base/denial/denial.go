// Package denial recognizes requests that the API server refuses until an
// administrator changes a permission, quota, admission policy or webhook.
package denial

import (
	"regexp"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	// RetryInterval is how often a denied request is repeated. No watch reports the end of a denial.
	RetryInterval = 5 * time.Second
	// StepEvent is the reason of the Event that a step records on its pod for a denied write.
	StepEvent = "StepRequestRefused"

	maxMessage = 900
)

var (
	// Webhooks and policies choose their own status code, so only the text identifies them.
	// See k8s.io/apiserver: ToStatusErr, ErrCallingWebhook and the policy dispatcher.
	admission = regexp.MustCompile(`denied (the )?request|failed calling webhook|(exceeded|failed|status unknown for) quota|violates PodSecurity|security context constraint`)
	// variable matches ports, addresses, times and request IDs.
	variable = regexp.MustCompile(`[0-9a-f-]*[0-9][0-9a-f-]*`)
)

// Is says whether err, or any error that it wraps or joins, is a denial.
func Is(err error) bool {
	switch e := err.(type) {
	case *apierrors.StatusError:
		// A patch with a UID precondition is Invalid when the object was recreated.
		invalid := apierrors.IsInvalid(e) && !strings.Contains(e.Error(), "metadata.uid")
		return invalid || apierrors.IsForbidden(e) || apierrors.IsBadRequest(e) || ByAdmission(e.Error())
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), Is)
	case interface{ Unwrap() error }:
		return Is(e.Unwrap())
	}
	return false
}

// ByAdmission says whether a text quotes a quota, policy or webhook, as opposed to RBAC or validation.
func ByAdmission(text string) bool { return admission.MatchString(text) }

// ByQuota says whether a text quotes a ResourceQuota that has no room for a request.
func ByQuota(text string) bool { return strings.Contains(text, "exceeded quota") }

// BySCC says whether a text quotes OpenShift's refusal of a pod that no security context constraint admits.
func BySCC(text string) bool { return strings.Contains(text, "security context constraint") }

// WebhookUnreachable says whether a text quotes a webhook that gave no answer, as opposed to one that denied a request.
func WebhookUnreachable(text string) bool { return strings.Contains(text, "failed calling webhook") }

// Quoted says whether another controller's message quotes a denial of any kind.
func Quoted(text string) bool { return ByAdmission(text) || strings.Contains(text, " is forbidden: ") }

// Message returns the redacted text of err for a condition. It keeps a current message that
// differs only in numbers: each status write triggers the next attempt, so that would loop.
func Message(err error, current []metav1.Condition) string {
	text := v1alpha1.Truncate(strings.ReplaceAll(redact.Text(err.Error()), "\n", "; "), maxMessage)
	for _, c := range current {
		if Similar(c.Message, text) {
			return c.Message
		}
	}
	return text
}

// Similar says whether two messages differ at most in numbers.
func Similar(a, b string) bool {
	return variable.ReplaceAllString(a, "0") == variable.ReplaceAllString(b, "0")
}
