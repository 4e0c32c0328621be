package io.tidemark.kubernetes;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.processes.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Shows why the example must repeat its requests to entities even when no node fails: Cluster
 * Sharding loses messages while it moves a shard to a new member. No Tidemark node runs here, and
 * none of Tidemark's settings is included.
 *
 * <p>The region that owns a shard buffers the shard's messages once the handover has been
 * announced. When it is told to stop the shard, it drops that buffer to avoid reordering.
 */
@Tag("long")
@Tag("pods")
class PlainAkkaHandoverTest {
  private static final EntityTypeKey<Integer> TYPE = EntityTypeKey.create(Integer.class, "Counter");
  private static final int ENTITIES = 20;
  private static final Config SETTINGS =
      ConfigFactory.parseString(
              """
              akka.actor.provider = cluster
              akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              akka.cluster.jmx.multi-mbeans-in-same-jvm = on
              # Only shortens the wait for a handover, from 10 s.
              akka.cluster.sharding.rebalance-interval = 1 s
              """)
          .withFallback(ConfigFactory.defaultReference());

  private final List<ActorSystem<?>> members = new ArrayList<>();
  private final Map<String, Integer> lastReceived = new ConcurrentHashMap<>();
  private final Set<String> entitiesWithGaps = ConcurrentHashMap.newKeySet();

  @AfterEach
  void stopMembers() {
    members.forEach(ActorTestKit::shutdown);
  }

  @Test
  void cluster_sharding_without_tidemark_loses_messages_when_a_new_member_takes_over_shards() {
    ClusterSharding sender = startMember();
    AtomicInteger sent = new AtomicInteger();
    Runnable sendNextNumber =
        () -> {
          int number = sent.incrementAndGet();
          for (int entity = 0; entity < ENTITIES; entity++) {
            sender.entityRefFor(TYPE, "counter-" + entity).tell(number);
          }
        };
    sendNextNumber.run();
    Polling.await("all entities on the first member", Polling.TIMEOUT)
        .until(() -> lastReceived.size() == ENTITIES);

    startMember();

    Polling.await("an entity that has missed a number", Polling.TIMEOUT)
        .pollInterval(Duration.ofMillis(5))
        .until(
            () -> {
              sendNextNumber.run();
              return !entitiesWithGaps.isEmpty();
            });
  }

  private ClusterSharding startMember() {
    ActorSystem<?> member = ActorSystem.create(Behaviors.empty(), "plain", SETTINGS);
    members.add(member);
    Cluster.get(member).manager().tell(Join.create(members.get(0).address()));
    ClusterSharding sharding = ClusterSharding.get(member);
    sharding.init(Entity.of(TYPE, entity -> counter(entity.getEntityId())));
    return sharding;
  }

  /** One sender's messages arrive in order, so a gap in the numbers is a lost message. */
  private Behavior<Integer> counter(String id) {
    return Behaviors.receiveMessage(
        number -> {
          Integer previous = lastReceived.put(id, number);
          if (previous != null && number > previous + 1) {
            entitiesWithGaps.add(id);
          }
          return Behaviors.same();
        });
  }
}
