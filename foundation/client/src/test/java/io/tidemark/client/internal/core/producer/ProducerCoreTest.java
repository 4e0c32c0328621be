package io.tidemark.client.internal.core.producer;

import static io.tidemark.client.internal.core.producer.ProducerFixture.SETTINGS;
import static io.tidemark.client.internal.core.producer.ProducerFixture.batchOf;
import static io.tidemark.client.internal.core.producer.ProducerFixture.lingering;
import static io.tidemark.client.internal.core.producer.ProducerFixture.sequences;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.core.producer.ProducerEffect.AskProducerId;
import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.Flushed;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.client.internal.core.producer.ProducerEffect.Succeeded;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerCoreTest {
  private final ProducerFixture producer = ProducerFixture.ready(SETTINGS);

  private static ProducerCoreSettings with(Acks acks) {
    return new ProducerCoreSettings(
        acks,
        ProducerFixture.FULL_AT_ONCE,
        Duration.ZERO,
        Compression.NONE,
        Duration.ofSeconds(120),
        Duration.ofSeconds(5),
        Duration.ofMillis(50));
  }

  @Test
  void at_most_five_batches_are_in_flight() {
    producer.sendEach(7);

    assertEquals(List.of(1, 2, 3, 4, 5), sequences(producer.sent()));
  }

  @Test
  void a_partly_filled_batch_collects_more_records_while_another_batch_is_in_flight() {
    ProducerFixture lazy = ProducerFixture.ready(ProducerFixture.lingering(0));
    lazy.sendEach(5);
    List<SendBatch> first = lazy.sent();
    assertEquals(1, first.size());

    lazy.ok(first.get(0), 0);

    List<SendBatch> second = lazy.sent();
    assertEquals(1, second.size());
    assertEquals(4, batchOf(second.get(0)).recordCount());
  }

  @Test
  void records_that_cannot_be_sent_yet_accumulate_to_four_times_the_batch_size() {
    ProducerFixture busy = ProducerFixture.ready(ProducerFixture.lingering(0));
    for (int i = 0; i < 40; i++) {
      busy.send("x".repeat(21_000));
    }
    List<SendBatch> first = busy.sent();
    assertEquals(
        List.of(1, 3, 3, 3, 3), first.stream().map(it -> batchOf(it).recordCount()).toList());

    busy.ok(first.get(0), 0);

    List<SendBatch> next = busy.sent();
    assertEquals(List.of(12), next.stream().map(it -> batchOf(it).recordCount()).toList());
  }

  @Test
  void the_first_batch_of_a_producer_id_is_sent_alone() {
    ProducerFixture fresh = new ProducerFixture(SETTINGS);
    fresh.leader(1, /* epoch= */ 1);
    fresh.send("first");
    fresh.effects.addAll(fresh.core.producerIdGiven(77, fresh.now));
    fresh.sendEach(2);
    assertEquals(List.of(0), sequences(fresh.sent()));

    // The batch is lost. The retry must again contain only the first batch.
    fresh.leader(2, /* epoch= */ 2);
    List<SendBatch> again = fresh.sent();
    assertEquals(List.of(0), sequences(again));
    fresh.ok(again.get(0), 0);

    assertEquals(List.of(1, 2), sequences(fresh.sent()));
  }

  @Test
  void a_retry_resends_all_batches_in_order() {
    producer.sendEach(3);
    List<SendBatch> first = producer.sent();

    producer.refuse(first.get(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    assertTrue(producer.sent().isEmpty());
    producer.pass(50);

    assertEquals(List.of(1, 2, 3), sequences(producer.sent()));
  }

  @Test
  void the_retry_backoff_grows_while_the_leader_rejects_a_batch_and_ends_at_a_leader_change() {
    producer.sendEach(1);
    int attempts = 0;
    for (int ms = 0; ms < 10_000; ms += 10) {
      for (SendBatch batch : producer.sent()) {
        attempts++;
        producer.refuse(batch, ErrorCode.LEADER_NOT_AVAILABLE);
      }
      producer.pass(10);
    }
    assertThat(attempts)
        .as(attempts + " attempts")
        .isGreaterThanOrEqualTo(10)
        .isLessThanOrEqualTo(30);
    producer.sent();

    producer.leader(2, /* epoch= */ 2);

    assertEquals(1, producer.sent().size());
  }

  @Test
  void an_out_of_order_sequence_error_is_retried_while_an_earlier_batch_is_unacknowledged() {
    producer.sendEach(2);
    List<SendBatch> first = producer.sent();

    producer.refuse(first.get(1), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    producer.pass(50);

    assertTrue(producer.take(Failed.class).isEmpty());
    assertEquals(List.of(1, 2), sequences(producer.sent()));
  }

  @Test
  void an_out_of_order_error_for_the_first_batch_is_fatal_and_resets_the_producer_id() {
    producer.sendEach(2);
    List<SendBatch> first = producer.sent();

    producer.refuse(first.get(0), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    producer.send("behind");
    assertTrue(producer.sent().isEmpty());
    producer.refuse(first.get(1), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertEquals(2, producer.take(Failed.class).size());
    assertEquals(1, producer.take(AskProducerId.class).size());
    producer.effects.addAll(producer.core.producerIdGiven(78, producer.now));
    SendBatch fresh = producer.sent().get(0);
    assertEquals(78, batchOf(fresh).producerId());
    assertEquals(0, batchOf(fresh).baseSequence());
  }

  @Test
  void an_error_response_to_a_superseded_attempt_is_ignored() {
    producer.sendEach(1);
    SendBatch first = producer.sent().get(0);
    producer.leader(2, /* epoch= */ 2);
    SendBatch second = producer.sent().get(0);

    producer.refuse(first, ErrorCode.INVALID_PRODUCER_EPOCH);
    assertTrue(producer.take(Failed.class).isEmpty());
    producer.ok(second, 4);

    assertEquals(
        List.of(4L), producer.take(Succeeded.class).stream().map(Succeeded::baseOffset).toList());
  }

  @Test
  void batches_in_flight_are_resent_to_a_new_leader_at_once() {
    producer.sendEach(2);
    producer.refuse(producer.sent().get(0), ErrorCode.NOT_LEADER_OR_FOLLOWER);

    producer.leader(2, /* epoch= */ 2);

    List<SendBatch> again = producer.sent();
    assertEquals(List.of(1, 2), sequences(again));
    assertThat(again).allMatch(batch -> batch.leaderId() == 2);
  }

  @Test
  void a_request_timeout_makes_the_producer_resend() {
    producer.sendEach(1);
    producer.sent();

    producer.pass(5_000);

    assertEquals(List.of(1), sequences(producer.sent()));
  }

  @Test
  void
      s52_after_a_delivery_timeout_a_new_producer_id_is_requested_only_when_no_batch_is_in_flight() {
    producer.sendEach(1);
    producer.pass(60_000);
    producer.sendEach(1);
    List<SendBatch> last = producer.sent();
    producer.pass(60_000);
    producer.send("behind");

    Failed failed = producer.take(Failed.class).get(0);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, failed.error());
    assertTrue(failed.mayBeWritten());
    assertTrue(producer.take(AskProducerId.class).isEmpty());
    List<SendBatch> again = producer.sent();
    SendBatch second = again.isEmpty() ? last.get(last.size() - 1) : again.get(again.size() - 1);
    producer.refuse(second, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertEquals(1, producer.take(AskProducerId.class).size());
  }

  @Test
  void the_producer_follows_a_recreated_topic_although_its_leader_epochs_restart() {
    producer.leader(1, /* epoch= */ 9);
    producer.topicIsNew();

    producer.leader(2, /* epoch= */ 0);
    producer.sendEach(1);

    SendBatch sent = producer.sent().get(0);
    assertEquals(2, sent.leaderId());
    assertEquals(8, sent.request().partition().topicId().getLeastSignificantBits());
  }

  @Test
  void
      after_a_lost_response_new_batches_wait_so_that_the_retry_stays_in_the_leaders_deduplication_window() {
    producer.sendEach(8);
    List<SendBatch> first = producer.sent();

    for (int i = 1; i < first.size(); i++) {
      producer.ok(first.get(i), i);
    }

    assertTrue(sequences(producer.sent()).isEmpty());
    producer.pass(50);
    SendBatch retry = producer.sent().get(0);
    assertEquals(1, batchOf(retry).baseSequence());
    assertTrue(producer.take(Succeeded.class).isEmpty());
    producer.ok(retry, 0);
    assertEquals(
        List.of(0L, 1L, 2L, 3L, 4L),
        producer.take(Succeeded.class).stream().map(Succeeded::baseOffset).toList());
    assertEquals(List.of(6, 7, 8), sequences(producer.sent()));
  }

  @Test
  void records_sent_within_the_linger_time_share_a_batch() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5));
    longTimeout.send("a");
    longTimeout.send("b");
    assertTrue(longTimeout.sent().isEmpty());

    longTimeout.pass(5);

    assertEquals(2, batchOf(longTimeout.sent().get(0)).recordCount());
  }

  @Test
  void the_producer_reports_the_linger_deadline_of_an_otherwise_ready_batch() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5));
    long start = longTimeout.now;
    assertEquals(Long.MAX_VALUE, longTimeout.core.lingersUntil());

    longTimeout.send("a");
    assertEquals(start + 5_000_000, longTimeout.core.lingersUntil());

    longTimeout.pass(5);
    SendBatch first = longTimeout.sent().get(0);
    longTimeout.send("b");
    assertEquals(Long.MAX_VALUE, longTimeout.core.lingersUntil());

    longTimeout.ok(first, 0);
    assertEquals(start + 10_000_000, longTimeout.core.lingersUntil());
  }

  @Test
  void a_flush_skips_the_linger_time_and_completes_when_its_records_are_acknowledged() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5_000));
    longTimeout.send("a");

    longTimeout.effects.addAll(longTimeout.core.flush(9, longTimeout.now));
    List<SendBatch> sent = longTimeout.sent();
    assertTrue(longTimeout.take(Flushed.class).isEmpty());
    longTimeout.ok(sent.get(0), 3);

    assertEquals(List.of(new Flushed(9)), longTimeout.take(Flushed.class));
  }

  @Test
  void a_flush_does_not_wait_for_later_sends() {
    producer.send("before");
    List<SendBatch> sent = producer.sent();
    producer.effects.addAll(producer.core.flush(1_000, producer.now));
    producer.effects.addAll(
        producer.core.send(
            ProducerFixture.outgoing(
                new ProducerRecord<>("topic", 0, null, ByteBuffer.allocate(1)), 1_001),
            producer.now));

    producer.ok(sent.get(0), 0);

    assertEquals(List.of(new Flushed(1_000)), producer.take(Flushed.class));
  }

  @Test
  void a_flush_completes_when_its_records_are_rejected_after_the_topic_lookup() {
    ProducerFixture early = new ProducerFixture(SETTINGS);
    early.send("x".repeat(5_000));
    early.effects.addAll(early.core.flush(9, 0));

    early.leader(1, /* epoch= */ 1, /* maxBatchBytes= */ 1_000);

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, early.take(Failed.class).get(0).error());
    assertEquals(List.of(new Flushed(9)), early.take(Flushed.class));
  }

  @Test
  void a_flush_before_the_topic_lookup_waits_only_for_earlier_sends() {
    ProducerFixture early = new ProducerFixture(SETTINGS);
    early.effects.addAll(early.core.flush(1, early.now));
    assertEquals(List.of(new Flushed(1)), early.take(Flushed.class));
    early.send("before");
    early.effects.addAll(early.core.flush(2, early.now));
    early.pass(1);
    early.send("behind");
    assertEquals(List.of(), early.take(Flushed.class));

    early.pass(SETTINGS.deliveryTimeout().toMillis() - 1);

    assertEquals(1, early.take(Failed.class).size());
    assertEquals(List.of(new Flushed(2)), early.take(Flushed.class));
    assertFalse(early.core.isIdle());
  }

  @Test
  void with_acks_0_a_flush_completes_when_the_leader_has_received_the_batch() {
    ProducerFixture careless = new ProducerFixture(with(Acks.NONE));
    careless.send("a");
    careless.effects.addAll(careless.core.flush(9, 0));

    careless.leader(1, /* epoch= */ 1);
    assertTrue(careless.take(Flushed.class).isEmpty());
    careless.ok(careless.sent().get(0), 0);

    assertEquals(List.of(new Flushed(9)), careless.take(Flushed.class));
  }

  @Test
  void with_acks_0_at_most_five_batches_are_in_flight() {
    ProducerFixture careless = ProducerFixture.ready(with(Acks.NONE));
    careless.sendEach(7);
    List<SendBatch> first = careless.sent();

    careless.ok(first.get(0), 0);
    careless.refuse(first.get(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);

    assertEquals(5, first.size());
    assertEquals(2, careless.sent().size());
    assertEquals(2, careless.take(Succeeded.class).size());
  }

  @Test
  void
      with_acks_0_no_batch_is_resent_and_unanswered_batches_stop_blocking_after_the_request_timeout() {
    ProducerFixture careless = ProducerFixture.ready(with(Acks.NONE));
    careless.sendEach(6);
    assertEquals(5, careless.sent().size());

    careless.leader(2, /* epoch= */ 2);
    assertTrue(careless.sent().isEmpty());
    careless.pass(5_000);

    assertEquals(1, careless.sent().size());
    assertTrue(careless.take(Failed.class).isEmpty());
  }

  @Test
  void batches_carry_sequence_numbers_only_with_acks_all() {
producer.sendEach(2);
assertEquals(List.of(1, 2), sequences(producer.sent()));
    for (Acks acks : List.of(Acks.NONE, Acks.LEADER)) {
      ProducerFixture careless = new ProducerFixture(with(acks));
      careless.leader(1, /* epoch= */ 1);

      careless.send("a");

      assertFalse(batchOf(careless.sent().get(0)).hasProducerId());
      assertTrue(careless.take(ProducerEffect.AskProducerId.class).isEmpty());
    }
  }

  @Test
  void with_acks_1_only_one_batch_is_in_flight() {
    ProducerFixture one = ProducerFixture.ready(with(Acks.LEADER));
    one.sendEach(2);
    List<SendBatch> first = one.sent();

    one.ok(first.get(0), 0);

    assertEquals(1, first.size());
    assertEquals(1, one.sent().size());
  }

  @Test
  void a_record_above_the_topics_size_limit_fails_with_an_error_that_states_the_limit() {
    producer.leader(1, /* epoch= */ 2, /* maxBatchBytes= */ 1_000);

    producer.send("x".repeat(1_000));

    Failed failed = producer.take(Failed.class).get(0);
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failed.error());
    assertTrue(failed.reason().contains("1000"), failed.reason());
    assertFalse(failed.mayBeWritten());
  }

  @Test
  void a_batch_rejected_after_an_unanswered_attempt_is_reported_as_possibly_written() {
    producer.sendEach(1);
    producer.sent();
    producer.pass(40_000);
    SendBatch again = producer.sent().get(0);

    producer.refuse(again, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertTrue(producer.take(Failed.class).get(0).mayBeWritten());
  }

  @Test
  void batches_stay_below_the_topics_limit() {
    ProducerFixture longTimeout = new ProducerFixture(lingering(5));
    longTimeout.leader(1, /* epoch= */ 1, /* maxBatchBytes= */ 1_000);
    for (int i = 0; i < 10; i++) {
      longTimeout.send("x".repeat(300));
    }

    longTimeout.effects.addAll(longTimeout.core.producerIdGiven(77, longTimeout.now));

    List<SendBatch> sent = longTimeout.sent();
    assertFalse(sent.isEmpty());
    assertThat(sent).allMatch(batch -> batchOf(batch).sizeInBytes() <= 1_000);
  }

  @Test
  void the_last_batch_of_a_transaction_does_not_wait_for_the_one_in_flight() {
    ProducerFixture lazy = ProducerFixture.ready(ProducerFixture.lingering(0));
    lazy.core.begin(new TransactionalProducer("id", 5, (short) 0, false));
    lazy.sendEach(3);
    lazy.effects.addAll(lazy.core.flush(1, lazy.now));
    assertEquals(List.of(0, 1), sequences(lazy.sent()));
  }

  @Test
  void a_record_waiting_for_topic_metadata_fails_with_the_topic_name_when_the_producer_stops() {
    ProducerFixture fresh = new ProducerFixture(SETTINGS);
    fresh.send("first");

    var failed = (ProducerEffect.Failed) fresh.core.failPending("it has ended").get(0);
    assertEquals(ErrorCode.CLIENT_CLOSED, failed.error());

    assertEquals(
        "it has ended before topic 'topic' was found; check that it exists", failed.reason());
  }

  @Test
  void a_producer_id_that_arrives_after_the_request_was_retried_is_accepted() {
    ProducerFixture fresh = new ProducerFixture(SETTINGS);
    fresh.leader(1, /* epoch= */ 1);
    fresh.send("first");
    AskProducerId first = fresh.take(AskProducerId.class).get(0);
    fresh.pass(1_000);
    assertEquals(List.of(first), fresh.take(AskProducerId.class));

    var given = new ControllerResponse.ProducerIdGiven(ErrorCode.NONE, 78);
    fresh.effects.addAll(fresh.core.idAnswered(first.requestId(), given, fresh.now));

    assertEquals(78, batchOf(fresh.sent().get(0)).producerId());
  }

  @Test
  void records_for_a_newly_added_partition_wait_for_fresh_metadata_and_keep_their_order() {
    ProducerFixture it = ProducerFixture.ready(ProducerFixture.SETTINGS);
    it.send(1, "first");
    it.pass(1_000);
    it.partitions(1);
    it.send(1, "second");

    it.partitions(2);
    it.effects.addAll(it.core.producerIdGiven(78, it.now));
    for (var sent = it.sent(); !sent.isEmpty(); sent = it.sent()) {
      sent.forEach(batch -> it.ok(batch, 0));
    }

    assertEquals(
        List.of(0L, 1L),
        it.take(ProducerEffect.Succeeded.class).stream()
            .flatMap(done -> ProducerFixture.numbers(done.records()).stream())
            .toList());
  }

  @Test
  void only_the_record_for_a_nonexistent_partition_fails_and_a_flush_waits_for_the_other_records() {
    ProducerFixture it = ProducerFixture.ready(ProducerFixture.SETTINGS);
    it.send(1, "missing");
    it.pass(5_000);
    it.send(0, "known");
    it.effects.addAll(it.core.flush(1, it.now));
    var known = it.sent().get(0);
    assertEquals(List.of(), it.take(ProducerEffect.Failed.class));

    it.partitions(1);

    assertEquals(1, it.take(ProducerEffect.Failed.class).get(0).partition());
    assertEquals(List.of(), it.take(ProducerEffect.Flushed.class));
    it.ok(known, 1);
    assertEquals(1, it.take(ProducerEffect.Flushed.class).size());
  }
}
