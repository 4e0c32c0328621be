package io.tidemark.replica.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.memory.MemoryBudget;
import io.tidemark.replication.Throttle;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedThrottleTest {
  @Test
  void every_public_method_of_a_shared_throttles_parts_takes_a_lock() {
    Throttle shared = SharedThrottle.at(1, 2, MemoryBudget.unlimited());

    List<Method> unlocked =
        Stream.of(shared.toFollowers(), shared.fromLeaders(), shared.turns(), shared.nearTurns())
            .flatMap(part -> Stream.of(part.getClass().getMethods()))
            .filter(method -> method.getDeclaringClass() != Object.class)
            .filter(method -> !Modifier.isSynchronized(method.getModifiers()))
            .toList();

    assertEquals(List.of(), unlocked);
  }
}
