package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedLog;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.SimulatedReplica;
import java.util.List;

/**
 * Deliberate bugs in durability: a write is acknowledged before it is on disk, or stored state such
 * as a vote is forgotten. Tests enable one {@link Mutant} at a time, to prove that the simulator
 * detects it.
 */
final class DiskMutants {
  private DiskMutants() {}

  /** All replicas report an empty log, so the controller cannot see that one has lost writes. */
  static final class LogsNotCompared extends MutationPoints {
    @Override
    public ReplicaLogEnd logEnd(ReplicaLogEnd real) {
      return new ReplicaLogEnd(
          real.partition(),
          real.brokerId(),
          real.brokerEpoch(),
          real.partitionEpoch(),
          /* startOffset= */ 0,
          /* endOffset= */ 0,
          List.of());
    }
  }

  /** A replica's log end counts when the write is begun. */
  static final class EndBeforePersist extends MutationPoints {
    @Override
    public boolean acknowledgesEarly(SimulatedNode node, SimulatedLog log, LogEvent event) {
      return log != node.metadata();
    }
  }

  /**
   * A follower fetches on while its disk writes, and its leader takes the position of its fetch for
   * what its disk holds.
   */
  static final class FetchPositionCountsAsAck extends MutationPoints {
    @Override
    public boolean acknowledgesEarly(SimulatedNode node, SimulatedLog log, LogEvent event) {
      return log != node.metadata() && (event == null || !leads(node, log.partition()));
    }

    private static boolean leads(SimulatedNode node, PartitionId partition) {
      SimulatedReplica replica = node.broker().replica(partition);
      return replica != null && replica.core().leaderId() == node.id;
    }
  }

  /** The quorum counts records that a loss of power takes away. */
  static final class CommitUnflushed extends MutationPoints {
    @Override
    public boolean acknowledgesEarly(SimulatedNode node, SimulatedLog log, LogEvent event) {
      return log == node.metadata() && (event == null || event instanceof BatchesAppended);
    }
  }

  /** A log that was deleted by hand is treated as a new replica's, so its loss is not reported. */
  static final class RemovedLogTreatedAsNew extends MutationPoints {
    @Override
    public List<PartitionId> missing(SimulatedNode node) {
      return List.of();
    }
  }

  /** A voter forgets its epoch and its vote when its process ends. */
  static final class VoteNotPersisted extends MutationPoints {
    @Override
    public LogState recovered(LogState metadataLog) {
      return metadataLog.apply(new VoteRecorded(QuorumVote.NONE));
    }
  }

  /** A follower does not learn of producers from what it fetches, nor from its disk. */
  static final class NoProducerState extends MutationPoints {
    @Override
    public LogState reported(LogState log) {
      return new LogState(
          log.sequenceNr(),
          log.startOffset(),
          log.endOffset(),
          log.highWatermark(),
          log.bytes(),
          log.epochs(),
          ProducerStates.EMPTY,
          log.quorum(),
          log.layout(),
          log.cleaning());
    }
  }
}
