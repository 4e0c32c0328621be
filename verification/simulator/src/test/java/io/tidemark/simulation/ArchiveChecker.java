package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.ARCHIVE_KEEPS_NEEDED_RECORDS;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.ObjectMergePass;
import io.tidemark.internal.backup.archive.ObjectMergePolicy;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.follower.FollowerLogRules;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.CompactedTopicModel;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Provides a simulation's object store, and checks that backups never lose records that are still
 * needed. Uploads may contain only committed records of finished transactions, and a replica
 * normally must not delete or compact records before they are uploaded.
 *
 * <p>In runs without the controller's real backups, this class imitates them. It periodically notes
 * each leader's log, deletes and merges objects as the controller would, and verifies that the
 * retained backups still restore to the noted logs.
 */
public final class ArchiveChecker implements Workload {
  public static final String COVERAGE =
      "object-uploaded base-uploaded store-answer-lost upload-failed"
          + " log-restored base-restored"
          + " objects-deleted objects-merged epochs-merged object-trimmed";

  private static final UUID CLUSTER = new UUID(0, 7);

  /**
   * An imitated backup of one partition: the leader's offset range and the batches written in it.
   */
  private static final class ImitatedBackup {
    final LogRange range;
    final List<RecordBatch> written;
    boolean isComplete;

    ImitatedBackup(LogRange range, List<RecordBatch> written) {
      this.range = range;
      this.written = written;
    }

    /**
     * Returns whether this backup must remain restorable. A real leader refuses a backup until its
     * high watermark has reached its own epoch, because the objects below may already have been
     * replaced by a compacted copy of the log.
     */
    boolean mustStay() {
      return range.epochs().entries().stream()
          .allMatch(it -> it.startOffset() <= range.endOffset());
    }
  }

  private static final class Partition {
    final List<ImitatedBackup> retainedBackups = new ArrayList<>();

    /** Every combination of offset and leader epoch that was ever uploaded, packed into a long. */
    final Set<Long> uploaded = new HashSet<>();

    /**
     * The offset below which objects may be deleted, because a leader has deleted their records.
     */
    long deletedTo;

    /** Whether a request or a full disk has allowed a replica to run ahead of the uploads. */
    boolean mayCompactAhead;

    boolean mayDeleteAhead;

    /** A listing and a leader's log from some time ago; null at first. */
    ArchiveListing oldListing;

    LogRange oldRange;
  }

  MemoryStore store = new MemoryStore();
  private final Simulation sim;
  private final Map<PartitionId, Partition> partitions = new HashMap<>();
  private ArchiveSettings settings;
  private long unavailableUntil;

