package io.tidemark.internal.partition.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ThreadSafeThrottleTest {
  @Test
  void every_public_method_of_the_components_of_a_shared_throttle_is_synchronized() {
    ReplicationThrottle shared = ThreadSafeThrottle.create(1, 2, MemoryBudget.unlimited());

    List<Method> unlocked =
        Stream.of(
                shared.toFollowers(),
                shared.fromLeaders(),
                shared.largeLagTurns(),
                shared.smallLagTurns())
            .flatMap(part -> Stream.of(part.getClass().getMethods()))
            .filter(method -> method.getDeclaringClass() != Object.class)
            .filter(method -> !Modifier.isSynchronized(method.getModifiers()))
            .toList();

    assertEquals(List.of(), unlocked);
  }

  @ParameterizedTest
  @CsvSource({"128, 1, 9", "1024, 14, 76", "2048, 30, 128", "16384, 64, 128"})
  void all_restore_turns_together_are_charged_to_their_memory_pool_and_fit_into_it(
      long memoryMib, int largeTurns, int smallTurns) {
    MemoryBudget budget = new MemoryBudget(memoryMib << 20);
    ReplicationThrottle shared = ThreadSafeThrottle.create(1, 2, budget);

    assertEquals(largeTurns, takeAllTurns(shared.largeRestores()));
    assertEquals(smallTurns, takeAllTurns(shared.smallRestores()));

    assertThat(budget.usedBytes(MemoryCategory.ARCHIVE))
        .isEqualTo(largeTurns * (8L << 20) + smallTurns * (512L << 10))
        .isLessThanOrEqualTo(budget.limit(MemoryCategory.ARCHIVE));
  }

  private static int takeAllTurns(CatchUpScheduler turns) {
    int taken = 0;
    while (turns.requestTurn(new Object(), /* now= */ 0) == 0) {
      taken++;
    }
    return taken;
  }
}
