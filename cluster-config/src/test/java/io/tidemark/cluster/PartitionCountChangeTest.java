package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Changes the partition count or the placement of entities by key in a rolling deployment. The
 * members run no Tidemark node, which shows that an entity's uniqueness does not depend on any
 * metadata.
 */
@Tag("long")
@Tag("partition-sharding")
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
    assertThat(FatalFailureMonitor.get(newMember).hasFailed()).isFalse();
  }

  @Test
  void a_member_that_converts_a_running_type_fails_and_the_old_member_keeps_its_entities() {
    ActorSystem<Void> oldMember = startMember(this::initWithAkkasPlacement);
    eventually(() -> assertAllKeysRunIn("", oldMember));

    ActorSystem<Void> newMember = startMember(2);
    var failure = FatalFailureMonitor.get(newMember).failure().toCompletableFuture();
    eventually(
        () -> {
          greet(newMember);
          assertAllKeysRunIn("", oldMember);
          assertThat(failure).isDone();
          assertThat(regionOf(newMember)).failsWithin(Duration.ofSeconds(10));
        });

    assertThat(failure.join().reason()).isEqualTo(NodeFailure.Reason.CONFLICTING_SHARDING);
    assertThat(failure.join().message()).contains("'customer'", oldMember.address().toString());
    assertThat(actors.starts().values()).containsOnly(1);
  }

  @Test
  void a_member_that_rolls_the_conversion_back_gets_no_shard_and_makes_nobody_fail() {
    ActorSystem<Void> convertedMember = startMember(2);
    eventually(() -> assertAllKeysRunIn("-of-2", convertedMember));

    ActorSystem<Void> rolledBackMember = startMember(this::initWithAkkasPlacement);
    eventually(
        () -> {
          greet(rolledBackMember);
          assertThat(log.lines()).anyMatch(line -> line.contains("will not start"));
        });

    assertAllKeysRunIn("-of-2", convertedMember);
    assertThat(FatalFailureMonitor.get(convertedMember).hasFailed()).isFalse();
  }

  @Test
  void a_type_can_be_started_again_in_the_same_way_but_not_for_another_topic_count_or_method() {
    ActorSystem<Void> member = startMember(2);
    PartitionSharding orders = PartitionSharding.of(member, "orders", 2);
    var startedByAkka = new RunningActors("invoice");
    ClusterSharding.get(member).init(startedByAkka.entity());

    assertThat(orders.initByKey(actors.entity())).isEqualTo(orders.initByKey(actors.entity()));

    List<ThrowingCallable> conflictingStarts =
        List.of(
            () -> PartitionSharding.of(member, "payments", 2).initByKey(actors.entity()),
            () -> PartitionSharding.of(member, "orders", 3).initByKey(actors.entity()),
            () -> orders.initPerPartition(actors.type, actors::createForPartition),
            () -> orders.initByKey(startedByAkka.entity()));
    for (ThrowingCallable start : conflictingStarts) {
      assertThatIllegalArgumentException()
          .isThrownBy(start)
          .withMessageContaining("has already started it");
    }
  }

  private void initWithAkkasPlacement(ActorSystem<?> member) {
    ClusterSharding.get(member).init(actors.entity());
  }

  private static CompletionStage<?> regionOf(ActorSystem<?> member) {
    return member
        .classicSystem()
        .actorSelection("/system/sharding/customer")
        .resolveOne(Duration.ofSeconds(5));
  }

  private ActorSystem<Void> startMember(int partitions) {
    return startMember(
        member -> PartitionSharding.of(member, "orders", partitions).initByKey(actors.entity()));
  }

  private ActorSystem<Void> startMember(Consumer<ActorSystem<?>> initSharding) {
    String settings =
        """
        include classpath("tidemark-logging.conf")
        akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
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
    initSharding.accept(member);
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
