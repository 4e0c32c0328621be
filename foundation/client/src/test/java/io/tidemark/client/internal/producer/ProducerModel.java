package io.tidemark.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ModelLog;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.client.internal.core.producer.ProducerCore;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.client.internal.core.producer.ProducerEffect;
import io.tidemark.client.internal.core.producer.ProducerFixture;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

/**
 * A producer's core between an application that sends, and a cluster that answers, loses, changes
 * leaders, rejects records and takes its time: all at random, from one seed. Checks each effect as
 * it comes.
 */
public final class ProducerModel {
  private static final int BROKERS = 3;
  private static final int MAX_BATCH_BYTES = 1_500;
  private static final long MEMORY = 20_000;
  private static final long MS = 1_000_000;
  private static final Set<ErrorCode> IMMEDIATE_REJECTIONS =
      Set.of(ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  private static final UUID TOPIC = new UUID(7, 7);

  /** What is sent and not settled: what it takes, and where it has to go, −1 for anywhere. */
  private record Sent(long bytes, int partition) {}

  private record QueuedResponse(long requestId, ProduceResponse response) {}

  /** An answer that waits until the log is committed that far. */
  private record UncommittedResponse(int partition, long end, QueuedResponse queued) {}

  private final Random random;
  private final Acks acks;

  /** Nothing is given up then: each record succeeds, unless it is refused at once. */
  private final boolean neverTimesOut;

  /** The share of records for which a leader rejects a batch. */
  private final double invalidShare;

  /** Whether leaders disagree on what they reject, as they do while a topic's settings change. */
  private final boolean hasChangingRules;

  /** Whether every request arrives in order and gets a response, so that no outcome is unknown. */
  private final boolean isReliable;

  private final Set<Long> invalid = new HashSet<>();

  private final ProducerCore core;
  private final ProducerMemoryLimiter memory =
      new ProducerMemoryLimiter(MEMORY, /* hasShares= */ false);
  private final List<ModelLog> logs = new ArrayList<>();
  private final Map<Integer, Deque<ProducerEffect.SendBatch>> requests = new HashMap<>();
  private final Deque<QueuedResponse> responses = new ArrayDeque<>();
  private final List<UncommittedResponse> awaitingCommit = new ArrayList<>();
  private final Map<Long, Sent> unsettled = new HashMap<>();
  private final Map<Long, Set<Long>> flushes = new HashMap<>();
  private final Map<Integer, Map<Long, Long>> succeeded = new HashMap<>();
  private final Set<Long> certainlyNotWritten = new HashSet<>();
  private long unsettledCharges;
  private long unsettledReservations;
  private long nextToken;
  private long nextProducerId;
  private long now;
  private boolean topicRequested;
  private boolean producerIdRequested;
  private long idRequest;
  public int acknowledged;
  public int failed;
  public int rejected;
  public int failedAsInvalid;

  public ProducerModel(long seed) {
    random = new Random(seed);
    acks = happens(0.8) ? Acks.ALL : happens(0.5) ? Acks.LEADER : Acks.NONE;
    neverTimesOut = happens(0.5);
    invalidShare = acks == Acks.NONE ? 0 : List.of(0.0, 0.03, 0.2, 0.9).get(random.nextInt(4));
    isReliable = neverTimesOut && happens(0.3);
    hasChangingRules = invalidShare > 0 && happens(0.5);
    ProducerCoreSettings settings =
        new ProducerCoreSettings(
            acks,
            random.nextBoolean() ? 1 : 1_024,
            Duration.ofMillis(random.nextInt(3) * 4),
            happens(0.8) ? Compression.NONE : Compression.SNAPPY,
            Duration.ofMillis(neverTimesOut ? 60_000 : 300 + random.nextInt(700)),
            Duration.ofMillis(isReliable ? 5_000 : 60),
            Duration.ofMillis(10));
    core = new ProducerCore("topic", settings, random.nextInt(100));
    int partitions = 1 + random.nextInt(3);
    for (int i = 0; i < partitions; i++) {
      logs.add(new ModelLog(random.nextInt(BROKERS)));
    }
    for (int broker = 0; broker < BROKERS; broker++) {
      requests.put(broker, new ArrayDeque<>());
    }
  }

  private boolean happens(double probability) {
    return random.nextDouble() < probability;
  }

  /** Something happens. */
  public void step() {
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> {
        for (int i = random.nextInt(6); i >= 0; i--) {
          send(random.nextInt(logs.size() + (happens(0.02) ? 1 : 0)));
        }
      }
      case 3, 4 -> deliverRequest(random.nextInt(BROKERS), !isReliable);
      case 5 -> deliverResponse(!isReliable);
      case 6 -> commit(random.nextInt(logs.size()));
      case 7 -> advanceMillis(random.nextInt(happens(0.02) ? 400 : 20));
      case 8 -> deliverMetadata(!isReliable && happens(0.3));
      default -> {
        if (!isReliable && happens(0.2)) {
          changeLeader();
        } else if (happens(0.1)) {
          flush();
        }
      }
    }
    // Otherwise further records are waiting in the send queue.
    if (happens(0.7)) {
      execute(core.sendToIdleLeaders(now));
    }
  }

