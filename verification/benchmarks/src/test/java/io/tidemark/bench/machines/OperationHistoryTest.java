package io.tidemark.bench.machines;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.bench.machines.LockOperation.Acquire;
import io.tidemark.bench.machines.LockOperation.Release;
import io.tidemark.bench.machines.MapOperation.CompareAndSet;
import io.tidemark.bench.machines.MapOperation.Get;
import io.tidemark.bench.machines.MapOperation.Put;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OperationHistoryTest {
  private final OperationHistory history = new OperationHistory();

  @Test
  void a_read_that_misses_a_write_is_linearizable_only_if_the_write_is_concurrent() {
    for (String key : Set.of("concurrent", "stale")) {
      history.add(key, new Put(1), 0, 10);
      history.add(key, new Put(2), 20, 30);
    }
    history.add("concurrent", new Get(1), 29, 40);
    history.add("stale", new Get(1), 31, 40);

    assertEquals(Set.of("stale"), history.violations().keySet());
  }

  @Test
  void a_write_with_an_unknown_outcome_may_take_effect_late_or_never_but_only_once() {
    for (String key : Set.of("late", "never", "twice")) {
      history.add(key, new Put(1), 0, OperationHistory.NEVER);
      history.add(key, new Put(2), 20, 30);
    }
    history.add("late", new Get(1), 40, 50);
    history.add("never", new Get(2), 40, 50);
    history.add("twice", new Get(1), 5, 10);
    history.add("twice", new Get(1), 40, 50);

    assertEquals(Set.of("twice"), history.violations().keySet());
  }

  @Test
  void two_competing_compare_and_sets_are_linearizable_only_if_exactly_one_succeeds() {
    history.add("one", new CompareAndSet(0, 1, Optional.of(false)), 0, 10);
    history.add("one", new CompareAndSet(0, 2, Optional.empty()), 0, OperationHistory.NEVER);
    history.add("both", new CompareAndSet(0, 1, Optional.of(true)), 0, 10);
    history.add("both", new CompareAndSet(0, 2, Optional.of(true)), 0, 10);
    history.add("none", new CompareAndSet(0, 1, Optional.of(false)), 0, 10);
    history.add("none", new CompareAndSet(0, 2, Optional.of(false)), 0, 10);

    assertEquals(Set.of("both", "none"), history.violations().keySet());
  }

  @Test
  void overlapping_lock_holders_and_decreasing_fencing_tokens_are_violations() {
    for (String lock : Set.of("expired", "overlap", "falling")) {
      history.add(lock, new Acquire(5), 0, 10);
      history.add(lock, new Release(5), 20, OperationHistory.NEVER);
    }
    history.add("expired", new Acquire(6), 0, 25);
    history.add("overlap", new Acquire(6), 0, 15);
    history.add("falling", new Acquire(4), 0, 25);

    assertEquals(Set.of("overlap", "falling"), history.violations().keySet());
  }
}
