package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.RETENTION_DELETES_IN_TIME;
import static io.tidemark.simulation.engine.ClusterInvariant.RETENTION_DELETES_NOTHING_EARLY;

import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Checks retention by time in both directions: no record is deleted before its time, and none stays
 * much longer. It notes when each batch was first appended, and never asks a log how old its
 * records are, because a copied or compacted log could be wrong about that.
 */
final class RetentionChecker implements Workload {
  /** How far the agreed time may be from the virtual time, because of late heartbeats. */
  private static final long CLOCK_ERROR_MS = 100;

  private record BatchId(PartitionId partition, int epoch, long baseOffset) {}

  /**
   * The bounds of the time from which a batch's age counts, in ms.
   *
   * @param fromMs its timestamp or the true time of its append, whichever is later
   * @param untilMs also includes the clocks of the replicas that appended it before its commit
   */
  private record Age(long fromMs, long untilMs) {}

  /** A leader's retention check, whose deletion must be written when the log is next idle. */
  private record Check(int leaderEpoch, long highWatermark, long wallClockMs) {}

  private final Simulation sim;
  private final Map<BatchId, Age> ages = new HashMap<>();
  private final Map<PartitionId, Long> requestedDeletions = new HashMap<>();
  private final Map<SimulatedReplica, Check> checks = new HashMap<>();
  private final Map<SimulatedLog, Long> erasedBelow = new HashMap<>();

  RetentionChecker(Simulation sim) {
    this.sim = sim;
  }

  /** Returns a producer's timestamp. With retention, some are long past or in the future. */
  long timestampOf(long token) {
    long nowMs = sim.now / MS;
    if (!sim.topology.hasRetention()) {
      return nowMs;
    }
    if (token % 41 == 40) {
      return nowMs + 300;
    }
    return token / 8 % 3 == 2 ? 0 : nowMs;
  }

  /** Returns the time for a replica's write, which must not come from its node's clock alone. */
  long writeTimeOf(SimulatedBroker broker) {
    AgreedTime time = sim.clocks.agreedTime(broker);
    if (!time.isKnown()) {
      throw new InvariantViolation(
          RETENTION_DELETES_NOTHING_EARLY,
          "%s writes to a log before it knows the agreed time".formatted(broker.node()));
    }
    return time.latestMs();
  }

  /** Notes an input before the replica handles it. */
  void observeInput(SimulatedReplica replica, ReplicaInput input) {
    if (input instanceof ReplicaInput.RequestReceived received
        && received.request() instanceof DeleteRecordsRequest request) {
      long offset =
          request.deletesAllCommitted() ? replica.core().highWatermark() : request.offset();
      requestedDeletions.merge(replica.partition, offset, Math::max);
    } else if (input instanceof ReplicaInput.CheckRetention check && replica.core().isLeader()) {
      checks.put(
          replica,
          new Check(
              replica.core().leaderEpoch(), replica.core().highWatermark(), check.wallClockMs()));
    }
  }

  /** Notes the times of an append, or checks a leader's deletion, before the event is written. */
  void checkLogEvent(SimulatedReplica replica, LogEvent event) {
    if (!sim.topology.hasRetention()) {
      return;
    }
    if (event instanceof LogEvent.BatchesAppended appended) {
      appended.content().list().forEach(batch -> noteAppend(replica, appended, batch));
    } else if (event instanceof LogEvent.LogStartAdvanced deletion && replica.core().isLeader()) {
      checkNothingIsEarly(replica, deletion.startOffset());
    }
  }

  private void noteAppend(
      SimulatedReplica replica, LogEvent.BatchesAppended event, RecordBatch batch) {
    BatchId id = new BatchId(replica.partition, batch.leaderEpoch(), batch.baseOffset());
    long untilMs = Math.max(batch.maxTimestamp(), event.appendedAtMs());
    if (replica.core().leaderRole() != null) {
      ages.put(id, new Age(Math.max(batch.maxTimestamp(), nowMs()), untilMs));
    } else if (event.originalTimes().isEmpty() && event.highWatermark() <= batch.baseOffset()) {
      ages.computeIfPresent(
          id, (_, age) -> new Age(age.fromMs(), Math.max(age.untilMs(), untilMs)));
    }
  }

