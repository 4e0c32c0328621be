package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.actor.typed.{ActorRef, ActorSystem}
import akka.cluster.sharding.typed.ShardingEnvelope
import akka.cluster.sharding.typed.scaladsl.Entity
import io.tidemark.entities.internal.journal.JournalShardTypes

/**
 * Runs sharded entities on the leaders of the replicated journal's partitions. It requires the
 * dependency `tidemark-entities`. See `io.tidemark.entities.JournalSharding` for the full contract.
 */
@ApiMayChange
object JournalSharding {

  /** Starts an entity type in place of `ClusterSharding.init`, and returns its shard region. */
  def init[M](system: ActorSystem[_], entity: Entity[M, ShardingEnvelope[M]]): ActorRef[ShardingEnvelope[M]] =
    PartitionSharding.init(system, entity, JournalShardTypes.of(system, entity.typeKey.name))
}
