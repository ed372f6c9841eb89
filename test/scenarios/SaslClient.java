// Logs in once for each pair of arguments, a JAAS section and a server, and prints the identity or the failure.

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

public class SaslClient {
  public static void main(String[] arguments) throws Exception {
    for (int i = 0; i < arguments.length; i += 2) {
      ZKClientConfig config = new ZKClientConfig();
      config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, arguments[i]);
      config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, "zookeeper/localhost");
      CompletableFuture<KeeperState> outcome = new CompletableFuture<>();
      ZooKeeper client = new ZooKeeper(arguments[i + 1], 40000, event -> {
        if (event.getState() == KeeperState.SaslAuthenticated || event.getState() == KeeperState.AuthFailed) {
          outcome.complete(event.getState());
        }
      }, config);
      String said = outcome.get(60, TimeUnit.SECONDS).toString();
      if (outcome.get() == KeeperState.SaslAuthenticated) {
        String path = client.create("/java", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
        said = client.getACL(path, null).get(0).getId().getId();
      }
      System.out.println("login " + said);
      client.close();
    }
    System.exit(0);
  }
}
