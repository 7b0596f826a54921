// Lists ConfigMaps, creates one, and prints its name as a watch reports it.
import { createRequire } from 'node:module';

// Only require searches NODE_PATH, which names the folder with the client.
const k8s = createRequire(import.meta.url)('@kubernetes/client-node');

const config = new k8s.KubeConfig();
config.loadFromDefault();
const api = config.makeApiClient(k8s.CoreV1Api);
const namespace = 'default';
const listed = await api.listNamespacedConfigMap({ namespace });
const created = await api.createNamespacedConfigMap({ namespace, body: { metadata: { generateName: 'node-' } } });
await new k8s.Watch(config).watch(
  `/api/v1/namespaces/${namespace}/configmaps`,
  { resourceVersion: listed.metadata.resourceVersion },
  (type, configMap) => {
    if (configMap.metadata.name === created.metadata.name) {
      console.log(type, configMap.metadata.name);
      process.exit(0);
    }
  },
  (error) => {
    console.error('the watch has ended:', error);
    process.exit(1);
  },
);
