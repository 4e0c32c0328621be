package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.ARCHIVE_KEEPS_NEEDED_RECORDS;
import static io.tidemark.simulation.engine.ClusterInvariant.BACKUP_SHOWS_ONE_INSTANT;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.InvariantViolation;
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
 * Checks the backups that the controller takes during a simulation.
 *
 * <p>A backup must show all partitions at the same instant. To achieve this, the controller briefly
 * pauses commits on all leaders. This class records what is really committed when that pause ends,
 * and compares each backup manifest with it. It also checks that backups do not expire early when
 * wall clocks jump, and that every retained backup still has its objects.
 */
public final class BackupChecker implements Workload {

  public static final List<String> COVERAGE =
      List.of(
          "cut-written",
          "cut-expired",
          "cluster-restored",
          "cluster-restored-itself",
          "old-producer-fenced",
          "restored-from-base");

  /**
   * What was committed when the controller began to end a backup's pause of the leaders.
   *
   * @param unclean the partitions that have had an unclean election
   * @param committed the numbers of the transactions whose producers knew of their commit
   */
  public record Moment(
      MetadataImage image,
      Map<PartitionId, List<SimulatedBatch>> logs,
      Map<PartitionId, Long> ends,
      Set<PartitionId> unclean,
      Set<Integer> committed) {}

  private static final long WEEK_MS = 604_800_000;

  private final Simulation sim;
  private String newClusterAddress = "";
  private final Map<Long, List<Moment>> momentsByTimeMs = new HashMap<>();
  private final Map<Backup, Moment> momentsByBackup = new HashMap<>();
  private final Map<Backup, BackupManifest> manifests = new HashMap<>();
  private long lastRecordedStep = -1;

  /** When all clocks that date the backups jump a week ahead, in ms. */
  private long jumpAtMs = Long.MAX_VALUE;

  BackupChecker(Simulation sim) {
    this.sim = sim;
  }

  BackupSettings settings() {
    // Failed timers are retried for seconds after the load ends. A backup taken under load must
    // outlast that.
    long retentionMs = sim.mix.has(SimulationFeature.LISTS) ? 6_000 : 1_500;
    return new BackupSettings(
        sim.mix.has(SimulationFeature.BACKUP),
        /* intervalMs= */ 300,
        retentionMs,
        /* overdueMs= */ 5_000,
        /* commitPauseMs= */ 40,
        /* uploadIntervalMs= */ 50,
        newClusterAddress);
  }

  /**
   * Plays an operator who sets {@code new-cluster-address} when the backup status asks for it. That
   * happens when all nodes that the backup folder names are dead, so that the remaining nodes look
   * like a clone.
   */
  void confirmMoveIfRequired() {
    var backups = sim.invariants.image().backups();
    if (newClusterAddress.isEmpty()
        && backups.status().problem().contains("new-cluster-address")
        && sim.nodes().stream()
            .filter(it -> it.isDead)
            .map(it -> (it.id + "@" + it.address).hashCode())
            .toList()
            .containsAll(backups.storeOwnership().addresses())) {
      newClusterAddress =
          sim.nodes().stream().filter(SimulatedNode::isUp).findFirst().orElseThrow().address;
    }
  }

  /**
   * Returns the catalog of backups in the object store. The requests of a faulty catalog fail at
   * random.
   */
  BackupCatalog catalog(boolean faulty) {
    return new BackupCatalog(
        !faulty
            ? sim.archive.store
            : new MemoryStore(sim.archive.store) {
              @Override
              public void put(String name, List<ByteBuffer> content) {
                sim.archive.maybeFail();
                sim.second.recordObjectChange(name);
                super.put(name, content);
                sim.archive.maybeFail();
              }

              @Override
              public ByteBuffer get(String name, long position, int maxBytes) {
                sim.archive.maybeFail();
                return super.get(name, position, maxBytes);
              }

              @Override
              public void delete(String name) {
                sim.archive.maybeFail();
                sim.second.recordObjectChange(name);
                super.delete(name);
              }
            },
        sim.metadata::decode);
  }

  BackupCatalogProvider catalogs(boolean faulty) {
    return url -> catalog(faulty);
  }

