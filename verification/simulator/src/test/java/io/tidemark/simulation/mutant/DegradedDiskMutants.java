package io.tidemark.simulation.mutant;

import io.tidemark.internal.broker.BrokerCore;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.broker.BrokerInput.DiskChecked;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.SimQuorum;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.leader.SimSlowFollowers;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedQuorumMember;
import io.tidemark.simulation.SimulatedReplica;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Deliberate bugs that each disable one defence against slow, hanging or full disks, such as moving
 * leadership to another node. Tests enable one {@link Mutant} at a time, to prove that the
 * simulator detects it.
 */
final class DegradedDiskMutants {
  private DegradedDiskMutants() {}

  static MutationPoints leader(SimSlowFollowers.Mistake mistake) {
    return new MutationPoints() {
      @Override
      public ReplicaCore replica(
          int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
        return SimSlowFollowers.with(mistake, self, partition, settings, throttle);
      }
    };
  }

  static MutationPoints hangUnnoticed() {
    return seeing(disk -> new DiskChecked(0, disk.full(), disk.freeBytes()), true);
  }

  /** Failed logs wait for their backoff, although there is space again. */
  static MutationPoints newSpaceUnnoticed() {
    return seeing(disk -> new DiskChecked(disk.busyNanos(), false, 1L << 30), false);
  }

  private static MutationPoints seeing(UnaryOperator<DiskChecked> wrong, boolean neverSlow) {
    return new MutationPoints() {
      @Override
      public void effect(SimulatedReplica replica, ReplicaEffect effect) {
        if (!(neverSlow && effect instanceof ReplicaEffect.DiskIsSlow)) {
          super.effect(replica, effect);
        }
      }

      @Override
      public BrokerCore broker(BrokerCore.Setup setup) {
        return new BrokerCore(setup) {
          @Override
          public List<BrokerEffect> on(BrokerInput input, long now) {
            return super.on(input instanceof DiskChecked disk ? wrong.apply(disk) : input, now);
          }
        };
      }
    };
  }

  static final class SlowLeaderStays extends MutationPoints {
    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (!(effect instanceof ReplicaEffect.DiskIsSlow)) {
        super.effect(replica, effect);
      }
    }
  }

  static final class LastReplicaStepsAside extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      if (!(request instanceof ControllerRequest.StepAside it)) {
        return request;
      }
      MetadataImage image = controller.image();
      List<PartitionId> led =
          image.partitionsOn(it.brokerId()).stream()
              .filter(partition -> image.partition(partition).leader() == it.brokerId())
              .toList();
      return new ControllerRequest.ReportReplicas(
          it.brokerId(), it.brokerEpoch(), led, List.of(), List.of());
    }
  }

  static final class DegradedControllerStays extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.leadingWithAnyDisk(member, settings);
    }
  }

  static final class FixedElectionTimeout extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.electingInFixedTime(member, settings);
    }
  }

  /** A node gets metadata only through its own log. */
  static final class MetadataNeedsDisk extends MutationPoints {
    @Override
    public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return new QuorumCore(member, settings) {
        @Override
        public void applied(long endOffset) {}
      };
    }
  }

  /** After a failure of its log, the member starts again with the metadata on its disk. */
  static final class MetadataGoesBack extends MutationPoints {
    @Override
    public void recoverLog(SimulatedQuorumMember member) {
      member.node.restartQuorum();
    }
  }
}
