package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedMailbox;
import akka.event.Logging;
import akka.io.Tcp;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.Option;

/**
 * Checks the timeouts that {@code tidemark-node.conf} changes in Akka. They apply to any actor
 * system, so the tests start no node.
 */
@Tag("long")
class SlowStartTest {
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-node.conf"))
      tidemark.auto-start = off
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      akka.cluster.jmx.enabled = off
      # The multi-node test kit on the class path of the tests has an older version.
      akka.fail-mixed-versions = off
      """;

  /** Needs longer to start than the 5 s that Akka allows by default. */
  public static final class SlowLogger extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              Logging.InitializeLogger.class,
              request -> {
                ActorRef bus = sender();
                after(6, () -> bus.tell(Logging.loggerInitialized(), ActorRef.noSender()));
              })
          .matchAny(event -> {})
          .build();
    }
  }

  /** Delays a request to bind a port for longer than the 3 s that Akka allows by default. */
  public static final class SlowBindMailbox
      implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
    public SlowBindMailbox(ActorSystem.Settings settings, Config config) {}

    @Override
    public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
      return new UnboundedMailbox.MessageQueue() {
        private volatile boolean hasDelayed;

        @Override
        public void enqueue(ActorRef receiver, Envelope envelope) {
          if (envelope.message() instanceof Tcp.Bind && !hasDelayed) {
            hasDelayed = true;
            after(4, () -> receiver.tell(envelope.message(), envelope.sender()));
          } else {
            super.enqueue(receiver, envelope);
          }
        }
      };
    }
  }

  private ActorSystem system;

  private static void after(int seconds, Runnable action) {
    CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS).execute(action);
  }

  /** Ignores the system properties, with which the build raises the same timeouts for all tests. */
  private void start(String settings) {
    Config defaults = ConfigFactory.defaultReferenceUnresolved();
    system =
        ActorSystem.create(
            "shop", ConfigFactory.parseString(settings).withFallback(defaults).resolve());
  }

  @AfterEach
  void stop() {
    if (system != null) {
      system.terminate();
    }
  }

  @Test
  void an_actor_system_starts_although_its_logger_is_slow_to_start() {
    start(SETTINGS + "akka.loggers = [\"%s\"]".formatted(SlowLogger.class.getName()));

    assertThat(system.actorSelection("/system/log*-*").resolveOne(Duration.ofMinutes(1)))
        .succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  void an_actor_system_starts_although_artery_is_slow_to_bind_its_port() {
    String slowBind =
        """
        akka.actor.deployment."/IO-TCP".mailbox = slow-bind
        slow-bind.mailbox-type = "%s"
        """;

    start(SETTINGS + slowBind.formatted(SlowBindMailbox.class.getName()));

    assertThat(system.whenTerminated().isCompleted()).isFalse();
  }
}
