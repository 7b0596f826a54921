// Package admission tests config/policy/admission-policy.yaml. It has an API
// server of its own, because the policy and OLM's roles affect all namespaces.
package admission
