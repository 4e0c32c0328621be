package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnpinTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnregisterBroker;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Sends the administrative requests that change a partition's replicas or its topic, at the worst
 * moments. Real operators act when something is wrong: they cancel a reassignment that hangs, or
 * move a partition while its replicas are dying. Random timing rarely meets these states, so this
 * class also brings them about. An instance carries out one planned fault.
 */
final class SimulatedOperator {
  /** How long the operator waits for a partition to reach a state, before it acts anyway. */
  private static final long PATIENCE_NANOS = 1_000 * MS;

  private static final long POLL_NANOS = 20 * MS;
  private static final int MAX_PARTITIONS = 4;

  private final Simulation sim;
  private final SeededRandom salt;
  private PartitionId partition;

  SimulatedOperator(Simulation sim, SeededRandom salt) {
    this.sim = sim;
    this.salt = salt;
  }

  /** Moves a partition to random brokers, or cancels its reassignment. */
  boolean reassign() {
    if (!choosePartition(this::isInTrouble) && !choosePartition(state -> true)) {
      return false;
    }
    requestReassignment(salt.happens(isMoving(state()) ? 0.5 : 0.1) ? null : randomBrokers());
    return true;
  }

  /** Sends any other request that concerns a partition, preferably one that is in trouble. */
  boolean administer() {
    if (!choosePartition(this::isInTrouble) && !choosePartition(state -> true)) {
      return false;
    }
    sendOtherRequest();
    return true;
  }

  /**
   * Starts a reassignment that hangs, because one of its two target replicas cannot fetch. When the
   * other is in sync, the old replicas crash, and the operator cancels or replaces the
   * reassignment.
   */
  boolean abandonReassignment() {
    if (!choosePartition(this::hasRunningLeader)) {
      return false;
    }
    int leader = state().leader();
    List<Integer> others =
        new ArrayList<>(image().activeBrokers().stream().map(it -> it.id()).toList());
    others.remove((Integer) leader);
    if (others.size() < 2) {
      return false;
    }
    int added = others.remove(salt.below(others.size()));
    int stalled = salt.oneOf(others);
    if (state().replicas().contains(added)) {
      requestReassignment(salt.happens(0.5) ? List.of(leader) : List.of(leader, stalled));
    }
    sim.faults.partitions().stall(partition, stalled, 2 * PATIENCE_NANOS);
    when(
        state -> !state.replicas().contains(added) && !state.isr().contains(stalled),
        () -> {
          if (topicName().startsWith(ClusterTopology.PLAIN_TOPIC_PREFIX) && salt.happens(0.5)) {
            // The new replica's log then starts after batches that producers may still retry.
            sim.clients.deleteRecords(partition);
          }
          requestReassignment(List.of(added, stalled));
          when(state -> state.isr().contains(added), () -> crashOldReplicasAndIntervene(added));
        });
    return true;
  }

  private void crashOldReplicasAndIntervene(int added) {
    List<Integer> old = state().isr().stream().filter(id -> id != added).toList();
    old.forEach(this::crash);
    // The controller may or may not have noticed the crashes when the request arrives.
    boolean waitsForFencing = salt.happens(0.5);
    when(
        state -> !waitsForFencing || old.stream().noneMatch(state.isr()::contains),
        () -> {
          sim.coverage.count(isMoving(state()) ? "hanging-move-abandoned" : "move-ended-early");
          requestReassignment(salt.happens(0.6) ? null : randomBrokers());
          if (salt.happens(0.3)) {
            sendOtherRequest();
          }
        });
  }

  /**
   * Crashes an in-sync replica, and at the same moment makes it the partition's only replica. Its
   * broker is still unfenced and in the ISR when the request arrives.
   */
  boolean shrinkToDeadReplica() {
    if (!choosePartition(state -> hasRunningLeader(state) && state.isr().size() > 1)) {
      return false;
    }
    SimulatedNode dead = sim.node(salt.oneOf(state().isr()));
    if (!dead.isUp()) {
      return false;
    }
    // No other node notices the exit, so the broker is fenced only when its session expires.
    dead.crash();
    sim.faults.restartAfter(dead, downtime());
    requestReassignment(List.of(dead.id));
    return true;
  }

