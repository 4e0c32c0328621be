package io.tidemark.testkit;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A stopping node must not mistake a network fault that has ended for the end of the cluster. */
@Tag("long")
class SingletonHandoverTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /**
   * Without a handover, the successor waits for {@code stable-after}, so this value makes a missing
   * handover visible. A node can leave only when all members are reachable again, which may take
   * longer than the 3 s that the test kit allows.
   */
  @RegisterExtension
  private final TidemarkTestKit nodes =
      TidemarkTestKit.threeNodes()
          .withNetworkFaults()
          .withSettings(
              """
              akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
              akka.cluster.split-brain-resolver.stable-after = 10 minutes
              akka.coordinated-shutdown.phases.cluster-exiting.timeout = 30 s
              """);

  private final List<Integer> startedOn = new CopyOnWriteArrayList<>();

  @Test
  void a_node_that_stops_right_after_a_network_partition_hands_its_singleton_over() {
    for (int id : NODES) {
      await("node " + id + " is up", () -> cluster(id).selfMember().status() == MemberStatus.up());
      ClusterSingleton.get(nodes.node(id)).init(SingletonActor.of(singletonOn(id), "billing"));
    }
    await("the singleton has started", () -> startedOn.size() == 1);
    int oldest = startedOn.get(0);
    nodes.isolate(oldest);
    await("both peers are unreachable", () -> cluster(oldest).state().getUnreachable().size() == 2);

    nodes.heal();
    nodes.stop(oldest);

    await("the singleton has moved", () -> startedOn.size() == 2);
  }

  private Behavior<String> singletonOn(int id) {
    return Behaviors.setup(
        context -> {
          startedOn.add(id);
          return Behaviors.empty();
        });
  }

  private Cluster cluster(int id) {
    return Cluster.get(nodes.node(id));
  }

  private static void await(String description, Callable<Boolean> condition) {
    Awaitility.await(description)
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofSeconds(60))
        .until(condition);
  }
}
