package io.tidemark.internal.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.replication.throttle.CompactionPermit;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The replicas of a compacted partition. Tests write a record as {@code key=value}, a record
 * without a key as only its value, and a deletion with {@link #tombstone}.
 */
public final class CompactedPartition {
  public static final long DAY = 86_400_000;
  public static final CompactionSizes TINY_BUFFERS =
      new CompactionSizes(
          /* keyMapBytes= */ 24 * 10,
          /* replacedRecordsBytes= */ 4_096,
          /* readBytes= */ 200,
          /* eventBytes= */ 100,
          /* batchBytes= */ 100);

  /** A record in a replica's log. Its key or value is null if the record has none. */
  public record StoredRecord(long offset, String key, String value) {}

  public final ReplicaScenario scenario;
  private boolean isInternal;

  /** Each fetch of a follower gets one batch. */
  public CompactedPartition(CompactionSettings settings, CompactionSizes sizes, int... ids) {
    scenario = new ReplicaScenario(new ReplicaSettingsBuilder().oneBatchPerFetch().build(), ids);
    scenario.withTopicConfig(topicConfig(settings, 1 << 20, false));
    for (int id : ids) {
      ReplicationThrottle limits = ReplicationThrottle.create(0, 2);
      scenario.replica(id).throttle =
          new ReplicationThrottle(
              limits.toFollowers(),
              limits.fromLeaders(),
              limits.largeLagTurns(),
              limits.smallLagTurns(),
              limits.largeRestores(),
              limits.smallRestores(),
              new CompactionPermit(sizes),
              limits.reassignments(),
              limits.retries());
    }
  }

  /**
   * Returns settings with these lags, which keep tombstones for a day and compact a log that is
   * half dirty.
   */
  public static CompactionSettings compactionLags(long minLagMs, long maxLagMs) {
    return new CompactionSettings(
        /* deleteRetentionMs= */ DAY, /* minCleanableDirtyRatio= */ 0.5, minLagMs, maxLagMs);
  }

  public static ReplicaTopicConfig topicConfig(
      CompactionSettings settings, int maxBatchBytes, boolean internal) {
    long all = ReplicaTopicConfig.UNLIMITED;
    return new ReplicaTopicConfig(
        /* minInsyncReplicas= */ 1,
        maxBatchBytes,
        all,
        all,
        TimestampRules.withFutureLimit(all),
        internal,
        settings);
  }

  /** One replica, which leads. */
  public static CompactedPartition withSingleReplica(
      CompactionSettings settings, CompactionSizes sizes) {
    CompactedPartition partition = new CompactedPartition(settings, sizes, 1);
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);
    partition.scenario.runUntilIdle();
    return partition;
  }

  /** The same for an internal topic, whose state has applied all records. */
  public static CompactedPartition ofInternalTopic(
      CompactionSettings settings, CompactionSizes sizes) {
    CompactedPartition partition = new CompactedPartition(settings, sizes, 1);
    partition.isInternal = true;
    partition.scenario.withTopicConfig(topicConfig(settings, 1 << 20, true));
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);
    partition.scenario.input(1, new ReplicaInput.LimitCompaction(Long.MAX_VALUE, 0));
    partition.scenario.runUntilIdle();
    return partition;
  }

  static RecordBatchBuilder builder(Compression codec, long timestamp, String... records) {
    RecordBatchBuilder builder = new RecordBatchBuilder(codec, 64);
    for (String record : records) {
      String[] parts = record.split("=", -1);
      String value = parts[parts.length - 1];
      builder.append(
          timestamp,
          parts.length == 1 ? null : UTF_8.encode(parts[0]),
          value.isEmpty() ? null : UTF_8.encode(value),
          List.of());
    }
    return builder;
  }

  public static RecordBatchBuilder builder(String... records) {
    return builder(Compression.NONE, ScenarioBatches.TIMESTAMP, records);
  }

  /** Returns the record to write in order to delete this key. */
  public static String tombstone(String key) {
    return key + "=";
  }

  public static StoredRecord recordAt(long offset, String key, String value) {
    return new StoredRecord(offset, key, value);
  }

  public static StoredRecord tombstoneAt(long offset, String key) {
    return new StoredRecord(offset, key, /* value= */ null);
  }

  public static ByteBuffer inTransaction(long producerId, int sequence, String... records) {
    return builder(records).setProducer(producerId, (short) 0, sequence).buildTransactional();
  }

  public static ByteBuffer commitMarker(long producerId) {
    return marker(producerId, /* producerEpoch= */ 0, /* commit= */ true);
  }

  public static ByteBuffer abortMarker(long producerId) {
    return marker(producerId, /* producerEpoch= */ 0, /* commit= */ false);
  }

  public static ByteBuffer marker(long producerId, int producerEpoch, boolean commit) {
    return new TransactionMarker(producerId, (short) producerEpoch, commit, 0)
        .toBatch(ScenarioBatches.TIMESTAMP)
        .buffer();
  }

  /** Before the start: committed batches at the end of a replica's log. */
  public void store(int id, int epoch, ByteBuffer... batches) {
    ScenarioReplica replica = scenario.replica(id);
    for (ByteBuffer batch : batches) {
      replica.with(
          new LogEvent.BatchesAppended(
              ParsedBatches.parseAndAssignOffsets(batch, replica.endOffset(), epoch),
              Long.MAX_VALUE));
    }
  }

  /** Each record in a batch of its own, at the current time. */
  public void write(String... records) {
    for (String record : records) {
      write(builder(Compression.NONE, scenario.wallClockMs(), record).build(0, -1));
    }
  }

  public ProduceResponse write(ByteBuffer batch) {
    long token = scenario.produce(scenario.state().leader(), Acks.ALL, batch, isInternal);
    scenario.runUntilIdle();
    return scenario.produceResponse(token);
  }

  public CompactResponse compact(int id) {
    long token = scenario.compact(id);
    runUntil(() -> scenario.compactResponse(token) != null);
    return scenario.compactResponse(token);
  }

  /** Advances by one message, write or step of the cleaner at a time. */
  public void runUntil(java.util.function.BooleanSupplier condition) {
    for (int steps = 0; !condition.getAsBoolean(); steps++) {
      assertThat(steps).as("it did not happen").isLessThan(100_000);
      if (!stepOnce()) {
        scenario.advanceMs(5);
      }
    }
  }

  private boolean stepOnce() {
    for (int id : scenario.state().replicas()) {
      ScenarioReplica replica = scenario.replica(id);
      if (replica.up && replica.disk.isWriting()) {
        scenario.completeWrite(id);
        return true;
      }
      if (replica.up && replica.runningCompaction != null && !scenario.compactionPaused) {
        scenario.stepCompaction(id);
        return true;
      }
    }
    if (!scenario.proposals.isEmpty()) {
      scenario.accept(scenario.proposals.poll());
      return true;
    }
    boolean any = !scenario.network.isEmpty();
    if (any) {
      scenario.deliver(scenario.network.poll());
    }
    return any;
  }

  /** Lets the time pass at once, and then everything run that has become due. */
  public void advanceMs(long millis) {
    scenario.advanceMs(millis);
    scenario.settle();
  }

  public LogState log(int id) {
    return scenario.replica(id).disk.state();
  }

  public CompactionStatus status(int id) {
    return scenario.replica(id).core.compactionStatus();
  }

  /** Checks that the batches are valid and cover every offset. */
  List<RecordBatch> batches(int id) {
    LogState log = log(id);
    List<RecordBatch> batches =
        RecordBatches.parse(
            scenario
                .replica(id)
                .disk
                .read(log, log.startOffset(), log.endOffset(), Integer.MAX_VALUE));
    long next = log.startOffset();
    for (RecordBatch batch : batches) {
      batch.validate();
      if (next == log.startOffset()) {
        assertThat(batch.baseOffset()).isLessThanOrEqualTo(next);
      } else {
        assertThat(batch.baseOffset()).isEqualTo(next);
      }
      next = batch.nextOffset();
    }
    assertEquals(log.endOffset(), next);
    return batches;
  }

  /** Returns the records in a replica's log, without transaction markers. */
  public List<StoredRecord> records(int id) {
    List<StoredRecord> all = new ArrayList<>();
    for (RecordBatch batch : batches(id)) {
      for (Record record : batch.isControl() ? List.<Record>of() : batch.records()) {
        if (record.offset() >= log(id).startOffset()) {
          all.add(recordAt(record.offset(), text(record.key()), text(record.value())));
        }
      }
    }
    return all;
  }

  public List<String> keys(int id) {
    return records(id).stream().map(StoredRecord::key).toList();
  }

  public List<String> values(int id) {
    return records(id).stream().map(StoredRecord::value).toList();
  }

  private static String text(ByteBuffer bytes) {
    return bytes == null ? null : UTF_8.decode(bytes.duplicate()).toString();
  }
}
