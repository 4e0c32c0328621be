package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.Simulation.US;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTERS_ARE_ISOLATED;
import static io.tidemark.simulation.engine.ClusterInvariant.STALE_DIRECTORY_IS_DETECTED;

import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.model.SimulatedBatch;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One host in a simulation, with its monotonic clock, its disk and, while it is up, a Tidemark
 * process. The process consists of a {@link SimulatedBroker} and a {@link SimulatedQuorumMember}.
 *
 * <p>A crash discards the process and everything that it has scheduled, whereas the logs remain for
 * the next start. Faults set this class's fields to pause the process, or to make the disk slow or
 * full until a given virtual time.
 */
public final class SimulatedNode {
  public final int id;
  public final Simulation sim;
  private final Map<PartitionId, SimulatedLog> logs = new LinkedHashMap<>();
  private SimulatedLog metadata = new SimulatedLog(PartitionId.METADATA);
  private UUID directory;
  private SimulatedQuorumMember quorum;
  private SimulatedBroker broker;
  private int incarnation;
  private long clockSet;
  private long clockErrorThen;
  private long clockThen;
  private double clockRate = 1;
  public long pausedUntil;
  long slowUntil;
  long slowDiskUntil;
  long diskFullUntil;

  /** Whether only failed writes show that the disk is full, as with a quota. */
  boolean showsFreeSpace;

  /**
   * The last measurement of free disk space. Until the next measurement, replicas do not know that
   * the disk has become full.
   */
  ReplicaInput.DiskSpace space = ReplicaInput.DiskSpace.UNLIMITED;

  /** Whether the quorum's log still has allocated space when the disk is full. */
  boolean metadataHasRoom;

  long diskHangsUntil;

  /** How long a flush takes. A write waits for the flush in progress, and then for its own. */
  public long flushNanos;

  /** How long a read takes that no cache serves. */
  public long readNanos;

  private final Map<SimulatedLog, Long> writingSince = new IdentityHashMap<>();
  long compactorHangsUntil;
  private boolean unclean;
  private boolean lost;

  /** Whether the node has been added to the cluster. Its process does not start before that. */
  boolean hasJoined;

  boolean isDead;

  /** The Tidemark build that the process runs. */
  public BuildVersion build;

  public long generation;
  long rejectedGeneration;
  public String address;
  String rack;

  /** The cluster ID that is stored in the data directory; null for none. */
  public UUID cluster;

  /** Whether its disk went back in time, and still has the old directory ID. */
  boolean isOldCopy;

  /** Whether it was an old copy when the cluster forgot its directory. */
  private boolean isForgotten;

  /** Whether it has received a message from a node that took part in a later forced recovery. */
  public boolean hasHeardOfRecovery;

  private final Set<PartitionId> removed = new LinkedHashSet<>();
  private final Set<PartitionId> damaged = new LinkedHashSet<>();
  private final Map<PartitionId, List<SimulatedLog>> quarantined = new LinkedHashMap<>();

  SimulatedNode(int id, Simulation sim) {
    this.id = id;
    this.sim = sim;
    this.address = ClusterTopology.address(id);
    this.rack = "rack" + id % 2;
    this.directory = sim.random.uuid();
    this.hasJoined = !sim.faults.operations.joinsLater(id);
    this.clockThen = sim.random.below(1_000_000 * MS);
    this.clockRate = sim.leases.clockRate();
    sim.invariants.registerDisk(directory, metadata);
  }

  public boolean isUp() {
    return quorum != null;
  }

  public UUID directory() {
    return directory;
  }

  /** Returns the node's quorum member, or null while the process is down. */
  public SimulatedQuorumMember quorum() {
    return quorum;
  }

  /** Returns the node's broker, or null while the process is down. */
  public SimulatedBroker broker() {
    return broker;
  }

  public SimulatedLog metadata() {
    return metadata;
  }

  /** Returns the partition's log, or null if it is not on this node's disk. */
  public SimulatedLog log(PartitionId partition) {
    return logs.get(partition);
  }

  /** Returns the partitions whose logs are on the disk. */
  Set<PartitionId> storedPartitions() {
    return logs.keySet();
  }

  void erase(PartitionId partition) {
    logs.remove(partition);
    damaged.remove(partition);
  }

  /** Corrupts the partition's log so badly that it can no longer be opened. */
  void damage(PartitionId partition) {
    damaged.add(partition);
  }

  boolean isDamaged(PartitionId partition) {
    return damaged.contains(partition);
  }

  /** Moves the partition's log into quarantine, so that the replica continues with an empty log. */
  void quarantineLog(PartitionId partition) {
    quarantined.computeIfAbsent(partition, it -> new ArrayList<>()).add(logOrNew(partition));
    erase(partition);
  }

  void deleteQuarantined(PartitionId partition) {
    quarantined.remove(partition);
  }

  Set<PartitionId> quarantined() {
    return quarantined.keySet();
  }

