package io.tidemark.internal.inspect;

import io.tidemark.common.StorageException;
import io.tidemark.internal.inspect.LogInspectionReport.Damaged;
import io.tidemark.internal.inspect.LogInspectionReport.Epoch;
import io.tidemark.internal.inspect.LogInspectionReport.Offsets;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.check.DamageReport;
import io.tidemark.internal.storage.check.LogCheckResult;
import io.tidemark.internal.storage.check.ReadOnlyStorage;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.StoredSnapshot;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lists and verifies the logs in a node's storage directory. It creates and changes no file, and
 * keeps no lock, so the directory may be a copy or in use by a running node.
 *
 * <p>This is the entry point for the {@code tidemark log} commands. In addition to the checksum
 * checks of {@link ReadOnlyStorage}, it decodes and replays the events of replicas' logs.
 */
public final class StorageInspection {

  /**
   * Receives the results: first the snapshots, then the entries. Reports about progress come in
   * between.
   */
  public interface Listener {
    default void onSnapshot(InspectedSnapshot snapshot) {}

    default void onEntry(InspectedEntry entry) {}

    /** Reports how many further bytes of segments were read. */
    default void onBytesRead(long bytes) {}
  }

  private final ReadOnlyStorage storage;

  private StorageInspection(ReadOnlyStorage storage) {
    this.storage = storage;
  }

  /** Returns whether the path is the storage directory of a node. */
  public static boolean isStorageDirectory(Path path) {
    return ReadOnlyStorage.isStorageDirectory(path);
  }

