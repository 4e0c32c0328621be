package io.tidemark.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.common.StorageMetrics;
import io.tidemark.journal.files.DurableFiles;
import io.tidemark.journal.files.SimulatedDisk;
import io.tidemark.journal.log.SegmentLog;
import io.tidemark.journal.log.SegmentLogs;
import io.tidemark.journal.segment.AtomicEntries;
import io.tidemark.journal.segment.DamagedSegment;
import io.tidemark.journal.segment.EntryEncoder;
import io.tidemark.journal.segment.SegmentSizes;
import io.tidemark.journal.segment.WriteBuffers;
import io.tidemark.journal.snapshot.SnapshotFiles;
import io.tidemark.log.BatchReader;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogEventCodec;
import io.tidemark.log.LogSerializer;
import io.tidemark.log.LogState;
import io.tidemark.log.MendProgress;
import io.tidemark.log.MissingRange;
import io.tidemark.log.SuppliedBatches;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatchBuilder;
import io.tidemark.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** The log of a replica on a simulated disk, without actors. */
final class MendedReplica {
  static final String ID = "a";

  final SimulatedDisk disk;
  final SegmentLogs logs;
  final SnapshotFiles snapshots;
  final QuarantineDirectory quarantine;
  final LogMender mender;

  /** Empty until {@link #recover}, as in a new process. */
  LogState state = LogState.EMPTY;

  boolean isStopped;

  MendedReplica(SimulatedDisk disk) throws IOException {
    this(disk, disk.path("/"));
  }

  /** The simulated disk cannot move a file to another folder, as a quarantine does. */
  MendedReplica(Path directory) throws IOException {
    this(null, directory);
  }

  private MendedReplica(SimulatedDisk disk, Path root) throws IOException {
    this.disk = disk;
    this.logs =
        new SegmentLogs(
            root.resolve("journal"),
            new SegmentSizes(4096, 256 << 10),
            8,
            StorageMetrics.NONE,
            work -> {});
    this.snapshots = new SnapshotFiles(root.resolve("snapshots"));
    this.quarantine = new QuarantineDirectory(root.resolve("aside"), root.resolve("snapshots"));
    this.mender = new LogMender(logs, snapshots, quarantine, id -> state, (id, it) -> state = it);
  }

  static RecordBatch batch(long offset, int epoch, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    builder.append(0, null, ByteBuffer.allocate(bytes), List.of());
    builder.append(0, null, ByteBuffer.allocate(epoch + 1), List.of());
    return RecordBatch.at(builder.build(offset, epoch), 0);
  }

  void append(List<RecordBatch> batches) throws IOException {
    write(new LogEvent.BatchesAppended(RecordBatches.join(batches), 0));
  }

  void write(LogEvent event) throws IOException {
    long next = state.sequenceNr() + 1;
    EntryEncoder encoder = new EntryEncoder(new WriteBuffers(0), LogEventCodec.sizeOf(event) + 128);
    encoder.add(
        next,
        1,
        LogSerializer.IDENTIFIER,
        "E",
        "",
        "w",
        false,
        into -> LogEventCodec.encode(event, into));
    SegmentLog log = logs.log(ID);
    log.append(new AtomicEntries(ID, next, next, encoder.finish()), false);
    log.acknowledge(log.force());
    state = state.apply(event);
  }

  /** As an orderly stop does. */
  void saveSnapshot() throws IOException {
    SnapshotFiles.Key key = new SnapshotFiles.Key(state.sequenceNr(), 1);
    snapshots.save(ID, key, LogStates.contentOf(state), logs.log(ID)::checkpoint);
  }

  /** As the log's actor does. */
  void recover() throws IOException {
    long highest = logs.log(ID).recover();
    state = LogState.EMPTY;
    for (SnapshotFiles.Key key : snapshots.list(ID).stream().limit(1).toList()) {
      byte[] bytes = snapshots.load(ID, key).orElseThrow().payload();
      state = (LogState) new LogSerializer(null).fromBinary(bytes, "S");
    }
    state = new LogStates(logs, snapshots).upToDate(ID, state);
    assertEquals(highest, state.sequenceNr());
  }

  List<Path> segments() throws IOException {
    return DamagedSegment.filesIn(logs.folder(ID));
  }

  void flip(Path file, long position) throws IOException {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      channel.read(one, position);
      channel.write(one.put(0, (byte) (one.get(0) ^ 4)).rewind(), position);
      channel.force(true);
    }
  }

  /** One attempt; the first source with a fitting copy supplies it. */
  MendProgress mendFrom(MendedReplica... sources) throws IOException {
    MendProgress progress = mender.step(ID, SuppliedBatches.NONE, isStopped);
    while (!progress.endsAttempt()) {
      progress =
          progress instanceof MendProgress.Lacks lacks
              ? supply(lacks.range(), sources)
              : mender.step(ID, SuppliedBatches.NONE, isStopped);
    }
    return progress;
  }

  private MendProgress supply(MissingRange range, MendedReplica... sources) throws IOException {
    for (MendedReplica source : sources) {
      SuppliedBatches batches =
          range.batchesIn(ByteBuffer.wrap(source.mender.supply(ID, range, 50_000)));
      if (!batches.isEmpty()) {
        MendProgress progress = mender.step(ID, batches, isStopped);
        if (!(progress instanceof MendProgress.Rejected)) {
          return progress;
        }
      }
    }
    return mender.step(ID, SuppliedBatches.NONE, isStopped);
  }

  /** Fetches each batch by its offset, as readers do. */
  void assertHas(List<RecordBatch> batches, BatchReader reader) throws IOException {
    for (RecordBatch batch : batches) {
      if (batch.nextOffset() > state.startOffset()) {
        assertEquals(
            batch.buffer(),
            reader.read(state, batch.baseOffset(), batch.nextOffset(), 2),
            "offset " + batch.baseOffset());
      }
    }
  }

  void assertWhole(List<RecordBatch> batches) throws IOException {
    assertHas(batches, new BatchReader(logs, ID));
    logs.read(ID, 1, (sequenceNr, payload) -> true);
    logs.log(ID).checkFiles();
  }
}
