package io.tidemark.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FetchMemoryLimiterTest {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;

  private final FetchMemoryLimiter memory = new FetchMemoryLimiter(10 * MIB);

  private static boolean isDone(CompletionStage<Done> stage) {
    return stage.toCompletableFuture().isDone();
  }

  @Test
  void the_fetch_size_per_partition_shrinks_as_partitions_are_added() {
    FetchMemoryLimiter.Share first = memory.openShare();
    assertEquals(MIB, first.nextFetchBytes(MIB, 3));

    List<FetchMemoryLimiter.Share> others =
        IntStream.range(0, 9).mapToObj(i -> memory.openShare()).toList();
    assertEquals(10 * MIB / 30, first.nextFetchBytes(MIB, 3));
    for (int i = 0; i < 1_000; i++) {
      memory.openShare();
    }
    assertEquals(64 * KIB, first.nextFetchBytes(MIB, 3));
    assertEquals(KIB, first.nextFetchBytes(KIB, 3), "what is asked for is the most");
    assertEquals(9, others.size());
  }

  @Test
  void a_revoked_partition_releases_its_share_to_the_others() {
    FetchMemoryLimiter.Share a = memory.openShare();
    List<FetchMemoryLimiter.Share> others = new ArrayList<>();
    for (int i = 0; i < 99; i++) {
      others.add(memory.openShare());
    }
    others.get(0).addResponse(9, 3 * MIB);
    assertEquals(3 * MIB, memory.bufferedBytes());

    others.forEach(FetchMemoryLimiter.Share::close);
    others.forEach(FetchMemoryLimiter.Share::close);

    assertEquals(0, memory.bufferedBytes());
    assertEquals(MIB, a.nextFetchBytes(MIB, 3));
  }

  @Test
  void memory_is_released_with_the_last_record_of_its_response() {
    FetchMemoryLimiter.Share share = memory.openShare();
    share.addResponse(9, 100);
    share.addResponse(19, 50);

    share.markEmitted(8);
    assertEquals(150, memory.bufferedBytes());
    share.markEmitted(9);
    assertEquals(50, memory.bufferedBytes());
    share.markEmitted(10);
    assertEquals(50, memory.bufferedBytes());
    share.markEmitted(19);
    assertEquals(0, memory.bufferedBytes());
  }

  @Test
  void when_memory_is_full_a_partition_with_buffered_records_waits_until_they_are_emitted() {
    FetchMemoryLimiter.Share a = memory.openShare();
    FetchMemoryLimiter.Share b = memory.openShare();
    a.addResponse(9, 4 * MIB);
    assertTrue(isDone(a.whenFetchAllowed()));
    a.addResponse(19, 6 * MIB);

    CompletionStage<Done> next = a.whenFetchAllowed();
    assertFalse(isDone(next));
    assertTrue(isDone(b.whenFetchAllowed()), "it has nothing");
    a.markEmitted(9);
    assertFalse(isDone(next));
    assertTrue(isDone(a.whenFetchAllowed()), "there is room again");
    a.markEmitted(19);

    assertTrue(isDone(next));
  }

  @Test
  void a_waiting_fetch_completes_when_its_partition_is_revoked() {
    FetchMemoryLimiter.Share share = memory.openShare();
    share.addResponse(9, 20 * MIB);
    CompletionStage<Done> next = share.whenFetchAllowed();
    assertFalse(isDone(next));

    share.close();
    share.addResponse(19, 20 * MIB);

    assertTrue(isDone(next));
    assertEquals(0, memory.bufferedBytes());
  }

  @Test
  void stalled_streams_with_decompressed_batches_stay_within_the_limit_and_each_gets_a_part() {
    List<FetchMemoryLimiter.OpenedBatch> streams =
        IntStream.range(0, 48).mapToObj(i -> memory.newOpenedBatch()).toList();

    List<Integer> keptBytes = streams.stream().map(it -> it.charge(MIB)).toList();

    assertEquals(MIB, keptBytes.getFirst());
    assertEquals(64 * KIB, keptBytes.getLast());
    assertTrue(memory.bufferedBytes() <= 10 * MIB, () -> memory.bufferedBytes() + " bytes");
    streams.forEach(FetchMemoryLimiter.OpenedBatch::release);
    assertEquals(0, memory.bufferedBytes());
  }

  @Test
  void a_decompressed_batch_stays_whole_beside_prefetched_responses_and_stops_further_fetches() {
    FetchMemoryLimiter.Share share = memory.openShare();
    share.addResponse(9, 9 * MIB);
    assertTrue(isDone(share.whenFetchAllowed()));

    assertEquals(MIB, memory.newOpenedBatch().charge(MIB));

    assertFalse(isDone(share.whenFetchAllowed()));
  }
}