  void maybeShiftClocks() {
    if (settings().enabled() && !sim.faults.isHealed() && sim.random.happens(0.005)) {
      jumpAtMs = Math.min(jumpAtMs, sim.now / MS + 1);
    }
  }

  long wallClockMs() {
    return sim.now / MS + (sim.now / MS >= jumpAtMs ? WEEK_MS : 0);
  }

  public static long trueTimeOf(Backup backup) {
    return backup.timeMs() % WEEK_MS;
  }

  long storeDelay() {
    return 1
        + sim.random.below((!sim.faults.isHealed() && sim.random.happens(0.03) ? 500 : 5) * MS);
  }

  /** Records what is committed at this moment, at which the controller ends a backup's pause. */
  void recordMoment() {
    if (lastRecordedStep == sim.trace.steps()) {
      return;
    }
    lastRecordedStep = sim.trace.steps();
    Moment now =
        new Moment(
            sim.invariants.image(),
            new HashMap<>(),
            new HashMap<>(),
            new HashSet<>(),
            sim.transactions.committed());
    for (PartitionId id : now.image().partitions().keySet()) {
      PartitionChecker checker = sim.invariants.partition(id);
      now.logs().put(id, List.copyOf(checker.oracle().committed()));
      now.ends().put(id, checker.oracle().end());
      if (checker.wasUnclean()) {
        now.unclean().add(id);
      }
    }
    momentsByTimeMs.computeIfAbsent(sim.now / MS, time -> new ArrayList<>()).add(now);
  }

  /** Lists this cluster's backups that are now in the object store. */
  public List<Backup> retainedBackups() {
    return catalog(/* faulty= */ false).list(sim.invariants.image().clusterId());
  }

  public Moment momentOf(Backup backup) {
    return momentsByBackup.get(backup);
  }

