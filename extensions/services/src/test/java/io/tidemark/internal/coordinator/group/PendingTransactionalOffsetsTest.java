package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partition;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsPending;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Pending;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.jvm.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PendingTransactionalOffsetsTest {
  private static final long FIRST = 1;
  private static final long SECOND = 2;
  private static final short EPOCH = 0;

  private final Map<PartitionId, CommittedOffset> committed = new HashMap<>();
  private PendingTransactionalOffsets pending = new PendingTransactionalOffsets();

  private void send(long producer, int partition, long offset) {
    var sent = new CommittedOffset(partition(partition), offset, EPOCH);
    pending.add(new Pending(producer, EPOCH, EPOCH, 1, List.of(sent)));
  }

  private void commit(long producer) {
    pending
        .endTransaction(producer, true)
        .forEach(offset -> committed.put(offset.partition(), offset));
  }

  /**
   * Returns the record that the coordinator writes after a change, and when it compacts its log.
   */
  private OffsetsPending record() {
    return (OffsetsPending) pending.nextRecord(EPOCH, "billing", committed);
  }

  private void failOver() {
    OffsetsPending stored = record();
    pending = new PendingTransactionalOffsets();
    pending.restore(stored.pending());
  }

  @Test
  void an_offset_for_another_partition_does_not_make_an_older_offset_win() {
    send(FIRST, 0, 10);
    send(SECOND, 0, 20);
    send(FIRST, 1, 5);
    assertThat(pending.openTransactions()).hasSize(2);

    commit(FIRST);
    commit(SECOND);

    assertThat(committed.get(partition(0)).offset()).isEqualTo(20);
    assertThat(pending.isEmpty()).isTrue();
  }

  @Test
  void transactions_without_common_partitions_take_one_entry_each() {
    for (int partition = 0; partition < 10; partition += 2) {
      send(FIRST, partition, 10);
      send(SECOND, partition + 1, 20);
    }

    assertThat(record().pending()).hasSize(2);
  }

  @Test
  void the_offset_sent_last_wins_in_any_order_of_commits_aborts_and_failovers() {
    long seed = Seeds.fromProperty("tidemark.seed");
    System.out.println("tidemark.seed=" + seed);
    Random random = new Random(seed);
    Map<Long, Map<Integer, Long>> open = new HashMap<>();
    Map<Integer, Long> expected = new HashMap<>();
    // Each step sends its own number as the offset, so the highest committed offset must win.
    for (long step = 0; step < 3_000; step++) {
      long producer = random.nextInt(3);
      if (!open.containsKey(producer) || random.nextInt(4) > 0) {
        int partition = random.nextInt(4);
        send(producer, partition, step);
        open.computeIfAbsent(producer, id -> new HashMap<>()).put(partition, step);
      } else if (random.nextBoolean()) {
        commit(producer);
        open.remove(producer)
            .forEach((partition, offset) -> expected.merge(partition, offset, Math::max));
      } else {
        assertThat(pending.endTransaction(producer, false)).isEmpty();
        open.remove(producer);
      }
      if (random.nextBoolean()) {
        failOver();
      }
      expected.forEach(
          (partition, offset) ->
              assertThat(committed.get(partition(partition)).offset()).isEqualTo(offset));
    }
  }
}
