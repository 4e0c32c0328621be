package io.tidemark.internal.partition.leader;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.producer.ProducerStates.Completeness;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.record.RecordBatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** For how long, and for how many unknown producers, a leader remembers a rejected batch. */
class UnknownProducerPolicyTest {
  private static final int MAX_PRODUCERS = 1_000;
  private static final long PRODUCER = MAX_PRODUCERS;
  private static final long EXPIRY_NANOS = SECONDS.toNanos(10);

  private final UnknownProducerPolicy policy = new UnknownProducerPolicy();
  private ProducerStates producers = ProducerStates.EMPTY;
  private long now;

  private static RecordBatch batchOf(long producerId, int sequence) {
    return RecordBatch.at(
        ScenarioBatches.idempotentBatch(producerId, /* producerEpoch= */ 0, sequence, "m"), 0);
  }

  private void rejectFirstBatchOf(long producerId) {
    policy.recordRejection(batchOf(producerId, /* sequence= */ 0), producers, now);
  }

  private boolean acceptsSecondBatch() {
    return policy.tryAccept(batchOf(PRODUCER, /* sequence= */ 1), producers, now);
  }

  @Test
  void a_batch_is_accepted_if_there_is_no_room_to_remember_its_rejection() {
    LongStream.range(0, MAX_PRODUCERS).forEach(this::rejectFirstBatchOf);

    assertTrue(acceptsSecondBatch());
  }

  @Test
  void expired_rejections_make_room_for_a_new_rejection() {
    LongStream.range(0, MAX_PRODUCERS).forEach(this::rejectFirstBatchOf);

    now += EXPIRY_NANOS + 1;

    assertFalse(acceptsSecondBatch());
  }

  @Test
  void a_rejected_batch_blocks_the_next_batch_for_ten_seconds_after_its_last_rejection() {
    producers =
        LogState.EMPTY
            .apply(
                new LogEvent.ProducersLearned(ProducerStates.EMPTY.with(Completeness.INCOMPLETE)))
            .producers();
    rejectFirstBatchOf(PRODUCER);
    now += EXPIRY_NANOS / 2;
    rejectFirstBatchOf(PRODUCER);

    now += EXPIRY_NANOS;
    assertFalse(acceptsSecondBatch());
    now++;

    assertTrue(acceptsSecondBatch());
  }
}
