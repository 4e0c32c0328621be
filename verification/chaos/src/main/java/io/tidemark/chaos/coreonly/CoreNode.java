package io.tidemark.chaos.coreonly;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.cluster.Tidemark;
import java.io.File;
import java.io.IOException;

/**
 * The smallest application that embeds a node. The chaos test runs it instead of {@code tidemark
 * node}, which needs several optional modules. It is configured by {@code core-node.conf} and
 * system properties, and ignores its arguments.
 *
 * <p>It reports its progress by creating empty files, whose names contain its process ID so that
 * the test cannot mistake an earlier process's file for this one's.
 */
public final class CoreNode {
  /** The system property that names the directory for those files. */
  static final String DIRECTORY_PROPERTY = "chaos.directory";

  /** The prefix of the file that shows that the JVM and the actor system have started. */
  static final String STARTED = "started-";

  /** The prefix of the file that shows that the node has become ready. */
  static final String READY = "ready-";

  private CoreNode() {}

  public static void main(String[] args) throws IOException {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "tidemark");
    Tidemark node = Tidemark.get(system);
    node.whenFailed().thenRun(node::stop);
    node.joinCluster(system::terminate);
    report(STARTED);
    node.whenReady().toCompletableFuture().join();
    report(READY);
  }

  /** Creates a file without a {@code FileChannel}, to which the injected disk faults apply. */
  private static void report(String prefix) throws IOException {
    new File(System.getProperty(DIRECTORY_PROPERTY), prefix + ProcessHandle.current().pid())
        .createNewFile();
  }
}
