package io.tidemark.simulation;

import io.tidemark.metadata.BrokerFixtures;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.MetadataSnapshot;
import io.tidemark.metadata.Versions;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.version.FeatureLevel;

/** How feature levels can go wrong. */
final class UpgradeMutants {
  private UpgradeMutants() {}

  /**
   * A controller writes the new record when all nodes know it, although the level is not raised.
   */
  static final class RecordBeforeLevel extends Rules {
    @Override
    MetadataImage inherited(MetadataImage committed) {
      Versions versions = committed.versions();
      if (versions.commonLevel() <= versions.level().number() || versions.level().number() == 0) {
        return committed;
      }
      MetadataRecord raised =
          new MetadataRecord.FeatureLevelSet(FeatureLevel.of(versions.commonLevel()));
      return MetadataSnapshot.load(
          MetadataSnapshot.of(committed.apply(committed.nextOffset(), raised)),
          committed.nextOffset());
    }
  }

  /** A controller takes each node's levels for its own. */
  static final class NodeLevelsIgnored extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
      return request instanceof ControllerRequest.RegisterBroker registration
          ? BrokerFixtures.running(controller.node.build, registration)
          : request;
    }
  }
}
