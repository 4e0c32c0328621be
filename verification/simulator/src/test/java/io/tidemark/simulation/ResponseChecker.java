package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.CONSUMERS_SEE_COMMITTED_LOG;
import static io.tidemark.simulation.engine.ClusterInvariant.HIGH_WATERMARK_IS_VALID;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_IS_COMPLETE;
import static io.tidemark.simulation.engine.ClusterInvariant.LOG_ACCESS_IS_CORRECT;
import static io.tidemark.simulation.engine.ClusterInvariant.PRODUCERS_ARE_IDEMPOTENT;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.CompactedTopicModel;
import io.tidemark.simulation.model.SimulatedBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that what simulated replicas tell producers and consumers agrees with the committed log
 * ({@link LogOracle}). Correct logs are not enough if a response is wrong. For example, an
 * acknowledged batch must be at the reported offset, and a reported latest offset must include
 * everything that was committed before the request.
 */
final class ResponseChecker {
  private final Simulation sim;
  private final Map<PartitionId, Map<Long, Long>> values = new HashMap<>();

  ResponseChecker(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Checks that an acknowledged batch is written at the reported offset, and committed for {@code
   * acks=all}.
   */
  void checkProduceResponse(
      SimulatedReplica replica, ProduceRequest request, ProduceResponse response) {
    PartitionChecker checker = sim.invariants.partition(replica.partition);
    if (response.error() != ErrorCode.NONE
        || request.acks() == Acks.NONE
        || !checker.hasCurrentHistory(replica)) {
      return;
    }
    RecordBatch batch = RecordBatch.at(request.batches(), request.batches().position());
    boolean all = request.acks() == Acks.ALL;
    SimulatedBatch found =
        all
            ? checker.oracle().batchAt(response.baseOffset())
            : replica.log.batchContaining(response.baseOffset());
    boolean holds =
        found != null && found.base() == response.baseOffset() && found.crc() == batch.crc();
    if (!holds) {
      throw new InvariantViolation(
          all ? LEADER_IS_COMPLETE : LOG_ACCESS_IS_CORRECT,
          "%s says that a batch is at offset %s with acks=%s, where %s is"
              .formatted(
                  replica.node,
                  response.baseOffset(),
                  request.acks(),
                  found == null ? "nothing" : found));
    }
    if (all) {
      sim.faults.handleWriteAcknowledged(replica);
    }
  }

  /** What was committed when a replica was asked for the latest offset. */
  record StateAtRequest(
      SimulatedReplica replica, int leaderEpoch, boolean joined, long committed) {}

  StateAtRequest captureState(SimulatedReplica replica) {
    PartitionChecker checker = sim.invariants.partition(replica.partition);
    return new StateAtRequest(
        replica,
        replica.core().leaderEpoch(),
        checker.hasCurrentHistory(replica),
        checker.oracle().end());
  }

  /**
   * Checks that the latest offset includes everything that was committed before the request
   * arrived.
   */
  void checkListOffsetsResponse(
      StateAtRequest before, ListOffsetsRequest request, ListOffsetsResponse response) {
    PartitionChecker checker = sim.invariants.partition(before.replica().partition);
    if (response.error() == ErrorCode.NONE
        && request.position() == ListOffsetsRequest.Position.LATEST
        && before.joined()
        && checker.isHistoryIntactSince(before.leaderEpoch())
        && response.offset() < before.committed()) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "%s says that offset %s is the latest, but all up to %s was committed before"
              .formatted(before.replica().node, response.offset(), before.committed()));
    }
  }

  void checkFetchResponse(SimulatedReplica replica, FetchRequest request, FetchResponse response) {
    PartitionChecker checker = sim.invariants.partition(replica.partition);
    if (response.error() == ErrorCode.NONE) {
      if (response.lastStableOffset() > response.highWatermark()) {
        throw new InvariantViolation(
            HIGH_WATERMARK_IS_VALID, "last stable offset above the high watermark: " + response);
      }
      return;
    }
    PartitionState state = checker.state();
    boolean current =
        state != null
            && replica.core().isLeader()
            && state.leader() == replica.node.id
            && state.leaderEpoch() == replica.core().leaderEpoch();
    if (response.error() == ErrorCode.OFFSET_OUT_OF_RANGE
        && current
        && checker.hasCurrentHistory(replica)
        && request.fetchOffset() >= replica.log.state().startOffset()
        && request.fetchOffset() <= checker.oracle().end()) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "%s leads and does not know offset %s, which is committed"
              .formatted(replica.node, request.fetchOffset()));
    }
  }

  /**
   * Checks that a consumer gets the committed batch at its position. The records that it has read
   * before must belong to the same log, because it must be told of a divergence after an unclean
   * election (KIP-320).
   *
   * @param lastEpoch the leader epoch of the record before the expected offset; −1 if the consumer
   *     has read no record, or if the responding replica cannot validate the epoch
   */
  void checkConsumedBatch(PartitionId id, RecordBatch batch, long expected, int lastEpoch) {
    PartitionChecker checker = sim.invariants.partition(id);
    SimulatedBatch before = lastEpoch < 0 ? null : checker.oracle().batchAt(expected - 1);
    // The reader's epoch may be newer: it has learned of one that wrote nothing.
    if (before != null && before.epoch() > lastEpoch) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "a reader goes on at offset %s behind a record of epoch %s, where %s is committed"
              .formatted(expected, lastEpoch, before));
    }
    SimulatedBatch known = checker.oracle().batchAt(batch.baseOffset());
    boolean same =
        known != null && known.crc() == batch.crc() && known.epoch() == batch.leaderEpoch();
    if (!same && sim.mix.rewritesLogs()) {
      CompactionChecker.checkOnlyWrittenRecords(
          batch, expected, checker.oracle()::batchAt, "a reader");
      same = true;
    }
    if (!same || batch.baseOffset() > expected) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "a reader at offset %s got the batch at %s of epoch %s, where %s is committed"
              .formatted(
                  expected,
                  batch.baseOffset(),
                  batch.leaderEpoch(),
                  known == null ? "nothing" : known));
    }
  }

  void checkReorderingIsAllowed(PartitionId id, int producer, long before, long offset) {
    PartitionChecker checker = sim.invariants.partition(id);
    if (!checker.wasUnclean()) {
      throw new InvariantViolation(
          PRODUCERS_ARE_IDEMPOTENT,
          "producer %s received offset %s after %s".formatted(producer, offset, before));
    }
  }

  /** Checks that an acknowledged record is committed at the offset that its producer received. */
  void check(ProducerClient.Receipt receipt) {
    PartitionChecker checker = sim.invariants.partition(receipt.partition());
    if (!checker.isHistoryIntactSince(receipt.leaderEpoch())) {
      return;
    }
    Long value =
        values
            .computeIfAbsent(receipt.partition(), id -> valuesOf(checker.oracle()))
            .get(receipt.offset());
    if (value == null || value != receipt.value()) {
      throw new InvariantViolation(
          LEADER_IS_COMPLETE, "%s was acknowledged, but there is %s".formatted(receipt, value));
    }
  }

  private static Map<Long, Long> valuesOf(LogOracle oracle) {
    Map<Long, Long> values = new HashMap<>();
    for (SimulatedBatch batch : oracle.committed()) {
      for (Record record : batch.batch().records()) {
        ByteBuffer value = CompactedTopicModel.valueOf(record);
        if (value.remaining() == Long.BYTES) {
          values.put(record.offset(), value.getLong(value.position()));
        }
      }
    }
    return values;
  }
}
