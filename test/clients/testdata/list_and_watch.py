"""Lists ConfigMaps, creates one, and prints its name as a watch reports it."""

import sys

from kubernetes import client, config, watch

if sys.version_info < (3, 13):
    sys.exit("Python before 3.13 does not verify certificates strictly")

config.load_kube_config()
api = client.CoreV1Api()
listed = api.list_namespaced_config_map("default")
created = api.create_namespaced_config_map("default", {"metadata": {"generateName": "python-"}})
events = watch.Watch().stream(
    api.list_namespaced_config_map, "default", resource_version=listed.metadata.resource_version
)
for event in events:
    if event["object"].metadata.name == created.metadata.name:
        print(event["type"], created.metadata.name)
        break
