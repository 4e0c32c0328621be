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
import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.Flushed;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestMetadata;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestProducerId;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.client.internal.core.producer.ProducerEffect.Succeeded;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerCoreTest {
  private final ProducerFixture producer = ProducerFixture.ready(SETTINGS);

  private static ProducerCoreSettings settingsWith(Acks acks) {
    return new ProducerCoreSettings(
        acks,
        ProducerFixture.ONE_RECORD_PER_BATCH,
        Duration.ZERO,
        Compression.NONE,
        Duration.ofSeconds(120),
        Duration.ofSeconds(5),
        Duration.ofMillis(50));
  }

  @Test
  void a_running_producer_writes_to_another_partition_without_asking_the_controller() {
    ProducerFixture running = ProducerFixture.ready(ProducerFixture.SETTINGS);
    running.setPartitionCount(2);

    running.send(1, "first record of this partition");

    assertEquals(List.of(), running.drainEffects(ProducerEffect.RequestProducerId.class));
    var batch = ProducerFixture.batchOf(running.drainSentBatches().get(0));
    assertEquals(77, batch.producerId());
    assertEquals(0, batch.baseSequence());
  }

  @Test
  void at_most_five_batches_are_in_flight() {
    producer.sendRecords(7);

    assertEquals(List.of(1, 2, 3, 4, 5), sequences(producer.drainSentBatches()));
  }

  @Test
  void a_partly_filled_batch_collects_more_records_while_another_batch_is_in_flight() {
    ProducerFixture withoutLinger = ProducerFixture.ready(ProducerFixture.lingering(0));
    withoutLinger.sendRecords(5);
    List<SendBatch> first = withoutLinger.drainSentBatches();
    assertEquals(1, first.size());

    withoutLinger.acknowledge(first.get(0), 0);

    List<SendBatch> second = withoutLinger.drainSentBatches();
    assertEquals(1, second.size());
    assertEquals(4, batchOf(second.get(0)).recordCount());
  }

  @Test
  void records_that_cannot_be_sent_yet_accumulate_to_four_times_the_batch_size() {
    ProducerFixture busy = ProducerFixture.ready(ProducerFixture.lingering(0));
    for (int i = 0; i < 40; i++) {
      busy.send("x".repeat(21_000));
    }
    List<SendBatch> first = busy.drainSentBatches();
    assertEquals(
        List.of(1, 3, 3, 3, 3), first.stream().map(it -> batchOf(it).recordCount()).toList());

    busy.acknowledge(first.get(0), 0);

    List<SendBatch> next = busy.drainSentBatches();
    assertEquals(List.of(12), next.stream().map(it -> batchOf(it).recordCount()).toList());
  }

  @Test
  void the_first_batch_of_a_producer_id_is_sent_alone() {
    ProducerFixture fresh = new ProducerFixture(SETTINGS);
    fresh.setLeader(1, /* epoch= */ 1);
    fresh.send("first");
    fresh.effects.addAll(fresh.core.assignProducerId(77, fresh.now));
    fresh.sendRecords(2);
    assertEquals(List.of(0), sequences(fresh.drainSentBatches()));

    // The batch is lost. The retry must again contain only the first batch.
    fresh.setLeader(2, /* epoch= */ 2);
    List<SendBatch> again = fresh.drainSentBatches();
    assertEquals(List.of(0), sequences(again));
    fresh.acknowledge(again.get(0), 0);

    assertEquals(List.of(1, 2), sequences(fresh.drainSentBatches()));
  }

  @Test
  void records_without_a_key_avoid_a_partition_whose_leader_does_not_respond() {
    producer.setPartitionCount(2);
    int acknowledged = 0;

    for (int i = 0; i < 100; i++) {
      producer.send(ProducerRecord.ANY_PARTITION, "r" + i);
      for (SendBatch batch : producer.drainSentBatches()) {
        if (batch.request().partition().partition() == 1) {
          producer.acknowledge(batch, acknowledged++);
        }
      }
    }

    assertThat(acknowledged).isGreaterThanOrEqualTo(90);
  }

  @Test
  void a_retry_resends_all_batches_in_order() {
    producer.sendRecords(3);
    List<SendBatch> first = producer.drainSentBatches();

    producer.reject(first.get(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    assertTrue(producer.drainSentBatches().isEmpty());
    producer.advanceMillis(50);

    assertEquals(List.of(1, 2, 3), sequences(producer.drainSentBatches()));
  }

  @Test
  void the_retry_backoff_grows_while_the_leader_rejects_a_batch_and_ends_at_a_leader_change() {
    producer.sendRecords(1);
    int attempts = 0;
    for (int ms = 0; ms < 10_000; ms += 10) {
      for (SendBatch batch : producer.drainSentBatches()) {
        attempts++;
        producer.reject(batch, ErrorCode.LEADER_NOT_AVAILABLE);
      }
      producer.advanceMillis(10);
    }
    assertThat(attempts)
        .as(attempts + " attempts")
        .isGreaterThanOrEqualTo(10)
        .isLessThanOrEqualTo(30);
    producer.drainSentBatches();

    producer.setLeader(2, /* epoch= */ 2);

    assertEquals(1, producer.drainSentBatches().size());
  }

  @Test
  void an_out_of_order_sequence_error_is_retried_while_an_earlier_batch_is_unacknowledged() {
    producer.sendRecords(2);
    List<SendBatch> first = producer.drainSentBatches();

    producer.reject(first.get(1), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    producer.advanceMillis(50);

    assertTrue(producer.drainEffects(Failed.class).isEmpty());
    assertEquals(List.of(1, 2), sequences(producer.drainSentBatches()));
  }

  @Test
  void an_out_of_order_error_for_the_first_batch_is_fatal_and_resets_the_producer_id() {
    producer.sendRecords(2);
    List<SendBatch> first = producer.drainSentBatches();

    producer.reject(first.get(0), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    producer.send("behind");
    assertTrue(producer.drainSentBatches().isEmpty());
    producer.reject(first.get(1), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertEquals(2, producer.drainEffects(Failed.class).size());
    assertEquals(1, producer.drainEffects(RequestProducerId.class).size());
    producer.effects.addAll(producer.core.assignProducerId(78, producer.now));
    SendBatch fresh = producer.drainSentBatches().get(0);
    assertEquals(78, batchOf(fresh).producerId());
    assertEquals(0, batchOf(fresh).baseSequence());
  }

  @Test
  void an_error_response_to_a_superseded_attempt_is_ignored() {
    producer.sendRecords(1);
    SendBatch first = producer.drainSentBatches().get(0);
    producer.setLeader(2, /* epoch= */ 2);
    SendBatch second = producer.drainSentBatches().get(0);

    producer.reject(first, ErrorCode.INVALID_PRODUCER_EPOCH);
    assertTrue(producer.drainEffects(Failed.class).isEmpty());
    producer.acknowledge(second, 4);

    assertEquals(
        List.of(4L),
        producer.drainEffects(Succeeded.class).stream().map(Succeeded::baseOffset).toList());
  }

  @Test
  void batches_in_flight_are_resent_to_a_new_leader_at_once() {
    producer.sendRecords(2);
    producer.reject(producer.drainSentBatches().get(0), ErrorCode.NOT_LEADER_OR_FOLLOWER);

    producer.setLeader(2, /* epoch= */ 2);

    List<SendBatch> again = producer.drainSentBatches();
    assertEquals(List.of(1, 2), sequences(again));
    assertThat(again).allMatch(batch -> batch.leaderId() == 2);
  }

  @Test
  void a_request_timeout_makes_the_producer_resend() {
    producer.sendRecords(1);
    producer.drainSentBatches();

    producer.advanceMillis(5_000);

    assertEquals(List.of(1), sequences(producer.drainSentBatches()));
  }

  /**
   * Scenario s52: a new producer identity. After a delivery timeout, a producer requests a new
   * producer ID only when all its batches in flight have a result.
   */
  @Test
  void
      s52_after_a_delivery_timeout_a_new_producer_id_is_requested_only_when_no_batch_is_in_flight() {
    producer.sendRecords(1);
    producer.advanceMillis(60_000);
    producer.sendRecords(1);
    List<SendBatch> last = producer.drainSentBatches();
    producer.advanceMillis(60_000);
    producer.send("behind");

    Failed failed = producer.drainEffects(Failed.class).get(0);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, failed.error());
    assertTrue(failed.mayBeWritten());
    assertTrue(producer.drainEffects(RequestProducerId.class).isEmpty());
    List<SendBatch> again = producer.drainSentBatches();
    SendBatch second = again.isEmpty() ? last.get(last.size() - 1) : again.get(again.size() - 1);
    producer.reject(second, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertEquals(1, producer.drainEffects(RequestProducerId.class).size());
  }

  @Test
  void after_its_client_has_changed_the_topic_a_record_waits_for_the_new_partition_count() {
    producer.core.handleTopicChanged();

    producer.sendWithKey("key0");
    assertTrue(producer.drainSentBatches().isEmpty());
    assertEquals(1, producer.drainEffects(RequestMetadata.class).size());
    producer.setPartitionCount(4);

    assertEquals(2, producer.drainSentBatches().get(0).request().partition().partition());
  }

  @Test
  void after_a_change_of_settings_records_are_sent_at_once_and_request_metadata_until_it_arrives() {
    producer.core.handleSettingsChanged();

    for (int i = 0; i < 2; i++) {
      producer.send("a");
      assertEquals(1, producer.drainEffects(RequestMetadata.class).size());
      List<SendBatch> sent = producer.drainSentBatches();
      assertEquals(1, sent.size());
      producer.acknowledge(sent.get(0), i + 1);
      producer.advanceMillis(200);
    }

    producer.setLeader(1, 1);
    producer.send("b");
    assertEquals(List.of(), producer.drainEffects(RequestMetadata.class));
  }

  @Test
  void a_record_that_times_out_waiting_for_its_clients_change_says_what_it_waited_for() {
    producer.core.handleTopicChanged();
    producer.send("a");

    producer.advanceMillis(SETTINGS.deliveryTimeout().toMillis());

    Failed failed = producer.drainEffects(Failed.class).get(0);
    assertThat(failed.reason()).contains("no broker sent metadata with that change");
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, failed.error());
    assertFalse(failed.mayBeWritten());
  }

  @Test
  void a_record_fails_as_not_found_once_a_broker_has_confirmed_its_clients_deletion() {
    producer.core.handleTopicChanged();
    producer.send("a");
    producer.core.handleMetadata(null, 0, List.of(), producer.now);

    producer.advanceMillis(SETTINGS.deliveryTimeout().toMillis());

    Failed failed = producer.drainEffects(Failed.class).get(0);
    assertThat(failed.reason()).contains("was not found");
    assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, failed.error());
  }

  @Test
  void a_batch_fails_at_once_if_the_recreated_topic_lacks_its_partition() {
    producer.setPartitionCount(2);
    producer.send(1, "a");

    producer.recreateTopic();
    producer.setPartitionCount(1);

    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID, producer.drainEffects(Failed.class).get(0).error());
    assertTrue(producer.core.isIdle());
  }

  @Test
  void a_batch_with_keys_follows_a_recreated_topic_only_if_the_partition_count_is_the_same() {
    producer.sendWithKey("key0");
    producer.drainSentBatches();

    producer.recreateTopic();
    producer.setPartitionCount(1);
    assertEquals(1, producer.drainSentBatches().size());

    producer.recreateTopic();
    producer.setPartitionCount(4);
    assertTrue(producer.drainSentBatches().isEmpty());
    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID, producer.drainEffects(Failed.class).get(0).error());
  }

  @Test
  void a_batch_for_an_explicit_partition_follows_a_recreated_topic_that_has_this_partition() {
    producer.send(0, "a");
    producer.drainSentBatches();

    producer.recreateTopic();
    producer.setPartitionCount(4);

    assertEquals(1, producer.drainSentBatches().size());
  }

  @Test
  void the_producer_follows_a_recreated_topic_although_its_leader_epochs_restart() {
    producer.setLeader(1, /* epoch= */ 9);
    producer.recreateTopic();

    producer.setLeader(2, /* epoch= */ 0);
    producer.sendRecords(1);

    SendBatch sent = producer.drainSentBatches().get(0);
    assertEquals(2, sent.leaderId());
    assertEquals(8, sent.request().partition().topicId().getLeastSignificantBits());
  }

  @Test
  void
      after_a_lost_response_new_batches_wait_so_that_the_retry_stays_in_the_leaders_deduplication_window() {
    producer.sendRecords(8);
    List<SendBatch> first = producer.drainSentBatches();

    for (int i = 1; i < first.size(); i++) {
      producer.acknowledge(first.get(i), i);
    }

    assertTrue(sequences(producer.drainSentBatches()).isEmpty());
    producer.advanceMillis(50);
    SendBatch retry = producer.drainSentBatches().get(0);
    assertEquals(1, batchOf(retry).baseSequence());
    assertTrue(producer.drainEffects(Succeeded.class).isEmpty());
    producer.acknowledge(retry, 0);
    assertEquals(
        List.of(0L, 1L, 2L, 3L, 4L),
        producer.drainEffects(Succeeded.class).stream().map(Succeeded::baseOffset).toList());
    assertEquals(List.of(6, 7, 8), sequences(producer.drainSentBatches()));
  }

  @Test
  void records_sent_within_the_linger_time_share_a_batch() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5));
    longTimeout.send("a");
    longTimeout.send("b");
    assertTrue(longTimeout.drainSentBatches().isEmpty());

    longTimeout.advanceMillis(5);

    assertEquals(2, batchOf(longTimeout.drainSentBatches().get(0)).recordCount());
  }

  @Test
  void the_producer_reports_the_linger_deadline_of_an_otherwise_ready_batch() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5));
    long start = longTimeout.now;
    assertEquals(Long.MAX_VALUE, longTimeout.core.lingerDeadline());

    longTimeout.send("a");
    assertEquals(start + 5_000_000, longTimeout.core.lingerDeadline());

    longTimeout.advanceMillis(5);
    SendBatch first = longTimeout.drainSentBatches().get(0);
    longTimeout.send("b");
    assertEquals(Long.MAX_VALUE, longTimeout.core.lingerDeadline());

    longTimeout.acknowledge(first, 0);
    assertEquals(start + 10_000_000, longTimeout.core.lingerDeadline());
  }

  @Test
  void a_flush_skips_the_linger_time_and_completes_when_its_records_are_acknowledged() {
    ProducerFixture longTimeout = ProducerFixture.ready(lingering(5_000));
    longTimeout.send("a");

    longTimeout.effects.addAll(longTimeout.core.flush(9, longTimeout.now));
    List<SendBatch> sent = longTimeout.drainSentBatches();
    assertTrue(longTimeout.drainEffects(Flushed.class).isEmpty());
    longTimeout.acknowledge(sent.get(0), 3);

    assertEquals(List.of(new Flushed(9)), longTimeout.drainEffects(Flushed.class));
  }

  @Test
  void a_flush_does_not_wait_for_later_sends() {
    producer.send("before");
    List<SendBatch> sent = producer.drainSentBatches();
    producer.effects.addAll(producer.core.flush(1_000, producer.now));
    producer.effects.addAll(
        producer.core.send(
            ProducerFixture.outgoing(
                new ProducerRecord<>("topic", 0, null, ByteBuffer.allocate(1)), 1_001),
            producer.now));

    producer.acknowledge(sent.get(0), 0);

    assertEquals(List.of(new Flushed(1_000)), producer.drainEffects(Flushed.class));
  }

  @Test
  void a_flush_completes_when_its_records_are_rejected_after_the_topic_lookup() {
    ProducerFixture early = new ProducerFixture(SETTINGS);
    early.send("x".repeat(5_000));
    early.effects.addAll(early.core.flush(9, 0));

    early.setLeader(1, /* epoch= */ 1, /* maxBatchBytes= */ 1_000);

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, early.drainEffects(Failed.class).get(0).error());
    assertEquals(List.of(new Flushed(9)), early.drainEffects(Flushed.class));
  }

  @Test
  void a_flush_before_the_topic_lookup_waits_only_for_earlier_sends() {
    ProducerFixture early = new ProducerFixture(SETTINGS);
    early.effects.addAll(early.core.flush(1, early.now));
    assertEquals(List.of(new Flushed(1)), early.drainEffects(Flushed.class));
    early.send("before");
    early.effects.addAll(early.core.flush(2, early.now));
    early.advanceMillis(1);
    early.send("behind");
    assertEquals(List.of(), early.drainEffects(Flushed.class));

    early.advanceMillis(SETTINGS.deliveryTimeout().toMillis() - 1);

    assertEquals(1, early.drainEffects(Failed.class).size());
    assertEquals(List.of(new Flushed(2)), early.drainEffects(Flushed.class));
    assertFalse(early.core.isIdle());
  }

  @Test
  void with_acks_0_a_flush_completes_when_the_leader_has_received_the_batch() {
    ProducerFixture weakAcks = new ProducerFixture(settingsWith(Acks.NONE));
    weakAcks.send("a");
    weakAcks.effects.addAll(weakAcks.core.flush(9, 0));

    weakAcks.setLeader(1, /* epoch= */ 1);
    assertTrue(weakAcks.drainEffects(Flushed.class).isEmpty());
    weakAcks.acknowledge(weakAcks.drainSentBatches().get(0), 0);

    assertEquals(List.of(new Flushed(9)), weakAcks.drainEffects(Flushed.class));
  }

  @Test
  void with_acks_0_at_most_five_batches_are_in_flight() {
    ProducerFixture weakAcks = ProducerFixture.ready(settingsWith(Acks.NONE));
    weakAcks.sendRecords(7);
    List<SendBatch> first = weakAcks.drainSentBatches();

    weakAcks.acknowledge(first.get(0), 0);
    weakAcks.reject(first.get(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);

    assertEquals(5, first.size());
    assertEquals(2, weakAcks.drainSentBatches().size());
    assertEquals(2, weakAcks.drainEffects(Succeeded.class).size());
  }

  @Test
  void
      with_acks_0_no_batch_is_resent_and_unanswered_batches_stop_blocking_after_the_request_timeout() {
    ProducerFixture weakAcks = ProducerFixture.ready(settingsWith(Acks.NONE));
    weakAcks.sendRecords(6);
    assertEquals(5, weakAcks.drainSentBatches().size());

    weakAcks.setLeader(2, /* epoch= */ 2);
    assertTrue(weakAcks.drainSentBatches().isEmpty());
    weakAcks.advanceMillis(5_000);

    assertEquals(1, weakAcks.drainSentBatches().size());
    assertTrue(weakAcks.drainEffects(Failed.class).isEmpty());
  }

  @Test
  void with_acks_0_batches_for_which_the_connection_has_no_room_are_sent_later_in_order() {
    ProducerFixture weakAcks = ProducerFixture.ready(settingsWith(Acks.NONE));
    weakAcks.sendRecords(5);
    List<SendBatch> first = weakAcks.drainSentBatches();

    first.subList(2, 5).forEach(it -> weakAcks.reject(it, ErrorCode.OVERLOADED));
    assertEquals(List.of(), weakAcks.drainEffects(Succeeded.class));
    assertEquals(List.of(), weakAcks.drainSentBatches());
    weakAcks.advanceMillis(1_000);

    assertEquals(
        first.subList(2, 5).stream().map(it -> it.request().batches()).toList(),
        weakAcks.drainSentBatches().stream().map(it -> it.request().batches()).toList());
  }

  @Test
  void with_acks_0_a_batch_that_found_no_room_is_not_sent_behind_a_later_one() {
    ProducerFixture weakAcks = ProducerFixture.ready(settingsWith(Acks.NONE));
    weakAcks.sendRecords(3);
    List<SendBatch> first = weakAcks.drainSentBatches();

    weakAcks.reject(first.get(0), ErrorCode.OVERLOADED);
    weakAcks.acknowledge(first.get(1), 0);
    weakAcks.reject(first.get(2), ErrorCode.OVERLOADED);
    weakAcks.advanceMillis(1_000);

    assertEquals(
        List.of(first.get(2).request().batches()),
        weakAcks.drainSentBatches().stream().map(it -> it.request().batches()).toList());
  }

  @Test
  void batches_carry_sequence_numbers_only_with_acks_all() {
    producer.sendRecords(2);
    assertEquals(List.of(1, 2), sequences(producer.drainSentBatches()));
    for (Acks acks : List.of(Acks.NONE, Acks.LEADER)) {
      ProducerFixture weakAcks = new ProducerFixture(settingsWith(acks));
      weakAcks.setLeader(1, /* epoch= */ 1);

      weakAcks.send("a");

      assertFalse(batchOf(weakAcks.drainSentBatches().get(0)).hasProducerId());
      assertTrue(weakAcks.drainEffects(ProducerEffect.RequestProducerId.class).isEmpty());
    }
  }

  @Test
  void with_acks_1_only_one_batch_is_in_flight() {
    ProducerFixture one = ProducerFixture.ready(settingsWith(Acks.LEADER));
    one.sendRecords(2);
    List<SendBatch> first = one.drainSentBatches();

    one.acknowledge(first.get(0), 0);

    assertEquals(1, first.size());
    assertEquals(1, one.drainSentBatches().size());
  }

  @Test
  void a_record_above_the_topics_size_limit_fails_with_an_error_that_states_the_limit() {
    producer.setLeader(1, /* epoch= */ 2, /* maxBatchBytes= */ 1_000);

    producer.send("x".repeat(1_000));

    Failed failed = producer.drainEffects(Failed.class).get(0);
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, failed.error());
    assertTrue(failed.reason().contains("1000"), failed.reason());
    assertFalse(failed.mayBeWritten());
  }

  @Test
  void a_record_that_fits_only_when_compressed_is_sent_alone_and_in_order() {
    ProducerFixture zstd = ProducerFixture.ready(ProducerFixture.compressing(Compression.ZSTD));
    zstd.setLeader(1, /* epoch= */ 1, /* maxBatchBytes= */ 1_000);

    zstd.send("before");
    zstd.send("x".repeat(1_500));
    zstd.send("after");
    zstd.send("y".repeat(1_500));

    List<SendBatch> sent = zstd.drainSentBatches();
    assertEquals(List.of(1, 2, 3, 4), sequences(sent));
    RecordBatch large =
        RecordBatches.validateProduced(sent.get(1).request().batches(), 1_000).get(0);
    assertEquals(77, large.producerId());
    assertEquals(1_500, large.records().get(0).requireValue().remaining());
  }

  @Test
  void a_record_that_fits_only_when_compressed_belongs_to_its_transaction() {
    ProducerFixture zstd = ProducerFixture.ready(ProducerFixture.compressing(Compression.ZSTD));
    zstd.core.beginTransaction(new TransactionalProducer("id", 5, (short) 3, false));

    zstd.send("x".repeat(2 << 20));

    RecordBatch large = batchOf(zstd.drainSentBatches().get(0));
    assertTrue(large.isTransactional());
    assertEquals(3, large.producerEpoch());
  }

  @Test
  void a_batch_rejected_after_an_unanswered_attempt_is_reported_as_possibly_written() {
    producer.sendRecords(1);
    producer.drainSentBatches();
    producer.advanceMillis(40_000);
    SendBatch again = producer.drainSentBatches().get(0);

    producer.reject(again, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

    assertTrue(producer.drainEffects(Failed.class).get(0).mayBeWritten());
  }

  @Test
  void batches_stay_below_the_topics_limit() {
    ProducerFixture longTimeout = new ProducerFixture(lingering(5));
    longTimeout.setLeader(1, /* epoch= */ 1, /* maxBatchBytes= */ 1_000);
    for (int i = 0; i < 10; i++) {
      longTimeout.send("x".repeat(300));
    }

    longTimeout.effects.addAll(longTimeout.core.assignProducerId(77, longTimeout.now));

    List<SendBatch> sent = longTimeout.drainSentBatches();
    assertFalse(sent.isEmpty());
    assertThat(sent).allMatch(batch -> batchOf(batch).sizeInBytes() <= 1_000);
  }

  @Test
  void the_last_batch_of_a_transaction_does_not_wait_for_the_one_in_flight() {
    ProducerFixture withoutLinger = ProducerFixture.ready(ProducerFixture.lingering(0));
    withoutLinger.core.beginTransaction(new TransactionalProducer("id", 5, (short) 0, false));
    withoutLinger.sendRecords(3);
    withoutLinger.effects.addAll(withoutLinger.core.flush(1, withoutLinger.now));
    assertEquals(List.of(0, 1), sequences(withoutLinger.drainSentBatches()));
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
    fresh.setLeader(1, /* epoch= */ 1);
    fresh.send("first");
    RequestProducerId first = fresh.drainEffects(RequestProducerId.class).get(0);
    fresh.advanceMillis(1_000);
    assertEquals(List.of(first), fresh.drainEffects(RequestProducerId.class));

    var given = new ControllerResponse.ProducerIdGiven(ErrorCode.NONE, 78);
    fresh.effects.addAll(fresh.core.handleProducerIdResponse(first.requestId(), given, fresh.now));

    assertEquals(78, batchOf(fresh.drainSentBatches().get(0)).producerId());
  }

  @Test
  void records_for_a_newly_added_partition_wait_for_fresh_metadata_and_keep_their_order() {
    ProducerFixture it = ProducerFixture.ready(ProducerFixture.SETTINGS);
    it.send(1, "first");
    it.advanceMillis(1_000);
    it.setPartitionCount(1);
    it.send(1, "second");

    it.setPartitionCount(2);
    it.effects.addAll(it.core.assignProducerId(78, it.now));
    for (var sent = it.drainSentBatches(); !sent.isEmpty(); sent = it.drainSentBatches()) {
      sent.forEach(batch -> it.acknowledge(batch, 0));
    }

    assertEquals(
        List.of(0L, 1L),
        it.drainEffects(ProducerEffect.Succeeded.class).stream()
            .flatMap(done -> ProducerFixture.numbers(done.records()).stream())
            .toList());
  }

  @Test
  void only_the_record_for_a_nonexistent_partition_fails_and_a_flush_waits_for_the_other_records() {
    ProducerFixture it = ProducerFixture.ready(ProducerFixture.SETTINGS);
    it.send(1, "missing");
    it.advanceMillis(5_000);
    it.send(0, "known");
    it.effects.addAll(it.core.flush(1, it.now));
    var known = it.drainSentBatches().get(0);
    assertEquals(List.of(), it.drainEffects(ProducerEffect.Failed.class));

    it.setPartitionCount(1);

    assertEquals(1, it.drainEffects(ProducerEffect.Failed.class).get(0).partition());
    assertEquals(List.of(), it.drainEffects(ProducerEffect.Flushed.class));
    it.acknowledge(known, 1);
    assertEquals(1, it.drainEffects(ProducerEffect.Flushed.class).size());
  }
}
