package io.tidemark.internal.controller.config;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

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
  public static final long FIRST_NODES_NANOS = SECONDS.toNanos(10);

  private final BuildVersion own;
  private final long raiseAfterNanos;
  private final long activatedAt;

  /** The level that all nodes have supported since {@link #commonSince}. */
  private int common;

  private long commonSince;

  public FeatureLevelChanges(BuildVersion own, long raiseAfterNanos, long now) {
    this.own = own;
    this.raiseAfterNanos = raiseAfterNanos;
    this.activatedAt = now;
  }

  /** Returns the rejection of an operation that needs a higher feature level than the cluster has. */
  public static Failed tooEarly(String name, int needed, FeaturesImage versions) {
    if (versions.level().number() == 0) { return noLevelYet(); } return refuse(
            ErrorCode.UNSUPPORTED_VERSION,
            "this %s needs feature level %s, but the cluster is at level %s; upgrade all nodes, and then run 'tidemark raise-feature-level'",
            name,
            needed,
            versions.level().number());
  }

  private static Failed noLevelYet() {
    return refuse(
        ErrorCode.LEADER_NOT_AVAILABLE,
        "the cluster has no feature level until its first nodes have registered theirs; try again");
  }

  /** Sets a new cluster's first feature level once its voters have registered or the wait for them has timed out. Later, raises the level when all nodes have supported a higher one for the configured time. */
  public void step(
      List<Voter> voters, MetadataBatchBuilder changes, long now, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    int level = image.versions().level().number();
    if (reachable(image) != common) {
      common = reachable(image);
      commonSince = now;
    }
    // Set no level while a restore is pending, because a restored cluster must begin at the feature
    // level of its backup.
    if (common <= level || image.backups().isClosed()) {
      return;
    }
    boolean isDue; if (level == 0) {
// Wait for all voters, because too high a level would lock out one with an older release.
isDue = now - activatedAt >= FIRST_NODES_NANOS || voters.stream().allMatch(it -> image.brokers().containsKey(it.id())); } else { isDue = now - commonSince >= raiseAfterNanos && outOfService(image).isEmpty(); }
    if (isDue) {
      set(common, changes, effects);
    }
  }

  /**
   * Gives a restored cluster the feature level of its backup. A higher level would take away the
   * option of rolling back to an older release.
   *
   * @return a rejection if this cluster cannot use that level, and otherwise null
   */
  public static @Nullable Failed adopt(FeatureLevel ofBackup, MetadataBatchBuilder changes) {
    FeaturesImage versions = changes.image().versions();
    int level = versions.level().number();
    if (ofBackup.number() == 0 || ofBackup.number() == level) {
      return null;
    }
    if (!versions.builds().values().stream().allMatch(it -> it.supports(ofBackup.number()))) {
      return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "the backup has feature level %s, which not all nodes support; restore it with the version that wrote it",
          ofBackup.number());
    }
    if (level > 0) {
      return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "the backup has feature level %s, but this cluster is already at level %s. Start all nodes with empty directories and tidemark.restore.from: they then take the backup's level",
          ofBackup.number(),
          level);
    }
    changes.add(new MetadataRecord.FeatureLevelSet(ofBackup));
    return null;
  }

  /**
   * Handles an operator's request to raise the feature level to the highest that all nodes support.
   * A repeated request succeeds without a change.
   */
  public ControllerResponse raise(MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    FeaturesImage versions = image.versions();
    int level = versions.level().number();
    int target = reachable(image);
    if (level == 0) {
      return noLevelYet();
    }
    if (target > level) {
      Optional<RegisteredBroker> absent = outOfService(image);
      if (absent.isPresent()) {
        return refuse(
            ErrorCode.INVALID_REQUEST,
            "the feature level stays at %s, because node %s is not in service; start that node, or drain and unregister it",
            level,
            absent.get().id());
      }
      set(target, changes, effects);
    } else if (versions.highestLevel() > level) {
      return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "the feature level stays at %s, because %s; upgrade all nodes first",
          level,
          oldestNode(versions));
    }
    return new ControllerResponse.LevelRaised(ErrorCode.NONE, Math.max(level, target));
  }

  /**
   * Returns the highest feature level that all nodes support. This node's release is checked
   * separately, because after a rollback it may become the controller while its registration still
   * shows the newer release.
   */
  private int reachable(MetadataImage image) {
    return Math.min(own.maxLevel(), image.versions().commonLevel());
  }

  /** Describes, for an error message, a node whose release keeps the feature level from being raised. */
  private String oldestNode(FeaturesImage versions) {
    String text = "%s runs %s, which supports %s";
    return versions.builds().entrySet().stream()
        .filter(it -> it.getValue().maxLevel() <= versions.level().number())
        .map(it -> text.formatted("node " + it.getKey(), it.getValue(), it.getValue().levels()))
        .findFirst()
        .orElseGet(() -> text.formatted("the controller", own, own.levels()));
  }

  private static Optional<RegisteredBroker> outOfService(MetadataImage image) {
    return image.brokers().values().stream().filter(it -> !it.eligible()).findFirst();
  }

  private static void set(int level, MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    FeatureLevel next = FeatureLevel.of(level);
    changes.add(new MetadataRecord.FeatureLevelSet(next));
    effects.add(
        new ControllerEffect.Inform(
            "The controller sets the cluster's feature level to %s. From now on, each node needs a version that supports it"
                .formatted(level)));
  }
}
