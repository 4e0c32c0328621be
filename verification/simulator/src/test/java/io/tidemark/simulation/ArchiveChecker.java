package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.engine.ClusterInvariant.ARCHIVE_KEEPS_NEEDED_RECORDS;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.ArchiveSettings;
import io.tidemark.internal.archive.ArchiveTask;
import io.tidemark.internal.archive.CoveringObjects;
import io.tidemark.internal.archive.MemoryStore;
import io.tidemark.internal.archive.ObjectMergePass;
import io.tidemark.internal.archive.ObjectMergePolicy;
import io.tidemark.internal.archive.ObjectPrefetcher;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replica.model.ReplicaInput;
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
 * Provides a simulation's object store, and checks that tiered storage and backups never lose
 * records that are still needed. Uploads may contain only committed records of
 * finished transactions, and a replica normally must not delete or compact records before they are
 * uploaded.
 *
 * <p>In runs without the controller's real backups, this class imitates them. It periodically notes
 * each leader's log, deletes and merges objects as the controller would, and verifies that the
 * retained backups still restore to the noted logs.
 */
public final class ArchiveChecker implements Workload {
  public static final String COVERAGE =
      "object-uploaded base-uploaded store-answer-lost upload-failed local-start-advanced"
          + " remote-part-installed remote-read remote-search log-restored base-restored"
          + " objects-deleted objects-merged epochs-merged object-trimmed";

  private static final UUID CLUSTER = new UUID(0, 7);

  /**
   * An imitated backup of one partition: the leader's offset range and the batches written in it.
   */
  private static final class Noted {
    final LogRange range;
    final List<RecordBatch> written;
    boolean isComplete;

    Noted(LogRange range, List<RecordBatch> written) {
      this.range = range;
      this.written = written;
    }

    /**
     * Returns whether this backup must remain restorable. A real leader refuses a backup until its
     * high watermark has reached its own epoch, because the objects below may already have been
     * replaced by a compacted copy of the log.
     */
    boolean mustStay() {
      return range.epochs().entries().stream().allMatch(it -> it.startOffset() <= range.end());
    }
  }

  private static final class Partition {
    final List<Noted> kept = new ArrayList<>();

    /** Every combination of offset and leader epoch that was ever uploaded, packed into a long. */
    final Set<Long> uploaded = new HashSet<>();

    /** The offset below which objects may be deleted, because a leader has deleted their records. */
    long deletedTo;

    /** Whether a request or a full disk has allowed a replica to run ahead of the uploads. */
    boolean mayCleanAhead;

    boolean mayDeleteAhead;

    /** A listing and a leader's log from some time ago; null at first. */
    ArchiveListing oldListing;

    LogRange oldRange;
  }

  MemoryStore store = new MemoryStore();
  private final Simulation sim;
  private final Map<PartitionId, Partition> partitions = new HashMap<>();
  private ArchiveSettings settings;
  private long awayUntil;

  ArchiveChecker(Simulation sim) {
    this.sim = sim;
  }

  /** Returns the archive settings, which are drawn on the first call, or null in a run without an object store. */
  ArchiveSettings settings() {
    if (settings == null && sim.mix.has(SimulationFeature.ARCHIVE)) {
      settings =
          new ArchiveSettings(
              "memory:", 50 + sim.random.below(300), 86_400_000, 200 + sim.random.below(1_500));
    }
    return settings;
  }

  PartitionFolder folderOf(PartitionId id) {
    UUID cluster =
        sim.mix.has(SimulationFeature.BACKUP) ? sim.invariants.image().clusterId() : CLUSTER;
    return PartitionFolder.of(store, cluster, id.topicId(), id.partition());
  }

  private Partition of(PartitionId id) {
    return partitions.computeIfAbsent(id, it -> new Partition());
  }

