// Package stages tests how hack/stages.sh runs the stages of the test tiers and of make faults.
package stages
