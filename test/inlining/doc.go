// Package inlining gives generated Pipelines to Tekton's own code twice, with their Tasks by reference and as pkg/runs
// inlines them, and compares what the steps get. It is separate from pkg/runs because Tekton's reconcilers import
// several cloud SDKs, which take long to compile.
package inlining
