package io.tidemark.internal.controller.healing;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput.Heal;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Purpose;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Restores redundancy and balance without an operator. The active controller calls it periodically
 * to mark nodes as lost when they have been down for {@code
 * tidemark.healing.replace-down-node-after}, to replace such nodes as voters of the controller
 * quorum, and to start the partition reassignments that {@link ReassignmentPlanner} proposes.
 *
 * <p>All progress is in the metadata log, so the next controller continues after a failover. Only
 * the waiting periods, such as a node's downtime, start again.
 */
public final class SelfHealing {
  /**
   * The pause between two plans for every {@link #PLAN_PARTITIONS} partitions. Planning visits all
   * partitions, which is too expensive to repeat after each ISR change. A new controller also
   * begins with this pause, because on a busy host planning could delay it enough to cause the next
   * election.
   */
  private static final long PLAN_PAUSE_NANOS = MILLISECONDS.toNanos(250);

  private static final int PLAN_PARTITIONS = 500;

  /**
   * How long to wait before moving a replica to a node that runs its state machine type. Nodes that
   * start together register their types at slightly different times.
   */
  private static final long HOST_MOVE_DELAY_NANOS = SECONDS.toNanos(3);

  private final HealingSettings settings;
  private final BrokerRegistration registration;
  private final Function<MetadataImage, ReassignmentPlan> planner;
  private final VoterHealing voterHealing = new VoterHealing();
  private final VoterRackBalancer voterRacks;
  private final DirectoryOffsetRecorder directoryOffsets;
  private final NodeDowntimeTracker downtime;
  private int expectedVoters = Integer.MAX_VALUE;

  /** The metadata of the last plan if that plan had no moves, and otherwise null. */
  private @Nullable MetadataImage imageWithoutMoves;

  /** The earliest time for the next plan, or {@link Long#MIN_VALUE} before the first run. */
  private long nextPlanNanos = Long.MIN_VALUE;

  private List<RegisteredBroker> runningBrokers = List.of();

  /**
   * The time since which rebalancing has been needed without any change in the set of running
   * nodes.
   */
  private long unbalancedSinceNanos;

  private boolean wasBalanced = true;

  public SelfHealing(
      HealingSettings settings,
      BrokerRegistration registration,
      Function<MetadataImage, ReassignmentPlan> planner) {
    this.planner = planner;
    this.settings = settings;
    this.registration = registration;
    this.downtime = new NodeDowntimeTracker(settings.replaceDownNodeAfter().toNanos());
    this.voterRacks =
        new VoterRackBalancer(settings.rebalanceDelay().toNanos(), downtime::isInCrashLoop);
    this.directoryOffsets =
        new DirectoryOffsetRecorder(settings.directoryOffsetInterval().toNanos());
  }

  /**
   * Runs all healing checks once. The returned effects must be executed after the batch is
   * appended.
   */
  public List<ControllerEffect> runChecks(Heal input, MetadataBatchBuilder changes, long nowNanos) {
    List<ControllerEffect> effects = new ArrayList<>();
    expectedVoters = Math.max(input.voters().size(), input.lateVoters().size());
    updateLostNodes(input.voters(), changes, nowNanos, effects);
    voterHealing.healVoters(input, changes, effects);
    voterRacks.rebalanceIfDue(input, changes, nowNanos);
    startDueMoves(changes, nowNanos, effects);
    directoryOffsets.recordIfDue(input, changes, nowNanos);
    return effects;
  }

  /**
   * Returns how many voters the quorum is meant to have, or the largest integer until self-healing
   * has first run.
   */
  public int expectedVoters() {
    return expectedVoters;
  }

