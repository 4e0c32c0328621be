package io.tidemark.internal.clock.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.extension.RecordClock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterClockTest {
  private static final long DAY_MS = 86_400_000;

  /** All three are in days from this node's clock. */
  @ParameterizedTest
  @CsvSource({"400, 400, 400", "-400, -400, -400", "0, 0, 0", "-400, 0, 0", "0, 400, 0"})
  void producers_use_the_agreed_time_that_is_nearest_to_their_clock(
      int earliest, int latest, int used) {
    ActorTestKit kit = ActorTestKit.create();
    try {
      long own = System.currentTimeMillis();

      ClusterClock.get(kit.system())
          .update(
              new AgreedTimeOffsets(own + earliest * DAY_MS, own + latest * DAY_MS, true, false));

      assertEquals(used, (double) (RecordClock.get(kit.system()).nowMs() - own) / DAY_MS, 0.1);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
