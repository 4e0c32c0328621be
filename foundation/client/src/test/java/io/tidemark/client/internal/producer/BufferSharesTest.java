package io.tidemark.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter.Account;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How a producer's buffer is divided between destinations that respond and those that do not. */
class BufferSharesTest {
  private static final long MIB = 1 << 20;
  private static final long RECORD = 10_000;

  private ProducerMemoryLimiter memory = new ProducerMemoryLimiter(64 * MIB, /* hasShares= */ true);

  private Account partition() {
    return memory.newAccount(/* hasLeader= */ true);
  }

  private Account missingTopic() {
    return memory.newAccount(/* hasLeader= */ false);
  }

  /** Reserves records until one is rejected, and returns their total size. */
  private long fill(Account account) {
    long bytes = 0;
    while (memory.tryReserve(account, RECORD)) {
      bytes += RECORD;
    }
    return bytes;
  }

  private static PartitionState ledBy(int leader) {
    return new PartitionState(
        List.of(1), List.of(1), /* elr= */ List.of(), leader, 1, 1, /* recovering= */ false);
  }

  private static OutgoingRecord recordFor(int partition, ByteBuffer key) {
    return new OutgoingRecord(partition, 0, key, null, List.of(), "callback");
  }

  @Test
  void one_partition_can_use_three_quarters_of_the_buffer_and_leaves_room_for_others() {
    assertThat(fill(partition())).isBetween(49 * MIB, 51 * MIB);
    assertThat(fill(partition())).isGreaterThan(8 * MIB);
  }

  @Test
  void several_missing_topics_leave_room_for_the_first_records_of_another_topic() {
    assertThat(fill(missingTopic())).isBetween(29 * MIB, 30 * MIB);
    Stream.generate(this::missingTopic).limit(9).forEach(this::fill);

    assertThat(fill(missingTopic())).isGreaterThan(10 * RECORD);
  }

  @Test
  void any_number_of_missing_topics_leave_a_quarter_of_the_buffer() {
    Stream.generate(this::missingTopic).limit(10_000).forEach(this::fill);

    assertThat(memory.usedBytes()).isLessThanOrEqualTo(48 * MIB + RECORD);
    assertThat(fill(partition())).isGreaterThan(9 * MIB);
  }

  @Test
  void a_frozen_leader_of_a_hundred_partitions_leaves_room_for_several_batches() {
    List<Account> frozen = Stream.generate(this::partition).limit(100).toList();
    for (int round = 0; round < 100; round++) {
      frozen.forEach(account -> memory.tryReserve(account, RECORD));
    }

    assertThat(fill(partition())).isGreaterThan(MIB / 3);
  }

  @Test
  void a_stream_that_waits_for_its_share_delays_only_its_own_destination() {
    Account stuck = partition();
    long held = fill(stuck);
    CompletableFuture<Boolean> waiting = memory.reserve(stuck, RECORD).toCompletableFuture();

    assertTrue(memory.reserve(partition(), RECORD).toCompletableFuture().getNow(false));
    assertFalse(waiting.isDone());
    stuck.credit(held);
    memory.release(held);

    assertTrue(waiting.getNow(false));
  }

  @Test
  void a_record_as_large_as_the_buffer_is_accepted_while_the_buffer_is_empty() {
    assertTrue(memory.tryReserve(missingTopic(), 64 * MIB));
  }

  @Test
  void without_shares_one_destination_can_use_the_whole_buffer() {
    memory = new ProducerMemoryLimiter(100 * RECORD, /* hasShares= */ false);

    assertEquals(100 * RECORD, fill(missingTopic()));
  }

  @Test
  void a_record_is_charged_to_the_partition_of_its_key_once_the_topic_is_found() {
    TopicBufferAccounts topic = new TopicBufferAccounts(memory);
    ByteBuffer key = ByteBuffer.allocate(4);
    Account notFound = topic.assignAccount(recordFor(-1, key));

    topic.updatePartitions(Collections.nCopies(3, ledBy(1)));

    Account ofKey = topic.assignAccount(recordFor(-1, key));
    assertSame(topic.assignAccount(recordFor(Partitioner.partitionOf(key, 3), null)), ofKey);
    assertNotSame(notFound, ofKey);
    assertNotSame(notFound, topic.assignAccount(recordFor(-1, null)));
    assertNotSame(ofKey, topic.assignAccount(recordFor(3, null)));
  }

  @Test
  void any_number_of_partitions_without_a_leader_leave_room_for_the_topics_other_partitions() {
    TopicBufferAccounts topic = new TopicBufferAccounts(memory);
    List<PartitionState> partitions =
        new ArrayList<>(Collections.nCopies(999, ledBy(PartitionState.NO_LEADER)));
    partitions.add(ledBy(1));
    topic.updatePartitions(partitions);

    for (int partition = 0; partition < 999; partition++) {
      fill(topic.assignAccount(recordFor(partition, null)));
    }

    assertThat(fill(topic.assignAccount(recordFor(999, null)))).isGreaterThan(9 * MIB);
  }

  @Test
  void a_stream_that_waits_for_the_full_pool_continues_when_its_topic_is_found() {
    Stream.generate(this::missingTopic).limit(1_000).forEach(this::fill);
    TopicBufferAccounts topic = new TopicBufferAccounts(memory);
    CompletableFuture<Boolean> waiting =
        memory.reserve(topic.assignAccount(recordFor(0, null)), RECORD).toCompletableFuture();
    assertFalse(waiting.isDone());

    topic.updatePartitions(List.of(ledBy(1)));

    assertTrue(waiting.getNow(false));
  }
}
