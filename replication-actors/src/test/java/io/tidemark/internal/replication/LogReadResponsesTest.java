package io.tidemark.internal.replication;

import static io.tidemark.internal.partition.ScenarioBatches.transactionalRecord;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse.ActiveProducer;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndRespond;
import io.tidemark.internal.replication.ReplicaEffect.SearchAndRespond;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the responses that are built from a read or a search of the log. The log has ordinary
 * records, followed by the first record of a transaction.
 */
class LogReadResponsesTest {
  private static final CurrentLeader LEADER =
      new CurrentLeader(/* leaderId= */ 1, /* leaderEpoch= */ 3);
  private static final int RECORD_EPOCH = 2;
  private static final long PRODUCER = 9;
  private static final long TOKEN = 7;
  private static final long TRANSACTION_START = 4;
  private static final long LOG_END = TRANSACTION_START + 1;
  private static final ListOffsetsResponse NOT_FOUND = ListOffsetsResponse.of(-1, LEADER);
  private static final AbortedTransactionIndex ABORTED =
      AbortedTransactionIndex.of(
          List.of(
              new AbortedTransactionIndex.Entry(
                  PRODUCER,
                  TRANSACTION_START,
                  /* markerOffset= */ LOG_END,
                  /* lastStableOffset= */ LOG_END + 1)));
  private static final Fetcher.Consumer READ_COMMITTED =
      new Fetcher.Consumer(/* rack= */ "", IsolationLevel.READ_COMMITTED);

  private final ByteBuffer transaction =
      transactionalRecord(PRODUCER, RECORD_EPOCH, TRANSACTION_START);
  private final LogState log =
      new ScenarioReplica(LEADER.leaderId())
          .inEpoch(RECORD_EPOCH)
          .withBatchUpTo(TRANSACTION_START)
          .with(new BatchesAppended(transaction.duplicate(), LOG_END))
          .disk
          .state();
  private final FetchResponse empty = LogResponses.emptyFetch(log, LOG_END, LEADER);

  @Test
  void a_read_committed_response_lists_an_aborted_transaction_from_its_first_record_on() {
    assertThat(
            LogResponses.withAbortedTransactions(empty, transaction, ABORTED).abortedTransactions())
        .containsExactly(new AbortedTransaction(PRODUCER, TRANSACTION_START));
  }

  @Test
  void a_read_committed_response_has_only_the_records_if_nothing_was_aborted() {
    assertThat(
            LogResponses.withAbortedTransactions(empty, transaction, AbortedTransactionIndex.EMPTY))
        .isEqualTo(empty.withRecords(transaction));
  }

  @Test
  void the_description_of_a_producer_has_the_first_offset_of_its_open_transaction() {
    assertThat(LogResponses.describeProducers(log.producers()).producers())
        .containsExactly(
            new ActiveProducer(
                PRODUCER,
                /* epoch= */ (short) 0,
                /* lastSequence= */ 0,
                /* coordinatorEpoch= */ -1,
                TRANSACTION_START));
  }

  @Test
  void an_aborted_transaction_prevents_zero_copy_only_for_a_read_committed_consumer() {
    LogTransactions none = LogTransactions.NONE;
    LogState aborted =
        log.with(
            new LogTransactions(
                none.open(), none.markers(), none.recent(), none.undoableFrom(), ABORTED));

    assertThat(
            read(aborted, READ_COMMITTED.withZeroCopy(), TRANSACTION_START, LOG_END)
                .zeroCopyLimit())
        .isEqualTo(TRANSACTION_START);
    assertThat(
            read(aborted, Fetcher.Consumer.DEFAULT.withZeroCopy(), TRANSACTION_START, LOG_END)
                .zeroCopyLimit())
        .isEqualTo(LOG_END);
  }

  @Test
  void a_zero_copy_read_committed_fetch_spans_a_bounded_number_of_offsets() {
    long distantLimit = 1_000_000;

    assertThat(read(log, READ_COMMITTED.withZeroCopy(), LOG_END, distantLimit).zeroCopyLimit())
        .isStrictlyBetween(LOG_END, distantLimit);
  }

  @Test
  void a_timestamp_search_responds_with_the_epoch_of_the_record_that_it_found() {
    var found = new BatchReader.OffsetAndTimestamp(TRANSACTION_START, ScenarioBatches.TIMESTAMP);

    assertThat(search(log).responseWith(found))
        .isEqualTo(
            new ListOffsetsResponse(
                ErrorCode.NONE, found.offset(), found.timestamp(), RECORD_EPOCH, LEADER));
  }

  @Test
  void a_timestamp_search_without_a_match_responds_with_no_offset() {
    assertThat(search(log).responseWith(null)).isEqualTo(NOT_FOUND);
  }

  @Test
  void a_timestamp_search_in_an_unchanged_log_keeps_its_result() {
    assertThat(search(log).revalidate(NOT_FOUND, log)).isEqualTo(NOT_FOUND);
  }

  private ReadAndRespond read(
      LogState state, Fetcher.Consumer consumer, long fromOffset, long limitOffset) {
    return new ReadAndRespond(
        TOKEN,
        empty,
        fromOffset,
        limitOffset,
        /* maxBytes= */ 1 << 20,
        state,
        /* throttled= */ false,
        consumer.readsCommitted(),
        consumer.zeroCopy(),
        consumer.untilRecord());
  }

  private static SearchAndRespond search(LogState state) {
    return new SearchAndRespond(TOKEN, NOT_FOUND, ScenarioBatches.TIMESTAMP, LOG_END, state);
  }
}