  /**
   * Finds an undamaged batch with this offset and leader epoch in the current log or a quarantined
   * log. Returns null if there is none.
   */
  SimulatedBatch intactCopy(PartitionId partition, long offset, int epoch) {
    List<SimulatedLog> all = new ArrayList<>(quarantined.getOrDefault(partition, List.of()));
    all.add(logs.get(partition));
    for (SimulatedLog log : all) {
      SimulatedBatch batch = log == null ? null : log.batchContaining(offset);
      if (batch != null && batch.epoch() == epoch && !log.unreadableBatches().contains(batch)) {
        return batch;
      }
    }
    return null;
  }

  SimulatedLog logOrNew(PartitionId partition) {
    return logs.computeIfAbsent(partition, sim.compaction::newLog);
  }

  /**
   * Returns whether the node may have lost acknowledged records, and has yet to report that to the
   * controller.
   */
  boolean isUnclean() {
    return unclean;
  }

  /**
   * Returns whether the node really has lost acknowledged records without the controller knowing
   * yet.
   */
  boolean hasUnreportedLoss() {
    return lost || isOldCopy;
  }

  /** Returns the partitions whose logs were deleted by hand without the controller knowing yet. */
  Set<PartitionId> removed() {
    return removed;
  }

  /** Deletes a log by hand. The node must be down. */
  public void deleteLog(PartitionId partition) {
    erase(partition);
    removed.add(partition);
  }

  /**
   * Notes that the controller has registered this process, and so knows which data the node may
   * have lost.
   */
  void registered(UUID registeredIncarnation) {
    if (broker != null && broker.core().incarnation().equals(registeredIncarnation)) {
      unclean = false;
      lost = false;
      removed.clear();
    }
  }

  /** Returns the node's monotonic time in nanoseconds, which can drift and jump. */
  long clock() {
    return clockThen + (long) ((sim.now - clockSet) * clockRate);
  }

  /** Returns the virtual time at which this node's clock will reach the deadline. */
  long virtualTimeOf(long deadline) {
    return sim.now + (long) Math.ceil(Math.max(0, deadline - clock()) / clockRate);
  }

  /** Returns the sum of all jumps and all drift of the monotonic clock, in nanoseconds. */
  long clockError() {
    return clockErrorThen + (long) ((sim.now - clockSet) * Math.abs(clockRate - 1));
  }

  void setClock(long jump, double rate) {
    clockErrorThen = clockError() + Math.abs(jump);
    sim.machines.keyExpiry.clockJumped(jump);
    clockThen = Math.max(0, clock() + jump);
    clockSet = sim.now;
    clockRate = rate;
  }

  /** Schedules an action of the current process. A pause delays it, and a crash cancels it. */
  public void after(long delay, Kind kind, Object description, Runnable action) {
    after(delay, kind, description, action, () -> true);
  }

  /**
   * Schedules an action of the current process, which is skipped if it is no longer needed by then.
   */
  void after(
      long delay, Kind kind, Object description, Runnable action, BooleanSupplier isStillNeeded) {
    int scheduledIncarnation = incarnation;
    sim.scheduler.add(
        sim.now + delay,
        kind,
        id,
        description,
        () -> {
          if (pausedUntil > sim.now) {
            after(pausedUntil - sim.now, kind, description, action, isStillNeeded);
          } else {
            action.run();
          }
        },
        () -> isUp() && incarnation == scheduledIncarnation && isStillNeeded.getAsBoolean());
  }

  /**
   * Writes one event after a random delay. It then calls {@code done}, or {@code failed} if the
   * disk is full.
   */
  void persist(SimulatedLog log, LogEvent event, Consumer<LogState> done, Runnable failed) {
    LogEvent begun = event.withWriteTime(sim.now / MS);
    log.beginWrite(begun);
    writingSince.put(log, sim.now);
    after(
        diskDelay(),
        Kind.DISK,
        event,
        () -> {
          writingSince.remove(log);
          if (diskFullUntil > sim.now && !(log == metadata && metadataHasRoom)) {
            sim.coverage.count("write-failed");
            failed.run();
          } else {
            LogState state = log.completeWrite();
            if (log == metadata || sim.topology.eachCommit()) {
              log.flush();
            } else if (sim.random.happens(0.3)) {
              after(sim.random.below(200 * MS), Kind.DISK, "flush", log::flush);
            }
            done.accept(state);
          }
        },
        () -> log.isWriting(begun));
  }

  BrokerInput.DiskChecked checkDisk() {
    writingSince.keySet().removeIf(log -> !log.isWriting());
    long oldest = writingSince.values().stream().reduce(sim.now, Math::min);
    boolean full = diskFullUntil > sim.now && !showsFreeSpace;
    space =
        full ? new ReplicaInput.DiskSpace(0, "the disk is full") : ReplicaInput.DiskSpace.UNLIMITED;
    return new BrokerInput.DiskChecked(sim.now - oldest, full, full ? 0 : 1L << 30);
  }

