package io.tidemark.cluster;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.tidemark.client.TopicPartition;

/** The code of the guide to sharding that is not in its example. */
final class ShardingSnippets {
  private ShardingSnippets() {}

  static void startWithOptions(ActorSystem<?> system, PartitionSharding orders) {
    orders.initByKey(
        Entity.of(Alarm.TYPE, entity -> Alarm.create(entity.getEntityId()))
            .withRole("worker")
            .withSettings(ClusterShardingSettings.create(system).withRememberEntities(true)));
    orders.initPerPartition(Totals.TYPE, Totals::create, entity -> entity.withRole("worker"));
  }

  private static final class Totals {
    static final EntityTypeKey<String> TYPE = EntityTypeKey.create(String.class, "Totals");

    static Behavior<String> create(TopicPartition partition) {
      return Behaviors.ignore();
    }
  }

  private static final class Alarm {
    static final EntityTypeKey<String> TYPE = EntityTypeKey.create(String.class, "Alarm");

    static Behavior<String> create(String id) {
      return Behaviors.ignore();
    }
  }
}
