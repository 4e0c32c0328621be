package io.tidemark.machines.internal.core;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.lists.ListPage;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineReply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MachineListsTest {
  record Put(int value) implements Command<Integer, Integer> {}

  private static final Predicate<Integer> EVEN = it -> it % 2 == 0;
  private static final Predicate<Integer> LARGE = it -> it > 2;
  private static final MachineType<Put, Integer> PLAIN =
      MachineType.<Put, Integer>of("cell", 0)
          .onCommand(Put.class, (old, put, effect) -> effect.persist(put).thenReply(it -> it))
          .onEvent(Put.class, (old, put) -> put.value())
          .withMaxInMemory(1);

  private final HostedPartition<Integer> partition = new HostedPartition<>();

  /** Starts a leader, and creates a state machine for each value: "m2" gets the state 2. */
  private void startWithMachines(MachineType<Put, Integer> type, int... values) {
    partition.lead(type);
    IntStream.of(values).forEach(it -> partition.run("m" + it, new Put(it)));
    partition.settle();
  }

  private MachineReply page() {
    List<ByteBuffer> replies = new ArrayList<>();
    partition.host.handleQuery(
        new ListPage.Request("l", /* prefix= */ "", /* afterId= */ "", /* limit= */ 100)
            .toMachineCall()
            .encode(),
        replies::add);
    return MachineReply.decode(replies.get(0));
  }

  private void assertListed(String... ids) {
    assertEquals("", page().reason());
    assertEquals(List.of(ids), ListPage.decode(page().value()).ids());
  }

  @Test
  void
      a_backfilled_list_matches_its_predicate_after_random_commands_compactions_and_release_changes() {
    long seed = Seeds.fromProperty("tidemark.lists.seed");
    System.out.println("tidemark.lists.seed=" + seed);
    Random random = new Random(seed);
    var releases =
        List.of(
            PLAIN,
            PLAIN.withList("l", EVEN),
            PLAIN.withVersion(2).withList("l", LARGE),
            PLAIN.withVersion(3));
    partition.committedVersion = 3;
    Map<String, Integer> committed = new TreeMap<>();

    for (int epoch = 0; epoch < 60; epoch++) {
      int release = random.nextInt(releases.size());
      partition.lead(releases.get(release));
      Map<String, Integer> appended = new HashMap<>();
      for (int left = random.nextInt(80); left > 0; left--) {
        String id = "m" + random.nextInt(40);
        switch (random.nextInt(6)) {
          case 0 -> partition.tick();
          case 1 -> partition.compact();
          case 2 -> {
            partition.commit();
            committed.putAll(appended);
            if (random.nextInt(8) == 0) {
              partition.settle();
              assertEquals(release == 1 || release == 2, partition.host.listedIds("l") != null);
            }
          }
          default -> {
            appended.put(id, random.nextInt(5));
            assertEquals("", partition.run(id, new Put(appended.get(id))).reason());
          }
        }
        Predicate<Integer> condition = (release == 1 ? EVEN : LARGE).and(it -> it != 0);
        if (partition.host.listedIds("l") != null) {
          assertListed(
              committed.keySet().stream()
                  .filter(it -> condition.test(committed.get(it)))
                  .toArray(String[]::new));
        }
      }
    }
  }

  @Test
  void
      a_new_list_is_unavailable_until_all_replicas_are_upgraded_and_a_rollback_removes_its_records() {
    startWithMachines(PLAIN, 1, 2);
    startWithMachines(PLAIN.withVersion(2).withList("l", EVEN), 3, 4);
    assertThat(page().reason()).contains("when all replicas run version 2");
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, page().error());

    partition.committedVersion = 2;
    partition.settle();
    assertListed("m2", "m4");

    startWithMachines(PLAIN);
    assertThat(page().reason()).contains("no such list");
    assertThat(partition.compact()).allMatch(it -> ListRecord.of(it) == null);
  }

  @Test
  void a_new_leader_of_the_same_release_serves_a_list_without_another_backfill() {
    startWithMachines(PLAIN.withList("l", EVEN), 1, 2, 4);

    partition.lead(PLAIN.withList("l", EVEN));

    assertListed("m2", "m4");
    assertTrue(partition.reads.isEmpty());
  }

  @Test
  void
      a_throwing_list_predicate_fails_the_command_and_blocks_the_backfill_until_the_state_changes() {
    startWithMachines(PLAIN, 1, 2);
    startWithMachines(PLAIN.withList("l", it -> 1 / (it - 1) >= 0));
    assertThat(page().reason()).contains("fails at state machine 'm1'");
    assertEquals(ErrorCode.HANDLER_FAILED, partition.run("m2", new Put(1)).error());

    partition.run("m1", new Put(5));
    partition.settle();

    assertListed("m1", "m2");
  }

  @Test
  void a_list_whose_predicate_changed_without_a_new_version_is_rebuilt_and_reported() {
    startWithMachines(PLAIN.withList("l", EVEN), 2, 3, 5);

    startWithMachines(PLAIN.withList("l", LARGE), 3);

    assertListed("m3", "m5");
    assertThat(partition.host.status().toString()).contains("withVersion");
  }

  @Test
  void a_new_leader_detects_a_changed_list_predicate_without_waiting_for_a_command() {
    startWithMachines(PLAIN.withList("l", EVEN), 2, 3, 5);
    partition.lead(PLAIN.withList("l", LARGE));
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, page().error());
    partition.settle();
    assertListed("m3", "m5");
  }

  @Test
  void with_full_memory_a_state_machine_can_leave_a_list_but_cannot_enter_a_list() {
    partition.memory = new MemoryBudget(1 << 20);
    startWithMachines(PLAIN.withList("l", EVEN), 1, 2);
    partition.memory.open(MemoryCategory.INDEXES, "test").add(1 << 20);

    assertEquals(ErrorCode.MEMORY_FULL, partition.run("m1", new Put(2)).error());
    assertEquals(ErrorCode.NONE, partition.run("m2", new Put(1)).error());
  }

  @Test
  void a_list_backfill_pauses_while_memory_is_full_and_resumes_when_memory_is_freed() {
    partition.memory = new MemoryBudget(1 << 20);
    startWithMachines(PLAIN, 1, 2);
    partition.lead(PLAIN.withList("l", EVEN));
    MemoryAccount filler = partition.memory.open(MemoryCategory.INDEXES, "test");
    MemoryFiller.leaveRoomFor(0, filler);

    filler.add(1);
    partition.settle();
    assertEquals(ErrorCode.MEMORY_FULL, page().error());

    filler.add(-1);
    partition.settle();
    assertListed("m2");
  }

  @Test
  void a_list_backfill_waits_at_a_gap_in_the_log_instead_of_omitting_a_state_machine() {
    assertFillWaitsUntilRepaired(batch -> null);
  }

  @Test
  void a_list_backfill_waits_at_a_corrupt_batch_instead_of_omitting_a_state_machine() {
    assertFillWaitsUntilRepaired(
        batch -> {
          String bytes = ISO_8859_1.decode(batch.buffer()).toString();
          return RecordBatch.at(ISO_8859_1.encode(bytes.replace("m4", "m5")), 0);
        });
  }

  /** Damages the batch that holds the only event of the machine "m4". */
  private void assertFillWaitsUntilRepaired(UnaryOperator<RecordBatch> damage) {
    startWithMachines(PLAIN, 2, 4, 6);
    long offset = partition.host.parts.store.lastOffset("m4");
    partition.damage = batch -> batch.baseOffset() == offset ? damage.apply(batch) : batch;

    startWithMachines(PLAIN.withList("l", EVEN));
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, page().error());

    partition.damage = UnaryOperator.identity();
    partition.settle();
    assertListed("m2", "m4", "m6");
  }
}
