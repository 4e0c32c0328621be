package io.tidemark.bench.harness;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Moves the leadership of all partitions of a topic to one node, so that a benchmark controls
 * whether the node that it kills is a leader, the active controller, or both. It makes that node
 * the preferred replica, and waits for the controller to rebalance the leaders.
 */
public final class LeaderPlacement {
  private static final int ATTEMPTS = 5;

  /** JVM options for the nodes, which make a new preferred leader take over quickly. */
  public static final List<String> SETTINGS =
      List.of("-Dtidemark.controller.leader-balance-interval=1s");

  private final BenchCluster cluster;
  private final String topic;

  public LeaderPlacement(BenchCluster cluster, String topic) {
    this.cluster = cluster;
    this.topic = topic;
  }

  /** A node that is not this one. */
  public static int other(int id) {
    return id == BenchCluster.IDS.get(0) ? BenchCluster.IDS.get(1) : BenchCluster.IDS.get(0);
  }

  /**
   * Makes one node the leader of all partitions, and starts over if the controller changes.
   *
   * @param leader chooses that node, given the active controller's node ID
   * @return the topic's state once the node leads and all replicas are in sync
   */
  public TopicDescription arrange(IntUnaryOperator leader) throws Exception {
    for (int i = 0; i < ATTEMPTS; i++) {
      int controller =
          cluster
              .processes()
              .awaitTopic("controller known", topic, it -> it.controllerId() > 0)
              .controllerId();
      int targetLeader = leader.applyAsInt(controller);
      TopicDescription now = await(cluster.client().describeTopic(topic));
      for (int partition = 0; partition < now.partitions().size(); partition++) {
        if (now.partitions().get(partition).replicas().get(0) != targetLeader) {
          await(
              cluster.client().admin().reassignPartition(topic, partition, replicas(targetLeader)));
        }
      }
      TopicDescription then =
          cluster
              .processes()
              .awaitTopic(
                  "leaderships arranged",
                  topic,
                  it ->
                      it.controllerId() != controller
                          || it.partitions().stream()
                              .allMatch(
                                  partition ->
                                      partition.leader() == targetLeader
                                          && partition.isr().size() == BenchCluster.NODES));
      if (then.controllerId() == controller) {
        return then;
      }
    }
    throw new IllegalStateException("the controller moved again and again");
  }

  private static List<Integer> replicas(int leader) {
    List<Integer> replicas = new ArrayList<>(BenchCluster.IDS);
    replicas.remove(Integer.valueOf(leader));
    replicas.add(0, leader);
    return replicas;
  }
}
