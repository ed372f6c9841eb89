import org.apache.zookeeper.server.quorum.CommitProcessor;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;

/**
 * Runs a member of a ZooKeeper ensemble, and works around ZOOKEEPER-4537 in Debian's ZooKeeper 3.8.0.
 *
 * <p>That release can miss the wake-up for a commit, and then leaves a write unanswered until another request arrives. A test with
 * one client would wait until its session expires. Waking the commit thread makes it look at its queues again and has no other effect.
 */
public class WakingQuorumPeer {
  private static final int INTERVAL_MS = 50;

  public static void main(String[] arguments) {
    Thread waker = new Thread(WakingQuorumPeer::wakeForever, "waker");
    waker.setDaemon(true);
    waker.start();
    QuorumPeerMain.main(arguments);
  }

  private static void wakeForever() {
    try {
      while (true) {
        Thread.sleep(INTERVAL_MS);
        // Every election starts a new commit thread.
        Thread[] threads = new Thread[2 * Thread.activeCount()];
        Thread.enumerate(threads);
        for (Thread thread : threads) {
          if (thread instanceof CommitProcessor) {
            synchronized (thread) {
              thread.notifyAll();
            }
          }
        }
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }
}
