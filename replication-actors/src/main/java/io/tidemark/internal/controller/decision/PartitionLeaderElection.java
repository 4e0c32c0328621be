package io.tidemark.internal.controller.decision;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Computes a partition's next leader, in-sync replicas (ISR) and eligible leader replicas (ELR) for
 * the controller, for example when a broker fails or returns (KIP-497, KIP-966). The ELR are
 * replicas that have left the ISR but still have all committed records, so they can lead without
 * data loss. This class chooses leaders only from the ISR. If no member is live, the partition has
 * no leader until {@code LogComparisonElections} has compared the replicas' logs.
 *
 * <p>A replica of an internal topic on a node without the services is <em>follower-only</em>. It
 * joins the ISR like any other, so that the partition keeps its durability and accepts writes
 * during a rolling deployment, but it is never chosen as the leader.
 *
 * <p>Every change preserves the following invariants, in which min ISR is the topic's minimum
 * number of in-sync replicas. ISR and ELR are disjoint subsets of the replicas. The ELR is empty
 * when the ISR has at least min ISR members. A leader is in the ISR. All members of ISR and ELR
 * have all committed records, unless an unclean election has given up some of those records. This
 * holds for the ELR because nothing is committed while the ISR is smaller than min ISR.
 */
public final class PartitionLeaderElection {
  /**
   * A placeholder for a partition's unclean epoch. It means that the partition still awaits its
   * first election after a forced quorum recovery.
   */
  public static final int PENDING_RECOVERY_EPOCH = Integer.MAX_VALUE;

  /** What a replica that leaves the ISR may have lost of the records that it has acknowledged. */
  public enum Loss {
    /** The replica remains eligible as a leader. */
    NOTHING,
    /**
     * The replica's host went down, and the flush policy acknowledges writes before they are
     * flushed.
     */
    UNFLUSHED_WRITES,
    /** The log is missing or will be replaced, or the node has another data directory. */
    WHOLE_LOG
  }

  private final Map<Integer, RegisteredBroker> brokers;
  private final TopicConfig config;
  private final IntPredicate mayLead;
  private final IntPredicate isLoaded;
  private final Predicate<ReplicaAssignment> awaitsLoading;

  /**
   * Creates the election rules for a partition whose replicas have no state to load before they can
   * lead.
   *
   * @param brokers the brokers after the change that caused the election; a broker whose replica of
   *     this partition is offline counts as fenced
   */
  public PartitionLeaderElection(Map<Integer, RegisteredBroker> brokers, TopicConfig config) {
    this(brokers, config, broker -> true);
  }

  /**
   * Creates the election rules for a new partition, which may have follower-only replicas.
   *
   * @param mayLead false for the follower-only replicas
   */
  public PartitionLeaderElection(
      Map<Integer, RegisteredBroker> brokers, TopicConfig config, IntPredicate mayLead) {
    this(brokers, config, mayLead, broker -> true, assignment -> false);
  }

  /**
   * Creates the election rules for a partition that may store state machines or entities.
   *
   * @param isLoaded whether a replica could lead at once; see {@link LoadedStandbys}
   * @param awaitsLoading whether a reassignment must wait until its new replicas have loaded
   */
  PartitionLeaderElection(
      Map<Integer, RegisteredBroker> brokers,
      TopicConfig config,
      IntPredicate mayLead,
      IntPredicate isLoaded,
      Predicate<ReplicaAssignment> awaitsLoading) {
    this.brokers = brokers;
    this.config = config;
    this.mayLead = mayLead;
    this.isLoaded = isLoaded;
    this.awaitsLoading = awaitsLoading;
  }

  /**
   * Creates the state of a new partition. All live replicas are in sync, because the log is empty.
   */
  public PartitionState initialState(List<Integer> replicas, boolean pinned) {
    List<Integer> isr = replicas.stream().filter(this::isLive).toList();
    int leader = isr.stream().filter(mayLead::test).findFirst().orElse(PartitionState.NO_LEADER);
    return new PartitionState(
        replicas,
        isr,
        List.of(),
        leader,
        /* leaderEpoch= */ 0,
        /* partitionEpoch= */ 0,
        /* recovering= */ false,
        /* adding= */ List.of(),
        /* removing= */ List.of(),
        /* offline= */ List.of(),
        /* uncleanEpoch= */ 0,
        pinned,
        /* lastKnownElr= */ List.of(),
        /* provisional= */ false);
  }

