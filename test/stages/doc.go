// Package stages tests how hack/stages.sh runs and resumes the stages of make test-all and make faults.
package stages
