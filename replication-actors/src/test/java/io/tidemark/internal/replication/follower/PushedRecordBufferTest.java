package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.replication.follower.FollowerCoreFixture.EPOCH;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LOG_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.committedLog;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.noRecords;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.recordAt;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.twoBatches;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.Cleaned;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a buffer for pushed records that has room for two batches. */
class PushedRecordBufferTest {
  private static final long FETCH_ID = 5;
  private static final int BATCH_BYTES = recordAt(LOG_END).sizeInBytes();

  private final LogState log = committedLog();
  private final PushedRecordBuffer buffer = new PushedRecordBuffer(EPOCH, 2 * BATCH_BYTES);

  @BeforeEach
  void sendFetch() {
    buffer.recordFetchSent(FETCH_ID);
  }

  @Test
  void a_push_that_exceeds_the_size_limit_is_dropped_and_counts_as_missing() {
    push(recordAt(LOG_END));
    push(recordAt(LOG_END + 1));
    push(recordAt(LOG_END + 2));

    assertThat(buffer.drain(LOG_END).sizeInBytes()).isEqualTo(2 * BATCH_BYTES);
    assertThat(buffer.hasMissingRecords(LOG_END + 2)).isTrue();
  }

  @Test
  void a_reset_drops_the_buffered_records() {
    push(recordAt(LOG_END));

    buffer.reset();

    assertThat(buffer.drain(LOG_END)).isNull();
  }

  @Test
  void a_reordered_push_does_not_lower_the_high_watermark() {
    push(noRecords(LOG_END));
    push(noRecords(FIRST_BATCH_END));

    assertThat(buffer.highWatermark()).isEqualTo(LOG_END);
  }

  @Test
  void a_push_is_accepted_only_if_the_log_reaches_the_end_of_the_compacted_range() {
    assertThat(buffer.inspectResponse(FETCH_ID, compactedUpTo(LOG_END), log)).hasSize(1);
    assertThat(buffer.inspectResponse(FETCH_ID, compactedUpTo(LOG_END + 1), log)).isNull();
  }

  @Test
  void a_push_with_an_incomplete_batch_is_not_accepted() {
    ByteBuffer incomplete = recordAt(LOG_END).records().slice().limit(BATCH_BYTES - 1);

    assertThat(buffer.inspectResponse(FETCH_ID, noRecords(LOG_END).withRecords(incomplete), log))
        .isNull();
  }

  @Test
  void a_push_is_not_accepted_while_the_log_ends_in_an_earlier_epoch() {
    assertThat(buffer.inspectResponse(FETCH_ID, recordAt(LOG_END), twoBatches(EPOCH - 1, LOG_END)))
        .isNull();
  }

  private void push(FetchResponse response) {
    buffer.add(response, buffer.inspectResponse(FETCH_ID, response, log));
  }

  private static FetchResponse compactedUpTo(long offset) {
    return recordAt(offset)
        .with(new Cleaned(offset, /* pass= */ 1, /* tombstonesRemovedBelow= */ 0, offset));
  }
}