  private void checkNothingIsEarly(SimulatedReplica leader, long newStartOffset) {
    TopicConfig config = configOf(leader);
    if (config == null || config.retentionBytes() != TopicConfig.UNLIMITED) {
      return;
    }
    long keptFrom =
        Math.max(
            leader.log.state().startOffset(),
            requestedDeletions.getOrDefault(leader.partition, 0L));
    for (SimulatedBatch batch : leader.log.batches()) {
      Age age = ageOf(leader.partition, batch);
      if (age == null
          || Math.max(batch.base(), keptFrom) >= Math.min(batch.end(), newStartOffset)) {
        continue;
      }
      sim.coverage.count("batch-expired");
      long ageMs = nowMs() - age.fromMs();
      if (config.retentionMs() == TopicConfig.UNLIMITED
          || ageMs + CLOCK_ERROR_MS + monotonicErrorMs() < config.retentionMs()) {
        throw new InvariantViolation(
            RETENTION_DELETES_NOTHING_EARLY,
            "%s deletes %s at an age of %s ms, but the retention time is %s ms"
                .formatted(leader.node, batch, ageMs, config.retentionMs()));
      }
    }
  }

  /**
   * Checks that a leader's last retention check has left no overdue record at the log's start. Call
   * it after the replica's effects have been executed.
   */
  void checkStep(SimulatedReplica replica) {
    Check check = replica.log.isWriting() ? null : checks.remove(replica);
    TopicConfig config = check == null ? null : configOf(replica);
    if (config == null
        || config.retentionMs() == TopicConfig.UNLIMITED
        || !replica.core().isLeader()
        || replica.core().leaderEpoch() != check.leaderEpoch()
        || !replica.core().needsRetentionChecks()
        // Retention waits for uploads, which faults can stop.
        || sim.mix.has(SimulationFeature.ARCHIVE)) {
      return;
    }
    long startOffset = replica.log.state().startOffset();
    SimulatedBatch first = replica.log.batchContaining(startOffset);
    Age age = first == null ? null : ages.get(idOf(replica.partition, first));
    if (age == null || startOffset >= check.highWatermark()) {
      return;
    }
    long ageMs = check.wallClockMs() - age.untilMs();
    if (ageMs > config.retentionMs() + config.retentionMs() / 10) {
      throw new InvariantViolation(
          RETENTION_DELETES_IN_TIME,
          "%s keeps %s at an age of %s ms, but the retention time is %s ms"
              .formatted(replica.node, first, ageMs, config.retentionMs()));
    }
  }

  /** Notes that a replica has erased the deleted records below the offset from its files. */
  void recordErasure(SimulatedReplica replica, long belowOffset) {
    erasedBelow.put(replica.log, belowOffset);
  }

  /** Waits until every running replica has erased the records that it has deleted. */
  @Override
  public void checkAfterRecovery() {
    Map<SimulatedReplica, Long> deletedBelow = new LinkedHashMap<>();
    for (SimulatedNode node : sim.nodes()) {
      if (node.isUp()) {
        node.broker().replicas().forEach(it -> deletedBelow.put(it, it.log.state().startOffset()));
      }
    }
    sim.await(
        RETENTION_DELETES_IN_TIME,
        () -> {
          deletedBelow.entrySet().removeIf(it -> isErased(it.getKey(), it.getValue()));
          return deletedBelow.keySet().stream()
              .findFirst()
              .map(it -> "%s has not erased the records before %s".formatted(it.node, it.log))
              .orElse(null);
        });
  }

  private boolean isErased(SimulatedReplica replica, long offset) {
    SimulatedBroker broker = replica.node.broker();
    boolean isRunning =
        !replica.isStopped() && broker != null && broker.replica(replica.partition) == replica;
    return !isRunning
        || erasedBelow.getOrDefault(replica.log, 0L)
            >= Math.min(offset, replica.log.state().startOffset());
  }

  /** Returns the batch's age, which a restored batch has kept from its first cluster, or null. */
  private Age ageOf(PartitionId partition, SimulatedBatch batch) {
    Age age = ages.get(idOf(partition, batch));
    return age != null || sim.restored == null
        ? age
        : sim.restored.source().retention.ageOf(partition, batch);
  }

  private static BatchId idOf(PartitionId partition, SimulatedBatch batch) {
    return new BatchId(partition, batch.epoch(), batch.base());
  }

  private TopicConfig configOf(SimulatedReplica replica) {
    TopicImage topic = sim.invariants.image().topicsById().get(replica.partition.topicId());
    return topic == null ? null : topic.config();
  }

  /**
   * Returns how wrong faults have made the monotonic clocks. A node advances the agreed time with
   * that clock between heartbeats, and cannot tell its jump from a jump of the wall clock.
   */
  private long monotonicErrorMs() {
    long ownMs = sim.nodes().stream().mapToLong(SimulatedNode::clockError).sum() / MS;
    return sim.restored == null
        ? ownMs
        : ownMs + sim.restored.source().retention.monotonicErrorMs();
  }

  private long nowMs() {
    return sim.now / MS + sim.wallClockJumpMs;
  }
}
