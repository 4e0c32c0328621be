package io.tidemark.internal.controller;

import io.tidemark.internal.controller.config.AclChanges;
import io.tidemark.internal.controller.config.SettingsChanges;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.metadata.MetadataImage;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The controller's limits, for monitoring. */
public final class ClusterLimits {
  /** By name: how much of it is used, from 0 to 1. */
  public static final Map<String, ToDoubleFunction<MetadataImage>> RATIOS =
      Map.of(
          "partitions", it -> (double) it.partitions().size() / NewPartitions.MAX_PARTITIONS_IN_ALL,
          "nodes", it -> (double) it.brokers().size() / BrokerRegistration.MAX_BROKERS,
          "acls", it -> (double) it.acls().all().size() / AclChanges.MAX_ACLS,
          "users", it -> (double) it.settings().all().size() / SettingsChanges.MAX_OWNERS);

  private ClusterLimits() {}
}
