package io.tidemark.cluster.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.ActorSystem;
import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.event.Logging;
import akka.event.LoggingAdapter;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class NodeLoggerTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(NodeLoggerTest.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              include required(classpath("tidemark-logging.conf"))
              akka.coordinated-shutdown.terminate-actor-system = off
              akka.coordinated-shutdown.run-by-actor-system-terminate = off
              """));
  private final ActorSystem system = kit.system().classicSystem();
  private final LoggingAdapter log = Logging.getLogger(system, NodeLoggerTest.class);

  @BeforeEach
  void listen() {
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    kit.shutdownTestKit();
  }

  private void awaitLines(String... expected) {
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(30),
            () -> {
              synchronized (lines) {
                assertEquals(
                    List.of(expected),
                    lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
              }
              return null;
            });
  }

  @Test
  void line_breaks_in_akka_log_messages_and_exceptions_are_escaped() {
    log.warning("a\nb");
    log.error(new IllegalStateException("c\nd"), "e\nf");

    awaitLines("a\\u000ab", "e\\u000af");
    assertEquals(
        "java.lang.IllegalStateException: c\\u000ad",
        lines.list.get(1).getThrowableProxy().getMessage());
  }

  @Test
  void repeated_handshake_warnings_and_flush_timeout_warnings_are_suppressed() {
    log.warning("Dropping Handshake Request from [a]");
    log.warning("Dropping Handshake Request from [b]");
    log.warning("Flush timeout, [3] remaining");
    log.warning("another warning");

    awaitLines("Dropping Handshake Request from [a]", "another warning");
  }

  @Test
  void akka_prepares_no_message_for_a_level_that_the_logging_backend_has_disabled() {
    system.eventStream().setLogLevel(Logging.DebugLevel());

    assertFalse(log.isInfoEnabled());
  }

  @Test
  void no_actor_logs_dead_letters() {
    Duration timeout = Duration.ofSeconds(30);

    assertThat(system.actorSelection("/system/deadLetterListener").resolveOne(timeout))
        .failsWithin(timeout);
  }

  @Test
  void a_quarantine_is_logged_once_for_each_peer() {
    String first = "Other node [a#1] quarantined this node.";
    String second = "Other node [b#2] quarantined this node.";
    List.of(first, first, second, first, second, "another warning").forEach(log::warning);

    awaitLines(first, second, "another warning");
  }

  @Test
  void the_warning_about_pending_system_messages_is_suppressed_during_shutdown() {
    String quarantine = "Association to [a] is irrecoverably failed. Reason: ";
    String unconfirmed = quarantine + "stopped with [1] pending system messages.";
    log.warning(unconfirmed);
    awaitLines(unconfirmed);

    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.jvmExitReason());
    log.warning(unconfirmed);
    log.warning(quarantine + "overflow");

    awaitLines(unconfirmed, quarantine + "overflow");
  }

  @Test
  void a_membership_event_that_a_singleton_handover_has_overtaken_is_suppressed_during_shutdown() {
    String overtaken = "unhandled event OldestChanged(None) in state HandingOver";
    log.warning(overtaken);
    awaitLines(overtaken);

    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.jvmExitReason());
    log.warning(overtaken);
    log.warning("another warning");

    awaitLines(overtaken, "another warning");
  }
}
