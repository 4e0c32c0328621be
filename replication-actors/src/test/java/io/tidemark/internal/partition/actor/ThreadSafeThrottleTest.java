package io.tidemark.internal.partition.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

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
}
