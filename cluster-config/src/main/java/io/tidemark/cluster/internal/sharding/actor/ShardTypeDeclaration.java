package io.tidemark.cluster.internal.sharding.actor;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.sharding.ShardIds;
import java.net.URLDecoder;
import java.net.URLEncoder;

/**
 * Everything that a member needs in order to run the coordinator of an entity type that is sharded
 * by partition. Members exchange it as the name of an actor, which needs no serializer.
 */
record ShardTypeDeclaration(
    String typeName,
    ShardedTopic topic,
    ShardIds shardIds,
    String role,
    boolean remembersEntities) {
  private static final String PREFIX = "tidemark-shard-type";

  String toActorName() {
    String partitions = Integer.toString(topic.declaredPartitions());
    String remembers = Boolean.toString(remembersEntities);
    return URLEncoder.encode(
        String.join(
            "\n", PREFIX, topic.name(), partitions, shardIds.suffix(), role, remembers, typeName),
        UTF_8);
  }

  static ShardTypeDeclaration fromActorName(ActorSystem<?> system, String name) {
    String[] parts = URLDecoder.decode(name, UTF_8).split("\n", 7);
    return new ShardTypeDeclaration(
        parts[6],
        new ShardedTopic(system, parts[1], Integer.parseInt(parts[2])),
        new ShardIds(parts[3]),
        parts[4],
        Boolean.parseBoolean(parts[5]));
  }
}
