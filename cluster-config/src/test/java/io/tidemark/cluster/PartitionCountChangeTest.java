package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.node.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Changes the partition count of entities by key in a rolling deployment. The members run no
 * Tidemark node, which shows that an entity's uniqueness does not depend on any metadata.
 */
@Tag("long")
@Tag("share-partition-sharding")
class PartitionCountChangeTest {
  private static final List<String> KEYS =
      IntStream.range(0, 20).mapToObj(number -> "customer-" + number).toList();

  private final RunningActors actors = new RunningActors("customer");
  private final List<ActorSystem<Void>> members = new ArrayList<>();

  @RegisterExtension private final ShardingLog log = new ShardingLog();

  @AfterEach
  void stopMembers() {
    members.forEach(ActorSystem::terminate);
    members.forEach(PartitionCountChangeTest::awaitTermination);
  }

  @Test
  void no_entity_runs_twice_while_members_disagree_and_all_run_again_after_the_deployment() {
    ActorSystem<Void> oldMember = startMember(2);
    eventually(() -> assertAllKeysRunIn("-of-2", oldMember));

    ActorSystem<Void> newMember = startMember(3);
    eventually(
        () -> {
          greet(newMember);
          assertThat(log.lines())
              .anyMatch(line -> line.matches("The shard '.-of-3' .* will not start, .*"));
        });
    assertAllKeysRunIn("-of-2", oldMember);

    oldMember.terminate();
    awaitTermination(oldMember);
    eventually(() -> assertAllKeysRunIn("-of-3", newMember));

    assertThat(log.lines()).anyMatch(line -> line.contains("which has no Tidemark node"));
    assertThat(Node.isStarted(newMember)).isFalse();
  }

  private ActorSystem<Void> startMember(int partitions) {
    String settings =
        """
        include classpath("tidemark-logging.conf")
        akka.actor.provider = cluster
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
        akka.cluster.roles = [worker]
        akka.cluster.sharding.role = worker
        """;
    ActorSystem<Void> member =
        ActorSystem.create(
            Behaviors.empty(), "shop", ConfigFactory.load(ConfigFactory.parseString(settings)));
    members.add(member);
    Cluster cluster = Cluster.get(member);
    cluster.join(members.get(0).address());
    PartitionSharding.of(member, "orders", partitions).initByKey(actors.entity());
    eventually(() -> assertThat(cluster.selfMember().status()).isEqualTo(MemberStatus.up()));
    return member;
  }

  private void assertAllKeysRunIn(String shardSuffix, ActorSystem<?> sender) {
    greet(sender);
    assertThat(actors.running()).containsOnlyKeys(KEYS);
    assertThat(actors.running().values()).allMatch(it -> it.shard().endsWith(shardSuffix));
  }

  private void greet(ActorSystem<?> sender) {
    KEYS.forEach(key -> ClusterSharding.get(sender).entityRefFor(actors.type, key).tell("hello"));
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(assertion);
  }

  private static void awaitTermination(ActorSystem<?> system) {
    system.getWhenTerminated().toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
