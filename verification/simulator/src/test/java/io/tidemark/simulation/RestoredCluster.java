package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.RESTORE_IS_CORRECT;

import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.Record;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Restores a backup of one simulation into a new simulated cluster, which has faults of its own.
 * The new cluster's checkers start from what was really committed when the backup was taken, so all
 * the usual checks also test the restore. In addition, transactional producers from before the
 * restore must be unable to commit.
 *
 * @param source the simulation that took the backup
 * @param manifest the backup's manifest
 * @param moment what was committed when the backup was taken
 */
public record RestoredCluster(
    Simulation source, BackupManifest manifest, BackupChecker.Moment moment) {

  /**
   * Chooses one of the older retained backups at random. Returns null if there is no backup, or if
   * the chosen backup cannot be checked.
   */
  static RestoredCluster of(Simulation source) {
    List<Backup> kept = source.backups.retainedBackups();
    if (kept.isEmpty()) {
      return null;
    }
    // The older ones were taken under load.
    return of(source, kept.get(source.random.below(1 + kept.size() / 2)));
  }

  public static RestoredCluster of(Simulation source, Backup backup) {
    BackupManifest manifest = source.backups.catalog(/* faulty= */ false).read(backup);
    // A backup that reuses partitions of an older one shows no single instant, so it cannot be
    // checked.
    return manifest.older().isEmpty()
            && source.topology.topics().stream()
                .allMatch(it -> manifest.metadata().topicsByName().containsKey(it.name()))
        ? new RestoredCluster(source, manifest, source.backups.momentOf(backup))
        : null;
  }

  /**
   * Returns the nodes' restore settings, or none if an operator's request starts the restore. Such
   * a request works only for a backup with the new cluster's feature level.
   */
  RestoreOrder order() {
    Backup backup = manifest.backup();
    return source.mix.has(SimulationFeature.UPGRADES) || backup.id() % 2 == 0
        ? new RestoreOrder("", backup.clusterId(), backup.timeMs(), false)
        : RestoreOrder.NONE;
  }

  /**
   * Prepares the new simulation's checkers, and runs that simulation until the backup is restored
   * and all topics have leaders.
   */
  void restoreInto(Simulation sim) {
    sim.archive.store = source.archive.store;
    manifest
        .partitions()
        .forEach(
            (id, part) -> {
              PartitionFolder folder =
                  sim.backups
                      .catalog(/* faulty= */ false)
                      .folder(manifest.backup().clusterId(), id);
              CoveringObjects cover = ArchiveListing.list(folder).selectCovering(part.range());
              long start = cover.startOffset();
              sim.archive.allowDeletionBelow(id, start);
              sim.invariants
                  .partition(id)
                  .restore(
                      moment.logs().get(id).stream().map(it -> asStored(it, cover)).toList(),
                      start,
                      part.range().endOffset(),
                      moment.unclean().contains(id));
            });
    manifest.topics().forEach(it -> sim.clients.registerRestoredTopic(it.name(), it.id()));
    sim.faults.createdTopics = source.faults.createdTopics;
    sim.machines.keyExpiry.hasShortRetention |= source.machines.keyExpiry.hasShortRetention;
    sim.machines.nextName = source.machines.nextName;
    // This cluster's clocks are behind. Revisions bear that only after the first loss of a month.
    sim.machines.revisions.putAll(source.machines.revisions);
    sim.machines.revisions.values().removeIf(it -> it > 1_000 * SimulatedWallClocks.DAY_MS);
    sim.accounts.inherit(source.accounts);
    sim.journal.nextName = source.journal.nextName;
    sim.compaction.inherit(source.compaction);
    sim.transactions.inherit(source.transactions, moment.committed());
    // No transaction has timed out by this clock.
    sim.wallClockJumpMs = BackupChecker.trueTimeOf(manifest.backup()) - sim.now / MS - 5_000;
    sim.backups.await(
        new BackupTask(
            BackupTask.Kind.RESTORE,
            /* url= */ "",
            manifest.backup().clusterId(),
            manifest.backup().timeMs(),
            /* topic= */ "",
            /* newName= */ ""));
    if (!sim.invariants.image().backups().pausesSideEffects()) {
      throw new InvariantViolation(
          RESTORE_IS_CORRECT, "side effects run before the operator has finished the restore");
    }
    sim.coverage.count("cluster-restored");
    if (order().exists()) {
      sim.coverage.count("cluster-restored-itself");
    }
    if (sim.mix.has(SimulationFeature.MACHINES)
        && !sim.machines.history("m0").stateOf("m0").isEmpty()) {
      sim.coverage.count("machines-restored");
    }
    if (sim.mix.has(SimulationFeature.JOURNAL)
        && !sim.journal.history(0).writesIn(0, Long.MAX_VALUE).isEmpty()) {
      sim.coverage.count("journal-restored");
    }
    if (sim.mix.has(SimulationFeature.LISTS) && !sim.accounts.pendingTimers().isEmpty()) {
      sim.coverage.count("timers-restored");
      // Meanwhile, the leaders run and must fire no timers.
      finishLater(sim);
    } else {
      finish(sim);
    }
    for (PartitionId id : manifest.metadata().partitionsOf(TopicName.TRANSACTIONS)) {
      lastStates(id).forEach(it -> commitAsOldProducer(sim, id, it, 5));
    }
  }

  /**
   * Returns the batch as the object store has it. The store may have erased the deleted records of
   * the log's first batch.
   */
  private static SimulatedBatch asStored(SimulatedBatch batch, CoveringObjects cover) {
    long first = cover.objects().isEmpty() ? 0 : cover.objects().get(0).firstOffset();
    return batch.base() < first && first < batch.end()
        ? SimulatedBatch.of(BatchRewriter.eraseRecordsBelow(batch.batch(), first), 0)
        : batch;
  }

  static void finish(Simulation sim) {
    if (!sim.invariants.image().backups().restoredTopics().isEmpty()) {
      sim.clients.sendToController(new ControllerRequest.FinishRestore(), done -> {});
      finishLater(sim);
    }
  }

  private static void finishLater(Simulation sim) {
    sim.scheduler.add(
        sim.now + 200 * MS,
        VirtualTimeScheduler.Kind.FAULT,
        0,
        "is the restore finished?",
        () -> finish(sim));
  }

  private Collection<TransactionRecord.Changed> lastStates(PartitionId id) {
    Map<String, TransactionRecord.Changed> last = new TreeMap<>();
    for (SimulatedBatch batch : moment.logs().get(id)) {
      for (Record record : batch.batch().records()) {
        byte[] bytes = new byte[record.value().remaining()];
        record.value().duplicate().get(bytes);
        if (TransactionRecord.CODEC.decode(bytes) instanceof TransactionRecord.Changed it) {
          last.put(it.id(), it);
        }
      }
    }
    return last.values();
  }

  /**
   * Checks that a producer from before the restore cannot commit. It does not know that its batches
   * since the backup are lost.
   */
  private static void commitAsOldProducer(
      Simulation sim, PartitionId id, TransactionRecord.Changed state, int tries) {
    var producer =
        new TransactionalProducer(
            state.id(), state.current().producerId(), state.current().epoch(), false);
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        Math.max(1, sim.transactions.leaderOf(TopicName.TRANSACTIONS)),
        new CoordinatorRequest(
            id, new TransactionRequest.EndTransaction(producer, /* commit= */ true)),
        response -> {
          if (response.error() == ErrorCode.NONE) {
            throw new InvariantViolation(
                RESTORE_IS_CORRECT, "a producer from before the restore commits " + state);
          } else if (response.error() == ErrorCode.PRODUCER_FENCED) {
            sim.coverage.count("old-producer-fenced");
          } else if (tries > 1) {
            sim.clients.after(
                50 * MS,
                "an old producer retries",
                () -> commitAsOldProducer(sim, id, state, tries - 1));
          }
        });
  }
}
