package io.tidemark.internal.controller.healing;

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
import io.tidemark.internal.log.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The work that the active controller does without a request: it notices lost nodes, moves votes,
 * and starts the moves of the {@link ReassignmentPlanner}.
 *
 * <p>Only timers are kept here. All progress is in the metadata, so the next controller continues.
 */
public final class SelfHealing {
  /**
   * A plan visits all partitions. So a large cluster pauses between two plans, for so long for each
   * so many partitions. Otherwise each change of one ISR would cost as much as a plan. A new
   * controller begins with such a pause: on a busy machine, each plan could cause the next
   * election.
   */
  private static final long PLAN_PAUSE_NANOS = 250_000_000;

  private static final int PLAN_PARTITIONS = 500;

  /** Nodes that start together start their types one after the other, and need no move. */
  private static final long HOST_PATIENCE_NANOS = 3_000_000_000L;

  private final HealingSettings settings;
  private final BrokerRegistration registration;
  private final Function<MetadataImage, ReassignmentPlan> planner;
  private final VoterHealing voters = new VoterHealing();
  private final DirectoryOffsetRecorder directories;
  private final NodeDowntimeTracker absences;
  private int expectedVoters = Integer.MAX_VALUE;

  /** The metadata for which the planner last found no move; null for none. */
  private MetadataImage planned;

  private long planAt = Long.MIN_VALUE;
  private List<RegisteredBroker> running = List.of();

  /** Since then the same nodes have run, and there was work for the balance. */
  private long unevenSince;

  private boolean wasEven = true;

  public SelfHealing(
      HealingSettings settings,
      BrokerRegistration registration,
      Function<MetadataImage, ReassignmentPlan> planner) {
    this.planner = planner;
    this.settings = settings;
    this.registration = registration;
    this.absences = new NodeDowntimeTracker(settings.replaceDownNodeAfter().toNanos());
    this.directories = new DirectoryOffsetRecorder(settings.seenInterval().toNanos());
  }

  /** Returns the effects that must follow the records. */
  public List<ControllerEffect> step(Heal input, MetadataBatchBuilder changes, long now) {
    List<ControllerEffect> effects = new ArrayList<>();
    expectedVoters = Math.max(input.voters().size(), input.lateVoters().size());
    noticeAbsences(input.voters(), changes, now, effects);
    voters.step(input, changes, effects);
    move(changes, now, effects);
    directories.step(input, changes, now);
    return effects;
  }

  /** How many voters the quorum is meant to have; unlimited before the first step. */
  public int expectedVoters() {
    return expectedVoters;
  }

  private void noticeAbsences(
      List<Voter> voting, MetadataBatchBuilder changes, long now, List<ControllerEffect> effects) {
    absences.update(changes.image().brokers(), now);
    for (RegisteredBroker broker : changes.image().brokers().values()) {
      int id = broker.id();
      NodeState node = changes.image().nodes().of(id);
      if (!broker.fenced()) {
        changes.changeNode(id, it -> it.withLost(false));
      } else if (!node.lost() && absences.isOverLimit(id, now)) {
        changes.changeNode(id, it -> it.withLost(true));
        effects.add(
            new ControllerEffect.Warn(
                "Node %s has been down for %s s in total (tidemark.healing.replace-down-node-after). Other nodes take its replicas and its vote, if they can"
                    .formatted(id, settings.replaceDownNodeAfter().toSeconds())));
      } else if ((node.lost() || node.mode() == NodeState.Mode.NO_STORAGE && hasLeft(broker, now))
          && node.takesVoteOf() == NodeState.NOBODY
          && voting.stream().noneMatch(it -> it.id() == id)
          && registration.unregister(id, changes, now).error() == ErrorCode.NONE) {
        effects.add(
            new ControllerEffect.Inform(
                "Node %s is unregistered: it is down, and has no replicas and no vote"
                    .formatted(id)));
      }
    }
  }

  private boolean hasLeft(RegisteredBroker down, long now) {
    return down.shuttingDown()
        || absences.presentNanos(down.id(), now) >= settings.forgetAfter().toNanos();
  }

  private void move(MetadataBatchBuilder changes, long now, List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    int pauses = image.partitions().size() / PLAN_PARTITIONS;
    if (planAt == Long.MIN_VALUE) {
      planAt = now + PLAN_PAUSE_NANOS * pauses;
    }
    if (pauses > 0 && now < planAt
        || planned != null && ReassignmentPlanner.hasSameInput(planned, image)) {
      return;
    }
    planAt = now + PLAN_PAUSE_NANOS * pauses;
    ReassignmentPlan plan = planner.apply(image);
    List<RegisteredBroker> eligible =
        image.activeBrokers().stream().filter(RegisteredBroker::eligible).toList();
    if (wasEven || !eligible.equals(running)) {
      unevenSince = now;
    }
    running = eligible;
    wasEven = plan.moves().isEmpty() && plan.running() == 0 && plan.waiting().isEmpty();
    planned = plan.moves().isEmpty() ? image : null;

    // Replicas would otherwise return to a node in a crash loop at each of its starts.
    boolean isAnyOnProbation = eligible.stream().anyMatch(it -> absences.isOnProbation(it.id()));
    boolean isStable =
        !isAnyOnProbation && now - unevenSince >= settings.rebalanceDelay().toNanos();
    Map<Purpose, Integer> started = new EnumMap<>(Purpose.class);
    for (ReassignmentPlan.Move move : plan.moves()) {
      boolean waits =
          (move.purpose() == Purpose.HOST && now - unevenSince < HOST_PATIENCE_NANOS)
              || (move.purpose() == Purpose.CANCEL && isAnyOnProbation);
      if (!waits && (isStable || move.purpose().isUrgent())) {
        start(move, changes);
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

  private static void start(ReassignmentPlan.Move move, MetadataBatchBuilder changes) {
    changes.reelect(
        move.partition(),
        (election, state) ->
            election.reassign(state, ReplicaAssignment.of(state).to(move.target())));
    if (move.purpose() == Purpose.LEADERS) {
      changes.reelect(move.partition(), PartitionLeaderElection::preferFirst);
    }
  }
}
