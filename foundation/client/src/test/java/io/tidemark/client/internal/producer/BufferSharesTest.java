package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.core.producer.BufferShares.NO_ROOM;
import static io.tidemark.internal.protocol.metadata.PartitionState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.internal.core.producer.BufferCharge;
import io.tidemark.client.internal.core.producer.BufferShares;
import io.tidemark.client.internal.core.producer.BufferShares.Destination;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.jvm.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How a producer's buffer is divided between destinations that respond and those that do not. */
class BufferSharesTest {
  private static final int MIB = 1 << 20;
  private static final int LIMIT = 64 * MIB;
  private static final int RECORD = 10_000;
  private static final Destination STUCK = new Destination("topic-0", 0, 0);
  private static final Destination HEALTHY = new Destination("topic-1", 0, 1);

  /** What the stuck records have in common, which is a part of {@link #STUCK}. */
  enum Fault {
    PARTITION,
    TOPIC,
    LEADER;

    Destination stuck(Random random, int variety) {
      Destination any = anyDestination(random, variety);
      return switch (this) {
        case PARTITION -> STUCK;
        case TOPIC -> new Destination(STUCK.topic(), any.partition(), any.leader());
        case LEADER -> new Destination(any.topic(), any.partition(), STUCK.leader());
      };
    }

    /** Returns a healthy destination that is as close to the stuck ones as possible. */
    Destination healthy() {
      return switch (this) {
        case PARTITION -> new Destination(STUCK.topic(), 1, STUCK.leader());
        case TOPIC -> new Destination("other", 0, STUCK.leader());
        case LEADER -> new Destination(STUCK.topic(), 0, 1);
      };
    }
  }

  private final long seed = Seeds.fromProperty("tidemark.shares.seed");
  private final Random random = new Random(seed);

  /** The records that have memory, oldest first. */
  private final Deque<BufferCharge> buffered = new ArrayDeque<>();

  private ProducerMemoryLimiter memory = new ProducerMemoryLimiter(LIMIT, /* hasShares= */ true);

  private static Destination anyDestination(Random random, int variety) {
    return new Destination(
        "topic-" + random.nextInt(variety), random.nextInt(variety), random.nextInt(variety));
  }

  private boolean send(Destination destination, long bytes) {
    int account =
        memory.tryReserveCommon(bytes)
            ? BufferShares.COMMON_ACCOUNT
            : memory.tryReserve(bytes, destination);
    return account != NO_ROOM && buffered.add(new BufferCharge(account, bytes));
  }

  /** Waits for memory, as a stream does. */
  private CompletableFuture<?> stream(Destination destination, long bytes) {
    return memory
        .reserve(bytes, () -> destination)
        .thenAccept(account -> buffered.add(new BufferCharge(account, bytes)))
        .toCompletableFuture();
  }

  private void acknowledge(BufferCharge record) {
    memory.credit(List.of(record));
    memory.release(record.bytes());
  }

  /** Sends records until one is rejected, and returns their total size. */
  private long fill(Destination destination, long recordBytes) {
    long bytes = 0;
    while (send(destination, recordBytes)) {
      bytes += recordBytes;
    }
    return bytes;
  }

  /** Returns a size in which each order of magnitude is equally likely. */
  private long sizeBetween(long min, long max) {
    return (long) (min * Math.pow((double) max / min, random.nextDouble()));
  }

  private void startAgain() {
    memory = new ProducerMemoryLimiter(LIMIT, /* hasShares= */ true);
    buffered.clear();
  }

  @ParameterizedTest
  @EnumSource
  void no_partition_topic_or_leader_can_take_the_room_of_another(Fault fault) {
    for (int round = 0; round < 30; round++) {
      startAgain();
      int variety = (int) sizeBetween(1, 1_000);
      long minBytes = sizeBetween(RECORD, MIB);
      for (int step = 0; step < 300; step++) {
        Destination stuck = fault.stuck(random, variety);
        long bytes = sizeBetween(minBytes, MIB);
        switch (random.nextInt(10)) {
          case 0 -> fill(stuck, bytes);
          case 1 -> assertThat(stream(stuck, bytes)).isNotCompletedExceptionally();
          default -> send(stuck, bytes);
        }

        assertThat(send(fault.healthy(), MIB)).as("seed %s, round %s", seed, round).isTrue();
        assertThat(memory.usedBytes()).isLessThanOrEqualTo(LIMIT);
        acknowledge(buffered.removeLast());
      }
    }
  }

  @Test
  void a_waiting_record_of_any_size_gets_memory_once_the_earlier_records_are_acknowledged() {
    for (int round = 0; round < 50; round++) {
      startAgain();
      int variety = (int) sizeBetween(1, 300);
      long minBytes = sizeBetween(10 * RECORD, 8 * MIB);
      Runnable otherSender =
          () -> fill(anyDestination(random, variety), sizeBetween(minBytes, 16 * MIB));
      IntStream.range(0, 50).forEach(_ -> otherSender.run());
      List<BufferCharge> earlier = new ArrayList<>(buffered);

      CompletableFuture<?> large = stream(HEALTHY, sizeBetween(MIB, LIMIT));
      for (BufferCharge record : earlier) {
        acknowledge(record);
        otherSender.run();
        assertThat(memory.usedBytes()).isLessThanOrEqualTo(LIMIT);
      }

      assertThat(large).as("seed %s, round %s", seed, round).isDone();
    }
  }