  private void send(int partition) {
    int explicit = happens(0.3) || partition == logs.size() ? partition : -1;
    ByteBuffer key = happens(0.3) ? ByteBuffer.allocate(4).putInt(0, random.nextInt(20)) : null;
    int size = Long.BYTES + random.nextInt(happens(0.02) ? 2_000 : 300);
    if (!memory.tryReserveCommon(size)) {
      rejected++;
      return;
    }
    if (happens(invalidShare)) {
      invalid.add(nextToken);
    }
    send(explicit, key, size);
  }

  /** A record that has its memory. */
  private void send(int explicit, ByteBuffer key, int size) {
    long token = nextToken++;
    int expected =
        explicit >= 0 || key == null
            ? explicit
            : (Partitioner.murmur2(key) & Integer.MAX_VALUE) % logs.size();
    unsettled.put(token, new Sent(size, expected));
    ByteBuffer value = ByteBuffer.allocate(size).putLong(0, token);
    OutgoingRecord record =
        ProducerFixture.outgoing(new ProducerRecord<>("topic", explicit, key, value), token);
    record.setBufferAccount(2 * random.nextInt(3));
    unsettledCharges += record.bytes;
    unsettledReservations += record.bytes;
    execute(core.send(record, now));
  }

  private void flush() {
    long token = nextToken++;
    flushes.put(token, new HashSet<>(unsettled.keySet()));
    execute(core.flush(token, now));
  }

