// Package stages tests hack/stages.sh and hack/records.sh, which run the stages of a test tier.
package stages
