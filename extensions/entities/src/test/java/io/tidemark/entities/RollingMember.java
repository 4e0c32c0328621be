package io.tidemark.entities;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * The application of {@link RollingFailoverTest}, which uses only Akka's API. Each entity locks a
 * file for as long as it lives, so the operating system detects a second instance.
 */
public final class RollingMember {
  /** Entity 0 is a cluster singleton, and the others are sharded. */
  static final int ENTITIES = 13;

  private RollingMember() {}

  /** The arguments are the shared directory and this member's number. */
  public static void main(String[] args) {
    Path shared = Path.of(args[0]);
    String member = args[1];
    ProcessHandle.current()
        .parent()
        .ifPresent(it -> it.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop");
    var key = EntityTypeKey.create(String.class, "Seat");
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(key, context -> entity(shared, context.getEntityId())));
    ActorRef<String> singleton =
        ClusterSingleton.get(system).init(SingletonActor.of(entity(shared, "0"), "cashier"));
    Runnable load =
        () -> {
          singleton.tell(member);
          for (int id = 1; id < ENTITIES; id++) {
            sharding.entityRefFor(key, String.valueOf(id)).tell(member);
          }
        };
    Cluster.get(system)
        .registerOnMemberUp(
            (Runnable)
                () ->
                    system
                        .scheduler()
                        .scheduleWithFixedDelay(
                            Duration.ZERO,
                            Duration.ofMillis(200),
                            load,
                            system.executionContext()));
  }

  static Path receipt(Path shared, Object entity, Object sender) {
    return shared.resolve("handled-" + entity + "-from-" + sender);
  }

  private static Behavior<String> entity(Path shared, String id) {
    return Behaviors.setup(
        context -> {
          FileChannel lock =
              FileChannel.open(
                  shared.resolve("lock-" + id),
                  StandardOpenOption.CREATE,
                  StandardOpenOption.WRITE);
          if (lock.tryLock() == null) {
            Files.writeString(shared.resolve("twice"), id);
          }
          return Behaviors.receive(String.class)
              .onAnyMessage(
                  sender -> {
                    Files.writeString(receipt(shared, id, sender), "");
                    return Behaviors.same();
                  })
              .onSignal(
                  PostStop.class,
                  signal -> {
                    lock.close();
                    return Behaviors.same();
                  })
              .build();
        });
  }
}
