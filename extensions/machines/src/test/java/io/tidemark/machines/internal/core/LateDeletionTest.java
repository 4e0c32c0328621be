package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LateDeletionTest {
  record Add(long n) implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Put(String text) implements Command<String, Integer> {}

  private static final String LARGE = "x".repeat(MachineSettings.DEFAULT.chunkBytes());

  private final HostedPartition<String> texts = new HostedPartition<>();
  private final HostedPartition<Long> partition = new HostedPartition<>();

  private static MachineType<Add, Long> counter(long empty, long bonus) {
    return MachineType.<Add, Long>of("counter", empty)
        .onCommand(Add.class, (sum, add, effect) -> effect.persist(add).thenReply(it -> it))
        .onQuery(Get.class, (sum, get) -> sum)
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
  void a_deletion_after_a_rollback_is_parked_until_the_newer_version_is_deployed_again() {
    deploy(counter(0, 0).withVersion(2), 1);
    deploy(counter(0, 0), -1);
    deploy(counter(0, 0));
    assertEquals(2, storedEvents());
    assertEquals(1, partition.host.status().parked());
    assertThat(partition.host.status().oldestParked().get(0).reason()).contains("version 2");

    deploy(counter(0, 0).withVersion(2));

    assertOnlyStateIsLeft(0, 0);
  }

  @Test
  void a_state_machine_that_is_reused_after_a_deferred_deletion_keeps_its_new_state() {
    deploy(counter(0, 0).withVersion(2), 1);
    deploy(counter(0, 0), -1, 5);
    deploy(counter(0, 0).withVersion(3));

    assertOnlyStateIsLeft(5, 1);
  }

  @Test
  void a_deferred_deletion_keeps_a_state_that_is_not_empty_under_the_newer_version() {
    var newer = counter(0, 10).withSchemaChange(SchemaChange.toVersion(2).allowStateChanges());
    deploy(newer, 1);
    deploy(counter(0, 0), -1);
    deploy(newer);

    assertOnlyStateIsLeft(20, 1);
  }

  @Test
  void
      a_deletion_under_a_release_that_changed_the_empty_state_erases_the_events_but_keeps_the_id() {
    deploy(counter(7, 0).withSchemaChange(SchemaChange.toVersion(2).changeEmptyState(0L)), 1, -1);
    assertEquals(0, storedEvents());
    assertEquals(7, partition.host.parts.store.find("m").state());
    assertEquals(1, partition.host.parts.timers.size(), "a timer will remove the machine's ID");

    deploy(counter(0, 0));
    partition.settleAfter(Duration.ofDays(1));

    assertOnlyStateIsLeft(7, 1);
  }

  @Test
  void
      ids_kept_after_a_change_of_the_empty_state_are_removed_when_all_replicas_run_the_next_version() {
    var changed = counter(7, 0).withSchemaChange(SchemaChange.toVersion(2).changeEmptyState(0L));
    deploy(changed, 1, -1);
    partition.settleAfter(Duration.ofDays(1));
    assertEquals(0, partition.host.status().parked());

    partition.committedVersion = 3;
    deploy(changed.withVersion(3));
    partition.settleAfter(Duration.ofDays(1));

    assertOnlyStateIsLeft(7, 0);
  }

  private static MachineType<Add, Long> startingAtSeven() {
    return counter(7, 0).withSchemaChange(SchemaChange.toVersion(2).changeEmptyState(0L));
  }

  @Test
  void a_machine_that_is_deleted_during_a_rollback_gets_the_new_empty_state() {
    deploy(startingAtSeven(), 1);
    deploy(counter(0, 0), -8);

    partition.lead(startingAtSeven());
    assertEquals(7L, partition.query("m", new Get()), "before the deletion's timer fires");
    partition.settle();
    assertOnlyStateIsLeft(7, 0);

    deploy(counter(0, 0));
    assertEquals(0L, partition.query("m", new Get()), "after a second rollback");
  }

  @Test
  void a_command_that_precedes_the_timer_of_a_deletion_starts_from_the_new_empty_state() {
    deploy(startingAtSeven(), 1);
    deploy(counter(0, 0), -8);

    partition.lead(startingAtSeven());
    partition.run("m", new Add(2));
    partition.commit();
    deploy(startingAtSeven());

    assertOnlyStateIsLeft(9, 1);
  }

  @Test
  void reaching_the_former_empty_state_does_not_delete_a_state_machine_under_the_new_release() {
    deploy(counter(0, 0), 1);
    deploy(startingAtSeven(), 6, -7);

    assertOnlyStateIsLeft(0, 1);
  }

  private static MachineType<Put, String> text(String empty) {
    return MachineType.<Put, String>of("text", empty)
        .onCommand(Put.class, (text, put, effect) -> effect.persist(put).thenReply(String::length))
        .onEvent(Put.class, (text, put) -> put.text());
  }

  /** More machines than can be saved at a time. */
  private void putAll(String... values) {
    for (String value : values) {
      List.of("a", "b", "c").forEach(id -> texts.run(id, new Put(value)));
    }
    texts.commit();
  }

  private boolean hasSecret() {
    return texts.compact().stream()
        .anyMatch(it -> MachineRecords.decodeUtf8(it.value()).contains("secret"));
  }

  @Test
  void deleting_a_large_state_machine_erases_its_data_even_while_its_snapshot_is_being_written() {
    texts.lead(text("new").withSchemaChange(SchemaChange.toVersion(2).changeEmptyState("")));
    putAll("first", "secret" + LARGE, "new");
    texts.settle();

    assertFalse(hasSecret());
  }

  @Test
  void a_deferred_deletion_survives_a_leader_change_in_the_middle_of_its_replacement_snapshot() {
    texts.lead(text("").withVersion(2));
    putAll("secret");
    texts.lead(text(""));
    putAll("", LARGE);
    texts.lead(text("").withVersion(2));
    texts.tick();
    for (int timers = texts.reads.size(); timers > 0; timers--) {
      texts.reads.remove().run();
    }
    texts.commit();

    texts.lead(text("").withVersion(2));
    texts.settleAfter(Duration.ofMinutes(1));
    texts.settleAfter(Duration.ofMinutes(1));

    assertFalse(hasSecret());
    assertEquals(0, texts.host.parts.timers.size());
    assertEquals(LARGE, texts.host.parts.store.find("c").state());
  }

  /**
   * The snapshot that erases the events of the first deletion contains the machine's next state. If
   * it were completed after the second deletion, it would also cancel that deletion's timer.
   */
  @Test
  void a_second_deletion_abandons_the_snapshot_that_was_started_for_the_first() {
    var type = text("new").withSchemaChange(SchemaChange.toVersion(2).changeEmptyState(""));
    texts.lead(type);
    putAll("first", "new", "secret" + LARGE);
    texts.lead(type);
    texts.tick();
    for (int timers = texts.reads.size(); timers > 0; timers--) {
      texts.reads.remove().run();
    }
    texts.commit();
    assertFalse(texts.reads.isEmpty(), "snapshots are being serialized");

    putAll("new");
    texts.settleAfter(Duration.ofMinutes(1));
    texts.settleAfter(Duration.ofMinutes(1));

    assertFalse(hasSecret());
  }
}
