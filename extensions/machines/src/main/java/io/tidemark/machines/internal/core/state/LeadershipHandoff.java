package io.tidemark.machines.internal.core.state;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves a partition's leadership away from a replica whose release of the application cannot read a
 * command or a state, as can happen during a rolling upgrade or rollback (M15).
 *
 * <p>The replica asks the partition's other replicas whether they can read the data. If one can,
 * this replica reports itself unfit to lead, so that the controller elects another leader. The
 * affected request waits up to 10 seconds for the new leader before it fails.
 *
 * <p>Invariant: a leader reports itself unfit only while another replica says that it can do what
 * the leader cannot, so data that no replica can read does not move the leadership. The former
 * leader remains unfit as a follower for as long as that is the case, so the leadership does not
 * bounce back.
 */
public final class LeadershipHandoff {
  private static final long POLL_INTERVAL_NANOS = SECONDS.toNanos(1);
  private static final int FAULTS_PER_INTERVAL = 8;

  /**
   * How long requests wait for a new leader. The wait is bounded because the capable replica may be
   * out of sync, and a waiting command blocks the later commands of its session.
   */
  private static final long HANDOFF_TIMEOUT_NANOS = SECONDS.toNanos(10);

  private final MachineLogic<?> logic;
  private final ReplicatedStateContext context;
  private final MachineStore<?> store;
  private final MachineProblems problems;
  private final PeerCapabilityPoller polls;

  /**
   * Writes a snapshot of the state machine with the given ID, to repair a diverged follower. Null
   * unless this replica is the leader.
   */
  private @Nullable Consumer<String> writeSnapshot;

  private final Backoff replayBackoff = new Backoff(POLL_INTERVAL_NANOS, 300 * POLL_INTERVAL_NANOS);
  private long nextReplayNanos;
  private int faultsAtLastReplay;
  private long nextPollNanos;
  private long handoffDeadlineNanos = NEVER;

  /**
   * Whether this replica has asked its peers about what it cannot read, and none could do better.
   */
  private boolean foundNoBetterPeer;

  public LeadershipHandoff(
      MachineLogic<?> logic,
      ReplicatedStateContext context,
      MachineStore<?> store,
      MachineProblems problems) {
    this.logic = logic;
    this.context = context;
    this.store = store;
    this.problems = problems;
    this.polls =
        new PeerCapabilityPoller(
            context, it -> it.writeAsLastField(new FieldWriter().writeVarlong(isLeader() ? 1 : 0)));
  }

  /**
   * Starts a leader epoch.
   *
   * @param writeSnapshot writes a snapshot of the state machine with the given ID, to repair a
   *     diverged follower
   */
  public void becomeLeader(Consumer<String> writeSnapshot) {
    this.writeSnapshot = writeSnapshot;
    handoffDeadlineNanos = NEVER;
  }

  public void stepDown() {
    writeSnapshot = null;
  }

  private boolean isLeader() {
    return writeSnapshot != null;
  }

  /**
   * Returns whether this replica should be eligible to lead. It is not while a peer can do
   * something that it cannot, or while it is a follower that has yet to find that out.
   */
  public boolean isFitToLead() {
    return !polls.hasMoreCapablePeer() && (isLeader() || foundNoBetterPeer || !mayLackCapability());
  }

  private boolean mayLackCapability() {
    return problems.unavailableCount() > 0 || isRolledBack();
  }

  /**
   * Returns whether this replica runs a lower version of the state machine type than all replicas
   * once ran.
   */
  private boolean isRolledBack() {
    return logic.settings().version() < context.committedVersion();
  }

  /**
   * Looks for a replica on which the failed request would succeed. Returns whether the request
   * should wait for the replicas' responses or for a new leader, instead of failing now.
   */
  public boolean seekCapableReplica(MachineFailure failure) {
    if (failure.requiredCapability == null) {
      return false;
    }
    PeerCapabilityPoller.Poll poll = polls.getOrStartPoll(failure.requiredCapability);
    if (poll != null
        && poll.hasResponse(PeerCapabilityPoller.WOULD_LEAD)
        && handoffDeadlineNanos == NEVER) {
      handoffDeadlineNanos = context.nowNanos() + HANDOFF_TIMEOUT_NANOS;
      context.warn(
          "hands the leadership to a replica that can run a request which fails here: "
              + failure.getMessage());
    }
    return poll == null || isWorthWaiting(poll);
  }

  /**
   * Returns whether a command must keep waiting for a poll or a new leader. Running it again in the
   * meantime would only reload its state machine repeatedly.
   */
  public boolean mustWait(MachineCall request) {
    return !polls.isEmpty()
        && polls.anyMatch(
            (capability, poll) ->
                capability.isNeededBy(request) && !hasGained(capability) && isWorthWaiting(poll));
  }

  /**
   * Returns whether a request should keep waiting, because responses to the poll are outstanding or
   * the handoff to a capable replica has not timed out.
   */
  private boolean isWorthWaiting(PeerCapabilityPoller.Poll poll) {
    if (poll.hasResponse(PeerCapabilityPoller.WOULD_LEAD)) {
      return handoffDeadlineNanos != NEVER && context.nowNanos() < handoffDeadlineNanos;
    }
    return poll.isOpen();
  }

