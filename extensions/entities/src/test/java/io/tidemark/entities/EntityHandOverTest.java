package io.tidemark.entities;

import static io.tidemark.entities.Counters.LONG_TIMEOUTS;
import static io.tidemark.entities.Counters.SETTINGS;
import static io.tidemark.entities.Counters.askAll;
import static io.tidemark.entities.Counters.awaitRegions;
import static io.tidemark.entities.Counters.failoversOf;
import static io.tidemark.entities.Counters.startOn;
import static io.tidemark.entities.Counters.uidOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import akka.actor.typed.ActorSystem;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class EntityHandOverTest {
  @Test
  void a_rolling_restart_hands_off_shards_without_triggering_a_failover() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes().withSettings(SETTINGS + LONG_TIMEOUTS).start()) {
      IntStream.rangeClosed(1, 3).forEach(id -> startOn(kit.node(id)));
      for (int id = 1; id <= 3; id++) {
        ActorSystem<Void> other = kit.node(id % 3 + 1);
        awaitRegions(other);
        askAll(other);
        long leaving = uidOf(kit.node(id));

        kit.stop(id);

        askAll(other).values().forEach(reply -> assertNotEquals(leaving, reply.node()));
        assertEquals(List.of(), failoversOf(other));
        kit.restart(id);
        startOn(kit.node(id));
        awaitRegions(kit.node(id));
      }
    }
  }
}