  private void deliverRequest(int broker, boolean mayFail) {
    ProducerEffect.SendBatch request = requests.get(broker).poll();
    if (request == null || (mayFail && happens(0.05))) {
      return;
    }
    if (mayFail && invalidShare > 0 && happens(0.05)) {
      // Later requests overtake this one.
      requests.get(broker).add(request);
      return;
    }
    int partition = request.request().partition().partition();
    ModelLog log = logs.get(partition);
    if (log.leader != broker) {
      reject(request, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    if (mayFail && happens(0.05)) {
      boolean isPermanent = !neverTimesOut && happens(0.3);
      reject(request, isPermanent ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.NOT_ENOUGH_REPLICAS);
      return;
    }
    RecordBatch batch = RecordBatch.at(request.request().batches(), 0);
    assertThat(batch.sizeInBytes())
        .as("a batch of " + batch.sizeInBytes())
        .isLessThanOrEqualTo(MAX_BATCH_BYTES);
    List<Long> tokens =
        batch.records().stream().map(Record::value).map(it -> it.getLong(it.position())).toList();
    if (!(hasChangingRules && happens(0.3)) && tokens.stream().anyMatch(invalid::contains)) {
      reject(request, ErrorCode.INVALID_RECORD);
      return;
    }
    if (hasChangingRules && tokens.size() > 1 && happens(0.2)) {
      reject(request, ErrorCode.MESSAGE_TOO_LARGE);
      return;
    }
    ModelLog.AppendResult verdict = log.append(batch, tokens);
    if (verdict.error() != ErrorCode.NONE) {
      reject(request, verdict.error());
      return;
    }
    CurrentLeader leader = new CurrentLeader(broker, log.epoch);
    QueuedResponse queued =
        new QueuedResponse(
            request.requestId(),
            new ProduceResponse(ErrorCode.NONE, verdict.offset(), 0, leader, ""));
    if (acks == Acks.ALL && verdict.end() > log.committed()) {
      awaitingCommit.add(new UncommittedResponse(partition, verdict.end(), queued));
    } else {
      responses.add(queued);
    }
  }

  private void reject(ProducerEffect.SendBatch request, ErrorCode error) {
    responses.add(
        new QueuedResponse(
            request.requestId(), ProduceResponse.failed(error, -1, -1, "by the model")));
  }

  private void deliverResponse(boolean mayFail) {
    QueuedResponse queued = responses.poll();
    if (queued != null && !(mayFail && happens(0.05))) {
      execute(core.handleProduceResponse(queued.requestId(), queued.response(), now));
      if (mayFail && happens(0.02)) {
        execute(core.handleProduceResponse(queued.requestId(), queued.response(), now));
      }
    }
  }

  private void commit(int partition) {
    logs.get(partition).commit();
    long committed = logs.get(partition).committed();
    for (UncommittedResponse it : List.copyOf(awaitingCommit)) {
      if (it.partition() == partition && it.end() <= committed) {
        awaitingCommit.remove(it);
        responses.add(it.queued());
      }
    }
  }

  private void advanceMillis(int millis) {
    now += millis * MS;
    execute(core.handleTimePassed(now));
  }

  /** What one of the brokers knows: not always the newest, and not always anything. */
  private void deliverMetadata(boolean unknown) {
    if (topicRequested) {
      topicRequested = false;
      List<PartitionState> states = new ArrayList<>();
      for (ModelLog log : logs) {
        boolean old = unknown && log.epoch > 1;
        boolean none = old || (unknown && happens(0.2));
        int leader = none ? PartitionState.NO_LEADER : log.leader;
        int epoch = old ? log.epoch - 1 : log.epoch;
        List<Integer> all = List.of(0, 1, 2);
        states.add(new PartitionState(all, all, List.of(), leader, epoch, epoch, false));
      }
      execute(
          unknown && happens(0.3)
              ? core.handleMetadata(null, 0, List.of(), now)
              : core.handleMetadata(TOPIC, MAX_BATCH_BYTES, states, now));
    }
    if (producerIdRequested) {
      producerIdRequested = false;
      execute(
          core.handleProducerIdResponse(
              idRequest,
              unknown && happens(0.3)
                  ? new ControllerResponse.Failed(ErrorCode.NOT_CONTROLLER, "")
                  : new ControllerResponse.ProducerIdGiven(ErrorCode.NONE, nextProducerId++),
              now));
    }
  }

  /** What the old leader had not answered is not answered any more, and may be lost. */
  private void changeLeader() {
    int partition = random.nextInt(logs.size());
    ModelLog log = logs.get(partition);
    int maxLostBatches = acks == Acks.ALL ? log.uncommittedBatches() : 0;
    log.changeLeader(random.nextInt(BROKERS), random.nextInt(maxLostBatches + 1));
    awaitingCommit.removeIf(it -> it.partition() == partition);
  }

  private ProducerEffect.Failed lastFailure;

  private void execute(List<ProducerEffect> effects) {
    for (ProducerEffect effect : effects) {
      if (effect instanceof ProducerEffect.SendBatch send) {
        requests.get(send.leaderId()).add(send);
      } else if (effect instanceof ProducerEffect.RequestMetadata) {
        topicRequested = true;
      } else if (effect instanceof ProducerEffect.RequestProducerId request) {
        idRequest = request.requestId();
        producerIdRequested = true;
      } else if (effect instanceof ProducerEffect.Succeeded success) {
        onSucceeded(success);
        release(success.records());
      } else if (effect instanceof ProducerEffect.Failed failure) {
        lastFailure = failure;
        checkFailure(failure);
        release(failure.records());
        for (long token : ProducerFixture.numbers(failure.records())) {
          settle(token, failure.partition(), false);
          failed++;
          if (!failure.mayBeWritten()) {
            certainlyNotWritten.add(token);
          }
        }
      } else if (effect instanceof ProducerEffect.Flushed flushed) {
        Set<Long> before = flushes.remove(flushed.token());
        before.retainAll(unsettled.keySet());
        assertEquals(Set.of(), before, "not settled, and flushed");
      }
    }
  }

  private void release(ProducerEffect.CompletedRecords records) {
    unsettledReservations -= records.reservedBytes();
    records.charges().forEach(charge -> unsettledCharges -= charge.bytes());
  }

  /** Checks that only invalid records fail, unless time has run out or an outcome is unknown. */
  private void checkFailure(ProducerEffect.Failed failure) {
    List<Long> tokens = ProducerFixture.numbers(failure.records());
    if (failure.error() == ErrorCode.INVALID_RECORD) {
      assertThat(tokens).as(failure.toString()).hasSize(1).isSubsetOf(invalid);
      assertFalse(isReliable && failure.mayBeWritten(), failure.toString());
      failedAsInvalid++;
    } else if (IMMEDIATE_REJECTIONS.contains(failure.error())) {
      assertThat(tokens).as(failure.toString()).hasSize(1);
    } else if (neverTimesOut) {
      assertTrue(invalidShare > 0 && !isReliable && failure.mayBeWritten(), failure.toString());
    }
  }

  private void onSucceeded(ProducerEffect.Succeeded success) {
    List<Long> tokens = ProducerFixture.numbers(success.records());
    for (int i = 0; i < tokens.size(); i++) {
      long token = tokens.get(i);
      settle(token, success.partition(), true);
      acknowledged++;
      succeeded
          .computeIfAbsent(success.partition(), partition -> new HashMap<>())
          .put(token, success.offset(i));
    }
  }

  private void settle(long token, int partition, boolean written) {
    Sent sent = unsettled.remove(token);
    assertThat(sent).as(() -> token + " is settled twice, or was never sent").isNotNull();
    boolean anywhere = sent.partition() < 0 || (!written && partition < 0);
    if (!anywhere) {
      assertThat(sent.partition()).as("partition of %s", token).isEqualTo(partition);
    }
    memory.release(sent.bytes());
  }

  /** No faults any more: what is on its way comes to its end, and new records are written. */
  public void heal() {
    runUntilIdle();
    int before = acknowledged;
    for (int partition = 0; partition < logs.size(); partition++) {
      assertTrue(memory.tryReserveCommon(Long.BYTES), "memory that never came back");
      send(partition, null, Long.BYTES);
    }
    runUntilIdle();
    assertEquals(
        before + logs.size(), acknowledged, () -> "new records are not written: " + lastFailure);
  }

  private void runUntilIdle() {
    for (int round = 0; round < 2_000 && !(core.isIdle() && flushes.isEmpty()); round++) {
      for (int broker = 0; broker < BROKERS; broker++) {
        while (!requests.get(broker).isEmpty()) {
          deliverRequest(broker, false);
        }
      }
      for (int partition = 0; partition < logs.size(); partition++) {
        commit(partition);
      }
      while (!responses.isEmpty()) {
        deliverResponse(false);
      }
      deliverMetadata(false);
      advanceMillis(5);
    }
  }

  public void check() {
    assertTrue(core.isIdle(), "the core waits for something that never comes");
    assertEquals(Map.of(), unsettled, "sent, and never settled");
    assertEquals(Map.of(), flushes, "flushes that never ended");
    assertEquals(0, memory.usedBytes(), "memory that never came back");
    assertEquals(0, unsettledReservations, "reserved bytes that the core never reported");
    assertEquals(0, unsettledCharges, "charges that the core never reported");
    if (acks == Acks.ALL) {
      for (int partition = 0; partition < logs.size(); partition++) {
        check(logs.get(partition).tokens(), succeeded.getOrDefault(partition, Map.of()));
      }
    }
  }

  private void check(List<Long> log, Map<Long, Long> acknowledgedAt) {
    Set<Long> seen = new HashSet<>();
    long last = -1;
    for (long token : log) {
      assertTrue(seen.add(token), () -> token + " is there twice: " + log);
      assertFalse(certainlyNotWritten.contains(token), () -> token + " is reported as not written");
      if (acknowledgedAt.containsKey(token)) {
        assertThat(last).as(token + " is behind " + last + ": " + log).isLessThan(token);
        last = token;
      }
    }
    acknowledgedAt.forEach(
        (token, offset) ->
            assertEquals(
                token,
                offset < log.size() ? log.get(offset.intValue()) : null,
                () -> "acknowledged at offset " + offset + " of " + log));
  }
}
