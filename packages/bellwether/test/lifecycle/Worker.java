import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Apache's client as a worker: see workers.ts. Arguments: pairs of servers and journal file. */
public class Worker {
  private final String servers;
  private final PrintStream journal;
  private final Semaphore events = new Semaphore(0);
  private int writes = 0;

  Worker(String servers, String file) throws Exception {
    this.servers = servers;
    this.journal = new PrintStream(new FileOutputStream(file, true), true);
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    for (int i = 0; i < args.length; i += 2) new Thread(new Worker(args[i], args[i + 1])::run).start();
  }

  void run() {
    for (;;) {
      try (ZooKeeper zk = new ZooKeeper(servers, 40_000, event -> events.release())) {
        for (;;) holdOnce(zk);
      } catch (KeeperException.SessionExpiredException e) {
        journal.print("expired\n");
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** The lock's znode is named as kazoo names its own, so that all three clients share the lock. */
  void holdOnce(ZooKeeper zk) throws Exception {
    String prefix = UUID.randomUUID().toString().replace("-", "") + "__lock__";
    String lock = retried(() -> acquire(zk, prefix));
    long acquired = System.nanoTime();
    Thread.sleep(10);
    String name = "java-" + writes++;
    long sent = System.nanoTime();
    try {
      zk.multi(List.of(
          Op.check(lock, -1),
          Op.create("/writes/" + name, new byte[100], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT)));
      journal.print(name + " " + acquired + " " + sent + " " + System.nanoTime() + "\n");
    } catch (KeeperException.ConnectionLossException e) {
      // The outcome is unknown, so it is not recorded.
    }
    retried(() -> {
      if (zk.exists(lock, false) != null) zk.delete(lock, -1);
      return lock;
    });
  }

  String acquire(ZooKeeper zk, String prefix) throws Exception {
    for (;;) {
      zk.sync("/lock", (code, path, context) -> {}, null);
      List<String> queue = zk.getChildren("/lock", true);
      queue.sort(Comparator.comparing(name -> name.substring(name.length() - 10)));
      if (queue.stream().noneMatch(name -> name.startsWith(prefix))) {
        zk.create("/lock/" + prefix, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
      } else if (queue.get(0).startsWith(prefix)) {
        return "/lock/" + queue.get(0);
      } else {
        events.tryAcquire(1, TimeUnit.SECONDS);
        events.drainPermits();
      }
    }
  }

  interface Attempt {
    String run() throws Exception;
  }

  static String retried(Attempt attempt) throws Exception {
    for (;;) {
      try {
        return attempt.run();
      } catch (KeeperException.ConnectionLossException | KeeperException.NoNodeException e) {
        Thread.sleep(50);
      }
    }
  }
}