  void mayFail() {
    if (sim.faults.isHealed()) {
      return;
    }
    if (sim.random.happens(0.005)) {
      awayUntil = sim.now + sim.random.below(1_500 * MS);
    }
    if (sim.now < awayUntil || sim.random.happens(0.05)) {
      throw new ObjectStoreException("the store is away", null);
    }
  }

  void mayDeleteBelow(PartitionId id, long offset) {
    of(id).deletedTo = Math.max(of(id).deletedTo, offset);
  }

  boolean isDeleted(PartitionId id, long offset) {
    return offset < of(id).deletedTo;
  }

  private static List<RecordBatch> batchesOf(List<ByteBuffer> object) {
    return object.subList(0, object.size() - 1).stream()
        .flatMap(it -> RecordBatches.list(it).stream())
        .toList();
  }

  /** Checks that an object contains only committed records, and none of an open transaction. */
  void uploads(SimulatedReplica by, ArchiveTask task, List<ByteBuffer> object) {
    PartitionChecker checker = sim.invariants.partition(by.partition);
    if (!checker.holdsSince(task.log().lastEpoch())) {
      return;
    }
    for (RecordBatch batch : batchesOf(object)) {
      boolean hasEnded =
          !batch.isTransactional()
              || checker.wasUnclean()
              || checker.oracle().isAnyDeleted()
              || checker.oracle().committed().stream()
                  .anyMatch(
                      it ->
                          it.base() >= batch.baseOffset()
                              && it.producerId() == batch.producerId()
                              && it.firstSequence() < 0);
      if (batch.nextOffset() > checker.oracle().end() || !hasEnded) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS,
            "%s uploads offset %s, which is not stable".formatted(by.node, batch.baseOffset()));
      }
    }
  }

  void put(PartitionId id, String name, List<ByteBuffer> object) {
    store.put(name, object);
    sim.coverage.count(name.endsWith(".base") ? "base-uploaded" : "object-uploaded");
    for (RecordBatch batch : batchesOf(object)) {
      for (long offset = batch.baseOffset(); offset < batch.nextOffset(); offset++) {
        of(id).uploaded.add(offset << 24 | batch.leaderEpoch());
      }
    }
  }

  void receives(SimulatedReplica replica, ReplicaInput input) {
    Partition partition = of(replica.partition);
    partition.mayDeleteAhead |=
        input instanceof ReplicaInput.CheckRetention it && it.diskNearlyFull();
    partition.mayCleanAhead |=
        input instanceof ReplicaInput.Asked ask && ask.request() instanceof CompactRequest
            || input instanceof ReplicaInput.CheckCompaction it && it.disk().nearlyFull();
  }

  /** Checks that a replica deletes or compacts only records that have been uploaded. */
  void persists(SimulatedReplica replica, LogEvent event) {
    if (settings == null) {
      return;
    }
    Partition partition = of(replica.partition);
    if (event instanceof LogEvent.LocalStartAdvanced it) {
      sim.coverage.count("local-start-advanced");
      isUploadedTo(replica, it.localStartOffset());
    } else if (event instanceof LogEvent.RemotePartInstalled) {
      sim.coverage.count("remote-part-installed");
    } else if (event instanceof LogEvent.LogStartAdvanced it
        && replica.core().isLeader()
        && !partition.mayDeleteAhead) {
      isUploadedTo(replica, it.startOffset());
    } else if (event instanceof LogEvent.BatchesCleaned it
        && it.completed() != null
        && !partition.mayCleanAhead
        && !partition.mayDeleteAhead
        && !sim.invariants.partition(replica.partition).wasUnclean()) {
      isUploadedTo(replica, it.completed().highWatermark());
    }
  }

  private void isUploadedTo(SimulatedReplica replica, long end) {
    Partition partition = of(replica.partition);
    LogState log = replica.log.state();
    long from = Math.max(log.localStartOffset(), partition.deletedTo);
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
      Partition partition = of(id);
      if (partition.oldListing != null) {
        merge(id, partition.oldListing, null, partition.oldRange);
      }
      if (leaderOf(id) != null) {
        partition.oldListing = ArchiveListing.list(folderOf(id));
        partition.oldRange = LogRange.ledAs(leaderOf(id).log.state());
      }
    }
    if (!sim.faults.isHealed()) {
      sim.clients.after(sim.random.below(1_000 * MS), "a late merge", this::mergeLate);
    }
  }

  /** Merges a partition's objects in a store that may fail at any request. Runs have few objects, so as few as two are enough for a merge. */
  private void merge(PartitionId id, ArchiveListing listing, LogRange oldest, LogRange newest) {
    PartitionFolder folder =
        new PartitionFolder(sim.backups.catalog(/* faulty= */ true).store(), folderOf(id).path());
    try {
      new ObjectMergePass(folder, listing, ObjectPrefetcher.Threads.NONE).run(
          oldest,
          newest,
          new ObjectMergePolicy(2 + sim.random.below(3), 4_000, Long.MAX_VALUE));
    } catch (ObjectStoreException e) {
      if (e.isLost()) {
        throw new InvariantViolation(ARCHIVE_KEEPS_NEEDED_RECORDS, "a merge fails: " + e.getMessage());
      }
    }
    for (ObjectName name : ArchiveListing.list(folderOf(id)).names()) {
      if (!name.isDeletionMark()
          && listing.names().stream()
              .anyMatch(it -> it.first() < name.first() && name.replaces(it, name.first()))) {
        sim.coverage.count("object-trimmed");
      } else if (name.ends().size() > 1) {
        sim.coverage.count(
            name.ends().get(0).epoch() < name.epoch() ? "epochs-merged" : "objects-merged");
      }
    }
  }

  /**
   * Takes an imitated backup of every partition, and reads tiered records back as a client would.
   */
  private void backUp() {
    for (PartitionId id : sim.invariants.partitions().keySet()) {
      SimulatedReplica leader = leaderOf(id);
      if (leader != null) {
        note(leader, leader.core().highWatermark());
        expire(id);
        long offset = sim.random.below(leader.log.state().localStartOffset() + 1);
        if (leader.log.state().hasRemotePart()) {
          int any = sim.random.oneOf(sim.invariants.partition(id).state().replicas());
          sim.askReplica(CLIENT_ENDPOINT, any, FetchRequest.reader(id, ANY_LEADER_EPOCH, offset, /* maxWaitMs= */ 0, /* maxBytes= */ 300), it -> readBack(id, offset, it));
          var search =
              new ListOffsetsRequest(
                  id, ANY_LEADER_EPOCH, ListOffsetsRequest.Position.AT_TIME, sim.random.below(sim.now / MS + 1));
          sim.askReplica(CLIENT_ENDPOINT, leader.node.id, search, it -> {});
        }
      }
    }
    if (!sim.faults.isHealed()) {
      sim.clients.after(sim.random.below(400 * MS), "a backup", this::backUp);
    }
  }

  private void readBack(PartitionId id, long from, Object response) {
    PartitionChecker checker = sim.invariants.partition(id);
    if (!checker.wasUnclean()) {
      for (RecordBatch batch : RecordBatches.list(((FetchResponse) response).records())) {
        CompactionChecker.hasWrittenRecords(batch, from, checker.oracle()::at, "a reader");
      }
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

  private Noted note(SimulatedReplica leader, long end) {
    LogRange range = LogRange.of(leader.log.state(), end);
    List<RecordBatch> written =
        leader.log.batches().stream()
            .filter(it -> it.end() > range.start() && it.end() <= end)
            .map(SimulatedBatch::batch)
            .toList();
    Noted noted = new Noted(range, written);
    of(leader.partition).kept.add(noted);
    return noted;
  }

  /** Expires the backups before the last two complete backups, and deletes and merges objects. It then checks that the remaining backups can still be restored. */
  private void expire(PartitionId id) {
    List<Noted> kept = of(id).kept;
    PartitionFolder folder = folderOf(id);
    ArchiveListing before = ArchiveListing.list(folder);
    kept.stream()
        .filter(it -> !it.isComplete)
        .forEach(it -> it.isComplete = restores(id, before, it));
    while (kept.stream().skip(1).filter(it -> it.isComplete).count() >= 2) {
      kept.remove(0);
    }
    LogRange oldest = kept.get(0).range;
    LogRange newest = kept.get(kept.size() - 1).range;
    before.deleteUnneeded(folder, oldest, newest);
    of(id).deletedTo = Math.max(of(id).deletedTo, Math.min(oldest.start(), newest.start()));
    merge(id, ArchiveListing.list(folder), oldest, newest);
    ArchiveListing after = ArchiveListing.list(folder);
    if (!after.equals(before)) {
      sim.coverage.count("objects-deleted");
      for (Noted noted : kept) {
        if (noted.isComplete && !restores(id, after, noted) && noted.mustStay()) {
          throw new InvariantViolation(
              ARCHIVE_KEEPS_NEEDED_RECORDS, "the backup %s is no longer in %s".formatted(noted.range, after));
        }
      }
    }
  }

  /** Restores an imitated backup, and checks that the result equals the log from which it was taken. Returns false if some of its objects are missing. */
  private boolean restores(PartitionId id, ArchiveListing listing, Noted noted) {
    CoveringObjects cover = listing.cover(noted.range);
    if (!cover.isComplete()) {
      return false;
    }
    if (cover.start() > Math.max(noted.range.start(), of(id).deletedTo)) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS, "the backup %s begins at %s".formatted(noted.range, cover.start()));
    }
    LogState log = LogState.EMPTY.apply(cover.firstEvent(folderOf(id)));
    List<RecordBatch> restored = new ArrayList<>();
    for (ObjectName name : cover.objects()) {
      ArchivedObject object = ArchivedObject.open(folderOf(id), name);
      for (int i = 0; i < object.ranges(); i++) {
        long from = log.endOffset();
        List<RecordBatch> next =
            RecordBatches.list(object.read(i)).stream()
                .filter(
                    it ->
                        it.nextOffset() > from
                            && it.baseOffset() < Math.min(name.end(), cover.end()))
                .toList();
        if (!next.isEmpty() && from < cover.end()) {
          var checked = FollowerLogRules.check(log, RecordBatches.join(next), Integer.MAX_VALUE);
          if (checked.problem() != null) {
            throw new InvariantViolation(ARCHIVE_KEEPS_NEEDED_RECORDS, "%s in %s".formatted(checked.problem(), cover));
          }
          log = log.apply(new LogEvent.BatchesAppended(checked.good(), 0));
          restored.addAll(next);
        }
      }
    }
    List<RecordBatch> written =
        noted.written.stream()
            .filter(it -> it.nextOffset() > cover.start() && cover.start() < cover.end())
            .toList();
    boolean isSame =
        cover.cleanedHighWatermark() == 0
            ? buffersOf(written, cover.start()).equals(buffersOf(restored, cover.start()))
            : CompactedTopicModel.live(written, cover.start())
                .equals(CompactedTopicModel.live(restored, cover.start()));
    if (!isSame || log.endOffset() != cover.end()) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS, "%s gives another log than %s was".formatted(cover, noted.range));
    }
    sim.coverage.count(cover.cleanedHighWatermark() == 0 ? "log-restored" : "base-restored");
    return true;
  }

  private static List<ByteBuffer> buffersOf(List<RecordBatch> batches, long start) {
    return batches.stream().map(it -> BatchRewriter.emptiedBelow(it, start).buffer()).toList();
  }

  /** Waits until the store has every leader's records up to the last stable offset. */
  @Override
  public void atRest() {
    long end = sim.now + sim.timeout();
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
    return stable < log.cleaning().highWatermark()
        || restores(
            leader.partition,
            ArchiveListing.list(folderOf(leader.partition)),
            note(leader, stable));
  }
}