  @Test
  void a_frozen_leader_leaves_room_for_small_records_even_if_its_own_are_huge() {
    for (int mebibytes = 1; mebibytes <= 32; mebibytes++) {
      startAgain();
      for (int topic = 0; topic < 100; topic++) {
        fill(new Destination("frozen-" + topic, 0, STUCK.leader()), (long) mebibytes * MIB);
      }

      assertThat(fill(HEALTHY, RECORD)).as("%s MiB", mebibytes).isGreaterThan(10 * RECORD);
    }
  }

  @Test
  void one_partition_can_use_four_fifths_of_the_buffer_and_leaves_room_for_others() {
    assertThat(fill(STUCK, RECORD)).isBetween(51L * MIB, 52L * MIB);
    assertThat(fill(HEALTHY, RECORD)).isGreaterThan(4 * MIB);
  }

  @Test
  void a_record_that_exceeds_every_share_passes_a_stuck_partition() {
    fill(STUCK, RECORD);

    assertThat(send(HEALTHY, 10 * MIB)).isTrue();
  }

  @Test
  void a_stream_that_waits_for_its_share_delays_only_its_own_destination() {
    fill(STUCK, RECORD);
    CompletableFuture<?> waiting = stream(STUCK, RECORD);

    assertThat(stream(HEALTHY, RECORD)).isDone();
    assertThat(waiting).isNotDone();
    acknowledge(buffered.removeFirst());

    assertThat(waiting).isDone();
  }

  @Test
  void a_stream_behind_a_stuck_stream_continues_when_its_own_records_are_acknowledged() {
    fill(STUCK, RECORD);
    CompletableFuture<?> stuck = stream(STUCK, 20 * MIB);
    fill(HEALTHY, RECORD);
    CompletableFuture<?> healthy = stream(HEALTHY, RECORD);

    acknowledge(buffered.removeLast());

    assertThat(healthy).isDone();
    assertThat(stuck).isNotDone();
  }

  @Test
  void a_record_as_large_as_the_buffer_is_accepted_while_the_buffer_is_empty() {
    assertThat(send(HEALTHY, LIMIT)).isTrue();
  }

  @Test
  void without_shares_one_destination_can_use_the_whole_buffer() {
    memory = new ProducerMemoryLimiter(100 * RECORD, /* hasShares= */ false);

    assertThat(fill(STUCK, RECORD)).isEqualTo(100 * RECORD);
  }

  private static List<PartitionState> ledBy(int... leaders) {
    return IntStream.of(leaders)
        .mapToObj(
            leader ->
                new PartitionState(
                    List.of(1),
                    List.of(1),
                    /* elr= */ List.of(),
                    leader,
                    1,
                    1,
                    /* recovering= */ false))
        .toList();
  }

  private static Destination destinationOf(TopicDestinations topic, int partition, ByteBuffer key) {
    var record = new OutgoingRecord(partition, 0, key, null, List.of(), "callback");
    return topic.destinationOf(record, /* canWait= */ false);
  }

  @Test
  void a_record_counts_against_the_partition_and_leader_of_its_key_once_the_topic_is_found() {
    TopicDestinations topic = new TopicDestinations("orders");
    ByteBuffer key = ByteBuffer.allocate(4);
    assertThat(destinationOf(topic, -1, key).leader()).isEqualTo(Destination.FIRST_LOOKUP);
    topic.updatePartitions(List.of());
    assertThat(destinationOf(topic, -1, key).leader()).isEqualTo(NO_LEADER);

    topic.updatePartitions(ledBy(10, 11, 12));

    int partition = Partitioner.partitionOf(key, 3);
    assertThat(destinationOf(topic, -1, key))
        .isEqualTo(new Destination("orders", partition, 10 + partition));
    assertThat(destinationOf(topic, 3, null).leader()).isEqualTo(NO_LEADER);
    assertThat(destinationOf(topic, -1, null).leader()).isEqualTo(Destination.SEVERAL_LEADERS);
    topic.updatePartitions(ledBy(10, NO_LEADER, 10));
    assertThat(destinationOf(topic, -1, null).leader()).isEqualTo(10);
  }

  @Test
  void a_stream_that_waits_behind_missing_topics_continues_when_its_topic_is_found() {
    for (int missing = 0; missing < 2_000; missing++) {
      fill(new Destination("missing-" + missing, Destination.ANY_PARTITION, NO_LEADER), RECORD);
    }
    TopicDestinations topic = new TopicDestinations("orders");
    var record = new OutgoingRecord(0, 0, null, null, List.of(), "callback");
    CompletableFuture<Integer> waiting =
        memory
            .reserve(RECORD, () -> topic.destinationOf(record, /* canWait= */ true))
            .toCompletableFuture();
    assertThat(waiting).isNotDone();

    topic.updatePartitions(ledBy(1));
    memory.retryWaiters();

    assertThat(waiting.getNow(NO_ROOM)).isNotEqualTo(NO_ROOM);
  }
}