  private void sendOtherRequest() {
    TopicImage topic = image().requireTopic(partition.topicId());
    int replica = salt.oneOf(state().replicas());
    switch (salt.below(7)) {
      case 0 -> send(new ElectLeader(topic.name(), partition.partition(), /* unclean= */ false));
      case 1 -> {
        sim.invariants.partition(partition).allowUncleanElection();
        send(new ElectLeader(topic.name(), partition.partition(), /* unclean= */ true));
      }
      case 2 -> {
        var minInsync = Map.of(TopicConfig.MIN_INSYNC_REPLICAS, String.valueOf(1 + salt.below(3)));
        send(new AlterTopicConfigs(topic.name(), minInsync, List.of(), /* validateOnly= */ false));
      }
      case 3 -> {
        int count = Math.min(MAX_PARTITIONS, topic.partitions() + 1);
        send(new CreatePartitions(topic.name(), count, List.of(), /* validateOnly= */ false));
      }
      case 4 -> send(new UnpinTopic(topic.name()));
      case 5 -> send(new UnregisterBroker(replica));
      default -> {
        // Other runs have too few nodes, and too long timeouts, to finish a drain.
        if (sim.mix.has(SimulationFeature.OPERATIONS)) {
          sim.faults.operations.drain(sim.node(replica), salt);
        }
      }
    }
  }

  /** Moves the partition to these brokers, or cancels its reassignment if they are null. */
  private void requestReassignment(List<Integer> brokers) {
    send(new AlterPartitionReassignment(topicName(), partition.partition(), brokers));
  }

  private String topicName() {
    return image().requireTopic(partition.topicId()).name();
  }

  private void send(ControllerRequest request) {
    sim.clients.sendToController(request, response -> {});
  }

  private void crash(int node) {
    sim.faults.crash(sim.node(node), /* losesPower= */ false, salt);
    sim.faults.restartAfter(sim.node(node), downtime());
  }

  /** Draws a downtime that is usually long enough for a new controller to decide a request. */
  private long downtime() {
    return 500 * MS + salt.below(1_000 * MS);
  }

  /** Runs the action when the partition's state meets the condition, or the patience has ended. */
  private void when(Predicate<PartitionState> condition, Runnable action) {
    long deadline = sim.now + PATIENCE_NANOS;
    sim.faults.continueUntil(deadline + 100 * MS);
    poll(state -> sim.now >= deadline || condition.test(state), action);
  }

  private void poll(Predicate<PartitionState> condition, Runnable action) {
    if (sim.faults.isHealed() || state() == null) {
      return;
    }
    if (condition.test(state())) {
      action.run();
    } else {
      sim.scheduler.add(
          sim.now + POLL_NANOS, Kind.FAULT, 0, "the operator waits", () -> poll(condition, action));
    }
  }

  /** Chooses a partition whose state meets the condition, and returns false if there is none. */
  private boolean choosePartition(Predicate<PartitionState> condition) {
    List<PartitionId> candidates =
        image().partitions().keySet().stream()
            .filter(id -> condition.test(image().partition(id)))
            .toList();
    partition = candidates.isEmpty() ? null : salt.oneOf(candidates);
    return partition != null;
  }

  private boolean isInTrouble(PartitionState state) {
    return isMoving(state)
        || state.isr().size() < state.replicas().size()
        || state.replicas().stream().anyMatch(id -> !sim.node(id).isUp());
  }

  private static boolean isMoving(PartitionState state) {
    return !state.adding().isEmpty() || !state.removing().isEmpty();
  }

  private boolean hasRunningLeader(PartitionState state) {
    return state.leader() != PartitionState.NO_LEADER && sim.node(state.leader()).isUp();
  }

  private List<Integer> randomBrokers() {
    List<SimulatedNode> all = new ArrayList<>(sim.nodes());
    List<Integer> brokers = new ArrayList<>();
    for (int i = 1 + salt.below(3); i > 0; i--) {
      brokers.add(all.remove(salt.below(all.size())).id);
    }
    return brokers;
  }

  private PartitionState state() {
    return image().partition(partition);
  }

  private MetadataImage image() {
    return sim.invariants.image();
  }
}