  /**
   * Returns the reason why this build does not support the directory's format or feature level, or
   * empty if it does.
   *
   * @throws IOException when the directory's identity cannot be read
   */
  public static Optional<String> unsupportedReason(Path path) throws IOException {
    try {
      Optional<String> formatError = DirectoryIdentity.findFormatError(path);
      if (formatError.isPresent()) {
        return formatError;
      }
      return DirectoryIdentity.findFeatureLevelError(path);
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Opens a node's storage directory for reading.
   *
   * @throws IOException when the directory cannot be read, or a newer version wrote it; the message
   *     says which
   */
  public static StorageInspection open(Path path) throws IOException {
    try {
      return new StorageInspection(ReadOnlyStorage.open(path));
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Returns the directory's format version and ID, and also the broker ID and the cluster ID if
   * they are known.
   */
  public Map<String, Object> identity() {
    DirectoryIdentity stored = storage.identity();
    Map<String, Object> identity = new LinkedHashMap<>();
    identity.put("formatVersion", stored.formatVersion());
    identity.put("directoryId", stored.directoryId().toString());
    stored.brokerId().ifPresent(id -> identity.put("brokerId", id));
    stored.clusterId().ifPresent(id -> identity.put("clusterId", id.toString()));
    return identity;
  }

  /** Returns whether a process uses the directory, and otherwise whether it was closed cleanly. */
  public ReadOnlyStorage.UsageState usageState() throws IOException {
    return storage.usageState();
  }

  /** Returns the persistence IDs of all logs in the directory, in ascending order. */
  public List<String> persistenceIds() throws IOException {
    return storage.persistenceIds();
  }

  /** Returns the folders that contain data but whose persistence ID is unknown. */
  public List<String> unidentifiedFolders() throws IOException {
    return storage.unidentifiedFolders().stream().map(Path::toString).toList();
  }

  /**
   * Returns the write-ahead log files that lost data after it was flushed, each with the byte
   * position of its first damage.
   */
  public Map<Path, Long> damagedWriteAheadFiles() throws IOException {
    return storage.damagedWriteAheadFiles();
  }

  /**
   * Returns the total size of a log's segment files, which is how much {@link #inspect} will read.
   */
  public long segmentBytes(String persistenceId) throws IOException {
    return storage.logSizeBytes(persistenceId);
  }

  /**
   * Passes each record batch that was appended to a replica's log to the consumer, followed by the
   * batches in its metadata snapshot, if it has one.
   */
  public void forEachBatch(String persistenceId, Consumer<RecordBatch> consumer)
      throws IOException {
    LogEventReplay replay = new LogEventReplay();
    storage.readSnapshots(persistenceId, replay::checkSnapshot);
    storage.check(
        persistenceId,
        (entry, file, position) ->
            replay
                .replayEntry(entry, file, position)
                .filter(BatchesAppended.class::isInstance)
                .map(event -> ((BatchesAppended) event).batches().duplicate())
                .ifPresent(batches -> RecordBatches.parse(batches).forEach(consumer)),
        bytes -> {});
    replay
        .state()
        .map(state -> state.snapshot().content().duplicate())
        .ifPresent(content -> RecordBatches.parse(content).forEach(consumer));
  }

  /**
   * Reads and verifies all snapshots and segments of a persistence ID, passes their contents to the
   * listener, and returns a summary with any damage.
   *
   * @throws NewerFormatException if only a later release can read a part of the log. Reporting that
   *     as damage could make an operator replace intact data
   */
  public LogInspectionReport inspect(String persistenceId, Listener listener) throws IOException {
    LogEventReplay replay = new LogEventReplay();
    List<InspectedSnapshot> snapshots = new ArrayList<>();
    storage.readSnapshots(
        persistenceId,
        stored -> {
          replay.checkSnapshot(stored);
          snapshots.add(describeSnapshot(stored));
        });
    for (InspectedSnapshot snapshot : snapshots) {
      if (!snapshot.readable()) {
        try {
          SnapshotFiles.checkFormatVersion(Path.of(snapshot.file()));
        } catch (NoSuchFileException deletedMeanwhile) {
          // A running node has deleted the unreadable snapshot. The other files are still checked.
        }
      }
      listener.onSnapshot(snapshot);
    }
    LogCheckResult check =
        storage.check(
            persistenceId,
            (entry, file, position) ->
                listener.onEntry(
                    LogEventDescriber.describe(
                        entry,
                        file,
                        position,
                        replay.replayEntry(entry, file, position).orElse(null))),
            listener::onBytesRead);
    replay.checkFormatVersions();
    Optional<Path> newerSegment =
        check
            .damage()
            .filter(it -> it.kind() == DamageReport.Kind.NEWER_FORMAT)
            .map(DamageReport::file);
    if (newerSegment.isPresent()) {
      SegmentHeader.checkFormatVersion(
          newerSegment.get(), SegmentHeader.readBytes(newerSegment.get()));
    }
    List<DamageReport> damages = new ArrayList<>();
    check.damage().ifPresent(damages::add);
    damages.addAll(replay.damages());
    if (check.damage().isEmpty()) {
      snapshots.stream()
          .filter(snapshot -> snapshot.sequenceNr() > check.highestSequenceNr())
          .map(
              snapshot ->
                  new DamageReport(
                      Path.of(snapshot.file()),
                      0,
                      snapshot.sequenceNr(),
                      "a snapshot beyond the end of the log"))
          .forEach(damages::add);
    }
    return new LogInspectionReport(
        persistenceId,
        check.deletedSequenceNr(),
        check.highestSequenceNr(),
        check.entries(),
        check.segments(),
        check.bytes(),
        check.unfinishedBytes(),
        check.pendingWrites(),
        snapshots.size(),
        replay.state().map(StorageInspection::offsetsOf),
        damages.stream().map(StorageInspection::describeDamage).toList());
  }

  private static InspectedSnapshot describeSnapshot(StoredSnapshot snapshot) {
    return new InspectedSnapshot(
        snapshot.file().toString(),
        snapshot.sequenceNr(),
        snapshot.timestamp(),
        snapshot.size(),
        snapshot.serializerId(),
        snapshot.manifest(),
        snapshot.isReadable());
  }

  private static Offsets offsetsOf(LogState state) {
    return new Offsets(
        state.startOffset(),
        state.endOffset(),
        state.highWatermark(),
        state.compaction().highWatermark(),
        state.epochs().entries().stream()
            .map(entry -> new Epoch(entry.epoch(), entry.startOffset()))
            .toList());
  }

  private static Damaged describeDamage(DamageReport damage) {
    return new Damaged(
        damage.file().toString(), damage.position(), damage.sequenceNr(), damage.description());
  }
}
