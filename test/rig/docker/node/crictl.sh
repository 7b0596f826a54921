#!/bin/sh
# kind export logs needs crictl images. When crictl inspecti fails, kind load takes the image for missing.
[ "$1" = images ] && exec ctr --namespace k8s.io images list
