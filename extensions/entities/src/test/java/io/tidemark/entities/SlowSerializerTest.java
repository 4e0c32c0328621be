package io.tidemark.entities;

import static io.tidemark.entities.Counters.SETTINGS;
import static io.tidemark.entities.Counters.askAll;
import static io.tidemark.entities.Counters.await;
import static io.tidemark.entities.Counters.failoversOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import io.tidemark.failover.internal.EntityLeaseGate;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Akka runs the application's serializers inside the streams between the nodes. */
@Tag("long")
class SlowSerializerTest {
  private static final Semaphore SERIALIZERS = new Semaphore(0);
  private static final int LINKS = 6;

  private static final Duration LONGER_THAN_A_SESSION = Duration.ofSeconds(6);

  private record SlowToWrite() implements Serializable {
    private Object writeReplace() {
      SERIALIZERS.acquireUninterruptibly();
      return this;
    }
  }

  private record SlowToRead() implements Serializable {
    private Object readResolve() {
      SERIALIZERS.acquireUninterruptibly();
      return this;
    }
  }

  @Test
  void leases_are_renewed_while_serializers_block_all_links() {
    String patient = "tidemark.controller { session-timeout = 5 s, fetch-timeout = 2 s }";
    try (var kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS + patient).start()) {
      List<ActorSystem<Void>> nodes = IntStream.rangeClosed(1, 3).mapToObj(kit::node).toList();
      nodes.forEach(Counters::awaitUp);
      nodes.forEach(Counters::startOn);
      askAll(kit.node(1));

      try {
        sendOnAllLinks(nodes, new SlowToRead());
        await(() -> SERIALIZERS.getQueueLength() >= nodes.size());
        sendOnAllLinks(nodes, new SlowToWrite());

        long earlierLeasesExpiredNanos = System.nanoTime() + LONGER_THAN_A_SESSION.toNanos();
        await(() -> System.nanoTime() - earlierLeasesExpiredNanos > 0);
        for (ActorSystem<Void> node : nodes) {
          await(EntityLeaseGate.of(node.classicSystem())::isOpen);
        }
        assertThat(SERIALIZERS.getQueueLength()).isGreaterThanOrEqualTo(2 * nodes.size());
      } finally {
        SERIALIZERS.release(2 * LINKS);
      }

      askAll(kit.node(1));
      nodes.forEach(it -> assertEquals(List.of(), failoversOf(it)));
    }
  }

  private static void sendOnAllLinks(List<ActorSystem<Void>> nodes, Object message) {
    for (ActorSystem<Void> from : nodes) {
      nodes.stream()
          .filter(to -> to != from)
          .map(to -> from.classicSystem().actorSelection(to.address() + "/user/nobody"))
          .forEach(it -> it.tell(message, ActorRef.noSender()));
    }
  }
}
