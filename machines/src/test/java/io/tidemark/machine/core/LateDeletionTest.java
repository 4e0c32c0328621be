package io.tidemark.machine.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Migration;
import org.junit.jupiter.api.Test;

class LateDeletionTest {
  record Add(long n) implements Command<Long, Long> {}

  private final HostedPartition<Long> partition = new HostedPartition<>();

  private static MachineType<Add, Long> counter(long empty, long bonus) {
    return MachineType.<Add, Long>of("counter", empty)
        .onCommand(Add.class, (sum, add, effect) -> effect.persist(add).thenReply(it -> it))
        .onEvent(Add.class, (sum, add) -> sum + add.n() + bonus);
  }

  private void deploy(MachineType<Add, Long> release, long... additions) {
    partition.lead(release);
    for (long it : additions) {
      partition.run("m", new Add(it));
    }
    partition.settle();
  }

  private long storedEvents() {
    return partition.compact().stream()
        .filter(it -> MachineRecords.eventOf(it.value(), it.headers()) != null)
        .count();
  }

  private void assertOnlyStateIsLeft(long state, int machines) {
    assertEquals(0, storedEvents());
    assertEquals(0, partition.host.parts.timers.size());
    assertEquals(machines, partition.host.parts.store.size());
    assertEquals(state, partition.host.parts.store.find("m").state());
  }

  @Test
  void a_deletion_after_a_roll_back_is_parked_until_the_higher_version_returns() {
    deploy(counter(0, 0).withVersion(2), 1);
    deploy(counter(0, 0), -1);
    deploy(counter(0, 0));
    assertEquals(2, storedEvents());
    assertEquals(1, partition.host.status().parked());
    assertTrue(partition.host.status().oldestParked().reason().contains("version 2"));

    deploy(counter(0, 0).withVersion(2));

    assertOnlyStateIsLeft(0, 0);
  }

  @Test
  void a_machine_that_was_used_again_keeps_its_new_state() {
    deploy(counter(0, 0).withVersion(2), 1);
    deploy(counter(0, 0), -1, 5);
    deploy(counter(0, 0).withVersion(3));

    assertOnlyStateIsLeft(5, 1);
  }

  @Test
  void what_only_the_higher_version_computes_is_kept() {
    deploy(counter(0, 10).withVersion(2), 1);
    deploy(counter(0, 0), -1);
    deploy(counter(0, 10).withVersion(2));

    assertOnlyStateIsLeft(20, 1);
  }

  @Test
  void a_release_that_has_changed_the_empty_state_erases_the_events_of_an_empty_machine() {
    deploy(counter(7, 0).withMigration(Migration.toVersion(2).changeEmptyState(0L)), 1, -1);
    assertOnlyStateIsLeft(7, 1);

    deploy(counter(0, 0));

    assertOnlyStateIsLeft(7, 1);
  }
}
