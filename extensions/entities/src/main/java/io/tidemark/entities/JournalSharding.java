package io.tidemark.entities;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.javadsl.Entity;
import io.tidemark.entities.internal.journal.JournalShardTypes;

/**
 * Runs sharded entities on the leaders of the replicated journal's partitions that store their
 * events, which saves a network hop for each write and recovery. Call it in place of {@code
 * ClusterSharding.init}:
 *
 * <pre>{@code
 * JournalSharding.init(system, Entity.of(Cart.TYPE, entity -> new Cart(entity.getEntityId())));
 * }</pre>
 *
 * <p>Each shard is a range of slices, and follows the leader of the partition that stores them,
 * with the behavior and the guarantees of {@link io.tidemark.cluster.PartitionSharding}. There are
 * as many shards as {@code tidemark.entities.partitions} says, which is 16 by default. All members
 * must have the same number of shards.
 */
@ApiMayChange
public final class JournalSharding {
  private JournalSharding() {}

  /**
   * Starts an entity type. The placement assumes that the entities use the default journal, and
   * that their persistence IDs are {@code PersistenceId.of(typeKey.name(), entityId)}. Other
   * entities work too, but gain nothing.
   *
   * <p>If the type already runs under {@code ClusterSharding.init}, stop all nodes before you
   * change to this method. In a rolling deployment, an entity could run in two shards, so a new
   * node fails while an old one is running.
   *
   * @return the shard region, as from {@code ClusterSharding.init}
   * @throws IllegalArgumentException if the entity has a message extractor or an allocation
   *     strategy, or if this member has already started the type with another method
   */
  public static <M> ActorRef<ShardingEnvelope<M>> init(
      ActorSystem<?> system, Entity<M, ShardingEnvelope<M>> entity) {
    return JournalShardTypes.of(system, entity.typeKey().name()).init(entity);
  }
}
