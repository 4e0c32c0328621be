package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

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
  private static final long ROUND_NANOS = SECONDS.toNanos(1);
  private static final int FAULTS_PER_ROUND = 8;

  /**
   * How long requests wait for a new leader. The wait is bounded because the capable replica may be
   * out of sync, and a waiting command blocks the later commands of its session.
   */
  private static final long HAND_OVER_NANOS = SECONDS.toNanos(10);

  

  private final MachineLogic<?> logic;
  private final ReplicatedStateContext host;
  private final MachineStore<?> store;
  private final MachineProblems problems;
  private final PeerCapabilityPoller polls;

  /**
   * Writes a snapshot of the state machine with the given ID, to repair a diverged follower. Null
   * unless this replica is the leader.
   */
  private @Nullable Consumer<String> repair;

  private final Backoff replays = new Backoff(ROUND_NANOS, 300 * ROUND_NANOS);
  private long replayAt;
  private int faultsAtReplay;
  private long roundAt;
  private long waitUntil = NEVER;

  /**
   * Whether this replica has asked its peers about what it cannot read, and none could do better.
   */
  private boolean foundNoBetterPeer;

  public LeadershipHandoff(
      MachineLogic<?> logic,
      ReplicatedStateContext host,
      MachineStore<?> store,
      MachineProblems problems) {
    this.logic = logic;
    this.host = host;
    this.store = store;
    this.problems = problems;
    this.polls =
        new PeerCapabilityPoller(host, it -> it.end(new FieldWriter().number(leads() ? 1 : 0)));
  }

  /**
   * Starts a leader epoch.
   *
   * @param snapshots writes a snapshot of the state machine with the given ID, to repair a diverged follower
   */
  public void lead(Consumer<String> snapshots) {
    repair = snapshots;
    waitUntil = NEVER;
  }

  public void stepDown() {
    repair = null;
  }

  private boolean leads() {
    return repair != null;
  }

  /** Returns whether this replica should be eligible to lead. It is not while a peer can do something that it cannot, or while it is a follower that has yet to find that out. */
  public boolean isFitToLead() {
    return !polls.hasAblerPeer() && (leads() || foundNoBetterPeer || !mayLackCapability());
  }

  private boolean mayLackCapability() {
    return problems.unavailable() > 0 || isRolledBack();
  }

  /** Returns whether this replica runs a lower version of the state machine type than all replicas once ran. */
  private boolean isRolledBack() {
    return logic.settings().version() < host.version();
  }

  /**
   * Looks for a replica on which the failed request would succeed. Returns whether the request
   * should wait for the replicas' responses or for a new leader, instead of failing now.
   */
  public boolean seek(MachineFailure failure) {
    if (failure.requiredCapability == null) {
      return false;
    }
    PeerCapabilityPoller.Poll poll = polls.about(failure.requiredCapability);
    if (poll != null && poll.hasAnswer(PeerCapabilityPoller.WOULD_LEAD) && waitUntil == NEVER) {
      waitUntil = host.now() + HAND_OVER_NANOS;
      host.warn(
          "hands the leadership to a replica that can run a request which fails here: "
              + failure.getMessage());
    }
    return poll == null || isWorthWaiting(poll);
  }

  /**
   * Returns whether a command must keep waiting for a poll or a new leader. Running it again in the
   * meantime would only reload its state machine repeatedly.
   */
  public boolean holds(MachineCall call) {
    return !polls.isEmpty()
        && polls.any(
            (capability, poll) ->
                capability.concerns(call) && !isMet(capability) && isWorthWaiting(poll));
  }

  /** Returns whether a request should keep waiting, because responses to the poll are outstanding or the handoff to a capable replica has not timed out. */
  private boolean isWorthWaiting(PeerCapabilityPoller.Poll poll) {
    if (poll.hasAnswer(PeerCapabilityPoller.WOULD_LEAD)) { return waitUntil != NEVER && host.now() < waitUntil; }
return poll.isOpen();
  }

  /**
   * Returns whether this replica has gained the capability in the meantime. For example, a
   * message's result becomes readable once the replying type starts on this node.
   */
  private boolean isMet(RequiredCapability capability) {
    if (capability.equals(EmptyStateHistory.ANY_NEW) || capability instanceof RequiredCapability.Call) { return has(capability); }
return capability instanceof RequiredCapability.State state && !problems.hasFault(state.id());
  }

  /** Repeats the polls once a second, and starts new ones if this replica runs an older version or has unavailable state machines. */
  public void timePassed() {
    if (host.now() < roundAt || !host.isCaughtUp()) {
      return;
    }
    roundAt = host.now() + ROUND_NANOS;
    boolean hasEnded = polls.repeat(this::isMet);
    foundNoBetterPeer =
        (foundNoBetterPeer || hasEnded) && mayLackCapability() && !polls.hasAblerPeer();
    if (!polls.hasAblerPeer()) { waitUntil = NEVER; }
    if (isRolledBack()) {
      polls.about(new RequiredCapability.Version(host.version()));
    }
    List<String> faults = problems.nextFaults(FAULTS_PER_ROUND);
    replayIfDue(faults);
    for (String id : faults) {
      // Load a passivated state machine first, since a newer snapshot may have repaired it.
      if (store.find(id) == null) {
        store.load(id, () -> askAbout(id));
      } else {
        askAbout(id);
      }
    }
  }

  /** Reloads state machines whose replay threw, with a backoff that grows unless some recover. */
  private void replayIfDue(List<String> faults) {
    if (problems.unavailable() < faultsAtReplay) {
      replays.reset();
      replayAt = 0;
    }
    if (!faults.isEmpty() && host.now() >= replayAt) {
      replayAt = host.now() + replays.next();
      faultsAtReplay = problems.unavailable();
      faults.forEach(store::evictIfThrown);
    }
  }

  /** Polls the other replicas about a state machine if it is in memory but this replica cannot compute its state. */
  private void askAbout(String id) {
    MachineState<?> tip = store.find(id);
    if (tip != null && tip.state() == null) {
      polls.about(store.missingCapability(id));
    }
  }

  /** Responds to another replica's poll about a capability. The response is null if this release cannot decode the request. */
  public void asked(ByteBuffer question, Consumer<@Nullable ByteBuffer> answer) {
    FieldReader in = new FieldReader(question);
    try {
      asked(in.number() != 0, RequiredCapability.read(in), answer);
    } catch (IllegalArgumentException unknown) {
      answer.accept(null);
    }
  }

  /** Tells another replica whether this replica has the capability, after loading the state machine if necessary. A leader also writes a snapshot if the other replica's state has diverged. */
  private void asked(boolean byLeader, RequiredCapability capability, Consumer<@Nullable ByteBuffer> answer) {
    if (capability instanceof RequiredCapability.State state && store.find(state.id()) == null) {
      if (!store.load(state.id(), () -> asked(byLeader, capability, answer))) {
        answer.accept(null);
      }
      return;
    }
    boolean has = has(capability);
    if (has && repair != null
        && capability instanceof RequiredCapability.State state
        && state.hasDiverged()) {
      repair.accept(state.id());
    } else if (!has && byLeader && !leads()) {
      // Start a poll here too, or leadership might move to this equally incapable replica first.
      polls.about(capability);
    }
    byte able = polls.hasAblerPeer() ? PeerCapabilityPoller.HAS : PeerCapabilityPoller.WOULD_LEAD;
    answer.accept(ByteBuffer.wrap(new byte[] {has ? able : PeerCapabilityPoller.LACKS}));
  }

  private boolean has(RequiredCapability capability) {
    if (capability instanceof RequiredCapability.Version required) {
      // Do not claim the version while a peer can read something that this replica cannot, because
      // that may be the reason for the rollback.
      return logic.settings().version() >= required.version() && !polls.hasAblerPeer();
    } else if (capability instanceof RequiredCapability.State state) {
      if (state.equals(EmptyStateHistory.ANY_NEW)) { return store.empty.knowsDeleted(); }
MachineState<?> machine = requireNonNull(store.find(state.id()), "the caller has loaded the state machine");
return machine.state() != null;
    } else if (capability instanceof RequiredCapability.Call call) {
      return MachineFailure.canRead(logic, call.message());
    } else if (capability instanceof RequiredCapability.Attempt attempt) {
      return MachineFailure.succeeds(() -> logic.callClassOf(attempt.request()));
    }
    throw new IllegalArgumentException("unexpected " + capability);
  }
}
