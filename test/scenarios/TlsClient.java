import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/** Arguments: trust store, password, then pairs of server and key store. Prints the x509 ACL that each pair gets. */
public class TlsClient {
  public static void main(String[] words) throws Exception {
    for (int at = 2; at < words.length; at += 2) {
      ZKClientConfig config = new ZKClientConfig();
      config.setProperty("zookeeper.client.secure", "true");
      config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
      config.setProperty("zookeeper.ssl.enabledProtocols", at % 4 == 2 ? "TLSv1.2" : "TLSv1.3");
      config.setProperty("zookeeper.ssl.protocol", "TLSv1.3");
      config.setProperty("zookeeper.ssl.ciphersuites", "TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
      config.setProperty("zookeeper.ssl.trustStore.location", words[0]);
      config.setProperty("zookeeper.ssl.trustStore.password", words[1]);
      config.setProperty("zookeeper.ssl.keyStore.location", words[at + 1]);
      config.setProperty("zookeeper.ssl.keyStore.password", words[1]);
      CountDownLatch changed = new CountDownLatch(1);
      ZooKeeper client = new ZooKeeper(words[at], 40000, event -> {
        if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
          changed.countDown();
        }
      }, config);
      String path = client.create("/java-", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
      byte[] large = new byte[500_000];
      new java.util.Random(at).nextBytes(large);
      client.getData(path, true, null);
      client.setData(path, large, -1);
      if (!changed.await(60, TimeUnit.SECONDS) || !Arrays.equals(client.getData(path, false, null), large)) {
        throw new AssertionError("no event, or other data");
      }
      var id = client.getACL(path, null).get(0).getId();
      var subject = ((java.security.cert.X509Certificate) firstCertificate(words[at + 1], words[1]))
          .getSubjectX500Principal().getName();
      System.out.println("acl " + id.getScheme() + " " + id.getId() + " is " + subject);
    }
    System.exit(0);
  }

  private static java.security.cert.Certificate firstCertificate(String path, String password) throws Exception {
    var store = java.security.KeyStore.getInstance(new java.io.File(path), password.toCharArray());
    return store.getCertificate(store.aliases().nextElement());
  }
}
