import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** Two clients of Curator, each at its own gateway, share a mutex, a leader latch and a cache. */
public class Recipes {
  static CuratorFramework connect(String address) {
    CuratorFramework client = CuratorFrameworkFactory.newClient(address, new RetryNTimes(3, 100));
    client.start();
    return client;
  }

  public static void main(String[] addresses) throws Exception {
    CuratorFramework a = connect(addresses[0]), b = connect(addresses[1]);
    InterProcessMutex ours = new InterProcessMutex(a, "/locks/job"), theirs = new InterProcessMutex(b, "/locks/job");
    ours.acquire();
    boolean whileHeld = theirs.acquire(500, TimeUnit.MILLISECONDS);
    ours.release();
    theirs.acquire();
    System.out.println("mutex " + List.of(whileHeld, theirs.isOwnedByCurrentThread()));

    LeaderLatch first = new LeaderLatch(a, "/leader", "a"), second = new LeaderLatch(b, "/leader", "b");
    first.start();
    first.await();
    second.start();
    boolean besideFirst = second.await(500, TimeUnit.MILLISECONDS);
    CuratorCache cache = CuratorCache.build(b, "/config");
    cache.start();
    a.create().creatingParentsIfNeeded().forPath("/config/deep/key", "cached".getBytes());
    a.close();
    second.await();
    System.out.println("latch " + List.of(besideFirst, second.getLeader().getId()));
    while (cache.get("/config/deep/key").isEmpty()) Thread.sleep(50);
    System.out.println(new String(cache.get("/config/deep/key").get().getData()));
    System.exit(0);
  }
}
