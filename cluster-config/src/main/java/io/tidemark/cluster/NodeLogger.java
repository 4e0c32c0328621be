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
 * Akka's logger for SLF4J, for {@code akka.loggers}. It logs two kinds of warning at DEBUG, because
 * an orderly stop causes them:
 *
 * <ul>
 *   <li>A connection to another node was closed or refused. The cluster and the controller still
 *       report a missing node.
 *   <li>Nobody confirms this node's exit, and all other members are leaving too.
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
