package io.tidemark.cluster.internal.node;

import akka.actor.CoordinatedShutdown;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.event.Logging;
import akka.event.slf4j.Slf4jLogger;
import io.tidemark.cluster.internal.replica.ReplicaSharding;
import io.tidemark.internal.text.EscapedException;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.UntrustedText;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Replaces Akka's {@code Slf4jLogger} to log warnings that are normal in a Tidemark cluster at
 * DEBUG level, so that they do not hide real problems.
 *
 * <p>These are warnings about closed or refused connections, about clients that are not cluster
 * members, and about timeouts and unconfirmed messages while nodes shut down. Other log lines still
 * report a node that is down. A warning that a peer uses a wrong address for this node is let
 * through once a minute.
 *
 * <p>It also escapes control characters in Akka's messages, so that text such as a persistence ID
 * cannot forge log lines.
 */
public final class NodeLogger extends Slf4jLogger {
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long wrongAddressLoggedAt = System.nanoTime() - QUIET_NANOS;

  @Override
  public Logger log() {
    return EscapingLogger.of(Slf4jLogger.class);
  }

  @Override
  public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object event) {
    super.aroundReceive(
        receive,
        escape(
            event instanceof Logging.Warning warning
                    && isExpected(String.valueOf(warning.message()))
                ? new Logging.Debug(warning.logSource(), warning.logClass(), warning.message())
                : event));
  }

  /**
   * Escapes control characters in a log event and its cause, because Akka's messages quote
   * untrusted text such as persistence IDs.
   */
  private static Object escape(Object event) {
    if (!(event instanceof Logging.LogEvent line)) {
      return event;
    }
    String original = String.valueOf(line.message());
    String text = UntrustedText.escape(original);
    Throwable cause = line instanceof Logging.LogEventWithCause it ? it.cause() : null;
    Throwable safeCause = EscapedException.ifUnsafe(cause);
    if (text.equals(original) && Objects.equals(cause, safeCause)) {
      return event;
    }
    if (line instanceof Logging.Error) {
      return new Logging.Error2(safeCause, line.logSource(), line.logClass(), text, line.mdc());
    } else if (line instanceof Logging.Warning) {
      return new Logging.Warning4(
          line.logSource(), line.logClass(), text, line.mdc(), null, safeCause);
    }
    return line instanceof Logging.Info
        ? new Logging.Info2(line.logSource(), line.logClass(), text, line.mdc())
        : new Logging.Debug2(line.logSource(), line.logClass(), text, line.mdc());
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
      // Akka logs this warning whenever its stream to a peer stops, which is normal at shutdown.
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
