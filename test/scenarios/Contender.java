import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.RetryNTimes;

/** Curator's recipes on demand. For an input line "KIND PATH" it acquires, says so, and releases at the next line. */
public class Contender {
    private static AutoCloseable hold(InterProcessLock lock) throws Exception {
        lock.acquire();
        return lock::release;
    }

    private static AutoCloseable acquire(CuratorFramework client, String kind, String path) throws Exception {
        switch (kind) {
            case "mutex":
                return hold(new InterProcessMutex(client, path));
            case "writer":
                return hold(new InterProcessReadWriteLock(client, path).writeLock());
            case "semaphore":
                return new InterProcessSemaphoreV2(client, path, 1).acquire();
            default:
                LeaderLatch latch = new LeaderLatch(client, path, "curator");
                latch.start();
                latch.await();
                return latch;
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryNTimes(5, 100))) {
            client.start();
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] words = line.split(" ");
                try (AutoCloseable held = acquire(client, words[0], words[1])) {
                    System.out.println("holds " + words[1]);
                    input.readLine();
                }
            }
        }
    }
}
