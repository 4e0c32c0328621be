package io.tidemark.simulation.mutant;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.producer.ProducerStates.Verdict;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.leader.SimReplica;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaInput.Asked;
import io.tidemark.internal.replication.ReplicaEffect.Answer;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedQuorumMember;
import io.tidemark.simulation.SimulatedReplica;

/**
 * Deliberate bugs in how a partition's leader commits records, answers clients and changes its
 * in-sync replicas. Tests enable one {@link Mutant} at a time, to prove that the simulator detects
 * it.
 */
final class LeaderMutants {
  private LeaderMutants() {}

  static final class ExpandWithoutEpochStart extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.expandingWithoutEpochStart(self, partition, settings, throttle);
    }
  }

  static final class IgnorePendingIsr extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.committingWithoutProposed(self, partition, settings, throttle);
    }
  }

  /** A proposal that was answered with an error is taken for one that is never accepted. */
  static final class ForgetRefusedProposal extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.forgettingRefusedProposals(self, partition, settings, throttle);
    }
  }

  /** The latest offset is answered without a question to the other replicas. */
  static final class AnswerUnconfirmed extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.answeringUnconfirmed(self, partition, settings, throttle);
    }
  }

  /** The controller takes a proposal that was made for an older state of the partition. */
  static final class StaleAlterPartition extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      return request instanceof ControllerRequest.AlterPartitions batch
          ? new ControllerRequest.AlterPartitions(
              batch.proposals().stream().map(it -> renewed(controller, it)).toList())
          : request;
    }

    private static AlterPartition renewed(SimulatedQuorumMember controller, AlterPartition alter) {
      PartitionState state = controller.image().partition(alter.partition());
      return state == null || alter.partitionEpoch() >= state.partitionEpoch()
          ? alter
          : new AlterPartition(
              alter.partition(),
              alter.leaderId(),
              alter.brokerEpoch(),
              alter.leaderEpoch(),
              state.partitionEpoch(),
              alter.isr(),
              alter.recovering());
    }
  }

  /** A retry is answered as soon as the leader has seen the batch before. */
  static final class DuplicateAckedBeforeCommit extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (input instanceof Asked ask
          && ask.request() instanceof ProduceRequest produce
          && replica.core().isLeader()
          && verdict(replica, produce) instanceof Verdict.Duplicate duplicate) {
        ProduceResponse response =
            new ProduceResponse(
                ErrorCode.NONE,
                duplicate.baseOffset(),
                replica.log.state().startOffset(),
                new CurrentLeader(replica.node.id, replica.core().leaderEpoch()),
                "");
        replica.perform(new Answer(ask.token(), response));
      } else {
        super.input(replica, input);
      }
    }

    private static Verdict verdict(SimulatedReplica replica, ProduceRequest request) {
      try {
        RecordBatch batch = RecordBatch.at(request.batches(), request.batches().position());
        return replica.log.state().producers().check(batch);
      } catch (CorruptRecordException e) {
        return null;
      }
    }
  }

  /** A replica accepts every request that reaches it as its own. */
  static final class TopicIdIgnored extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      super.input(replica, redirected(replica.partition, input));
    }

    private static ReplicaInput redirected(PartitionId partition, ReplicaInput input) {
      return input instanceof Asked ask
          ? new Asked(
              ask.token(),
              MutatedRequests.to(partition, ask.request()),
              ask.internal(),
              ask.wallClockMs())
          : input;
    }
  }
}
