# Add this to ~/.config/cluster-api/clusterctl.yaml too, if the images are in a mirror.
images:
  infrastructure-guestcluster:
    repository: mirror.example.com/guestcluster # the controller
GUESTCLUSTER_IMAGE_REPOSITORY: mirror.example.com/guestcluster # all Tasks, including those of CI namespaces
