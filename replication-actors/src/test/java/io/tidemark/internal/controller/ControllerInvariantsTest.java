package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Assertions;

/**
 * Checks after each of many random steps that epochs never decrease, that the ISR and the ELR are
 * well formed, and that their members have all committed records.
 */
class ControllerInvariantsTest {
  private static final int BROKERS = 5;
  private static final int STEPS = 150;

  @Property(tries = 15, shrinking = ShrinkingMode.OFF)
  void election_invariants_hold_in_15_random_runs(@ForAll long seed) {
    new Run(seed).steps();
  }

  @Property(tries = 200, shrinking = ShrinkingMode.OFF)
  @Tag("long")
  void election_invariants_hold_in_200_random_runs(@ForAll long seed) {
    new Run(seed).steps();
  }

  private static final class Run {
    private final long seed;
    private final Random random;
    private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3, 4, 5);
    private final Map<Integer, Integer> incarnations = new HashMap<>();
    private final Map<PartitionId, PartitionState> before = new HashMap<>();
    private final Map<PartitionId, Map<Integer, Integer>> leaders = new HashMap<>();
    private final Map<PartitionId, ReplicaLogOracle> logs = new HashMap<>();

    private final List<PartitionId> partitions = new ArrayList<>();
    private int quorumEpoch = 1;

    private Run(long seed) {
      this.seed = seed;
      random = new Random(seed);
      controller.compareEqualLogs(1, 2, 3, 4, 5);
      for (int topic = 0; topic < 4; topic++) {
        Map<String, String> configs =
            Map.of(
                TopicConfig.MIN_INSYNC_REPLICAS, String.valueOf(1 + random.nextInt(3)),
                TopicConfig.UNCLEAN_LEADER_ELECTION, String.valueOf(topic == 3));
        partitions.add(controller.createTopic("t" + topic, 1 + random.nextInt(4), configs));
        logs.put(partitions.get(topic), new ReplicaLogOracle());
      }
    }

    private void steps() {
      for (int step = 0; step < STEPS; step++) {
        try {
          step();
          partitions.forEach(this::check);
          partitions.stream().filter(it -> random.nextBoolean()).forEach(this::confirmRemovals);
        } catch (RuntimeException | AssertionError e) {
          Assertions.fail("seed " + seed + ", step " + step, e);
        }
      }
    }

    private void step() {
      int broker = 1 + random.nextInt(BROKERS);
      switch (random.nextInt(12)) {
        case 0 -> restart(broker, true);
        case 1 -> restart(broker, false);
        case 2 -> controller.reportCrash(broker);
        case 3 -> controller.requestShutdown(broker);
        case 4 -> controller.tickAt(controller.now + random.nextLong(2 * SECOND));
        case 5 -> activateAnother();
        case 6, 7 -> controller.heartbeat(broker);
        case 8 -> reassign(partitions.get(random.nextInt(partitions.size())));
        default -> propose(partitions.get(random.nextInt(partitions.size())));
      }
    }

    private void restart(int broker, boolean clean) {
      int incarnation = incarnations.merge(broker, 2, (old, one) -> old + 1);
      ErrorCode error = controller.register(broker, incarnation, clean).error();
      assertThat(error).isIn(ErrorCode.NONE, ErrorCode.BROKER_NOT_AVAILABLE);
      if (error == ErrorCode.NONE && !clean) {
        logs.values().forEach(log -> log.loseRecords(broker));
      }
    }

    private void activateAnother() {
      controller.send(
          new Activated(
              ++quorumEpoch,
              controller.image,
              controller.image.nextOffset(),
              /* wallClockMs= */ 0));
    }

    private void reassign(PartitionId partition) {
      List<Integer> target = new ArrayList<>(List.of(1, 2, 3, 4, 5));
      Collections.shuffle(target, random);
      target = target.subList(0, 1 + random.nextInt(4));
      controller.request(
          new AlterPartitionReassignment(
              controller.image.topicsById().get(partition.topicId()).name(),
              partition.partition(),
              random.nextInt(3) == 0 ? null : target));
    }

    private void propose(PartitionId partition) {
      PartitionState state = controller.state(partition);
      if (state.leader() == PartitionState.NO_LEADER) {
        return;
      }
      List<Integer> isr = new ArrayList<>(state.replicas());
      isr.removeIf(id -> id != state.leader() && random.nextBoolean());
      if (controller.proposeIsr(partition, isr) == ErrorCode.NONE) {
        logs.get(partition).markCaughtUp(isr);
      }
    }

