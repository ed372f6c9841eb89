import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/**
 * Holds a LeaderLatch and an ephemeral znode, and prints "ready". After a line on standard input it sends three requests that
 * the server refuses (writes, or watches if the line says so), and prints their codes and what became of its session.
 */
public class Refused {
    interface Call {
        void run() throws Exception;
    }

    static int codeOf(Call call) throws Exception {
        try {
            call.run();
            return 0;
        } catch (KeeperException error) {
            return error.code().intValue();
        }
    }

    public static void main(String[] arguments) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], 40000, 30000, new RetryNTimes(2, 50));
        List<ConnectionState> states = new CopyOnWriteArrayList<>();
        client.getConnectionStateListenable().addListener((ignored, state) -> states.add(state));
        client.start();
        LeaderLatch latch = new LeaderLatch(client, "/latch");
        latch.start();
        latch.await();
        client.create().withMode(CreateMode.EPHEMERAL).forPath("/curator");
        System.out.println("ready");

        boolean watches = new BufferedReader(new InputStreamReader(System.in)).readLine().equals("watches");
        byte[] data = new byte[300000];
        String path = "/" + "w".repeat(300000);
        CompletableFuture<Integer> background = new CompletableFuture<>();
        int plain;
        int third;
        if (watches) {
            // The limit is per connection: 64 MiB of paths.
            plain = 0;
            for (int count = 0; count < 400 && plain == 0; count++) {
                String next = path + count;
                plain = codeOf(() -> client.checkExists().watched().forPath(next));
            }
            third = codeOf(() -> client.watchers().add().forPath(path + "more"));
            client.checkExists().watched().inBackground((ignored, event) -> background.complete(event.getResultCode()))
                .forPath(path + "more");
        } else {
            plain = codeOf(() -> client.create().forPath("/refused", data));
            third = codeOf(() -> client.transaction().forOperations(client.transactionOp().create().forPath("/refused", data)));
            client.create().inBackground((ignored, event) -> background.complete(event.getResultCode())).forPath("/refused", data);
        }
        int code = background.get(60, TimeUnit.SECONDS);
        long session = client.getZookeeperClient().getZooKeeper().getSessionId();
        var stat = client.checkExists().forPath("/curator");
        boolean isOwner = stat != null && stat.getEphemeralOwner() == session;
        System.out.printf("%d %d %d owner=%b leader=%b %s%n", plain, third, code, isOwner, latch.hasLeadership(), states);
        System.out.flush();
        Runtime.getRuntime().halt(0);  // A full disk may refuse closeSession.
    }
}
