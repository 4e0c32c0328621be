package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A topic's entry in the cluster's metadata, with its partition count and settings. A topic that is
 * deleted and created again has a new ID, so that old logs are never mistaken for the new topic's.
 *
 * @param id a new ID each time a topic with this name is created
 * @param partitions number of partitions; they are numbered from 0
 * @param replicas the replication factor at the topic's creation, and the factor to which the topic
 *     grows when nodes are added
 * @param configs the settings that were explicitly set for this topic, as text
 * @param defaults the default values from when the topic was created, which apply to all other
 *     settings
 * @param config the effective settings, parsed from {@code configs} and {@code defaults}
 * @param hasGrown whether the topic got further partitions while it may have had records
 */
public record TopicImage(
    String name,
    UUID id,
    int partitions,
    ReplicaCount replicas,
    Map<String, String> configs,
    Map<String, String> defaults,
    TopicConfig config,
    boolean hasGrown) {
  static TopicImage of(MetadataRecord.TopicCreated created) {
    return new TopicImage(
            created.name(),
            created.topicId(),
            0,
            created.replicas(),
            Map.of(),
            created.defaults(),
            TopicConfig.DEFAULT,
            /* hasGrown= */ false)
        .withConfigs(created.configs());
  }

  /**
   * Returns the topic that the record configures or deletes, or null if it does neither or the
   * topic is unknown.
   */
  static @Nullable TopicImage changedBy(MetadataRecord record, Map<UUID, TopicImage> topics) {
    if (record instanceof MetadataRecord.TopicConfigured configured) {
      return topics.get(configured.topicId());
    }
    return record instanceof MetadataRecord.TopicDeleted it ? topics.get(it.topicId()) : null;
  }

  /** Returns the topic's explicit settings merged over its defaults. */
  public Map<String, String> allConfigs() {
    return withDefaults(configs);
  }

  /**
   * Returns all settings that the topic would have with the given explicit settings, including its
   * defaults and the maximum compaction lag that {@link StateCompactionLag} derives.
   */
  public Map<String, String> withDefaults(Map<String, String> explicitConfigs) {
    Map<String, String> all = new TreeMap<>(defaults);
    all.putAll(explicitConfigs);
    StateCompactionLag.raisedMaxLagMs(name, explicitConfigs, defaults)
        .ifPresent(ms -> all.put(TopicConfig.MAX_COMPACTION_LAG, String.valueOf(ms)));
    return all;
  }

  public TopicImage withConfigs(Map<String, String> explicitConfigs) {
    return new TopicImage(
        name,
        id,
        partitions,
        replicas,
        explicitConfigs,
        defaults,
        TopicConfig.parse(withDefaults(explicitConfigs)),
        hasGrown);
  }

  TopicImage withPartitions(int count) {
    return new TopicImage(name, id, count, replicas, configs, defaults, config, hasGrown);
  }

  TopicImage withGrowth(boolean grown) {
    return new TopicImage(name, id, partitions, replicas, configs, defaults, config, grown);
  }
}