  private long diskDelay() {
    long delay = 100 * US + sim.random.below(1_000 * US);
    delay += Math.max(0, diskHangsUntil - sim.now) + flushNanos + sim.random.below(flushNanos);
    return slowDiskUntil > sim.now ? delay + sim.random.below(120 * MS) : delay;
  }

  /**
   * Starts a process. The logs are flushed first, because the process relies on all that it
   * recovers.
   */
  public void start() {
    if (!hasJoined || isDead) {
      return;
    }
    logs.values().forEach(SimulatedLog::flush);
    metadata.flush();
    build = sim.upgrades.installedOn(this);
    incarnation++;
    quorum = new SimulatedQuorumMember(this);
    broker = new SimulatedBroker(this, !unclean, List.copyOf(removed()));
    sim.upgrades.started(this);
    quorum.start();
    broker.start();
  }

  /** Kills the process. Its unflushed writes survive in the operating system's page cache. */
  public void crash() {
    stopProcess();
    for (SimulatedLog log : logs.values()) {
      abandonWrite(log);
    }
    abandonWrite(metadata);
  }

  private void abandonWrite(SimulatedLog log) {
    log.abandonWrite(sim.random.happens(0.5));
  }

  /** Kills the process, and drops a random suffix of each log's unflushed writes. */
  void losePower() {
    stopProcess();
    for (SimulatedLog log : logs.values()) {
      if (log.isWriting()) {
        sim.coverage.count("torn-tail");
      }
      if (log.losePower(sim.random)) {
        lost = true;
        sim.coverage.count("unflushed-tail-lost");
      }
    }
    metadata.losePower(sim.random);
    unclean |= !sim.topology.eachCommit();
  }

  private void stopProcess() {
    if (isUp()) {
      incarnation++;
      quorum = null;
      broker = null;
      // Also the writes to logs that were erased meanwhile, which nobody abandons.
      writingSince.clear();
      sim.invariants.recordProcessExit(this);
    }
  }

  /** Replaces the disk with an empty one. The node must be down. */
  void wipe() {
    logs.clear();
    damaged.clear();
    quarantined.clear();
    metadata = new SimulatedLog(PartitionId.METADATA);
    directory = sim.random.uuid();
    generation = 0;
    rejectedGeneration = 0;
    cluster = null;
    isOldCopy = false;
    unclean = true;
    lost = true;
    sim.invariants.registerDisk(directory, metadata);
    sim.faults.voters().lostVoterSeen();
  }

  /**
   * Returns whether the node still has this data directory, with all its votes and acknowledged
   * records.
   */
  boolean hasVoteOf(UUID directoryId) {
    return directory.equals(directoryId) && !isOldCopy;
  }

  /**
   * Copies the disk, and returns an action that replaces the disk with that copy. The node must be
   * down when the action runs.
   */
  Runnable copyDisk() {
    SimulatedLog metadataThen = metadata.copy();
    Map<PartitionId, SimulatedLog> logsThen = new LinkedHashMap<>();
    logs.forEach((partition, log) -> logsThen.put(partition, log.copy()));
    return () -> {
      metadata = metadataThen;
      logs.clear();
      logs.putAll(logsThen);
      damaged.clear();
      quarantined.clear();
      isOldCopy = true;
      sim.faults.voters().lostVoterSeen();
    };
  }

  /**
   * Stops treating the directory as an outdated copy, because the cluster no longer relies on
   * anything in it.
   */
  void markDirectoryForgotten() {
    if (isOldCopy) {
      isForgotten = true;
      lost = true;
      isOldCopy = false;
      sim.invariants.registerDisk(directory, metadata);
    }
  }

  /**
   * Restarts the process with a new directory ID, after checking that a forced recovery or an
   * outdated copy justifies this.
   */
  void renewDirectoryId(long newGeneration) {
    if (newGeneration > generation && !sim.faults.operations.hadForcedRecovery) {
      throw new InvariantViolation(
          CLUSTERS_ARE_ISOLATED, this + " gives up its vote, but its cluster had no recovery");
    }
    if (newGeneration == generation && !isOldCopy && !isForgotten) {
      throw new InvariantViolation(
          STALE_DIRECTORY_IS_DETECTED, this + " is taken for an old copy, but is none");
    }
    sim.coverage.count(newGeneration == generation ? "old-copy-noticed" : "generation-learned");
    crash();
    lost |= isOldCopy;
    isForgotten = false;
    isOldCopy = false;
    generation = newGeneration;
    directory = sim.random.uuid();
    sim.invariants.registerDisk(directory, metadata);
    sim.faults.restartAfter(this, 20 * MS);
  }

  /**
   * Reopens a failed log without restarting the process. The failed write may or may not be on the
   * disk.
   */
  void recover(SimulatedLog log) {
    log.abandonWrite(sim.random.happens(0.5));
    log.flush();
  }

  @Override
  public String toString() {
    return "node " + id;
  }
}
