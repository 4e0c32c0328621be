package io.tidemark.client.internal.core.producer;

import static io.tidemark.client.internal.core.producer.ProducerFixture.MS;
import static io.tidemark.client.internal.core.producer.ProducerFixture.batchOf;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * When a batch that is not full leaves. Broker 1 leads partitions 0 to 2, and broker 2 the last.
 */
class LingerTest {
  private final ProducerFixture producer = ProducerFixture.ready(ProducerFixture.lingering(5));

  @BeforeEach
  void addPartitions() {
    producer.setLeaders(/* epoch= */ 1, 1, 1, 1, 2);
  }

  private static List<Integer> partitionsOf(List<SendBatch> batches) {
    return batches.stream().map(it -> it.request().partition().partition()).toList();
  }

  private static List<Integer> sizesOf(List<SendBatch> batches) {
    return batches.stream().map(it -> batchOf(it).recordCount()).toList();
  }

  private SendBatch sendAlone(int partition) {
    producer.send(partition, "alone");
    return producer.sendToIdleLeaders().getFirst();
  }

  @Test
  void a_lone_record_is_sent_at_once_and_needs_no_timer() {
    producer.send("a");

    assertEquals(List.of(1), sizesOf(producer.sendToIdleLeaders()));
    assertEquals(NEVER, producer.core.lingerDeadline());
  }

  @Test
  void a_burst_of_records_without_keys_shares_one_batch() {
    for (int i = 0; i < 100; i++) {
      producer.send(ProducerRecord.ANY_PARTITION, "r" + i);
    }

    assertEquals(List.of(100), sizesOf(producer.sendToIdleLeaders()));
  }

  @Test
  void batches_behind_a_request_leave_together_when_their_leader_has_answered() {
    SendBatch first = sendAlone(0);
    for (int partition : List.of(0, 1, 2, 1)) {
      producer.send(partition, "behind");
      assertEquals(List.of(), producer.sendToIdleLeaders());
    }

    producer.acknowledge(first, 1);

    assertEquals(List.of(1, 2, 1), sizesOf(producer.sendToIdleLeaders()));
  }

  @Test
  void a_batch_lingers_until_the_last_request_to_its_leader_is_answered() {
    producer.send(0, "a");
    producer.send(1, "b");
    List<SendBatch> inFlight = producer.sendToIdleLeaders();
    producer.send(2, "behind");

    producer.acknowledge(inFlight.get(0), 1);
    assertEquals(List.of(), producer.sendToIdleLeaders());
    producer.acknowledge(inFlight.get(1), 0);

    assertEquals(List.of(2), partitionsOf(producer.sendToIdleLeaders()));
  }

  @Test
  void a_request_to_another_broker_delays_no_batch() {
    sendAlone(0);
    producer.send(1, "behind");

    producer.send(3, "other leader");

    assertEquals(List.of(3), partitionsOf(producer.sendToIdleLeaders()));
  }

  @Test
  void a_batch_behind_an_unanswered_request_leaves_after_its_linger_time() {
    sendAlone(0);
    producer.send(1, "behind");
    assertEquals(producer.now + 5 * MS, producer.core.lingerDeadline());

    producer.advanceMillis(5);

    assertEquals(List.of(1), partitionsOf(producer.drainSentBatches()));
  }

  @Test
  void a_request_counts_for_the_new_leader_after_a_leader_change() {
    sendAlone(0);
    producer.setLeaders(/* epoch= */ 2, 2, 1, 1, 2);
    producer.drainSentBatches();

    producer.send(1, "former leader");
    producer.send(3, "new leader");

    assertEquals(List.of(1), partitionsOf(producer.sendToIdleLeaders()));
  }

  @Test
  void a_request_that_has_failed_no_longer_delays_other_batches() {
    SendBatch first = sendAlone(0);
    producer.send(1, "behind");

    producer.reject(first, ErrorCode.CORRUPT_MESSAGE);

    assertEquals(List.of(1), partitionsOf(producer.sendToIdleLeaders()));
  }

  @Test
  void a_partition_that_is_retrying_does_not_delay_the_batches_of_its_leaders_other_partitions() {
    producer.reject(sendAlone(0), ErrorCode.NOT_ENOUGH_REPLICAS);
    producer.send(1, "healthy");

    assertEquals(List.of(1), partitionsOf(producer.sendToIdleLeaders()));
  }

  @Test
  void records_without_keys_avoid_a_partition_until_its_retry_has_succeeded() {
    SendBatch stalled = sendAlone(ProducerRecord.ANY_PARTITION);
    int partition = stalled.request().partition().partition();
    producer.send(partition, "in the open batch");
    producer.reject(stalled, ErrorCode.NOT_ENOUGH_REPLICAS);

    assertEquals(3, partitionsOfTwelveLoneRecords().size());

    producer.advanceMillis(200);
    for (int offset = 0; offset < 2; offset++) {
      producer.acknowledge(producer.drainSentBatches().getFirst(), offset);
    }
    assertEquals(Set.of(0, 1, 2, 3), partitionsOfTwelveLoneRecords());
  }

  @Test
  void the_batch_after_an_expired_one_is_sent_without_waiting_for_the_backoff() {
    producer.reject(sendAlone(0), ErrorCode.NOT_ENOUGH_REPLICAS);
    producer.advanceMillis(ProducerFixture.lingering(5).deliveryTimeout().toMillis() - 10);
    producer.reject(producer.drainSentBatches().getLast(), ErrorCode.NOT_ENOUGH_REPLICAS);
    producer.send(0, "next");

    producer.advanceMillis(10);
    producer.effects.addAll(producer.core.assignProducerId(99, producer.now));

    assertEquals(List.of(0), partitionsOf(producer.drainSentBatches()));
  }

  /** Sends records without keys, each of which must leave at once, and is acknowledged. */
  private Set<Integer> partitionsOfTwelveLoneRecords() {
    Set<Integer> partitions = new HashSet<>();
    for (int offset = 10; offset < 22; offset++) {
      SendBatch sent = sendAlone(ProducerRecord.ANY_PARTITION);
      partitions.add(sent.request().partition().partition());
      producer.acknowledge(sent, offset);
    }
    return partitions;
  }

  @Test
  void a_linger_as_long_as_the_delivery_timeout_leaves_time_to_send_the_batch() {
    long timeoutMs = ProducerFixture.lingering(0).deliveryTimeout().toMillis();
    ProducerFixture patient = ProducerFixture.ready(ProducerFixture.lingering(timeoutMs));
    patient.core.beginTransaction(new TransactionalProducer("id", 5, (short) 0, false));
    patient.send("a");

    patient.advanceMillis(timeoutMs / 2);

    assertEquals(List.of(1), sizesOf(patient.drainSentBatches()));
  }

  @Test
  void the_records_of_a_transaction_linger_until_its_flush() {
    producer.core.beginTransaction(new TransactionalProducer("id", 5, (short) 0, false));
    producer.send("a");
    assertEquals(List.of(), producer.sendToIdleLeaders());
    producer.send("b");

    producer.effects.addAll(producer.core.flush(1, producer.now));

    assertEquals(List.of(2), sizesOf(producer.drainSentBatches()));
  }
}
