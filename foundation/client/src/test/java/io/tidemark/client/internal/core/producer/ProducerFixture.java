package io.tidemark.client.internal.core.producer;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.SendCallback;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** A producer's core on a topic of one partition, with the answers in the test's hands. */
public final class ProducerFixture {
  /** A record that was sent: the core calls no callback, it only returns each with its result. */
  public record NumberedCallback(long number) implements SendCallback {
    @Override
    public void onCompletion(RecordMetadata written, Throwable failure) {
      throw new AssertionError("called by the core");
    }
  }

  public static final long MS = 1_000_000;

  /** Each record fills a batch, and so leaves at once. */
  static final int ONE_RECORD_PER_BATCH = 1;

  static final ProducerCoreSettings SETTINGS = settingsWith(ONE_RECORD_PER_BATCH, 0);

  final ProducerCore core;
  final List<ProducerEffect> effects = new ArrayList<>();
  long now;
  private UUID topicId = new UUID(7, 7);
  private long nextToken;

  ProducerFixture(ProducerCoreSettings settings) {
    core = new ProducerCore("topic", settings, 0);
  }

  /** On a topic that is known, with an identity. */
  static ProducerFixture ready(ProducerCoreSettings settings) {
    ProducerFixture producer = new ProducerFixture(settings);
    producer.setLeader(1, 1);
    producer.send("warm up");
    producer.effects.addAll(producer.core.assignProducerId(77, producer.now));
    producer.advanceMillis(settings.linger().toMillis());
    producer.drainSentBatches().forEach(batch -> producer.acknowledge(batch, 0));
    producer.effects.clear();
    producer.nextToken = 0;
    return producer;
  }

  static ProducerCoreSettings lingering(long millis) {
    return settingsWith(64 * 1024, millis);
  }

  static ProducerCoreSettings compressing(Compression compression) {
    return settingsWith(64 * 1024, 5, compression);
  }

  private static ProducerCoreSettings settingsWith(int batchBytes, long millis) {
    return settingsWith(batchBytes, millis, Compression.NONE);
  }

  private static ProducerCoreSettings settingsWith(
      int batchBytes, long millis, Compression compression) {
    return new ProducerCoreSettings(
        Acks.ALL,
        batchBytes,
        Duration.ofMillis(millis),
        compression,
        Duration.ofSeconds(120),
        Duration.ofSeconds(5),
        Duration.ofMillis(50));
  }

  void setLeader(int leader, int epoch) {
    setLeader(leader, epoch, 1 << 20);
  }

  void setLeader(int leader, int epoch, int maxBatchBytes) {
    List<Integer> all = List.of(1, 2);
    PartitionState state =
        new PartitionState(
            all, all, /* elr= */ List.of(), leader, epoch, epoch, /* recovering= */ false);
    effects.addAll(core.handleMetadata(topicId, maxBatchBytes, List.of(state), now));
  }

  /** Deleted, and created again under the same name. */
  void recreateTopic() {
    topicId = new UUID(7, topicId.getLeastSignificantBits() + 1);
  }

  void setPartitionCount(int count) {
    PartitionState state =
        new PartitionState(
            List.of(1),
            List.of(1),
            /* elr= */ List.of(),
            /* leader= */ 1,
            /* leaderEpoch= */ 1,
            /* partitionEpoch= */ 1,
            /* recovering= */ false);
    effects.addAll(core.handleMetadata(topicId, 1 << 20, Collections.nCopies(count, state), now));
  }

  /** Gives the topic one partition for each of these leaders. */
  void setLeaders(int epoch, Integer... leaders) {
    List<Integer> all = List.of(1, 2);
    List<PartitionState> states =
        Stream.of(leaders)
            .map(it -> new PartitionState(all, all, List.of(), it, epoch, epoch, false))
            .toList();
    effects.addAll(core.handleMetadata(topicId, 1 << 20, states, now));
  }

  /** Does what the actor does when its send queue is empty, and returns all batches that left. */
  List<SendBatch> sendToIdleLeaders() {
    effects.addAll(core.sendToIdleLeaders(now));
    return drainSentBatches();
  }

  long send(String value) {
    return send(0, value);
  }

  long send(int partition, String value) {
    long token = nextToken++;
    ProducerRecord<ByteBuffer, ByteBuffer> record =
        new ProducerRecord<>("topic", partition, null, StandardCharsets.UTF_8.encode(value));
    effects.addAll(core.send(outgoing(record, token), now));
    return token;
  }

  /** Sends a record whose key selects the partition. */
  void sendWithKey(String key) {
    ByteBuffer bytes = StandardCharsets.UTF_8.encode(key);
    effects.addAll(
        core.send(outgoing(new ProducerRecord<>("topic", bytes, bytes), nextToken++), now));
  }

  public static OutgoingRecord outgoing(
      ProducerRecord<ByteBuffer, ByteBuffer> record, long number) {
    return new OutgoingRecord(
        record.partition(),
        Math.max(0, record.timestamp()),
        record.key(),
        record.value(),
        record.headers(),
        new NumberedCallback(number));
  }

  /** The numbers of the records that share a fate. */
  public static List<Long> numbers(ProducerEffect.CompletedRecords records) {
    return records.callbacks().stream().map(it -> ((NumberedCallback) it).number()).toList();
  }

  /** One batch each. */
  void sendRecords(int records) {
    for (int i = 0; i < records; i++) {
      send("r" + i);
    }
  }

  void advanceMillis(long millis) {
    now += millis * MS;
    effects.addAll(core.handleTimePassed(now));
  }

  void acknowledge(SendBatch batch, long offset) {
    CurrentLeader leader = new CurrentLeader(1, 1);
    respond(batch, new ProduceResponse(ErrorCode.NONE, offset, 0, leader, ""));
  }

  void reject(SendBatch batch, ErrorCode error) {
    respond(batch, ProduceResponse.failed(error, 1, 1, "refused"));
  }

  private void respond(SendBatch batch, ProduceResponse response) {
    effects.addAll(core.handleProduceResponse(batch.requestId(), response, now));
  }

  /** The batches that left since the last look. */
  List<SendBatch> drainSentBatches() {
    return drainEffects(SendBatch.class);
  }

  <T extends ProducerEffect> List<T> drainEffects(Class<T> kind) {
    List<T> found = effects.stream().filter(kind::isInstance).map(kind::cast).toList();
    effects.removeIf(kind::isInstance);
    return found;
  }

  static List<Integer> sequences(List<SendBatch> batches) {
    return batches.stream().map(b -> batchOf(b).baseSequence()).toList();
  }

  static RecordBatch batchOf(SendBatch batch) {
    return RecordBatch.at(batch.request().batches(), 0);
  }
}
