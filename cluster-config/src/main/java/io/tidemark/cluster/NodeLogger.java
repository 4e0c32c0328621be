package io.tidemark.cluster;

import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.event.Logging;
import akka.event.slf4j.Slf4jLogger;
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
 * </ul>
 */
public final class NodeLogger extends Slf4jLogger {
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
    if (message.contains(" Cluster not in use ")) {
      return true;
    }
    return (message.startsWith("Coordinated shutdown phase [cluster-exiting] timed out")
            || message.startsWith(ReplicaShards.KEY.name() + ": Graceful shutdown"))
        && othersAreLeaving();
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
