package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.tidemark.client.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Creates the actors of one entity type for several actor systems in this JVM, and records where
 * each of them runs, how often it has started, and whether it ever ran twice at once.
 */
final class RunningActors {
  /** The message that makes an actor throw an exception. All other messages are ignored. */
  static final String FAIL = "fail";

  /**
   * @param port the remoting port of the actor's system
   */
  record Location(int port, String shard) {}

  final EntityTypeKey<String> type;

  private final Map<String, Location> running = new TreeMap<>();
  private final Map<String, Integer> starts = new TreeMap<>();
  private final List<String> duplicates = new ArrayList<>();

  RunningActors(String typeName) {
    this.type = EntityTypeKey.create(String.class, typeName);
  }

  Entity<String, ShardingEnvelope<String>> entity() {
    return Entity.of(type, context -> create(context.getEntityId()));
  }

  Behavior<String> createForPartition(TopicPartition partition) {
    return create(partition.toString());
  }

  private Behavior<String> create(String id) {
    return Behaviors.setup(
        context -> {
          ActorRef<String> self = context.getSelf();
          int port = context.getSystem().address().getPort().orElseThrow();
          recordStart(id, new Location(port, self.path().parent().name()));
          return Behaviors.receive(String.class)
              .onMessageEquals(
                  FAIL,
                  () -> {
                    throw new IllegalStateException("This failure is part of the test");
                  })
              .onAnyMessage(message -> Behaviors.same())
              .onSignal(PostStop.class, signal -> recordStop(id))
              .build();
        });
  }

  private synchronized void recordStart(String id, Location location) {
    starts.merge(id, 1, Integer::sum);
    if (running.put(id, location) != null) {
      duplicates.add(id);
    }
  }

  private synchronized Behavior<String> recordStop(String id) {
    running.remove(id);
    return Behaviors.same();
  }

  /** Returns the running actors by their IDs, and fails if any actor has ever run twice at once. */
  synchronized Map<String, Location> running() {
    assertThat(duplicates).as("the actors that ran twice at once").isEmpty();
    return new TreeMap<>(running);
  }

  synchronized Map<String, Integer> starts() {
    return new TreeMap<>(starts);
  }
}
