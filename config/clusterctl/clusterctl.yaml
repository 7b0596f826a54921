# Add this to ~/.config/cluster-api/clusterctl.yaml, with the path of your provider repository.
providers:
- name: guestcluster
  type: InfrastructureProvider
  url: /srv/providers/infrastructure-guestcluster/latest/infrastructure-components.yaml
# A mirror needs both settings: the first is for the controller, the second for the Tasks.
# images: {infrastructure-guestcluster: {repository: mirror.example.com/guestcluster}}
# GUESTCLUSTER_IMAGE_REPOSITORY: mirror.example.com/guestcluster