  /**
   * Returns whether this replica has gained the capability in the meantime. For example, a
   * message's result becomes readable once the replying type starts on this node.
   */
  private boolean hasGained(RequiredCapability capability) {
    if (capability.equals(EmptyStateHistory.SERVE_NEW_MACHINES)
        || capability instanceof RequiredCapability.ReadRequest) {
      return hasCapability(capability);
    }
    return capability instanceof RequiredCapability.ComputeState state
        && !problems.hasFault(state.machineId());
  }

  /**
   * Repeats the polls once a second, and starts new ones if this replica runs an older version or
   * has unavailable state machines.
   */
  public void handleTimePassed() {
    if (context.nowNanos() < nextPollNanos || !context.isCaughtUp()) {
      return;
    }
    nextPollNanos = context.nowNanos() + POLL_INTERVAL_NANOS;
    boolean hasPollEnded = polls.repeatPolls(this::hasGained);
    foundNoBetterPeer =
        (foundNoBetterPeer || hasPollEnded) && mayLackCapability() && !polls.hasMoreCapablePeer();
    if (!polls.hasMoreCapablePeer()) {
      handoffDeadlineNanos = NEVER;
    }
    if (isRolledBack()) {
      polls.getOrStartPoll(new RequiredCapability.Version(context.committedVersion()));
    }
    List<String> unavailableIds = problems.nextFaults(FAULTS_PER_INTERVAL);
    replayIfDue(unavailableIds);
    for (String machineId : unavailableIds) {
      // Load a passivated state machine first, since a newer snapshot may have repaired it.
      if (store.find(machineId) == null) {
        store.load(machineId, () -> pollIfUnavailable(machineId));
      } else {
        pollIfUnavailable(machineId);
      }
    }
  }

  /** Reloads state machines whose replay threw, with a backoff that grows unless some recover. */
  private void replayIfDue(List<String> unavailableIds) {
    if (problems.unavailableCount() < faultsAtLastReplay) {
      replayBackoff.reset();
      nextReplayNanos = 0;
    }
    if (!unavailableIds.isEmpty() && context.nowNanos() >= nextReplayNanos) {
      nextReplayNanos = context.nowNanos() + replayBackoff.nextDelay();
      faultsAtLastReplay = problems.unavailableCount();
      unavailableIds.forEach(store::evictIfThrown);
    }
  }

  /**
   * Polls the other replicas about a state machine if it is in memory but this replica cannot
   * compute its state.
   */
  private void pollIfUnavailable(String machineId) {
    MachineState<?> machine = store.find(machineId);
    if (machine != null && machine.state() == null) {
      polls.getOrStartPoll(store.missingCapability(machineId));
    }
  }

  /**
   * Responds to another replica's poll about a capability. The response is null if this release
   * cannot decode the request.
   */
  public void handlePeerRequest(ByteBuffer request, Consumer<@Nullable ByteBuffer> respond) {
    FieldReader in = new FieldReader(request);
    try {
      handlePeerRequest(in.readVarlong() != 0, RequiredCapability.read(in), respond);
    } catch (IllegalArgumentException unknown) {
      respond.accept(null);
    }
  }

  /**
   * Tells another replica whether this replica has the capability, after loading the state machine
   * if necessary. A leader also writes a snapshot if the other replica's state has diverged.
   */
  private void handlePeerRequest(
      boolean isFromLeader, RequiredCapability capability, Consumer<@Nullable ByteBuffer> respond) {
    if (capability instanceof RequiredCapability.ComputeState state
        && store.find(state.machineId()) == null) {
      if (!store.load(
          state.machineId(), () -> handlePeerRequest(isFromLeader, capability, respond))) {
        respond.accept(null);
      }
      return;
    }
    boolean isCapable = hasCapability(capability);
    if (isCapable
        && writeSnapshot != null
        && capability instanceof RequiredCapability.ComputeState state
        && state.hasDiverged()) {
      writeSnapshot.accept(state.machineId());
    } else if (!isCapable && isFromLeader && !isLeader()) {
      // Start a poll here too, or leadership might move to this equally incapable replica first.
      polls.getOrStartPoll(capability);
    }
    byte positiveResponse =
        polls.hasMoreCapablePeer() ? PeerCapabilityPoller.HAS : PeerCapabilityPoller.WOULD_LEAD;
    respond.accept(
        ByteBuffer.wrap(new byte[] {isCapable ? positiveResponse : PeerCapabilityPoller.LACKS}));
  }

  private boolean hasCapability(RequiredCapability capability) {
    return switch (capability) {
      // Do not claim the version while a peer can read something that this replica cannot, because
      // that may be the reason for the rollback.
      case RequiredCapability.Version required ->
          logic.settings().version() >= required.version() && !polls.hasMoreCapablePeer();
      case RequiredCapability.ComputeState state -> {
        if (state.equals(EmptyStateHistory.SERVE_NEW_MACHINES)) {
          yield store.empty.acceptsDeletedState();
        }
        MachineState<?> machine =
            requireNonNull(
                store.find(state.machineId()), "the caller has loaded the state machine");
        yield machine.state() != null;
      }
      case RequiredCapability.ReadRequest request ->
          MachineFailure.canDeserialize(logic, request.message());
    };
  }
}
