package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.appended;
import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.partition.ScenarioBatches.records;
import static io.tidemark.internal.partition.ScenarioBatches.storedBatch;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** One replica of a scenario: a core and its disk, and the metadata that it receives. */
public final class ScenarioReplica {
  public final int id;
  public final ScenarioDisk disk = new ScenarioDisk();
  public final List<String> warnings = new ArrayList<>();
  public ReplicaCore core;
  public long brokerEpoch;
  public boolean up;
  public boolean eligible = true;
  public String rack = "";
  public ReplicationThrottle throttle = ReplicationThrottle.create(0, 2);
  public boolean isolated;

  /** Null without an object store. */
  public Uploads.Factory uploads;

  public ReplicaInput.DiskSpace diskSpace = new ReplicaInput.DiskSpace(Long.MAX_VALUE, null);

  /** Why each step of a cleaning pass fails; null if none does. */
  public String compactionFailure;

  /** The cleaner whose step is outstanding; null for none. */
  public LogCompactor runningCompaction;

  private int batchEpoch;

  /** Whether the node's permit to compact has passed to this replica, which has not reacted yet. */
  public boolean isWokenForCompaction;

  public ScenarioReplica(int id) {
    this.id = id;
    this.brokerEpoch = 10L * id;
  }

  public void newCore(PartitionId partition, ReplicaSettings settings) {
    var resources =
        new ReplicaCore.NodeResources(
            throttle, () -> isWokenForCompaction = true, () -> diskSpace, uploads);
    core = new ReplicaCore(id, partition, settings, resources);
    up = true;
    runningCompaction = null;
  }

  /** Sets the leader epoch of the batches that the following calls put into the initial log. */
  public ScenarioReplica inEpoch(int leaderEpoch) {
    batchEpoch = leaderEpoch;
    return this;
  }

  /** Appends one batch with the given values to the log, before the replica starts. */
  public ScenarioReplica withBatch(String... values) {
    LogState log = disk.state();
    return with(appended(log.highWatermark(), storedBatch(batchEpoch, log.endOffset(), values)));
  }

  /** Appends one batch of numbered records, so that the log end offset becomes {@code end}. */
  public ScenarioReplica withBatchUpTo(long end) {
    LogState log = disk.state();
    int count = (int) (end - log.endOffset());
    return with(appended(log.highWatermark(), numberedBatch(batchEpoch, log.endOffset(), count)));
  }

  /** Appends one record of a transaction that stays open, before the replica starts. */
  public ScenarioReplica withOpenTransaction() {
    LogState log = disk.state();
    var builder = new RecordBatchBuilder(Compression.NONE, /* initialBytes= */ 64);
    builder.setProducer(/* producerId= */ 7, /* producerEpoch= */ (short) 0, /* baseSequence= */ 0);
    builder.append(ScenarioBatches.TIMESTAMP, /* key= */ null, ByteBuffer.allocate(1), List.of());
    ParsedBatches stored =
        ParsedBatches.assignOffsets(
            RecordBatches.parse(builder.buildTransactional()), log.endOffset(), batchEpoch);
    return with(appended(log.highWatermark(), RecordBatches.join(stored.list())));
  }

  public ScenarioReplica with(LogEvent event) {
    disk.put(event);
    return this;
  }

  public ScenarioReplica withHighWatermark(long highWatermark) {
    return with(new LogEvent.HighWatermarkCheckpointed(highWatermark));
  }

  public ScenarioReplica startingAt(long offset) {
    return with(new LogEvent.LogRestarted(offset));
  }

  public long endOffset() {
    return disk.state().endOffset();
  }

  public long startOffset() {
    return disk.state().startOffset();
  }

  public long highWatermark() {
    return core.highWatermark();
  }

  /** All that is served, as {@code offset@epoch value}. */
  public List<String> log() {
    LogState log = disk.state();
    return records(disk.read(log, log.startOffset(), log.endOffset(), Integer.MAX_VALUE));
  }

  /** Returns the log's leader epochs with their start offsets, oldest first. */
  public List<LeaderEpochs.Entry> epochs() {
    return List.copyOf(disk.state().epochs().entries());
  }

  public static LeaderEpochs.Entry epochEntry(int epoch, long startOffset) {
    return new LeaderEpochs.Entry(epoch, startOffset);
  }
}
