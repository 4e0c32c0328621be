package io.tidemark.internal.log.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.TestBatch;
import io.tidemark.internal.log.producer.ProducerStates.Verdict;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests which batches a log recognizes as retries. Each appended batch has two records. */
class ProducerStatesTest {
  private static final long PRODUCER = 7;

  private LogState log = LogState.EMPTY;

  @Test
  void a_retry_is_a_duplicate_with_the_offsets_of_the_whole_original_batch() {
    append(/* producerEpoch= */ 0, /* sequence= */ 0);

    assertThat(
            log.producers()
                .check(retry(/* producerEpoch= */ 0, /* sequence= */ 0, /* records= */ 2)))
        .isEqualTo(new Verdict.Duplicate(/* baseOffset= */ 0, /* lastOffset= */ 1));
  }

  @Test
  void a_batch_that_repeats_a_sequence_number_but_has_more_records_is_out_of_order() {
    append(/* producerEpoch= */ 0, /* sequence= */ 0);

    assertThat(
            log.producers()
                .check(retry(/* producerEpoch= */ 0, /* sequence= */ 0, /* records= */ 3)))
        .isEqualTo(new Verdict.OutOfOrder(/* expectedSequence= */ 2));
  }

  @Test
  void a_batch_is_no_duplicate_of_the_same_sequence_numbers_in_an_earlier_producer_epoch() {
    append(/* producerEpoch= */ 0, /* sequence= */ 0);
    append(/* producerEpoch= */ 0, /* sequence= */ 2);
    append(/* producerEpoch= */ 1, /* sequence= */ 0);

    assertThat(
            log.producers()
                .check(retry(/* producerEpoch= */ 1, /* sequence= */ 2, /* records= */ 2)))
        .isEqualTo(new Verdict.Accept());
  }

  @Test
  void a_retry_is_recognized_after_more_uncommitted_batches_than_are_retained_were_truncated() {
    for (int batch = 0; batch < 2 * ProducerStates.RETAINED_BATCHES; batch++) {
      append(/* producerEpoch= */ 0, /* sequence= */ 2 * batch);
    }

    ProducerStates truncated = log.producers().truncateFromEnd(2);

    assertThat(truncated.check(retry(/* producerEpoch= */ 0, /* sequence= */ 0, /* records= */ 2)))
        .isInstanceOf(Verdict.Duplicate.class);
  }

  @Test
  void a_batch_whose_last_record_was_truncated_is_no_longer_a_duplicate() {
    append(/* producerEpoch= */ 0, /* sequence= */ 0);

    ProducerStates truncated = log.producers().truncateFromEnd(1);

    assertThat(truncated.check(retry(/* producerEpoch= */ 0, /* sequence= */ 0, /* records= */ 2)))
        .isEqualTo(new Verdict.Accept());
  }

  private void append(int producerEpoch, int sequence) {
    ByteBuffer batch =
        TestBatch.records(2)
            .at(log.endOffset())
            .fromProducer(PRODUCER, producerEpoch, sequence)
            .inEpoch(1);
    log = log.apply(new BatchesAppended(batch, /* highWatermark= */ 0));
  }

  private static RecordBatch retry(int producerEpoch, int sequence, int records) {
    return RecordBatch.at(
        TestBatch.records(records).fromProducer(PRODUCER, producerEpoch, sequence).inEpoch(1), 0);
  }
}
