package io.tidemark.client.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SkippedRecordsTest {
  private final OffsetGapDetector records = new OffsetGapDetector();
  private final SkippedRecords skipped = new SkippedRecords(records);
  private final CompletableFuture<Done> commit = new CompletableFuture<>();

  private static CommittedOffset position(long offset) {
    return new CommittedOffset(new PartitionId(new UUID(7, 7), 0), offset, 0);
  }

  @Test
  void a_position_is_committed_once_when_all_earlier_records_are_processed() {
    long first = records.nextSequenceNumber();
    skipped.add(position(2));
    skipped.add(position(3));
    records.nextSequenceNumber();
    skipped.add(position(5));

    assertThat(skipped.poll(commit)).isNull();
    records.markProcessed(first);

    assertThat(skipped.poll(commit)).isEqualTo(position(3));
    assertThat(skipped.poll(commit)).isNull();
  }

  @Test
  void a_position_that_the_commit_of_a_later_record_covers_is_dropped() {
    skipped.add(position(1));

    records.markProcessed(records.nextSequenceNumber());

    assertThat(skipped.poll(commit)).isNull();
  }

  @Test
  void a_position_is_not_committed_while_a_transaction_commits_a_later_record() {
    skipped.add(position(1));

    assertThat(skipped.yieldToTransaction(records.nextSequenceNumber())).isCompleted();

    assertThat(skipped.poll(commit)).isNull();
  }

  @Test
  void a_transaction_waits_for_the_commit_of_an_earlier_position() {
    skipped.add(position(1));
    assertThat(skipped.poll(commit)).isEqualTo(position(1));

    assertThat(skipped.yieldToTransaction(records.nextSequenceNumber())).isSameAs(commit);
  }

  @Test
  void the_last_position_is_kept_even_if_thousands_of_records_are_unprocessed() {
    for (int i = 1; i <= 5_000; i++) {
      records.nextSequenceNumber();
      skipped.add(position(2L * i));
    }

    records.markProcessed(5_000);

    assertThat(skipped.poll(commit)).isEqualTo(position(10_000));
  }
}
