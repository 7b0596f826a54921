# Add this to ~/.config/cluster-api/clusterctl.yaml, with the path of your provider repository.
providers:
- name: guestcluster
  type: InfrastructureProvider
  url: /srv/providers/infrastructure-guestcluster/latest/infrastructure-components.yaml