  /**
   * Elects a leader if there is none, or if the current one is shutting down and another can lead.
   */
  public Optional<PartitionState> elect(PartitionState state) {
    return computeNextState(state, Set.copyOf(state.isr()), state.recovering());
  }

  /** Starts a new leader epoch, with the current leader if it can still lead. */
  public Optional<PartitionState> bumpLeaderEpoch(PartitionState state) {
    PartitionState elected = elect(state).orElse(state);
    if (elected.leader() == PartitionState.NO_LEADER
        || elected.leaderEpoch() > state.leaderEpoch()) {
      return Optional.of(elected).filter(it -> it != state);
    }
    return Optional.of(
        withNewLeaderEpoch(
            elected, elected.leader(), elected.isr(), elected.elr(), elected.recovering()));
  }

  /** Removes fenced brokers from the ISR, and also from the ELR if they may have lost records. */
  public Optional<PartitionState> removeFromIsr(
      PartitionState state, Set<Integer> leaving, Loss loss) {
    Set<Integer> isr = new HashSet<>(state.isr());
    isr.removeAll(leaving);
    return computeNextState(
        state, ReplicaAssignment.of(state), isr, new Departure(leaving, loss), state.recovering());
  }

  /**
   * Removes a restarted broker from the ISR. If the leader is provisional, because it was elected
   * while an eligible replica was missing, it leaves the ISR too, so that the returning log is
   * compared with the leader's before it can be truncated to match it.
   */
  public Optional<PartitionState> handleBrokerRestart(
      PartitionState state, int brokerId, Loss loss) {
    if (!state.provisional()) {
      return removeFromIsr(state, Set.of(brokerId), loss);
    }
    Departure departure = new Departure(Set.of(brokerId), loss);
    return computeNextState(
        state, ReplicaAssignment.of(state), /* isr= */ Set.of(), departure, state.recovering());
  }

  /**
   * Removes a provisional leader from the ISR before an eligible replica becomes live without a
   * restart, because its broker is unfenced or its log is online again. The election is then
   * repeated with that replica's log.
   */
  public Optional<PartitionState> handleReplicaReturn(PartitionState state, int brokerId) {
    return state.awaitsLogOf(brokerId)
        ? computeNextState(state, /* isr= */ Set.of(), state.recovering())
        : Optional.empty();
  }

  /**
   * Removes a broker that is shutting down from the ISR, if another member can lead. The last
   * member stays until it is fenced, so that the partition works until the process ends.
   */
  public Optional<PartitionState> handleControlledShutdown(PartitionState state, int brokerId) {
    Set<Integer> isr = new HashSet<>(state.isr());
    isr.remove(brokerId);
    if (isr.stream().noneMatch(this::canTakeOver)) {
      return elect(state);
    }
    return computeNextState(state, isr, state.recovering());
  }

  /**
   * Sets the ISR, usually to the leader's validated proposal. It always increases the partition
   * epoch, even without a change, so that older proposals can no longer be accepted.
   */
  public PartitionState alterIsr(PartitionState state, Set<Integer> isr, boolean recovering) {
    return computeNextState(state, isr, recovering).orElseGet(state::withNextPartitionEpoch);
  }

  public boolean allowsUncleanElection() {
    return config.uncleanLeaderElection();
  }

  /**
   * Returns whether the partition has had no leader since a forced recovery of the controller
   * quorum.
   */
  public static boolean awaitsRecovery(PartitionState state) {
    return state.uncleanEpoch() == PENDING_RECOVERY_EPOCH;
  }

  /**
   * Returns the replicas whose brokers are neither fenced nor shutting down, in the order of the
   * assignment, but with the follower-only replicas last.
   */
  public List<Integer> liveReplicas(PartitionState state) {
    return state.replicas().stream()
        .filter(this::isLive)
        .sorted(Comparator.comparing(id -> !mayLead(id)))
        .toList();
  }

  /** Returns false for a follower-only replica. */
  public boolean mayLead(int brokerId) {
    return mayLead.test(brokerId);
  }

  /**
   * Elects a leader that is known to have all committed records, as the only in-sync replica. The
   * other members of the ISR and ELR remain eligible while the ISR is smaller than min ISR.
   */
  public Optional<PartitionState> electCleanly(PartitionState state, int leader) {
    return computeNextState(state, Set.of(leader), state.recovering());
  }

