package io.tidemark.client.internal.core.producer;

import static io.tidemark.client.internal.core.producer.ProducerFixture.batchOf;
import static io.tidemark.client.internal.core.producer.ProducerFixture.sequences;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ModelLog;
import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.Flushed;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestProducerId;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How a producer finds the records for which a leader has rejected a batch. */
class InvalidRecordsTest {
  private final ModelLog log = new ModelLog(1);
  private ProducerFixture producer = ProducerFixture.ready(ProducerFixture.lingering(5));
  private ErrorCode error = ErrorCode.INVALID_TIMESTAMP;
  private LongPredicate isInvalid = number -> false;
  private int maxRecordsPerBatch = Integer.MAX_VALUE;
  private int requests;
  private long sentRecords;

  /** Sends the numbers from 0, each padded to the given size, and lets the linger time pass. */
  private void sendNumbers(int count, int bytes) {
    for (int i = 0; i < count; i++) {
      producer.send(i + " ".repeat(bytes));
    }
    producer.advanceMillis(5);
  }

  private static List<Long> numbersIn(RecordBatch batch) {
    return batch.records().stream()
        .map(it -> Long.valueOf(UTF_8.decode(it.requireValue()).toString().trim()))
        .toList();
  }

  /** Responds like a leader until the producer sends nothing more. No time passes meanwhile. */
  private void respondToAll() {
    for (var sent = producer.drainSentBatches(); !sent.isEmpty(); ) {
      sent.forEach(this::respond);
      sent = producer.drainSentBatches();
    }
  }

  private void respond(SendBatch sent) {
    List<Long> numbers = numbersIn(batchOf(sent));
    requests++;
    sentRecords += numbers.size();
    if (numbers.size() > maxRecordsPerBatch) {
      producer.reject(sent, ErrorCode.MESSAGE_TOO_LARGE);
    } else if (numbers.stream().anyMatch(isInvalid::test)) {
      producer.reject(sent, error);
    } else {
      ModelLog.AppendResult result = log.append(batchOf(sent), numbers);
      if (result.error() == ErrorCode.NONE) {
        producer.acknowledge(sent, result.offset());
      } else {
        producer.reject(sent, result.error());
      }
    }
  }

  private List<Long> validNumbersBelow(int count) {
    return LongStream.range(0, count).filter(isInvalid.negate()).boxed().toList();
  }