    /** Checks that a reassignment that has caught up completes once its replicas confirm that. */
    private void confirmRemovals(PartitionId partition) {
      for (int round = 0; round < 3 && canComplete(controller.state(partition)); round++) {
        for (int broker : controller.state(partition).isr()) {
          controller.heartbeat(broker);
          partitions.forEach(this::check);
        }
        controller.tick();
        partitions.forEach(this::check);
      }
      PartitionState state = controller.state(partition);
      assertFalse(canComplete(state), "not completed: " + state);
    }

    private boolean canComplete(PartitionState state) {
      boolean isReassigned = !state.removing().isEmpty() || !state.adding().isEmpty();
      List<Integer> target = ReplicaAssignment.of(state).target();
      // After an unclean election, a reassignment waits for the proposal that ends the recovery.
      // It also waits while all target replicas are shutting down, because none of them can lead.
      return isReassigned
          && !state.recovering()
          && state.isr().containsAll(target)
          && target.stream().anyMatch(it -> controller.image.requireBroker(it).isEligible());
    }

    private void check(PartitionId partition) {
      PartitionState state = controller.state(partition);
      TopicImage topic = controller.image.topicsById().get(partition.topicId());
      isWellFormed(state, topic);
      isAfter(before.put(partition, state), state, topic);
      if (state.leader() != PartitionState.NO_LEADER) {
        Integer other =
            leaders
                .computeIfAbsent(partition, id -> new HashMap<>())
                .putIfAbsent(state.leaderEpoch(), state.leader());
        if (other != null) {
          assertThat(state.leader()).as("two leaders in one epoch").isEqualTo(other);
        }
      }
      logs.get(partition).check(state);
      if (random.nextBoolean()) {
        logs.get(partition).commit(state, topic.config().minIsr(state.replicationFactor()));
      }
    }

    private void isWellFormed(PartitionState state, TopicImage topic) {
      Set<Integer> both = new HashSet<>(state.isr());
      both.addAll(state.elr());
      assertEquals(state.isr().size() + state.elr().size(), both.size(), "disjoint: " + state);
      assertTrue(state.replicas().containsAll(both), "subset: " + state);
      assertTrue(state.replicas().containsAll(state.adding()), "adding: " + state);
      assertTrue(state.replicas().containsAll(state.removing()), "removing: " + state);
      List<Integer> targetReplicas = new ArrayList<>(state.replicas());
      targetReplicas.removeAll(state.removing());
      assertFalse(targetReplicas.isEmpty(), "nothing wanted: " + state);
      for (int member : state.isr()) {
        assertFalse(controller.image.brokers().get(member).fenced(), "fenced in ISR: " + state);
      }
      if (state.isr().size() >= topic.config().minIsr(state.replicationFactor())) {
        assertEquals(List.of(), state.elr(), "ELR beside a full ISR: " + state);
      }
      assertTrue(
          state.leader() == PartitionState.NO_LEADER || state.isr().contains(state.leader()),
          "leader in ISR: " + state);
      boolean candidates =
          state.isr().stream().anyMatch(id -> controller.image.brokers().get(id).isEligible());
      assertFalse(
          candidates && state.leader() == PartitionState.NO_LEADER, "needlessly offline: " + state);
    }

    private void isAfter(PartitionState old, PartitionState state, TopicImage topic) {
      if (old == null || old.equals(state)) {
        return;
      }
      assertThat(state.partitionEpoch())
          .as("partition epoch: " + state)
          .isGreaterThan(old.partitionEpoch());
      assertThat(state.leaderEpoch())
          .as("leader epoch: " + state)
          .isGreaterThanOrEqualTo(old.leaderEpoch());
      if (state.leader() != old.leader()) {
        assertThat(state.leaderEpoch())
            .as("leader in an old epoch: " + state)
            .isGreaterThan(old.leaderEpoch());
      }
      if (state.recovering() && !old.recovering()) {
        boolean lostOnlyUnflushedWrites = old.elr().isEmpty() && !old.lastKnownElr().isEmpty();
        assertTrue(
            topic.config().uncleanLeaderElection() || lostOnlyUnflushedWrites,
            "unclean election is not allowed: " + state);
      }
    }
  }
}
