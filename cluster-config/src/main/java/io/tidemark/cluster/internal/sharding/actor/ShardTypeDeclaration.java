package io.tidemark.cluster.internal.sharding.actor;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.receptionist.Receptionist;
import akka.actor.typed.receptionist.ServiceKey;
import io.tidemark.cluster.internal.sharding.ShardIds;
import io.tidemark.internal.supervision.ActorFailurePolicy;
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

  /** The receptionist's key for the actors whose names are declarations. */
  static final ServiceKey<Void> KEY = ServiceKey.create(Void.class, "tidemark-shard-types");

  /** Tells the other nodes that this member has started the type. */
  void announce() {
    ActorRef<Void> marker =
        topic
            .system()
            .systemActorOf(
                ActorFailurePolicy.OWNER_DECIDES.supervise(Behaviors.<Void>empty()),
                toActorName(),
                Props.empty());
    topic.system().receptionist().tell(Receptionist.register(KEY, marker));
  }

  private String toActorName() {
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