  ArchiveChecker(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Returns the archive settings, which are drawn on the first call, or null in a run without an
   * object store.
   */
  ArchiveSettings settings() {
    if (settings == null && sim.mix.has(SimulationFeature.ARCHIVE)) {
      settings =
          new ArchiveSettings(
              "memory:", 50 + sim.random.below(300), 86_400_000, 200 + sim.random.below(1_500));
    }
    return settings;
  }

  /**
   * Returns the factory of the leaders' uploads, or null if this simulation has no object store.
   */
  Uploads.Factory uploads() {
    return settings() == null ? null : UploadScheduler.factory(settings());
  }

  PartitionFolder folderOf(PartitionId id) {
    UUID cluster =
        sim.mix.has(SimulationFeature.BACKUP) ? sim.invariants.image().clusterId() : CLUSTER;
    return PartitionFolder.of(store, cluster, id.topicId(), id.partition());
  }

  private Partition stateOf(PartitionId id) {
    return partitions.computeIfAbsent(id, it -> new Partition());
  }

  void maybeFail() {
    if (sim.faults.isHealed()) {
      return;
    }
    if (sim.random.happens(0.005)) {
      unavailableUntil = sim.now + sim.random.below(1_500 * MS);
    }
    if (sim.now < unavailableUntil || sim.random.happens(0.05)) {
      throw new ObjectStoreException("the store is away", null);
    }
  }

  void allowDeletionBelow(PartitionId id, long offset) {
    stateOf(id).deletedTo = Math.max(stateOf(id).deletedTo, offset);
  }

  private static List<RecordBatch> batchesOf(List<ByteBuffer> object) {
    return object.subList(0, object.size() - 1).stream()
        .flatMap(it -> RecordBatches.parse(it).stream())
        .toList();
  }

  /** Checks that an object contains only committed records, and none of an open transaction. */
  void checkUpload(SimulatedReplica replica, ArchiveTask task, List<ByteBuffer> object) {
    PartitionChecker checker = sim.invariants.partition(replica.partition);
    if (!checker.isHistoryIntactSince(task.log().lastEpoch())) {
      return;
    }
    for (RecordBatch batch : batchesOf(object)) {
      boolean hasEnded =
          !batch.isTransactional()
              || checker.wasUnclean()
              || checker.oracle().committed().stream()
                  .anyMatch(
                      it ->
                          it.base() >= batch.baseOffset()
                              && it.producerId() == batch.producerId()
                              && it.firstSequence() < 0);
      if (batch.nextOffset() > checker.oracle().end() || !hasEnded) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS,
            "%s uploads offset %s, which is not stable"
                .formatted(replica.node, batch.baseOffset()));
      }
    }
  }

  void put(PartitionId id, String name, List<ByteBuffer> object) {
    store.put(name, object);
    sim.coverage.count(name.endsWith(".base") ? "base-uploaded" : "object-uploaded");
    for (RecordBatch batch : batchesOf(object)) {
      for (long offset = batch.baseOffset(); offset < batch.nextOffset(); offset++) {
        stateOf(id).uploaded.add(offset << 24 | batch.leaderEpoch());
      }
    }
  }

  void observeInput(SimulatedReplica replica, ReplicaInput input) {
    Partition partition = stateOf(replica.partition);
    partition.mayDeleteAhead |=
        input instanceof ReplicaInput.CheckRetention it && it.diskNearlyFull();
    partition.mayCompactAhead |=
        input instanceof ReplicaInput.RequestReceived received
                && received.request() instanceof CompactRequest
            || input instanceof ReplicaInput.CheckCompaction it && it.disk().nearlyFull();
  }

  /** Checks that a replica deletes or compacts only records that have been uploaded. */
  void checkLogEvent(SimulatedReplica replica, LogEvent event) {
    if (settings == null) {
      return;
    }
    Partition partition = stateOf(replica.partition);
    if (event instanceof LogEvent.LogStartAdvanced it
        && replica.core().isLeader()
        && !partition.mayDeleteAhead) {
      checkUploadedTo(replica, it.startOffset());
    } else if (event instanceof LogEvent.BatchesCompacted it
        && it.completedRange() != null
        // The event has no effect if a restart of the log has abandoned its pass.
        && replica.log.state().compaction().runningPass() != null
        && !partition.mayCompactAhead
        && !partition.mayDeleteAhead
        && !sim.invariants.partition(replica.partition).wasUnclean()) {
      checkUploadedTo(replica, it.completedRange().highWatermark());
    }
  }

  private void checkUploadedTo(SimulatedReplica replica, long end) {
    Partition partition = stateOf(replica.partition);
    LogState log = replica.log.state();
    long from = Math.max(log.startOffset(), partition.deletedTo);
    // A follower may begin below its leader, which has never had the records to upload them.
    from =
        replica.core().isLeader()
            ? from
            : Math.max(from, sim.invariants.partition(replica.partition).oracle().deletedTo());
    for (long offset = from; offset < end; offset++) {
      if (!partition.uploaded.contains(offset << 24 | log.epochs().epochAt(offset))) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS,
            "%s gives up offset %s of %s, which is not uploaded"
                .formatted(replica.node, offset, replica.log));
      }
    }
  }

  /**
   * Starts the background merges, and the imitated backups unless the controller takes real ones.
   */
  @Override
  public void start(SeededRandom random) {
    if (!sim.mix.has(SimulationFeature.BACKUP)) {
      backUp();
    }
    mergeLate();
  }

  /**
   * Merges objects as a replaced controller might: from an outdated listing and an outdated log
   * range.
   */
  private void mergeLate() {
    if (sim.second.sharesFolder) {
      // A cloned cluster never gets write access to its original's folder, so it cannot merge
      // there.
      return;
    }
    for (PartitionId id : sim.invariants.partitions().keySet()) {
      Partition partition = stateOf(id);
      if (partition.oldListing != null) {
        merge(id, partition.oldListing, null, partition.oldRange);
      }
      if (leaderOf(id) != null) {
        partition.oldListing = ArchiveListing.list(folderOf(id));
        partition.oldRange = LogRange.unbounded(leaderOf(id).log.state());
      }
    }
    if (!sim.faults.isHealed()) {
      sim.clients.after(sim.random.below(1_000 * MS), "a late merge", this::mergeLate);
    }
  }

  /**
   * Merges a partition's objects in a store that may fail at any request. Runs have few objects, so
   * as few as two are enough for a merge.
   */
  private void merge(PartitionId id, ArchiveListing listing, LogRange oldest, LogRange newest) {
    PartitionFolder folder =
        new PartitionFolder(sim.backups.catalog(/* faulty= */ true).store(), folderOf(id).path());
    try {
      new ObjectMergePass(
              folder, listing, ObjectPrefetcher.Threads.NONE, TransferMemory.unlimited())
          .run(
              oldest,
              newest,
              new ObjectMergePolicy(2 + sim.random.below(3), 4_000, Long.MAX_VALUE));
    } catch (ObjectStoreException e) {
      if (e.isMissingOrDamaged()) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS, "a merge fails: " + e.getMessage());
      }
    }
    for (ObjectName name : ArchiveListing.list(folderOf(id)).names()) {
      if (!name.isDeletionMarker()
          && listing.names().stream()
              .anyMatch(
                  it ->
                      it.firstOffset() < name.firstOffset()
                          && name.replaces(it, name.firstOffset()))) {
        sim.coverage.count("object-trimmed");
      } else if (name.ends().size() > 1) {
        sim.coverage.count(
            name.ends().get(0).epoch() < name.epoch() ? "epochs-merged" : "objects-merged");
      }
    }
  }

  /** Takes an imitated backup of every partition. */
  private void backUp() {
    for (PartitionId id : sim.invariants.partitions().keySet()) {
      SimulatedReplica leader = leaderOf(id);
      if (leader != null) {
        takeBackup(leader, leader.core().highWatermark());
        expire(id);
      }
    }
    if (!sim.faults.isHealed()) {
      sim.clients.after(sim.random.below(400 * MS), "a backup", this::backUp);
    }
  }

  private SimulatedReplica leaderOf(PartitionId id) {
    PartitionState state = sim.invariants.partition(id).state();
    SimulatedBroker broker =
        state == null || state.leader() < 0 ? null : sim.node(state.leader()).broker();
    SimulatedReplica leader = broker == null ? null : broker.replica(id);
    return leader != null
            && !leader.isStopped()
            && leader.core().isLeader()
            && leader.core().leaderEpoch() == state.leaderEpoch()
        ? leader
        : null;
  }

  private ImitatedBackup takeBackup(SimulatedReplica leader, long end) {
    LogRange range = LogRange.of(leader.log.state(), end);
    List<RecordBatch> written =
        leader.log.batches().stream()
            .filter(it -> it.end() > range.startOffset() && it.end() <= end)
            .map(SimulatedBatch::batch)
            .toList();
    ImitatedBackup backup = new ImitatedBackup(range, written);
    stateOf(leader.partition).retainedBackups.add(backup);
    return backup;
  }

  /**
   * Expires the backups before the last two complete backups, and deletes and merges objects. It
   * then checks that the remaining backups can still be restored.
   */
  private void expire(PartitionId id) {
    List<ImitatedBackup> retainedBackups = stateOf(id).retainedBackups;
    PartitionFolder folder = folderOf(id);
    ArchiveListing before = ArchiveListing.list(folder);
    retainedBackups.stream()
        .filter(it -> !it.isComplete)
        .forEach(it -> it.isComplete = checkRestoreIfComplete(id, before, it));
    while (retainedBackups.stream().skip(1).filter(it -> it.isComplete).count() >= 2) {
      retainedBackups.remove(0);
    }
    LogRange oldest = retainedBackups.get(0).range;
    LogRange newest = retainedBackups.get(retainedBackups.size() - 1).range;
    before.deleteUnneeded(folder, oldest, newest);
    stateOf(id).deletedTo =
        Math.max(stateOf(id).deletedTo, Math.min(oldest.startOffset(), newest.startOffset()));
    merge(id, ArchiveListing.list(folder), oldest, newest);
    ArchiveListing after = ArchiveListing.list(folder);
    if (!after.equals(before)) {
      sim.coverage.count("objects-deleted");
      for (ImitatedBackup backup : retainedBackups) {
        if (backup.isComplete && !checkRestoreIfComplete(id, after, backup) && backup.mustStay()) {
          throw new InvariantViolation(
              ARCHIVE_KEEPS_NEEDED_RECORDS,
              "the backup %s is no longer in %s".formatted(backup.range, after));
        }
      }
    }
  }

  /**
   * Restores an imitated backup, and checks that the result equals the log from which it was taken.
   * Returns false if some of its objects are missing.
   */
  private boolean checkRestoreIfComplete(
      PartitionId id, ArchiveListing listing, ImitatedBackup backup) {
    CoveringObjects cover = listing.selectCovering(backup.range);
    if (!cover.isComplete()) {
      return false;
    }
    if (cover.startOffset() > Math.max(backup.range.startOffset(), stateOf(id).deletedTo)) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS,
          "the backup %s begins at %s".formatted(backup.range, cover.startOffset()));
    }
    LogState log = LogState.EMPTY.apply(cover.buildRestartEvent(folderOf(id)));
    List<RecordBatch> restored = new ArrayList<>();
    for (ObjectName name : cover.objects()) {
      ArchivedObject object = ArchivedObject.open(folderOf(id), name);
      for (int i = 0; i < object.rangeCount(); i++) {
        long from = log.endOffset();
        List<RecordBatch> next =
            RecordBatches.parse(object.readRange(i)).stream()
                .filter(
                    it ->
                        it.nextOffset() > from
                            && it.baseOffset() < Math.min(name.endOffset(), cover.endOffset()))
                .toList();
        if (!next.isEmpty() && from < cover.endOffset()) {
          var checked =
              FollowerLogRules.validateBatches(log, RecordBatches.join(next), Integer.MAX_VALUE);
          if (checked.problem() != null) {
            throw new InvariantViolation(
                ARCHIVE_KEEPS_NEEDED_RECORDS, "%s in %s".formatted(checked.problem(), cover));
          }
          log = log.apply(new LogEvent.BatchesAppended(checked.valid(), 0));
          restored.addAll(next);
        }
      }
    }
    List<RecordBatch> written =
        backup.written.stream()
            .filter(
                it ->
                    it.nextOffset() > cover.startOffset()
                        && cover.startOffset() < cover.endOffset())
            .toList();
    boolean isSame =
        cover.compactedHighWatermark() == 0
            ? buffersOf(written, cover.startOffset())
                .equals(buffersOf(restored, cover.startOffset()))
            : CompactedTopicModel.liveOffsets(written, cover.startOffset())
                .equals(CompactedTopicModel.liveOffsets(restored, cover.startOffset()));
    if (!isSame || log.endOffset() != cover.endOffset()) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS,
          "%s gives another log than %s was".formatted(cover, backup.range));
    }
    sim.coverage.count(cover.compactedHighWatermark() == 0 ? "log-restored" : "base-restored");
    return true;
  }

  private static List<ByteBuffer> buffersOf(List<RecordBatch> batches, long start) {
    return batches.stream().map(it -> BatchRewriter.eraseRecordsBelow(it, start).buffer()).toList();
  }

  /** Waits until the store has every leader's records up to the last stable offset. */
  @Override
  public void checkAfterRecovery() {
    long end = sim.now + sim.recoveryTimeoutNanos();
    for (PartitionId id : sim.invariants.image().partitions().keySet()) {
      while (leaderOf(id) != null && !isUploaded(leaderOf(id))) {
        if (sim.now > end) {
          throw new InvariantViolation(
              ARCHIVE_KEEPS_NEEDED_RECORDS,
              "the store never gets %s, but has %s"
                  .formatted(leaderOf(id).log, ArchiveListing.list(folderOf(id))));
        }
        for (long until = sim.now + 100 * MS; sim.now < until; ) {
          sim.step();
        }
      }
    }
  }

  private boolean isUploaded(SimulatedReplica leader) {
    LogState log = leader.log.state();
    long stable = log.lastStableOffset(leader.core().highWatermark());
    return stable < log.compaction().highWatermark()
        || checkRestoreIfComplete(
            leader.partition,
            ArchiveListing.list(folderOf(leader.partition)),
            takeBackup(leader, stable));
  }
}
