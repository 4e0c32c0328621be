package io.tidemark.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.sharding.actor.PartitionActorBackoff;
import io.tidemark.cluster.internal.sharding.actor.PartitionShardType;
import io.tidemark.cluster.internal.sharding.actor.ShardedTopic;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Distributes your actors with Akka Cluster Sharding, so that each partition of a topic is a shard
 * that runs on the partition's leader. The actors then write and read that partition without a
 * network hop to the leader. This class is thread-safe.
 *
 * <pre>{@code
 * PartitionSharding orders = PartitionSharding.of(system, "orders", 6);
 *
 * orders.initPerPartition(Totals.TYPE, Totals::create);
 * EntityRef<Totals.Command> totals = orders.entityRefFor(Totals.TYPE, 3);
 *
 * orders.initByKey(Entity.of(Customer.TYPE, entity -> Customer.create(entity.getEntityId())));
 * EntityRef<Customer.Command> anna = ClusterSharding.get(system).entityRefFor(Customer.TYPE, "anna");
 * }</pre>
 *
 * <p><b>The placement is an optimization, and not a guarantee.</b> A shard follows a new leader
 * only after about 10 seconds. After a crash, it moves only when Akka has removed the member,
 * although its partition fails over much sooner. It is Cluster Sharding that keeps each actor
 * unique, exactly as for any other entity.
 *
 * <p>Something must therefore remove dead members. Initializing a type throws an {@code
 * IllegalArgumentException} unless the application has set {@code
 * akka.cluster.downing-provider-class} or includes {@code tidemark-failover.conf}.
 *
 * <p>Initialize each type once on every node, during startup. A type without a role gets the role
 * {@code tidemark}. Members without the type's role only forward messages, and need no Tidemark
 * node. A type belongs to one topic: initializing it again has no effect, and throws an {@code
 * IllegalArgumentException} if the topic, the number of partitions or the method differs. A node
 * fails if an older member runs the same type with {@code ClusterSharding.init}.
 */
public final class PartitionSharding {
  private final ShardedTopic topic;

  private PartitionSharding(ShardedTopic topic) {
    this.topic = topic;
  }

  /**
   * Returns the sharding for a topic. This method does not create the topic, and the topic need not
   * exist yet.
   *
   * @param partitions the topic's number of partitions
   * @throws IllegalArgumentException if the topic's name is invalid, or the number is less than 1
   */
  public static PartitionSharding of(ActorSystem<?> system, String topic, int partitions) {
    return new PartitionSharding(new ShardedTopic(system, topic, partitions));
  }

  /**
   * Starts one actor for each partition, including partitions that are added later. An actor is
   * never passivated for being idle, and is started again within seconds if it stops. If it keeps
   * failing, the delay doubles from 1 s up to 30 s, and it gets no messages meanwhile. Use {@link
   * #entityRefFor} to send it messages, and {@link io.tidemark.client.ActorConsumer} to let it read
   * its partition.
   *
   * @param createBehavior returns the behavior of a partition's actor
   */
  public <M> void initPerPartition(
      EntityTypeKey<M> typeKey, Function<TopicPartition, Behavior<M>> createBehavior) {
    initPerPartition(typeKey, createBehavior, UnaryOperator.identity());
  }

  /**
   * Like {@link #initPerPartition(EntityTypeKey, Function)}, but with your own options for the
   * entity type.
   *
   * @param configure sets the options, as in {@code entity -> entity.withRole("worker")}
   * @throws IllegalArgumentException if it sets a message extractor or an allocation strategy
   */
  public <M> void initPerPartition(
      EntityTypeKey<M> typeKey,
      Function<TopicPartition, Behavior<M>> createBehavior,
      UnaryOperator<Entity<M, ShardingEnvelope<M>>> configure) {
    var actors = new PartitionActorBackoff<>(typeKey.name(), createBehavior);
    Entity<M, ShardingEnvelope<M>> entity =
        configure.apply(
            Entity.of(
                typeKey,
                context ->
                    actors.create(
                        new TopicPartition(
                            topic.name(), Integer.parseInt(context.getEntityId())))));
    actors.setStopMessage(entity.stopMessage());
    PartitionShardType.perPartition(topic).init(entity);
  }

  /**
   * Starts a type of entities whose IDs are the topic's keys. Each entity runs in the shard of the
   * partition to which a producer with {@code Serializer.string()} sends its key. Reach the
   * entities through {@link ClusterSharding#entityRefFor(EntityTypeKey, String)} as usual.
   *
   * <p>The shards depend on the number of partitions that you passed to {@link #of}. If the topic
   * has another number, the entities work without the benefit of the placement. If nodes pass
   * different numbers, entities are unavailable instead of running twice. Both cases are logged as
   * errors.
   *
   * @return the shard region, as from {@code ClusterSharding.init}
   * @throws IllegalArgumentException if the entity has a message extractor or an allocation
   *     strategy
   */
  public <M> ActorRef<ShardingEnvelope<M>> initByKey(Entity<M, ShardingEnvelope<M>> entity) {
    return PartitionShardType.byKey(topic).init(entity);
  }

  /**
   * Returns a reference to a partition's actor, on whichever node that actor runs.
   *
   * @throws IllegalArgumentException if the partition is negative
   * @throws IllegalStateException if the type has not been initialized on this node
   */
  public <M> EntityRef<M> entityRefFor(EntityTypeKey<M> typeKey, int partition) {
    return ClusterSharding.get(topic.system()).entityRefFor(typeKey, topic.entityIdOf(partition));
  }

  /**
   * Returns the partition to which a producer with {@code Serializer.string()} sends a key. It uses
   * the topic's current number of partitions, or the number passed to {@link #of} while the topic
   * does not exist. Adding partitions moves most keys, whose earlier records stay where they are.
   *
   * @throws IllegalStateException if this member runs no node, or its node has not been accepted by
   *     the controller yet. It could then give another answer than the other members
   */
  public int partitionOf(String key) {
    return PartitionShardType.partitionOf(key, topic.requireCurrentPartitions());
  }
}
