package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.Expectation;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.replica.leader.SimReplica;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.simulation.ClusterTopology;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.SimulatedQuorumMember;
import io.tidemark.simulation.SimulatedReplica;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Deliberate bugs in replacing lost voters and replicas, in rejecting outdated disks and other
 * clusters' nodes, and in rebuilding the controller quorum from one surviving node. Tests enable
 * one {@link Mutant} at a time, to prove that the simulator detects it.
 */
final class HealingMutants {
  private HealingMutants() {}

  /** An outdated copy of a data directory is accepted because it has the right ID. */
  static final class OldCopyAccepted extends MutationPoints {
    @Override
    public StaleDirectoryCheck directoryCheck(
        UUID directory,
        LongSupplier generation,
        Supplier<LogState> log,
        Supplier<MetadataImage> image) {
      return new StaleDirectoryCheck(directory, generation, log, image) {
        @Override
        public Optional<Expectation> expectationOf(UUID voter) {
          return Optional.of(new Expectation(generation.getAsLong(), null, 0));
        }
      };
    }
  }

  /** Only the epochs keep old voters out. */
  static final class GenerationIgnored extends MutationPoints {
    @Override
    public StaleDirectoryCheck directoryCheck(
        UUID directory,
        LongSupplier generation,
        Supplier<LogState> log,
        Supplier<MetadataImage> image) {
      return new StaleDirectoryCheck(directory, generation, log, image) {
        @Override
        public Verdict expected(Expectation expected) {
          return expected.generation() == generation.getAsLong()
              ? super.expected(expected)
              : new Accept();
        }
      };
    }
  }

  /** The controller removes a voter that does not work, but adds no successor. */
  static final class VoterNotAddedAgain extends MutationPoints {
    @Override
    public boolean heals(VoterChange change) {
      return !(change instanceof VoterChange.Add);
    }
  }

  /** A topic wants only the replicas that it gets at first. */
  static final class WantedReplicasForgotten extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember quorum, ControllerRequest request) {
      return request instanceof ControllerRequest.CreateTopic it ? it.growingTo(0) : request;
    }
  }

  /** The modes of nodes are only in the memory of one controller. */
  static final class ModesForgotten extends MutationPoints {
    @Override
    public MetadataImage inherited(MetadataImage committed) {
      MetadataImage image = committed;
      for (int id : committed.nodes().states().keySet()) {
        NodeState active = committed.nodes().of(id).with(NodeState.Mode.ACTIVE);
        image = image.apply(image.nextOffset(), new MetadataRecord.NodeChanged(id, active));
      }
      return image == committed
          ? image
          : MetadataSnapshotCodec.load(MetadataSnapshotCodec.of(image), committed.nextOffset());
    }
  }

  /** A recovery raises the epochs by one, as if the survivor had all records. */
  static final class RecoveryWithoutLeap extends MutationPoints {
    @Override
    public PartitionState afterRecovery(PartitionState before, PartitionState after) {
      return changed(
          after,
          after.elr(),
          before.leaderEpoch() + 1,
          before.partitionEpoch() + 1,
          after.uncleanEpoch());
    }
  }

  /** After a recovery, the replicas that the survivor knew to be in sync count as complete. */
  static final class RecoveryTrustsIsr extends MutationPoints {
    @Override
    public PartitionState afterRecovery(PartitionState before, PartitionState after) {
      return changed(
          after, before.isr(), after.leaderEpoch(), after.partitionEpoch(), before.uncleanEpoch());
    }
  }

  /** A follower keeps its committed records after an unclean election, too. */
  static final class UncleanEpochForgotten extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (input instanceof ReplicaInput.ViewChanged news) {
        PartitionView view = news.view();
        PartitionState state = view.state();
        PartitionState forgetful =
            changed(state, state.elr(), state.leaderEpoch(), state.partitionEpoch(), 0);
        replica.step(new ReplicaInput.ViewChanged(SimReplica.with(view, forgetful)));
      } else {
        replica.step(input);
      }
    }
  }

  private static PartitionState changed(
      PartitionState state,
      List<Integer> elr,
      int leaderEpoch,
      int partitionEpoch,
      int uncleanEpoch) {
    return new PartitionState(
        state.replicas(),
        state.isr(),
        elr,
        state.leader(),
        leaderEpoch,
        partitionEpoch,
        state.recovering(),
        state.adding(),
        state.removing(),
        state.offline(),
        uncleanEpoch,
        state.pinned(),
        state.lastKnownElr(),
        state.provisional());
  }

  /** A node of another cluster is accepted, because its cluster ID is ignored. */
  static final class KnownByAddress extends MutationPoints {
    @Override
    public NodeIdentity presented(NodeIdentity sender, SimulatedNode receiver) {
      boolean isStranger =
          receiver.cluster != null
              && sender.cluster() != null
              && !sender.cluster().equals(receiver.cluster);
      return isStranger ? atHome(sender, receiver.cluster, receiver) : sender;
    }
  }

  /**
   * A node of a cloned cluster is accepted, because only its cluster ID is checked, and not its
   * addresses.
   */
  static final class CopyAccepted extends MutationPoints {
    @Override
    public NodeIdentity presented(NodeIdentity sender, SimulatedNode receiver) {
      return atHome(sender, sender.cluster(), receiver);
    }
  }

  private static NodeIdentity atHome(NodeIdentity sender, UUID cluster, SimulatedNode receiver) {
    return new NodeIdentity(
        cluster,
        sender.generation(),
        null,
        sender.id(),
        sender.directory(),
        ClusterTopology.address(sender.id()),
        NodeIdentity.hashesOf(receiver.sim.voterAddresses),
        sender.endOffset());
  }
}
