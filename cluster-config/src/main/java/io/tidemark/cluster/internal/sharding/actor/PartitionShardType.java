package io.tidemark.cluster.internal.sharding.actor;

import akka.actor.typed.ActorRef;
import akka.cluster.sharding.ShardCoordinator.ShardAllocationStrategy;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.ShardingMessageExtractor;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.cluster.internal.sharding.ShardIds;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;

/**
 * Everything that Cluster Sharding needs to know about a shard type whose shards are a topic's
 * partitions. Akka has another {@code Entity} class for Scala, so the Scala API repeats {@link
 * #init}.
 *
 * <p>Invariant: an entity's shard depends only on its ID and on the declared partition count, and
 * never on the metadata. It therefore cannot change while the process runs.
 */
public final class PartitionShardType {
  /**
   * How often the coordinator calls the allocation strategy. Akka's default of 10 s would delay the
   * first shard by that long, because only this call shows all allocated shards.
   */
  static final Duration REBALANCE_INTERVAL = Duration.ofSeconds(1);

  private final ShardedTopic topic;
  private final ShardIds shardIds;
  private final UnaryOperator<String> shardOfEntity;

  private PartitionShardType(
      ShardedTopic topic, ShardIds shardIds, UnaryOperator<String> shardOfEntity) {
    this.topic = topic;
    this.shardIds = shardIds;
    this.shardOfEntity = shardOfEntity;
  }

  /** Returns a type with one actor for each partition, whose entity ID is the partition number. */
  public static PartitionShardType perPartition(ShardedTopic topic) {
    ShardIds ids = ShardIds.PER_PARTITION;
    // An ID such as "03" would start a second actor for partition 3. Akka drops a message with an
    // empty shard ID and logs a warning, whereas an exception would restart the region.
    return new PartitionShardType(topic, ids, entityId -> ids.contains(entityId) ? entityId : "");
  }

  /** Returns a type whose entity IDs are the keys of the topic's records. */
  public static PartitionShardType byKey(ShardedTopic topic) {
    int count = topic.declaredPartitions();
    return byPartitioner(topic, ShardIds.byKey(count), key -> partitionOf(key, count));
  }

  /**
   * Returns a type whose entities belong to the partitions that a function of their IDs selects.
   *
   * @param ids shard IDs that no other function uses, so that the coordinator notices when nodes
   *     compute an entity's shard differently
   */
  public static PartitionShardType byPartitioner(
      ShardedTopic topic, ShardIds ids, ToIntFunction<String> partitioner) {
    return new PartitionShardType(topic, ids, entityId -> ids.of(partitioner.applyAsInt(entityId)));
  }

  /** Returns the partition to which a producer sends a key that it serializes as UTF-8. */
  public static int partitionOf(String key, int partitionCount) {
    return Partitioner.partitionOf(StandardCharsets.UTF_8.encode(key), partitionCount);
  }

  /** Starts the type's shard region on this member, or a proxy if the member lacks the role. */
  public <M> ActorRef<ShardingEnvelope<M>> init(Entity<M, ShardingEnvelope<M>> entity) {
    String typeName = entity.typeKey().name();
    requireNoOwnPlacement(
        typeName, entity.messageExtractor().isPresent() || entity.allocationStrategy().isPresent());
    ClusterShardingSettings settings = settings(entity.settings(), entity.role());
    Entity<M, ShardingEnvelope<M>> placed =
        entity
            .withSettings(settings)
            .withAllocationStrategy(allocationStrategy(typeName))
            .withMessageExtractor(this.<M>messageExtractor());
    return start(typeName, settings, () -> ClusterSharding.get(topic.system()).init(placed));
  }

  /** Starts the region with the given call to Akka, and the checks and timers that go with it. */
  public <E> ActorRef<E> start(
      String typeName, ClusterShardingSettings settings, Supplier<ActorRef<E>> startRegion) {
    var declaration =
        new ShardTypeDeclaration(
            typeName, topic, shardIds, settings.role().get(), settings.rememberEntities());
    return StartedShardTypes.ID.apply(topic.system()).start(declaration, startRegion);
  }

  /** Fails if the application has configured something that this type would silently replace. */
  public static void requireNoOwnPlacement(String typeName, boolean hasExtractorOrStrategy) {
    if (hasExtractorOrStrategy) {
      throw new IllegalArgumentException(
          ("The entity type '%s' has its own message extractor or allocation strategy, but"
                  + " Tidemark must provide both. Remove them, or start the type with"
                  + " ClusterSharding.init")
              .formatted(typeName));
    }
  }

  /**
   * Returns the application's settings, or else Akka's, with the changes that this type needs.
   *
   * @param ownRole the role from {@code Entity.withRole}, which Akka prefers to that of the
   *     settings
   */
  public ClusterShardingSettings settings(
      Optional<ClusterShardingSettings> ownSettings, Optional<String> ownRole) {
    ClusterShardingSettings settings =
        ownSettings.orElseGet(() -> ClusterShardingSettings.create(topic.system()));
    // Without a role, the coordinator could run on a member that has no metadata.
    if (ownRole.isPresent() || settings.role().isEmpty()) {
      settings = settings.withRole(ownRole.orElse(HostSettingsCheck.ROLE));
    }
    // Records do not pass through the shard, so Akka would take a busy consumer for an idle one.
    if (shardIds.equals(ShardIds.PER_PARTITION)) {
      settings = settings.withNoPassivationStrategy();
    }
    return settings.withTuningParameters(
        settings.tuningParameters().withRebalanceInterval(REBALANCE_INTERVAL));
  }

  public ShardAllocationStrategy allocationStrategy(String typeName) {
    return new LeaderAllocationStrategy(typeName, topic, shardIds);
  }

  public <M> ShardingMessageExtractor<ShardingEnvelope<M>, M> messageExtractor() {
    return new ShardingMessageExtractor<>() {
      @Override
      public String entityId(ShardingEnvelope<M> envelope) {
        return envelope.entityId();
      }

      @Override
      public String shardId(String entityId) {
        return shardOfEntity.apply(entityId);
      }

      @Override
      public M unwrapMessage(ShardingEnvelope<M> envelope) {
        return envelope.message();
      }
    };
  }
}
