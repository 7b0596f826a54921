import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import java.util.concurrent.CompletableFuture;

/** Lists ConfigMaps, creates one, and prints its name as a watch reports it. */
public class ListAndWatch {
  public static void main(String[] args) throws Exception {
    try (var client = new KubernetesClientBuilder().build()) {
      var configMaps = client.configMaps().inNamespace("default");
      var version = configMaps.list().getMetadata().getResourceVersion();
      var wanted = new ConfigMapBuilder().withNewMetadata().withGenerateName("java-").endMetadata().build();
      var name = configMaps.resource(wanted).create().getMetadata().getName();
      var event = new CompletableFuture<Watcher.Action>();
      configMaps.withResourceVersion(version).watch(new Watcher<ConfigMap>() {
        @Override
        public void eventReceived(Action action, ConfigMap configMap) {
          if (configMap.getMetadata().getName().equals(name)) {
            event.complete(action);
          }
        }

        @Override
        public void onClose(WatcherException cause) {
          event.completeExceptionally(cause);
        }
      });
      System.out.println(event.get() + " " + name);
    }
  }
}
