package io.tidemark.controller;

import io.tidemark.metadata.MetadataImage;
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
