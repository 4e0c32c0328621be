package io.tidemark.simulation.mutant;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedQuorumMember;

/**
 * Deliberate bugs in rolling upgrades, in which the controller disregards the feature level, the
 * cluster-wide number that determines which formats nodes may write. Tests enable one {@link
 * Mutant} at a time, to prove that the simulator detects it.
 */
final class UpgradeMutants {
  private UpgradeMutants() {}

  /**
   * A controller writes the new record when all nodes know it, although the level is not raised.
   */
  static final class RecordBeforeLevel extends MutationPoints {
    @Override
    public MetadataImage inherited(MetadataImage committed) {
      FeaturesImage versions = committed.versions();
      if (versions.commonLevel() <= versions.level().number() || versions.level().number() == 0) {
        return committed;
      }
      MetadataRecord raised =
          new MetadataRecord.FeatureLevelSet(FeatureLevel.of(versions.commonLevel()));
      return MetadataSnapshotCodec.load(
          MetadataSnapshotCodec.of(committed.apply(committed.nextOffset(), raised)),
          committed.nextOffset());
    }
  }

  /** A controller assumes that every node supports the same feature levels as itself. */
  static final class NodeLevelsIgnored extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      return request instanceof ControllerRequest.RegisterBroker registration
          ? BrokerFixtures.running(controller.node.build, registration)
          : request;
    }
  }
}
