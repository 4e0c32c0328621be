package io.tidemark.entities.internal.journal;

import akka.actor.typed.ActorSystem;
import akka.persistence.typed.PersistenceId;
import io.tidemark.cluster.internal.sharding.ShardIds;
import io.tidemark.cluster.internal.sharding.actor.PartitionShardType;
import io.tidemark.cluster.internal.sharding.actor.ShardedTopic;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;

/**
 * Creates the shard types whose shards follow the default journal's partitions, for Java and Scala.
 */
public final class JournalShardTypes {
  private JournalShardTypes() {}

  public static PartitionShardType of(ActorSystem<?> system, String typeName) {
    JournalPluginSettings plugin =
        JournalPluginSettings.of(system.settings().config(), JournalPluginSettings.DEFAULT_PLUGIN);
    // All members must compute the same shard for an entity, even those that have not joined yet or
    // run no Tidemark node. So the number of shards comes from the settings, and not from the
    // topic.
    JournalTopic journal = new JournalTopic(plugin.topic(), plugin.partitions().forNewTopic());
    // PersistenceId.of would throw for an ID with a separator, and so restart the shard region.
    String prefix = typeName + PersistenceId.DefaultSeparator();
    return PartitionShardType.byPartitioner(
        new ShardedTopic(system, journal.topic(), journal.partitions()),
        ShardIds.bySlice(journal.partitions()),
        entityId -> journal.partitionOf(StreamId.Kind.EVENTS.of(prefix + entityId)));
  }
}