  /**
   * Elects this leader uncleanly. From then on, its log is the partition's history, even if records
   * are missing. No other replica is in sync or eligible until it has recovered (KIP-704, KIP-966).
   */
  public PartitionState electUncleanly(PartitionState state, int leader) {
    int epoch = state.leaderEpoch() + 1;
    return new PartitionState(
        state.replicas(),
        List.of(leader),
        List.of(),
        leader,
        epoch,
        state.partitionEpoch() + 1,
        /* recovering= */ true,
        state.adding(),
        state.removing(),
        state.offline(),
        epoch,
        state.pinned(),
        List.of(),
        /* provisional= */ false);
  }

  /**
   * Moves the leadership to the first replica in the assignment that is live, is in sync and has
   * loaded its state. Returns empty if that replica already leads, if there is no such replica, or
   * if the partition has no leader.
   */
  public Optional<PartitionState> electPreferred(PartitionState state) {
    Optional<Integer> first =
        state.replicas().stream()
            .filter(id -> state.isr().contains(id) && canTakeOver(id) && isLoaded.test(id))
            .findFirst();
    return first
        .filter(id -> state.leader() != PartitionState.NO_LEADER && id != state.leader())
        .map(id -> withNewLeaderEpoch(state, id, state.isr(), state.elr(), state.recovering()));
  }

  private static PartitionState withNewLeaderEpoch(
      PartitionState state, int leader, List<Integer> isr, List<Integer> elr, boolean recovering) {
    return new PartitionState(
        state.replicas(),
        isr,
        elr,
        leader,
        state.leaderEpoch() + 1,
        state.partitionEpoch() + 1,
        recovering,
        state.adding(),
        state.removing(),
        state.offline(),
        state.uncleanEpoch(),
        state.pinned(),
        List.of(),
        state.provisional());
  }

  /** Starts, replaces or cancels a reassignment after a validated request. */
  public Optional<PartitionState> reassign(PartitionState state, ReplicaAssignment assignment) {
    return computeNextState(
        state, assignment, Set.copyOf(state.isr()), Departure.NONE, state.recovering());
  }

  /**
   * Returns the state without the replicas that a reassignment no longer needs, or empty if it
   * needs all of them. The old replicas can go when all target replicas are in sync, and an
   * abandoned replica as soon as it lacks committed records. Nothing can go if no leader would
   * remain, because any replica may then have the longest log. Only {@code ReplicaRemovals} may
   * apply the result.
   */
  public Optional<PartitionState> removeUnneededReplicas(PartitionState state) {
    ReplicaAssignment current = ReplicaAssignment.of(state);
    ReplicaAssignment next =
        mustKeepOldReplicas(current) ? current : current.completeIfInSync(state.isr());
    return reassign(state, next.withoutUnfinishedCopies(state))
        .filter(after -> after.replicas().size() < state.replicas().size())
        .filter(after -> after.leader() != PartitionState.NO_LEADER);
  }

  private Optional<PartitionState> computeNextState(
      PartitionState before, Set<Integer> isr, boolean recovering) {
    return computeNextState(before, ReplicaAssignment.of(before), isr, Departure.NONE, recovering);
  }

  /**
   * Computes the partition's next leader, ISR and ELR, and completes a reassignment that only adds
   * replicas if they are in sync. Returns empty if nothing changes. Removing a replica starts a new
   * leader epoch. Otherwise, a removed replica that still fetches could rejoin the ISR after it is
   * assigned again, and then delete its data when it learns of the earlier removal.
   */
  private Optional<PartitionState> computeNextState(
      PartitionState before,
      ReplicaAssignment assignment,
      Set<Integer> isr,
      Departure departure,
      boolean recovering) {
    // The replicas that have all committed records. Those outside the new ISR may join the ELR.
    Set<Integer> completeReplicas = new HashSet<>(before.elr());
    completeReplicas.addAll(before.isr());
    if (departure.loss() != Loss.NOTHING) {
      completeReplicas.removeAll(departure.replicas());
    }
    LeaderAndIsr outcome = chooseLeader(before.leader(), assignment.replicas(), isr);
    ReplicaAssignment nextAssignment =
        assignment.removing().isEmpty() ? assignment.completeIfInSync(outcome.isr()) : assignment;
    List<Integer> replicas = nextAssignment.replicas();
    List<Integer> elr;
    if (outcome.isr().size() >= config.minIsr(nextAssignment.replicationFactor())) {
      elr = List.of();
    } else {
      elr =
          filterInOrder(
              replicas, id -> completeReplicas.contains(id) && !outcome.isr().contains(id));
    }
    boolean sameEpoch =
        outcome.leader() == before.leader() && replicas.containsAll(before.replicas());
    boolean isProvisional =
        before.provisional() && outcome.isr().equals(before.isr()) && !elr.isEmpty();
    PartitionState after =
        new PartitionState(
            replicas,
            outcome.isr(),
            elr,
            outcome.leader(),
            sameEpoch ? before.leaderEpoch() : before.leaderEpoch() + 1,
            before.partitionEpoch() + 1,
            recovering,
            nextAssignment.adding(),
            nextAssignment.removing(),
            filterInOrder(replicas, before.offline()::contains),
            before.uncleanEpoch(),
            nextAssignment.pinned(),
            outcome.leader() == PartitionState.NO_LEADER
                ? lastKnownElr(before, replicas, departure)
                : List.of(),
            isProvisional);
    return hasChanged(before, after) ? Optional.of(after) : Optional.empty();
  }

