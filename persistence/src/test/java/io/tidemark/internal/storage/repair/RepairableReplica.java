package io.tidemark.internal.storage.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.EntryEncoder;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** The log of a replica on a simulated disk, without actors. */
public final class RepairableReplica {
  public static final String ID = "a";

  /** The cluster's time during a repair, which is far from this host's. */
  public static final long AGREED_TIME_MS = 4_000_000_000_000L;

  public final SimulatedDisk disk;
  public final SegmentLogRegistry logs;
  final SnapshotFiles snapshots;
  public final QuarantineDirectory quarantine;
  public final ReplicaLogRepairer repairer;

  /** Empty until {@link #recover}, as in a new process. */
  public LogState state = LogState.EMPTY;

  public boolean isStopped;

  public RepairableReplica(SimulatedDisk disk) throws IOException {
    this(disk, disk.path("/"));
  }

  /** The simulated disk cannot move a file to another folder, as a quarantine does. */
  public RepairableReplica(Path directory) throws IOException {
    this(null, directory);
  }

  private RepairableReplica(SimulatedDisk disk, Path root) throws IOException {
    this.disk = disk;
    this.logs =
        new SegmentLogRegistry(
            root.resolve("journal"),
            new SegmentSizes(4096, 256 << 10),
            8,
            StorageMetrics.NONE,
            work -> {});
    this.snapshots = new SnapshotFiles(root.resolve("snapshots"));
    this.quarantine = new QuarantineDirectory(root.resolve("aside"), root.resolve("snapshots"));
    this.repairer =
        new ReplicaLogRepairer(
            logs, snapshots, quarantine, id -> state, (id, it) -> state = it, () -> AGREED_TIME_MS);
  }

  public static RecordBatch batch(long offset, int epoch, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    builder.append(0, null, ByteBuffer.allocate(bytes), List.of());
    builder.append(0, null, ByteBuffer.allocate(epoch + 1), List.of());
    return RecordBatch.at(builder.build(offset, epoch), 0);
  }

  public void append(List<RecordBatch> batches) throws IOException {
    write(new LogEvent.BatchesAppended(RecordBatches.join(batches), 0).withWriteTime(1_000));
  }

  public void write(LogEvent event) throws IOException {
    long next = state.sequenceNr() + 1;
    EntryEncoder encoder =
        new EntryEncoder(new WriteBufferPool(0), LogEventCodec.sizeOf(event) + 128);
    encoder.add(
        next,
        /* timestamp= */ 1,
        LogSerializer.IDENTIFIER,
        /* manifest= */ "E",
        /* eventManifest= */ "",
        /* writerUuid= */ "w",
        /* continuesAtomicWrite= */ false,
        into -> LogEventCodec.encode(event, into));
    SegmentLog log = logs.log(ID);
    log.append(new EncodedAtomicWrite(ID, next, next, encoder.finish()), false);
    log.acknowledge(log.flush());
    state = state.apply(event);
  }

  /** As an orderly stop does. */
  public void saveSnapshot() throws IOException {
    SnapshotFiles.Key key = new SnapshotFiles.Key(state.sequenceNr(), 1);
    snapshots.save(ID, key, LogStateRecovery.serialize(state), logs.log(ID)::checkpoint);
  }

  /** As the log's actor does. */
  public void recover() throws IOException {
    recoverAt(System.currentTimeMillis());
  }

  void recoverAt(long agreedTimeMs) throws IOException {
    long highest = logs.log(ID).recover();
    state = LogState.EMPTY;
    for (SnapshotFiles.Key key : snapshots.list(ID).stream().limit(1).toList()) {
      byte[] bytes = snapshots.load(ID, key).orElseThrow().payload();
      state = (LogState) new LogSerializer(null).fromBinary(bytes, "S");
    }
    state = new LogStateRecovery(logs, snapshots).recoverState(ID, state, agreedTimeMs);
    assertEquals(highest, state.sequenceNr());
  }

  public List<Path> segments() throws IOException {
    return DamagedSegment.listFiles(logs.folder(ID));
  }

  public void flipBit(Path file, long position) throws IOException {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      channel.read(one, position);
      channel.write(one.put(0, (byte) (one.get(0) ^ 4)).rewind(), position);
      channel.force(true);
    }
  }

  /** One attempt; the first source with a fitting copy supplies it. */
  public RepairProgress repairFrom(RepairableReplica... sources) throws IOException {
    RepairProgress progress = repairer.runStep(ID, ReplacementBatches.NONE, isStopped);
    while (!progress.endsAttempt()) {
      progress =
          progress instanceof RepairProgress.NeedsRecords lacks
              ? supply(lacks.range(), sources)
              : repairer.runStep(ID, ReplacementBatches.NONE, isStopped);
    }
    return progress;
  }

  private RepairProgress supply(MissingRange range, RepairableReplica... sources)
      throws IOException {
    for (RepairableReplica source : sources) {
      ReplacementBatches batches =
          range.parseResponse(ByteBuffer.wrap(source.repairer.readBatches(ID, range, 50_000)));
      if (!batches.isEmpty()) {
        RepairProgress progress = repairer.runStep(ID, batches, isStopped);
        if (!(progress instanceof RepairProgress.Rejected)) {
          return progress;
        }
      }
    }
    return repairer.runStep(ID, ReplacementBatches.NONE, isStopped);
  }

  /** Fetches each batch by its offset, as readers do. */
  void assertReadable(List<RecordBatch> batches, BatchReader reader) throws IOException {
    for (RecordBatch batch : batches) {
      if (batch.nextOffset() > state.startOffset()) {
        ByteBuffer read = reader.read(state, batch.baseOffset(), batch.nextOffset(), 2);
        assertEquals(
            withoutDeletedRecords(List.of(batch)),
            withoutDeletedRecords(RecordBatches.parse(read)),
            "offset " + batch.baseOffset());
      }
    }
  }

  private List<ByteBuffer> withoutDeletedRecords(List<RecordBatch> batches) {
    return batches.stream()
        .map(batch -> BatchRewriter.eraseRecordsBelow(batch, state.startOffset()).buffer())
        .toList();
  }

  public void assertIntact(List<RecordBatch> batches) throws IOException {
    assertReadable(batches, new BatchReader(logs, ID));
    logs.read(ID, 1, (sequenceNr, payload) -> true);
    logs.log(ID).checkFiles();
  }
}