  void checkNewBackups() {
    if (sim.second.sharesFolder) {
      // The backups in this folder belong to the cluster from which this one was cloned.
      return;
    }
    List<Backup> retained = retainedBackups();
    for (Backup backup : retained) {
      if (!momentsByBackup.containsKey(backup)) {
        BackupManifest manifest = catalog(/* faulty= */ false).read(backup);
        // A backup without partitions pauses no leader, so no moment was recorded for it.
        List<Moment> moments =
            manifest.partitions().isEmpty()
                ? List.of(new Moment(manifest.metadata(), Map.of(), Map.of(), Set.of(), Set.of()))
                : momentsByTimeMs.getOrDefault(trueTimeOf(backup), List.of());
        momentsByBackup.put(
            backup,
            moments.stream()
                .filter(it -> isStateAt(it, manifest))
                .findAny()
                .orElseThrow(
                    () ->
                        new InvariantViolation(
                            BACKUP_SHOWS_ONE_INSTANT,
                            "%s has %s, but committed was %s"
                                .formatted(
                                    backup,
                                    manifest.partitions(),
                                    moments.stream()
                                        .map(it -> it.ends() + " in " + it.image().partitions())
                                        .toList()))));
        manifest
            .older()
            .forEach(
                (id, timeMs) -> {
                  sim.coverage.count("cut-with-older-part");
                  if (manifests.values().stream()
                      .noneMatch(
                          it ->
                              it.backup().timeMs() == timeMs
                                  && manifest
                                      .partitions()
                                      .get(id)
                                      .equals(it.partitions().get(id)))) {
                    throw new InvariantViolation(
                        BACKUP_SHOWS_ONE_INSTANT,
                        "%s has %s as no earlier backup".formatted(backup, id));
                  }
                });
        sim.coverage.count("cut-written");
        manifests.put(backup, manifest);
      }
    }
    // Allow 20 % for the drift of the nodes' monotonic clocks.
    long horizonMs = sim.now / MS - settings().retentionMs() * 8 / 10;
    if (momentsByBackup.size() > retained.size() && trueTimeOf(retained.get(0)) > horizonMs) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS,
          "the backups before %s have expired early".formatted(retained.get(0)));
    }
    retained.stream()
        .findFirst()
        .ifPresent(
            oldest ->
                manifests
                    .get(oldest)
                    .partitions()
                    .forEach(
                        (id, part) ->
                            sim.archive.allowDeletionBelow(id, part.range().startOffset())));
  }

  private static boolean isStateAt(Moment moment, BackupManifest manifest) {
    return manifest.partitions().keySet().equals(moment.ends().keySet())
        && moment.ends().keySet().stream()
            .filter(id -> !manifest.older().containsKey(id))
            .allMatch(
                id ->
                    manifest.partitions().get(id).range().endOffset() == moment.ends().get(id)
                        && manifest.metadata().partition(id).leaderEpoch()
                            == moment.image().partition(id).leaderEpoch());
  }

  /**
   * Checks that a healthy cluster completes a new backup, and that all retained backups still have
   * their objects.
   */
  @Override
  public void checkAfterRecovery() {
    MetadataImage image = sim.invariants.image();
    boolean canComplete =
        image.partitions().keySet().stream()
            .allMatch(
                id ->
                    image.partition(id).leader() != PartitionState.NO_LEADER
                        && image.partition(id).isr().size() == image.partition(id).replicas().size()
                        && sim.node(image.partition(id).leader())
                            .log(id)
                            .unreadableBatches()
                            .isEmpty()
                        && sim.node(image.partition(id).leader())
                            .log(id)
                            .state()
                            .transactions()
                            .open()
                            .isEmpty());
    if (canComplete) {
      await(new BackupTask(BackupTask.Kind.TAKE, ""));
    }
    List<String> problems = await(new BackupTask(BackupTask.Kind.VERIFY, "")).check().problems();
    if (!problems.isEmpty()) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS, "a backup that is kept cannot be restored: " + problems);
    }
    if (momentsByBackup.size() > retainedBackups().size()) {
      sim.coverage.count("cut-expired");
    }
  }

  /**
   * Plays an operator who requests an unclean election when a restore waits for a partition that
   * has lost its only disk. The restore cannot know whether that partition was empty.
   */
  private void electLeadersIfRequired(ControllerResponse last) {
    MetadataImage image = sim.invariants.image();
    String step = last instanceof ControllerResponse.BackupTaskState it ? it.progress().step() : "";
    image
        .partitions()
        .forEach(
            (id, state) -> {
              if (state.isr().isEmpty()
                  && state.elr().isEmpty()
                  && step.contains("is empty; " + image.nameOf(id))) {
                String topic = image.topicsById().get(id.topicId()).name();
                sim.clients.sendToController(
                    new ControllerRequest.ElectLeader(topic, id.partition(), true), response -> {});
              }
            });
  }

  /** Runs the cluster, with its faults, until the task is done. */
  ControllerResponse.BackupTaskState await(BackupTask task) {
    ControllerResponse[] last = {null};
    UUID id = sim.random.uuid();
    long nextRequestAt = 0;
    long began = sim.now;
    while (!(last[0] instanceof ControllerResponse.BackupTaskState it && it.done())) {
      // A configured restore must start by itself, so do not send a request that could start it.
      boolean maySendRequest =
          !sim.restoreOrder().exists() || sim.invariants.image().nextProducerId() > 0;
      if (maySendRequest && sim.now >= nextRequestAt) {
        nextRequestAt = sim.now + 100 * MS;
        // A failed task does not run again under the same ID, so a retry needs a new one.
        id = last[0] instanceof ControllerResponse.Failed ? sim.random.uuid() : id;
        sim.clients.sendToController(
            new ControllerRequest.RunBackupTask(id, task, null), response -> last[0] = response);
        if (task.kind() == BackupTask.Kind.RESTORE && sim.faults.isHealed()) {
          electLeadersIfRequired(last[0]);
        }
      }
      if (!sim.faults.isHealed() && sim.trace.steps() >= sim.mix.steps()) {
        sim.faults.heal();
      }
      if (sim.faults.isHealed()
          && sim.now > Math.max(began, sim.faults.healedAt()) + sim.recoveryTimeoutNanos()) {
        throw new InvariantViolation(
            CLUSTER_RECOVERS,
            "%s never ends: %s in %s"
                .formatted(task.kind(), last[0], sim.invariants.image().partitions()));
      }
      sim.faults.scheduleDueFaults(sim.trace.steps());
      sim.step();
    }
    return it;
  }
}
