package io.tidemark.scaladsl

import akka.actor.typed.{ActorRef, ActorSystem, Behavior}
import akka.cluster.sharding.typed.ShardingEnvelope
import akka.cluster.sharding.typed.scaladsl.{ClusterSharding, Entity, EntityRef, EntityTypeKey}
import io.tidemark.client
import io.tidemark.cluster.internal.sharding.actor.{PartitionActorBackoff, PartitionShardType, ShardedTopic}
import scala.jdk.OptionConverters._

/**
 * Distributes your actors with Cluster Sharding, so that each partition of a topic is a shard that
 * runs on the partition's leader. See `io.tidemark.cluster.PartitionSharding` for the full contract.
 */
final class PartitionSharding private (topic: ShardedTopic) {

  /**
   * Starts one actor for each partition, and keeps it running. `configure` sets options of the
   * entity type, as in `_.withRole("worker")`.
   */
  def initPerPartition[M](
      typeKey: EntityTypeKey[M],
      configure: Entity[M, ShardingEnvelope[M]] => Entity[M, ShardingEnvelope[M]])(
      createBehavior: client.TopicPartition => Behavior[M]): Unit = {
    val actors = new PartitionActorBackoff[M](typeKey.name, partition => createBehavior(partition))
    val entity = configure(Entity(typeKey)(context => actors.create(new client.TopicPartition(topic.name, context.entityId.toInt))))
    actors.setStopMessage(entity.stopMessage.toJava)
    val _ = PartitionSharding.init(topic.system, entity, PartitionShardType.perPartition(topic))
  }

  /** Starts one actor for each partition with the default options, and keeps it running. */
  def initPerPartition[M](typeKey: EntityTypeKey[M])(createBehavior: client.TopicPartition => Behavior[M]): Unit =
    initPerPartition(typeKey, (entity: Entity[M, ShardingEnvelope[M]]) => entity)(createBehavior)

  /** Starts a type of entities whose IDs are the topic's keys, and returns its shard region. */
  def initByKey[M](entity: Entity[M, ShardingEnvelope[M]]): ActorRef[ShardingEnvelope[M]] =
    PartitionSharding.init(topic.system, entity, PartitionShardType.byKey(topic))

  /** Returns a reference to a partition's actor, on whichever node that actor runs. */
  def entityRefFor[M](typeKey: EntityTypeKey[M], partition: Int): EntityRef[M] =
    ClusterSharding(topic.system).entityRefFor(typeKey, topic.entityIdOf(partition))

  /** Returns the partition to which a producer with the string serializer sends a key. */
  def partitionOf(key: String): Int = PartitionShardType.partitionOf(key, topic.requireCurrentPartitions())
}

object PartitionSharding {

  /** Returns the sharding for a topic with this number of partitions. The topic need not exist yet. */
  def apply(system: ActorSystem[_], topic: String, partitions: Int): PartitionSharding =
    new PartitionSharding(new ShardedTopic(system, topic, partitions))

  private[scaladsl] def init[M](
      system: ActorSystem[_],
      entity: Entity[M, ShardingEnvelope[M]],
      shardType: PartitionShardType): ActorRef[ShardingEnvelope[M]] = {
    val typeName = entity.typeKey.name
    PartitionShardType.requireNoOwnPlacement(typeName, entity.messageExtractor.isDefined || entity.allocationStrategy.isDefined)
    val settings = shardType.settings(entity.settings.toJava, entity.role.toJava)
    val placed = entity
      .withSettings(settings)
      .withAllocationStrategy(shardType.allocationStrategy(typeName))
      .withMessageExtractor(shardType.messageExtractor[M]())
    shardType.start[ShardingEnvelope[M]](typeName, settings, () => ClusterSharding(system).init(placed))
  }
}
