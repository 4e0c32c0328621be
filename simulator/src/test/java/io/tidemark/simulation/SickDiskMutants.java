package io.tidemark.simulation;

import io.tidemark.broker.BrokerCore;
import io.tidemark.broker.BrokerEffect;
import io.tidemark.broker.BrokerInput;
import io.tidemark.broker.BrokerInput.DiskChecked;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.QuorumSettings;
import io.tidemark.quorum.SimQuorum;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.SimSlowFollowers;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Throttle;
import java.util.List;
import java.util.function.UnaryOperator;

/** Each leaves out one rule for disks that are slow, hang or are full. */
final class SickDiskMutants {
  private SickDiskMutants() {}

  static Rules leader(SimSlowFollowers.Mistake mistake) {
    return new Rules() {
      @Override
      ReplicaCore replica(
          int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
        return SimSlowFollowers.with(mistake, self, partition, settings, throttle);
      }
    };
  }

  static Rules hangUnnoticed() {
    return seeing(disk -> new DiskChecked(0, disk.full(), disk.freeBytes()), true);
  }

  /** Failed logs wait for their back-off, although there is space again. */
  static Rules newSpaceUnnoticed() {
    return seeing(disk -> new DiskChecked(disk.busyNanos(), false, 1L << 30), false);
  }

  private static Rules seeing(UnaryOperator<DiskChecked> wrong, boolean neverSlow) {
    return new Rules() {
      @Override
      void effect(ReplicaShell replica, ReplicaEffect effect) {
        if (!(neverSlow && effect instanceof ReplicaEffect.DiskIsSlow)) {
          super.effect(replica, effect);
        }
      }

      @Override
      BrokerCore broker(BrokerCore.Setup setup) {
        return new BrokerCore(setup) {
          @Override
          public List<BrokerEffect> on(BrokerInput input, long now) {
            return super.on(input instanceof DiskChecked disk ? wrong.apply(disk) : input, now);
          }
        };
      }
    };
  }

  static final class SlowLeaderStays extends Rules {
    @Override
    void effect(ReplicaShell replica, ReplicaEffect effect) {
      if (!(effect instanceof ReplicaEffect.DiskIsSlow)) {
        super.effect(replica, effect);
      }
    }
  }

  static final class LastReplicaStepsAside extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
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

  static final class SickControllerStays extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.leadingWithAnyDisk(member, settings);
    }
  }

  static final class FixedElectionTimeout extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return SimQuorum.electingInFixedTime(member, settings);
    }
  }

  /** A node gets metadata only through its own log. */
  static final class MetadataNeedsDisk extends Rules {
    @Override
    QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
      return new QuorumCore(member, settings) {
        @Override
        public void applied(long endOffset) {}
      };
    }
  }

  /** After a failure of its log, the member starts again with the metadata on its disk. */
  static final class MetadataGoesBack extends Rules {
    @Override
    void recoverLog(QuorumShell member) {
      member.node.restartQuorum();
    }
  }
}
