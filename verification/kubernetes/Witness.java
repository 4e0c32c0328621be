import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.AbstractExtensionId;
import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * An Akka extension that the scenarios add to each pod, to see whether anything runs twice. The
 * ticket service itself would hide that, because all its commands are idempotent.
 *
 * <p>The extension starts a cluster singleton and some sharded entities. Each of them keeps sending
 * its name, the ID of its incarnation and the time to {@link Relay}. If the times of two
 * incarnations overlap, the two have run at the same time.
 */
public final class Witness extends AbstractExtensionId<Witness> implements Extension {
  static final int REPORT_PORT = 7000;

  private static final InetSocketAddress RELAY =
      new InetSocketAddress(System.getenv("RELAY_IP"), REPORT_PORT);
  private static final List<String> ENTITIES = List.of("a", "b", "c", "d", "e", "f");
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(1);

  @Override
  public Witness createExtension(ExtendedActorSystem system) {
    // The callback runs on a thread of Akka's cluster, which the start must not block.
    Thread starter = new Thread(() -> start(Adapter.toTyped(system)));
    akka.cluster.Cluster.get(system).registerOnMemberUp((Runnable) starter::start);
    return this;
  }

  private static void start(ActorSystem<?> system) {
    ClusterSingleton.get(system)
        .init(SingletonActor.of(reporter("singleton", system.address()), "witness"));

    EntityTypeKey<String> type = EntityTypeKey.create(String.class, "Witness");
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(type, entity -> reporter(entity.getEntityId(), system.address())));
    // An entity that has lost its node starts again only when it receives a message.
    Runnable wakeEntities =
        () -> ENTITIES.forEach(id -> sharding.entityRefFor(type, id).tell("report"));
    system
        .scheduler()
        .scheduleWithFixedDelay(
            Duration.ZERO, WAKE_INTERVAL, wakeEntities, system.executionContext());
  }

  private static Behavior<String> reporter(String name, Address address) {
    return Behaviors.withTimers(
        timers -> {
          String identity = "%s %s/%s ".formatted(name, address, UUID.randomUUID());
          timers.startTimerWithFixedDelay("report", REPORT_INTERVAL);
          return Behaviors.receiveMessage(
              message -> {
                byte[] report = (identity + System.currentTimeMillis()).getBytes(UTF_8);
                try (DatagramSocket socket = new DatagramSocket()) {
                  socket.send(new DatagramPacket(report, report.length, RELAY));
                }
                return Behaviors.same();
              });
        });
  }
}
