package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import akka.io.Dns;
import akka.io.dns.DnsProtocol;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that an application cannot keep Artery from resolving host names. A node that cannot
 * reconnect to its peers misses its heartbeats, and is removed from the cluster.
 */
@Tag("long")
class DnsDispatcherTest {
  private static final String BLOCKING_DISPATCHER = "akka.actor.default-blocking-io-dispatcher";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The resolver needs neither a node nor remoting, so the test starts neither. */
  private final Config config =
      ConfigFactory.load(
          ConfigFactory.parseString("tidemark.auto-start = off, akka.actor.provider = local")
              .withFallback(ConfigFactory.parseResources("tidemark-node.conf")));

  @Test
  void a_host_name_is_resolved_while_the_application_fills_the_dispatcher_for_blocking_work() {
    ActorSystem system = ActorSystem.create("shop", config);
    CompletableFuture<Void> hangingCall = new CompletableFuture<>();
    try {
      Executor blocking = system.dispatchers().lookup(BLOCKING_DISPATCHER);
      int threads = config.getInt(BLOCKING_DISPATCHER + ".thread-pool-executor.fixed-pool-size");
      for (int i = 0; i < threads; i++) {
        blocking.execute(hangingCall::join);
      }

      assertThat(Patterns.ask(Dns.get(system).manager(), DnsProtocol.resolve("localhost"), TIMEOUT))
          .succeedsWithin(TIMEOUT)
          .isInstanceOf(DnsProtocol.Resolved.class);
    } finally {
      hangingCall.complete(null);
      system.terminate();
    }
  }
}
