package io.tidemark.internal.controller;

import io.tidemark.internal.controller.config.AclChanges;
import io.tidemark.internal.controller.config.SettingsChanges;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.metadata.MetadataImage;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Reports how close the cluster is to its fixed limits on partitions, nodes, ACLs and users, so
 * that monitoring can warn before the controller rejects requests.
 */
public final class ClusterLimits {
  /** For each limit's name, a function that returns the used fraction of the limit, from 0 to 1. */
  public static final Map<String, ToDoubleFunction<MetadataImage>> USAGE_RATIOS =
      Map.of(
          "partitions",
              image ->
                  (double) NewPartitions.countApplicationPartitions(image)
                      / NewPartitions.MAX_PARTITIONS_PER_CLUSTER,
          "nodes", image -> (double) image.brokers().size() / BrokerRegistration.MAX_BROKERS,
          "acls", image -> (double) image.acls().all().size() / AclChanges.MAX_ACLS,
          "users", image -> (double) image.settings().all().size() / SettingsChanges.MAX_OWNERS);

  private ClusterLimits() {}
}
