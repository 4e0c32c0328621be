package io.tidemark.cluster.internal.node;

import akka.actor.CoordinatedShutdown;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.event.Logging;
import akka.event.slf4j.Slf4jLogger;
import io.tidemark.internal.text.EscapedException;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.LogThrottle;
import io.tidemark.internal.text.UntrustedText;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Replaces Akka's {@code Slf4jLogger} to log warnings that are normal in a Tidemark cluster at
 * DEBUG level, so that they do not hide real problems.
 *
 * <p>These are warnings about closed or refused connections, about clients that are not cluster
 * members, and about timeouts and unconfirmed messages while nodes shut down. Other log lines still
 * report a node that is down. Lines that Akka repeats for each message, because a peer uses a wrong
 * address for this node or has been quarantined, are logged once and then summarized.
 *
 * <p>It also escapes control characters in Akka's messages, so that text such as a persistence ID
 * cannot forge log lines.
 */
public final class NodeLogger extends Slf4jLogger {
  private static final String WRONG_ADDRESS_PREFIX = "Dropping Handshake Request";

  /** The beginnings of the lines that Akka logs for each message from a removed member. */
  private static final List<String> QUARANTINE_PREFIXES =
      List.of(
          "Sending Quarantined to ",
          "Other node [",
          "SBR took decision DownSelfQuarantined",
          "SBR is downing ");

  private final LogThrottle throttle = new LogThrottle();

  @Override
  public Logger log() {
    return EscapingLogger.of(Slf4jLogger.class);
  }

  @Override
  public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object event) {
    Object logged = event instanceof Logging.LogEvent line ? filter(line) : event;
    super.aroundReceive(receive, logged);
  }

  /**
   * Returns the event to log in place of the given one. Its text is escaped, and its level is DEBUG
   * if it is an expected warning or a throttled repetition.
   */
  private Logging.LogEvent filter(Logging.LogEvent line) {
    String text = String.valueOf(line.message());
    Optional<String> summary = Optional.of("");
    if (line instanceof Logging.Warning && isExpectedWarning(text)) {
      summary = Optional.empty();
    } else if (text.startsWith(WRONG_ADDRESS_PREFIX)) {
      // The rest of this text comes from the peer.
      summary = throttle.record(WRONG_ADDRESS_PREFIX, System.nanoTime());
    } else if (QUARANTINE_PREFIXES.stream().anyMatch(text::startsWith)) {
      summary = throttle.record(text, System.nanoTime());
    }
    if (summary.isEmpty()) {
      return escape(new Logging.Debug(line.logSource(), line.logClass(), text), "");
    }
    return escape(line, summary.get());
  }

  /**
   * Escapes control characters in a log event and its cause, because Akka's messages quote
   * untrusted text such as persistence IDs.
   */
  private static Logging.LogEvent escape(Logging.LogEvent line, String summary) {
    String original = String.valueOf(line.message());
    String text = UntrustedText.escape(original) + summary;
    Throwable cause = line instanceof Logging.LogEventWithCause it ? it.cause() : null;
    Throwable safeCause = cause == null ? null : EscapedException.escapeIfUnsafe(cause);
    if (text.equals(original) && Objects.equals(cause, safeCause)) {
      return line;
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

  /**
   * Returns whether this warning from Akka is normal in a Tidemark cluster, given the node's
   * current state.
   */
  private boolean isExpectedWarning(String message) {
    if (message.startsWith("[outbound connection to ")) {
      return message.contains("StreamTcpException") || message.contains("StopQuarantinedSignal");
    }
    if (message.contains(" is irrecoverably failed. ")) {
      // Akka logs this warning whenever its stream to a peer stops, which is normal at shutdown.
      return message.endsWith(" pending system messages.") && isShuttingDown();
    }
    if (message.startsWith("unhandled event OldestChanged(")) {
      // The request to hand a singleton over can overtake the news that this node is leaving.
      return message.endsWith(" in state HandingOver") && isShuttingDown();
    }
    if (message.contains(" Cluster not in use ") || message.startsWith("Flush timeout, ")) {
      return true;
    }
    return message.startsWith("Coordinated shutdown phase [cluster-exiting] timed out")
        && othersAreLeaving();
  }

  private boolean isShuttingDown() {
    return CoordinatedShutdown.get(context().system()).getShutdownReason().isPresent();
  }

  /** Returns whether no other member of the Akka cluster has the status Up. */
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
