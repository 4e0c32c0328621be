package io.tidemark.internal.controller.config;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.version.FeatureLevelTable;
import java.util.List;
import java.util.Optional;

/**
 * Sets and raises the cluster's feature level on the active controller. Like Kafka's metadata
 * version (KIP-778), this number determines which record and message formats may be used, so that
 * different releases can run together during a rolling upgrade.
 *
 * <p>Once a new cluster has its first level, the level is raised only while all registered nodes
 * are running and support it. A node that is down may be in the middle of a rollback to an older
 * release, which could then never start.
 */
public final class FeatureLevelChanges {
  /**
   * How long a new cluster waits for all of its voters to register before it continues without
   * them.
   */
  public static final long FIRST_REGISTRATIONS_TIMEOUT_NANOS = SECONDS.toNanos(10);

  private final BuildVersion localBuild;
  private final FeatureLevelTable levelTable;
  private final long raiseAfterNanos;
  private final long activatedAtNanos;

  /** The level that all nodes have supported since {@link #commonSinceNanos}. */
  private int commonLevel;

  private long commonSinceNanos;

  public FeatureLevelChanges(
      BuildVersion localBuild, FeatureLevelTable levelTable, long raiseAfterNanos, long nowNanos) {
    this.localBuild = localBuild;
    this.levelTable = levelTable;
    this.raiseAfterNanos = raiseAfterNanos;
    this.activatedAtNanos = nowNanos;
  }

  /**
   * Returns the rejection of an operation that needs a higher feature level than the cluster has.
   */
  public static Failed rejectForLowLevel(
      String operation, int requiredLevel, FeaturesImage features) {
    if (features.level().number() == 0) {
      return rejectForMissingLevel();
    }
    return reject(
        ErrorCode.UNSUPPORTED_VERSION,
        "this %s needs feature level %s, but the cluster is at level %s; upgrade all nodes, and then run 'tidemark raise-feature-level'",
        operation,
        requiredLevel,
        features.level().number());
  }

  private static Failed rejectForMissingLevel() {
    return reject(
        ErrorCode.LEADER_NOT_AVAILABLE,
        "the cluster has no feature level until its first nodes have registered theirs; try again");
  }

  /**
   * Sets a new cluster's first feature level once its voters have registered or the wait for them
   * has timed out. Later, raises the level when all nodes have supported a higher one for the
   * configured time.
   */
  public void raiseIfDue(
      List<Voter> voters,
      MetadataBatchBuilder changes,
      long nowNanos,
      List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    int level = image.features().level().number();
    if (highestCommonLevel(image) != commonLevel) {
      commonLevel = highestCommonLevel(image);
      commonSinceNanos = nowNanos;
    }
    // Set no level while a restore is pending, because a restored cluster must begin at the feature
    // level of its backup.
    if (commonLevel <= level || image.backups().isClosedForRestore()) {
      return;
    }
    boolean isDue;
    if (level == 0) {
      // Wait for all voters, because too high a level would lock out one with an older release.
      isDue =
          nowNanos - activatedAtNanos >= FIRST_REGISTRATIONS_TIMEOUT_NANOS
              || voters.stream().allMatch(it -> image.brokers().containsKey(it.id()));
    } else {
      isDue =
          nowNanos - commonSinceNanos >= raiseAfterNanos && findBrokerOutOfService(image).isEmpty();
    }
    if (isDue) {
      setLevel(commonLevel, changes, effects);
    }
  }

  /**
   * Handles an operator's request to raise the feature level to the highest that all nodes support.
   * A repeated request succeeds without a change.
   */
  public ControllerResponse raise(MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    FeaturesImage features = image.features();
    int level = features.level().number();
    int target = highestCommonLevel(image);
    if (level == 0) {
      return rejectForMissingLevel();
    }
    if (target > level) {
      Optional<RegisteredBroker> absent = findBrokerOutOfService(image);
      if (absent.isPresent()) {
        return reject(
            ErrorCode.INVALID_REQUEST,
            "the feature level stays at %s, because node %s is not in service; start that node, or drain and unregister it",
            level,
            absent.get().id());
      }
      setLevel(target, changes, effects);
    } else if (features.highestLevel() > level) {
      return reject(
          ErrorCode.UNSUPPORTED_VERSION,
          "the feature level stays at %s, because %s; upgrade all nodes first",
          level,
          describeOutdatedNode(features));
    }
    return new ControllerResponse.LevelRaised(ErrorCode.NONE, Math.max(level, target));
  }

  /**
   * Returns the highest feature level that all nodes support. This node's release is checked
   * separately, because after a rollback it may become the controller while its registration still
   * shows the newer release.
   */
  private int highestCommonLevel(MetadataImage image) {
    return Math.min(localBuild.maxLevel(), image.features().commonLevel());
  }

  /**
   * Describes, for an error message, a node whose release keeps the feature level from being
   * raised.
   */
  private String describeOutdatedNode(FeaturesImage features) {
    String text = "%s runs %s, which supports %s";
    return features.builds().entrySet().stream()
        .filter(it -> it.getValue().maxLevel() <= features.level().number())
        .map(
            it ->
                text.formatted(
                    "node " + it.getKey(), it.getValue(), it.getValue().describeLevels()))
        .findFirst()
        .orElseGet(() -> text.formatted("the controller", localBuild, localBuild.describeLevels()));
  }

  private static Optional<RegisteredBroker> findBrokerOutOfService(MetadataImage image) {
    return image.brokers().values().stream().filter(it -> !it.isEligible()).findFirst();
  }

  private void setLevel(int level, MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    FeatureLevel next = levelTable.levels().get(level);
    changes.add(new MetadataRecord.FeatureLevelSet(next));
    effects.add(
        new ControllerEffect.Inform(
            "The controller sets the cluster's feature level to %s. From now on, each node needs a version that supports it"
                .formatted(level)));
  }
}
