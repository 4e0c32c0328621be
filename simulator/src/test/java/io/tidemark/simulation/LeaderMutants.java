package io.tidemark.simulation;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.log.ProducerStates.Verdict;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.AlterPartition;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ProduceRequest;
import io.tidemark.protocol.ProduceResponse;
import io.tidemark.record.CorruptRecordException;
import io.tidemark.record.RecordBatch;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.ReplicaInput;
import io.tidemark.replica.ReplicaInput.Asked;
import io.tidemark.replica.SimReplica;
import io.tidemark.replication.ReplicaEffect.Answer;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Throttle;

/** How a leader, and its election, can go wrong: in what it commits, and in whom it counts. */
final class LeaderMutants {
  private LeaderMutants() {}

  static final class ExpandWithoutEpochStart extends Rules {
    @Override
    ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
      return SimReplica.expandingWithoutEpochStart(self, partition, settings, throttle);
    }
  }

  static final class IgnorePendingIsr extends Rules {
    @Override
    ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
      return SimReplica.committingWithoutProposed(self, partition, settings, throttle);
    }
  }

  /** A proposal that was answered with an error is taken for one that is never accepted. */
  static final class ForgetRefusedProposal extends Rules {
    @Override
    ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
      return SimReplica.forgettingRefusedProposals(self, partition, settings, throttle);
    }
  }

  /** The latest offset is answered without a question to the other replicas. */
  static final class AnswerUnconfirmed extends Rules {
    @Override
    ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
      return SimReplica.answeringUnconfirmed(self, partition, settings, throttle);
    }
  }

  /** The controller takes a proposal that was made for an older state of the partition. */
  static final class StaleAlterPartition extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
      return request instanceof ControllerRequest.AlterPartitions batch
          ? new ControllerRequest.AlterPartitions(
              batch.proposals().stream().map(it -> renewed(controller, it)).toList())
          : request;
    }

    private static AlterPartition renewed(QuorumShell controller, AlterPartition alter) {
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
  static final class DuplicateAckedBeforeCommit extends Rules {
    @Override
    void input(ReplicaShell replica, ReplicaInput input) {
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

    private static Verdict verdict(ReplicaShell replica, ProduceRequest request) {
      try {
        RecordBatch batch = RecordBatch.at(request.batches(), request.batches().position());
        return replica.log.state().producers().check(batch);
      } catch (CorruptRecordException e) {
        return null;
      }
    }
  }

  /** A replica accepts every request that reaches it as its own. */
  static final class TopicIdIgnored extends Rules {
    @Override
    void input(ReplicaShell replica, ReplicaInput input) {
      super.input(replica, redirected(replica.partition, input));
    }

    private static ReplicaInput redirected(PartitionId partition, ReplicaInput input) {
      return input instanceof Asked ask
          ? new Asked(
              ask.token(), Requests.to(partition, ask.request()), ask.internal(), ask.wallClockMs())
          : input;
    }
  }
}