  /** Returns whether none of a reassignment's target replicas could serve as the leader yet. */
  private boolean mustKeepOldReplicas(ReplicaAssignment assignment) {
    return assignment.target().stream().noneMatch(this::mayLead) || awaitsLoading.test(assignment);
  }

  /**
   * Computes {@link PartitionState#lastKnownElr} for a change that leaves no leader: the members of
   * the ISR and ELR when the partition last had one. The list is empty if one of them has lost its
   * whole log or is no longer a replica.
   */
  private static List<Integer> lastKnownElr(
      PartitionState before, List<Integer> replicas, Departure departure) {
    List<Integer> members =
        before.leader() == PartitionState.NO_LEADER
            ? before.lastKnownElr()
            : filterInOrder(before.replicas(), before::hasAllCommittedRecords);
    boolean memberHasLostLog =
        departure.loss() == Loss.WHOLE_LOG && !Collections.disjoint(members, departure.replicas());
    if (memberHasLostLog || !replicas.containsAll(members)) {
      // That log may have had records that no other has, so only an operator may go on without it.
      return List.of();
    }
    return members;
  }

  /**
   * Chooses the leader from the given in-sync replicas. It keeps the current leader if possible,
   * and otherwise takes the first live replica, preferring one that has loaded its state.
   */
  private LeaderAndIsr chooseLeader(
      int currentLeader, List<Integer> replicas, Collection<Integer> inSync) {
    List<Integer> isr = filterInOrder(replicas, inSync::contains);
    boolean isLeaderInSync = isr.contains(currentLeader);
    if (isLeaderInSync && isLive(currentLeader)) {
      return new LeaderAndIsr(currentLeader, isr);
    }
    List<Integer> live = filterInOrder(isr, this::canTakeOver);
    Optional<Integer> successor =
        live.stream().filter(isLoaded::test).findFirst().or(() -> live.stream().findFirst());
    if (successor.isPresent()) {
      return new LeaderAndIsr(successor.get(), isr);
    }
    // A leader that is shutting down keeps serving until it is fenced, as nobody can take over.
    boolean keepsLeader =
        isLeaderInSync
            && !requireNonNull(brokers.get(currentLeader), "a leader is registered").fenced();
    if (keepsLeader) {
      return new LeaderAndIsr(currentLeader, isr);
    }
    // The follower-only replicas leave the ISR together with the leader. If they stayed, a full ISR
    // would empty the ELR, and the leader could not be elected again when it returns.
    return new LeaderAndIsr(PartitionState.NO_LEADER, filterInOrder(isr, mayLead));
  }

  private boolean canTakeOver(int brokerId) {
    return isLive(brokerId) && mayLead(brokerId);
  }

  private boolean isLive(int brokerId) {
    RegisteredBroker broker = brokers.get(brokerId);
    return broker != null && broker.isEligible();
  }

  private static List<Integer> filterInOrder(List<Integer> replicas, IntPredicate condition) {
    return replicas.stream().filter(condition::test).toList();
  }

  private static boolean hasChanged(PartitionState before, PartitionState after) {
    return before.leader() != after.leader()
        || before.recovering() != after.recovering()
        || before.pinned() != after.pinned()
        || !before.replicas().equals(after.replicas())
        || !before.lastKnownElr().equals(after.lastKnownElr())
        || !before.adding().equals(after.adding())
        || !before.removing().equals(after.removing())
        || !Set.copyOf(before.isr()).equals(Set.copyOf(after.isr()))
        || !Set.copyOf(before.elr()).equals(Set.copyOf(after.elr()));
  }

  private record LeaderAndIsr(int leader, List<Integer> isr) {}

  /** The replicas that leave the ISR in a change, and what they may have lost. */
  private record Departure(Set<Integer> replicas, Loss loss) {
    static final Departure NONE = new Departure(Set.of(), Loss.NOTHING);
  }
}