  /**
   * Marks nodes as lost when they have been down for too long, and clears that mark when they
   * return. Unregisters nodes that are gone and are no longer replicas or voters.
   */
  private void updateLostNodes(
      List<Voter> currentVoters,
      MetadataBatchBuilder changes,
      long nowNanos,
      List<ControllerEffect> effects) {
    downtime.update(changes.image().brokers(), nowNanos);
    for (RegisteredBroker broker : changes.image().brokers().values()) {
      int id = broker.id();
      NodeState node = changes.image().nodes().stateOf(id);
      if (!broker.fenced()) {
        changes.changeNode(id, it -> it.withLost(false));
      } else if (!node.lost() && downtime.isOverLimit(id, nowNanos)) {
        changes.changeNode(id, it -> it.withLost(true));
        effects.add(
            new ControllerEffect.Warn(
                "Node %s has been down for %s s in total (tidemark.healing.replace-down-node-after). Other nodes take its replicas and its vote, if they can"
                    .formatted(id, settings.replaceDownNodeAfter().toSeconds())));
      } else if ((node.lost()
              || (node.mode() == NodeState.Mode.NO_STORAGE && hasLeft(broker, nowNanos)))
          && node.takesVoteOf() == NodeState.NOBODY
          && currentVoters.stream().noneMatch(it -> it.id() == id)
          && registration.unregister(id, changes, nowNanos).error() == ErrorCode.NONE) {
        effects.add(
            new ControllerEffect.Inform(
                "Node %s is unregistered: it is down, and has no replicas and no vote"
                    .formatted(id)));
      }
    }
  }

  /**
   * Returns whether a fenced node without storage counts as gone, because it has shut down
   * gracefully or has been down for {@link HealingSettings#forgetAfter}.
   */
  private boolean hasLeft(RegisteredBroker fencedBroker, long nowNanos) {
    return fencedBroker.shuttingDown()
        || downtime.currentOutageNanos(fencedBroker.id(), nowNanos)
            >= settings.forgetAfter().toNanos();
  }

  /**
   * Plans reassignments and starts those that are due. Moves that only improve the balance wait
   * until the set of running nodes is stable.
   */
  private void startDueMoves(
      MetadataBatchBuilder changes, long nowNanos, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    int pauses = image.partitions().size() / PLAN_PARTITIONS;
    if (nextPlanNanos == Long.MIN_VALUE) {
      nextPlanNanos = nowNanos + PLAN_PAUSE_NANOS * pauses;
    }
    boolean isTooEarly = pauses > 0 && nowNanos < nextPlanNanos;
    if (isTooEarly
        || (imageWithoutMoves != null
            && ReassignmentPlanner.hasSameInput(imageWithoutMoves, image))) {
      return;
    }
    nextPlanNanos = nowNanos + PLAN_PAUSE_NANOS * pauses;
    ReassignmentPlan plan = planner.apply(image);
    List<RegisteredBroker> eligible =
        image.activeBrokers().stream().filter(RegisteredBroker::isEligible).toList();
    if (wasBalanced || !eligible.equals(runningBrokers)) {
      unbalancedSinceNanos = nowNanos;
    }
    runningBrokers = eligible;
    wasBalanced = plan.moves().isEmpty() && plan.running() == 0 && plan.waiting().isEmpty();
    imageWithoutMoves = plan.moves().isEmpty() ? image : null;

    // Postpone balancing while a node is in a crash loop. Otherwise replicas would move back to
    // that node each time it starts.
    boolean isAnyInCrashLoop = eligible.stream().anyMatch(it -> downtime.isInCrashLoop(it.id()));
    boolean isStable =
        !isAnyInCrashLoop && nowNanos - unbalancedSinceNanos >= settings.rebalanceDelay().toNanos();
    Map<Purpose, Integer> started = new EnumMap<>(Purpose.class);
    for (ReassignmentPlan.Move move : plan.moves()) {
      boolean waits =
          (move.purpose() == Purpose.HOST
                  && nowNanos - unbalancedSinceNanos < HOST_MOVE_DELAY_NANOS)
              || (move.purpose() == Purpose.CANCEL && isAnyInCrashLoop);
      if (!waits && (isStable || move.purpose().isUrgent())) {
        startMove(move, changes);
        started.merge(move.purpose(), 1, Integer::sum);
      }
    }
    started.forEach(
        (purpose, count) ->
            effects.add(
                new ControllerEffect.Inform(
                    "The controller moves %s %s %s"
                        .formatted(
                            count, count == 1 ? "partition" : "partitions", purpose.text()))));
  }

  private static void startMove(ReassignmentPlan.Move move, MetadataBatchBuilder changes) {
    changes.reelect(
        move.partition(),
        (election, state) ->
            election.reassign(state, ReplicaAssignment.of(state).reassignTo(move.target())));
    if (move.purpose() == Purpose.LEADERS) {
      changes.reelect(move.partition(), PartitionLeaderElection::electPreferred);
    }
  }
}