  private static List<Long> numbersOf(List<Failed> failures) {
    return failures.stream().flatMap(it -> ProducerFixture.numbers(it.records()).stream()).toList();
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_TIMESTAMP", "INVALID_RECORD", "MESSAGE_TOO_LARGE"})
  void only_the_invalid_record_fails_while_five_batches_are_in_flight(ErrorCode rejection) {
    producer = ProducerFixture.ready(ProducerFixture.compressing(Compression.LZ4));
    error = rejection;
    isInvalid = number -> number == 100;
    sendNumbers(1_000, 1_000);
    producer.effects.addAll(producer.core.flush(1, producer.now));

    respondToAll();

    assertEquals(validNumbersBelow(1_000), log.tokens());
    List<Failed> failures = producer.drainEffects(Failed.class);
    assertEquals(List.of(100L), numbersOf(failures));
    assertThat(failures).allMatch(it -> it.error() == rejection && !it.mayBeWritten());
    assertEquals(List.of(), producer.drainEffects(RequestProducerId.class));
    assertEquals(new Flushed(1), producer.effects.getLast());
  }

  @Test
  void no_record_fails_if_only_its_batch_exceeds_a_lowered_limit() {
    maxRecordsPerBatch = 7;
    sendNumbers(1_000, 1_000);

    respondToAll();

    assertEquals(validNumbersBelow(1_000), log.tokens());
    assertEquals(List.of(), producer.drainEffects(Failed.class));
  }

  @Test
  void if_all_records_are_invalid_each_costs_about_two_requests() {
    isInvalid = number -> true;
    sendNumbers(1_000, 1_000);

    respondToAll();

    assertEquals(1_000, producer.drainEffects(Failed.class).size());
    assertThat(requests).isLessThanOrEqualTo(2_000);
    // A batch has at most 256 of these records, so it is halved at most 8 times.
    assertThat(sentRecords).isLessThanOrEqualTo(10 * 1_000);
  }

  @Test
  void a_producer_takes_a_new_id_when_invalid_records_have_used_up_its_epochs() {
    for (int epoch = 0; epoch <= Short.MAX_VALUE; epoch++) {
      producer.effects.clear();
      sendNumbers(1, 0);
      producer.reject(producer.drainSentBatches().getFirst(), error);
    }
    sendNumbers(1, 0);
    assertEquals(1, producer.drainEffects(RequestProducerId.class).size());

    producer.effects.addAll(producer.core.assignProducerId(78, producer.now));

    RecordBatch next = batchOf(producer.drainSentBatches().getFirst());
    assertEquals(78, next.producerId());
    assertEquals(0, next.producerEpoch());
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE"})
  void after_a_lost_request_the_valid_records_are_written_once(ErrorCode rejection) {
    error = rejection;
    isInvalid = number -> number < 2 || number == 6;
    sendNumbers(10, 0);
    SendBatch lost = producer.drainSentBatches().getFirst();

    producer.setLeader(2, /* epoch= */ 2);
    respondToAll();
    assertEquals(List.of(0L, 1L, 6L), numbersOf(producer.drainEffects(Failed.class)));
    List<Long> valid = validNumbersBelow(10);
    isInvalid = number -> false;
    respond(lost);

    assertEquals(valid, log.tokens());
  }

  @Test
  void a_batch_that_was_written_before_its_retry_became_invalid_is_not_written_again() {
    sendNumbers(10, 0);
    RecordBatch unacknowledged = batchOf(producer.drainSentBatches().getFirst());
    log.append(unacknowledged, numbersIn(unacknowledged));
    List<Long> all = validNumbersBelow(10);
    isInvalid = number -> number == 0;

    producer.setLeader(2, /* epoch= */ 2);
    respondToAll();

    assertEquals(all, log.tokens());
    List<Failed> failures = producer.drainEffects(Failed.class);
    assertEquals(all, numbersOf(failures));
    assertThat(failures).allMatch(Failed::mayBeWritten);
  }

  @Test
  void in_a_transaction_only_the_invalid_record_gets_its_error_and_is_the_first_to_fail() {
    producer.core.beginTransaction(new TransactionalProducer("id", 5, (short) 3, false));
    isInvalid = number -> number == 6;
    sendNumbers(10, 0);

    respondToAll();

    List<Failed> failures = producer.drainEffects(Failed.class);
    assertEquals(List.of(6L), numbersOf(failures.subList(0, 1)));
    assertEquals(error, failures.getFirst().error());
    assertThat(failures.subList(1, failures.size()))
        .isNotEmpty()
        .allMatch(it -> it.error() == ErrorCode.TRANSACTION_ABORTABLE);
    assertTrue(producer.core.isIdle());
  }

  @Test
  void a_transaction_survives_a_lowered_limit() {
    producer.core.beginTransaction(new TransactionalProducer("id", 5, (short) 3, false));
    sendNumbers(10, 0);

    producer.reject(producer.drainSentBatches().getFirst(), ErrorCode.MESSAGE_TOO_LARGE);

    SendBatch half = producer.drainSentBatches().getFirst();
    assertTrue(batchOf(half).isTransactional());
    assertEquals(3, batchOf(half).producerEpoch());
    respond(half);
    respondToAll();
    assertEquals(validNumbersBelow(10), log.tokens());
  }

  @Test
  void after_an_idle_time_one_batch_is_sent_alone_because_the_leader_may_have_forgotten_the_id() {
    producer = ProducerFixture.ready(ProducerFixture.SETTINGS);
    producer.advanceMillis(60_000);

    producer.sendRecords(3);

    List<SendBatch> first = producer.drainSentBatches();
    assertEquals(List.of(1), sequences(first));
    producer.acknowledge(first.getFirst(), 1);
    assertEquals(List.of(2, 3), sequences(producer.drainSentBatches()));
  }
}
