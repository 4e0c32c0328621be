package io.tidemark.cluster.internal.sharding.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.cluster.sharding.ClusterSharding;
import io.tidemark.cluster.internal.DowningCheck;
import io.tidemark.cluster.internal.sharding.ShardIds;
import io.tidemark.internal.extension.ExtensionIds;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Starts the entity types that this member shards by partition, each only once. Akka silently
 * ignores a second start of a type, so a type that is started for two topics would get no actors
 * for the second topic, and would answer for it from the first. This class is thread-safe.
 */
final class StartedShardTypes implements Extension {
  static final ExtensionId<StartedShardTypes> ID =
      ExtensionIds.typed(system -> new StartedShardTypes());

  private final Map<String, ShardTypeDeclaration> declarations = new HashMap<>();

  /** Completes, for each type of {@link #standIn}, when its temporary shard region has stopped. */
  private final Map<String, CompletionStage<?>> standIns = new HashMap<>();

  /** Starts only a type's coordinator, unless this member has already started it or the type. */
  synchronized void standIn(String typeName, Supplier<CompletionStage<?>> startCoordinator) {
    if (!declarations.containsKey(typeName)) {
      standIns.computeIfAbsent(typeName, name -> startCoordinator.get());
    }
  }

  /**
   * Starts a type, unless it has already been started in the same way, and returns its region.
   *
   * @param startRegion calls Akka's {@code ClusterSharding.init}
   */
  synchronized <E> ActorRef<E> start(
      ShardTypeDeclaration declaration, Supplier<ActorRef<E>> startRegion) {
    String typeName = declaration.typeName();
    ShardedTopic topic = declaration.topic();
    DowningCheck.require(
        topic.system().settings().config(), "The entity type '%s'".formatted(typeName));
    if (declaration.equals(declarations.get(typeName))) {
      return startRegion.get();
    }
    if (declarations.containsKey(typeName)
        || ClusterSharding.get(topic.system()).getShardTypeNames().contains(typeName)) {
      throw new IllegalArgumentException(
          ("The entity type '%s' cannot start for the topic '%s' with %s partitions, because this"
                  + " member has already started it with another topic, partition count, method or role."
                  + " Use a separate EntityTypeKey name for each")
              .formatted(typeName, topic.name(), topic.declaredPartitions()));
    }
    CompletionStage<?> standIn = standIns.get(typeName);
    if (standIn != null) {
      // Akka would otherwise hand out the stand-in's region, which is about to stop.
      standIn.toCompletableFuture().join();
    }
    declarations.put(typeName, declaration);
    ActorRef<E> region = new ConversionCheck(topic.system(), typeName).startWith(startRegion);
    declaration.announce();
    if (declaration.shardIds().equals(ShardIds.PER_PARTITION)) {
      PartitionKeepAlive.start(topic, region);
    }
    return region;
  }
}
