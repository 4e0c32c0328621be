package io.tidemark.cluster.internal.node;

import akka.actor.CoordinatedShutdown;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.event.Logging;
import akka.event.slf4j.Slf4jLogger;
import io.tidemark.cluster.internal.replica.ReplicaSharding;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Replaces Akka's {@code Slf4jLogger}. It lowers these warnings to DEBUG, because they are
 * expected:
 *
 * <ul>
 *   <li>A connection to another node was closed or refused. Other log lines still report a node
 *       that is down.
 *   <li>A step of the shutdown timed out while no other member is up.
 *   <li>A client's actor system is not a member of the cluster.
 *   <li>A node that has ended did not confirm its last messages.
 *   <li>This node ends, and quarantines another one that did not confirm its last system messages.
 *       Nodes that stop at the same time do that.
 *   <li>Another node calls this one by a wrong address, and that was logged less than a minute ago.
 * </ul>
 */
public final class NodeLogger extends Slf4jLogger {
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long wrongAddressLoggedAt = System.nanoTime() - QUIET_NANOS;

  @Override
  public Logger log() {
    return LoggerFactory.getLogger(Slf4jLogger.class);
  }

  @Override
  public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object event) {
    super.aroundReceive(
        receive,
        event instanceof Logging.Warning it && isExpected(String.valueOf(it.message()))
            ? new Logging.Debug(it.logSource(), it.logClass(), it.message())
            : event);
  }

  private boolean isExpected(String message) {
    if (message.startsWith("[outbound connection to ")) {
      return message.contains("StreamTcpException");
    }
    if (message.startsWith("Dropping Handshake Request")) {
      long now = System.nanoTime();
      boolean isRepeated = now - wrongAddressLoggedAt < QUIET_NANOS;
      wrongAddressLoggedAt = isRepeated ? wrongAddressLoggedAt : now;
      return isRepeated;
    }
    if (message.contains(" is irrecoverably failed. ")) {
      // Akka gives these reasons whenever its stream to that node stops, so also at a shutdown.
      return message.endsWith(" pending system messages.") && isShuttingDown();
    }
    if (message.contains(" Cluster not in use ") || message.startsWith("Flush timeout, ")) {
      return true;
    }
    return (message.startsWith("Coordinated shutdown phase [cluster-exiting] timed out")
            || message.startsWith(ReplicaSharding.KEY.name() + ": Graceful shutdown"))
        && othersAreLeaving();
  }

  private boolean isShuttingDown() {
    return CoordinatedShutdown.get(context().system()).getShutdownReason().isPresent();
  }

  private boolean othersAreLeaving() {
    Cluster cluster = Cluster.get(context().system());
    for (Member member : cluster.state().getMembers()) {
      if (member.status().equals(MemberStatus.up()) && !member.equals(cluster.selfMember())) {
        return false;
      }
    }
    return true;
  }
}
