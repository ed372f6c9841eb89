import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** Holds a Curator lock until its input ends, and prints each connection state with the id of its session. */
public class Migrant {
    private static long session(CuratorFramework client) {
        try {
            return client.getZookeeperClient().getZooKeeper().getSessionId();
        } catch (Exception error) {
            return 0;
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (CuratorFramework client =
                CuratorFrameworkFactory.newClient(arguments[0], 300000, 120000, new RetryNTimes(5, 100))) {
            client.getConnectionStateListenable().addListener(
                (source, state) -> System.out.println(state + " " + session(source)));
            client.start();
            InterProcessMutex lock = new InterProcessMutex(client, arguments[1]);
            lock.acquire();
            System.out.println("holds " + session(client));
            System.in.readAllBytes();
            lock.release();
        }
    }
}
