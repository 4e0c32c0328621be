package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorSystem;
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
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class NodeLoggerTest {
  @Test
  void akka_s_warning_of_a_wrong_address_is_not_repeated() {
    Logger logger = (Logger) LoggerFactory.getLogger(NodeLoggerTest.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
    ActorTestKit kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                "akka { loggers = [io.tidemark.cluster.NodeLogger], use-slf4j = off }"));
    try {
      ActorSystem system = kit.system().classicSystem();
      LoggingAdapter log = Logging.getLogger(system, NodeLoggerTest.class);

      log.warning("Dropping Handshake Request from [a]");
      log.warning("Dropping Handshake Request from [b]");
      log.warning("Flush timeout, [3] remaining");
      log.warning("another warning");

      kit.createTestProbe()
          .awaitAssert(
              Duration.ofSeconds(30),
              () -> {
                synchronized (lines) {
                  assertEquals(
                      List.of("Dropping Handshake Request from [a]", "another warning"),
                      lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
                }
                return null;
              });
    } finally {
      kit.shutdownTestKit();
    }
  }
}
