package io.tidemark.internal.quorum;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.quorum.leader.QuorumLeader;
import static io.tidemark.internal.quorum.RoleTransitions.NO_NODE;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterChange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * Implements one node's part of the Raft protocol that replicates the metadata log and elects the
 * active controller (KIP-595, KIP-853, KIP-996). The node is either a voter or an observer, which
 * only copies the log. {@link QuorumState} lists its roles.
 *
 * <p>The metadata log is replicated like a partition: followers fetch from the leader, and use leader
 * epochs to truncate where their logs diverge. But no controller can appoint this log's leader or
 * manage its in-sync replicas. The voters therefore elect the leader themselves, and a record is
 * committed once a majority of them has flushed it.
 *
 * <p>This class converts inputs to effects and performs no I/O, so the same code runs in an actor
 * and in the deterministic simulator. Start with {@link #on}, which passes each input to the {@link
 * QuorumLeader}, the {@link QuorumFollower} or the {@link ElectionMessageHandler}, and then tells
 * the node what has changed.
 *
 * <p>Invariant: while election state (epoch, leader, vote or voters) is being written to disk,
 * other inputs are queued in order, so that the member never acts on state that a crash could
 * erase. The exceptions do not depend on that state: if the disk hangs, the member keeps reading
 * committed metadata from the leader ({@link FallbackMetadataFetcher}), and redirects other
 * members' fetches to that leader.
 */
public final class QuorumCore {
  /** The maximum number of queued inputs. Further inputs are dropped, like lost messages. */
  private static final int MAX_WAITING = 10_000;

  /** The delay before a failed log is recovered while the quorum may need this member's vote. */
  private static final long RECOVER_NANOS = MILLISECONDS.toNanos(500);

  /** The delay before a failed log is recovered while the other members have a leader. */
  private static final long RECOVER_LATER_NANOS = SECONDS.toNanos(2);

  private static final long NOT_FAILED = -1;
  private static final String NOT_LEADER = "this member does not lead the quorum";

  private final QuorumMember me;
  private final RoleTransitions roles;
  private final ElectionMessageHandler elections;
  private final QuorumTimeoutHandler timeouts;
  private final SnapshotScheduler snapshots;
  private final MemberAddresses addresses;
  private final FallbackMetadataFetcher fallbackFetcher;
  private final RaftInvariants invariants;

  /** The inputs that wait until the log is recovered and the election state is durable. */
  private final Deque<QuorumInput> waiting = new ArrayDeque<>();

  /** When the log failed, or {@link #NOT_FAILED} while it works or is being recovered. */
  private long failedAt = NOT_FAILED;

  // What the node was last told, so that only changes are published.
  private boolean wasLeader;
  private int reportedLeader = NO_NODE;
  private int reportedEpoch = -1;
  private @Nullable String reportedAddress;
  private long reportedHighWatermark;

  public QuorumCore(QuorumMember me, QuorumSettings settings) {
    this.me = me;
    this.roles = new RoleTransitions(me, settings);
    this.elections = new ElectionMessageHandler(me, settings, roles);
    this.timeouts = new QuorumTimeoutHandler(me, settings, roles);
    this.snapshots = new SnapshotScheduler(settings.snapshotIntervalBytes(), roles);
    this.addresses = new MemberAddresses(roles::voters);
    this.fallbackFetcher = new FallbackMetadataFetcher(me.self(), settings, roles);
    this.invariants = new RaftInvariants(me, roles);
  }

  /**
   * Handles one input, and returns the effects that the caller must execute in order.
   *
   * @param nowNanos the time on a monotonic clock, which must not be negative
   * @param entropy a new random number for each call, which randomizes the election timeouts
   */
  public List<QuorumEffect> on(QuorumInput input, long nowNanos, long entropy) {
    if (roles.state() == QuorumState.STOPPED) {
      return List.of();
    }
    QuorumStep step = new QuorumStep(nowNanos, entropy);
    handleOrEnqueue(input, step);
    processWaiting(step);

    QuorumLeader leader = roles.leaderRole();
    if (leader != null) {
      leader.maybeCompleteVoterChange(step);
      maybeResign(leader, step);
    }
    workAroundDiskProblems(step);

    publishLeader(step);
    publishChanges(step);
    return step.effects();
  }

  /**
   * Handles the results of disk operations and of fallback fetches at once, and queues the other
   * inputs. A disk result must bypass the queue, because it is what the queue is waiting for.
   */
  private void handleOrEnqueue(QuorumInput input, QuorumStep step) {
    if (input instanceof QuorumInput.LogRecovered recovered) {
      roles.recovered(recovered.log(), step);
      invariants.checkInput(input, step.effects(), /* firstEffect= */ 0);
    } else if (input instanceof QuorumInput.LogPersisted persisted) {
      persisted(persisted.log(), step);
      invariants.checkInput(input, step.effects(), /* firstEffect= */ 0);
    } else if (input instanceof QuorumInput.LogFailed) {
      roles.fail(step);
      failedAt = step.now();
    } else if (input instanceof QuorumInput.Answered received
        && FallbackMetadataFetcher.isOwn(received.requestId())) {
      fallbackFetcher.answered(received.requestId(), received.response(), step);
    } else if (input instanceof QuorumInput.TimePassed && !isListening()) {
      // Drop the tick, so that ticks cannot fill the queue while the disk hangs. An expired
      // deadline causes a new tick as soon as inputs are processed again.
    } else {
      waiting.add(input);
    }
  }

  /** Processes the queued inputs in order, until one of them has to wait for the disk. */
  private void processWaiting(QuorumStep step) {
    while (isListening() && !waiting.isEmpty()) {
      QuorumInput input = waiting.remove();
      int firstEffect = step.effects().size();
      process(input, step);
      invariants.checkInput(input, step.effects(), firstEffect);
      stopOnFatalError(step);
    }
    if (roles.state() == QuorumState.STOPPED) {
      waiting.clear();
    }
    while (waiting.size() > MAX_WAITING) {
      waiting.removeLast();
    }
  }

  /** Returns whether this member is running, its log works, and its election state is durable. */
  private boolean isListening() {
    return !roles.voteStore.isPending()
        && roles.state() != QuorumState.STOPPED
        && roles.state() != QuorumState.FAILED;
  }

  private void process(QuorumInput input, QuorumStep step) {
    if (input instanceof QuorumInput.AppendRequested append) {
      handleAppend(append, step);
    } else if (input instanceof QuorumInput.Asked received) {
      asked(received.token(), received.request(), step);
    } else if (input instanceof QuorumInput.Answered received) {
      answered(received.requestId(), received.response(), step);
    } else if (input instanceof QuorumInput.SnapshotMade snapshot) {
      snapshots.made(snapshot, step);
    } else {
      processElectionInput(input, step);
    }
  }

  /** Processes the inputs that start, decide or announce an election, and passes the others on. */
  private void processElectionInput(QuorumInput input, QuorumStep step) {
    if (input instanceof QuorumInput.TimePassed) {
      timeouts.timePassed(step);
    } else if (input instanceof QuorumInput.Suspected suspected) {
      elections.suspected(suspected.voterId(), step);
    } else if (input instanceof QuorumInput.VoteArrived vote) {
      elections.voteArrived(vote.token(), vote.request(), step);
    } else if (input instanceof QuorumInput.VoteAnswered vote) {
      elections.voteAnswered(vote.response(), step);
    } else if (input instanceof QuorumInput.BeginArrived begin) {
      elections.beginArrived(begin.message(), step);
    } else if (input instanceof QuorumInput.EndArrived end) {
      elections.endArrived(end.message(), step);
    } else if (input instanceof QuorumInput.ResignRequested) {
      timeouts.retire(step);
    } else if (input instanceof QuorumInput.DiskHangs hangs) {
      handleHangingDisk(hangs.brokerId(), step);
    } else {
      processMembershipInput(input, step);
    }
  }

  /** Processes the inputs by which members find each other, form a quorum and change its voters. */
  private void processMembershipInput(QuorumInput input, QuorumStep step) {
    if (input instanceof QuorumInput.HelloArrived hello) {
      helloArrived(hello.token(), hello.request(), step);
    } else if (input instanceof QuorumInput.HelloAnswered hello) {
      helloAnswered(hello.response(), step);
    } else if (input instanceof QuorumInput.Moved moved) {
      addresses.advertisedBy(moved.id(), moved.directory(), moved.address());
    } else if (input instanceof QuorumInput.Claimed cluster) {
      timeouts.claimedBy(cluster.address());
    } else if (input instanceof QuorumInput.CreateRequested) {
      timeouts.createQuorum(step);
    } else if (input instanceof QuorumInput.VoterChangeRequested request) {
      voterChangeRequested(request.token(), request.change(), step);
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
  }

  // Replicating the metadata log

  /** Appends the controller's records, if this member still leads the epoch that they are for. */
  private void handleAppend(QuorumInput.AppendRequested append, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    // Records of an earlier epoch are based on metadata that another controller may have changed.
    if (leader != null && leader.epoch() == append.epoch()) {
      leader.append(append.batches(), step);
    }
  }

  /**
   * Passes a request for the metadata log, usually a fetch, to the leader role. A member that does
   * not lead rejects the request and names the leader, so that the sender can retry there.
   */
  private void asked(long token, ReplicaRequest<?> request, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader != null) {
      leader.asked(token, request, step);
      return;
    }
    ErrorCode error = checkAsNonLeader(request.partition(), request.leaderEpoch());
    step.answer(token, request.refused(error, new CurrentLeader(leaderId(), epoch()), NOT_LEADER));
  }

  /**
   * Returns the error with which a member that does not lead rejects a request. A mismatch of epochs
   * takes priority, because it tells the sender which side is out of date (part 1 of
   * docs/internals/protocol.md).
   */
  private ErrorCode checkAsNonLeader(PartitionId partition, int requestEpoch) {
    if (!partition.equals(PartitionId.METADATA)) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    // A negative epoch means that the sender does not want its epoch checked.
    if (requestEpoch >= 0 && requestEpoch < epoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (requestEpoch > epoch()) {
      return ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Passes the leader's response to the follower role, or drops it if that role has ended. */
  private void answered(long requestId, ReplicaResponse response, QuorumStep step) {
    if (response instanceof FetchResponse fetched) {
      fetchAnswered(requestId, fetched, step);
    } else if (response instanceof FetchSnapshotResponse snapshotPart) {
      fetchSnapshotAnswered(requestId, snapshotPart, step);
    } else if (response instanceof OffsetsForLeaderEpochResponse epochEnd) {
      QuorumFollower follower = roles.followerRole();
      if (follower != null) {
        follower.offsetsForLeaderEpochAnswered(requestId, epochEnd, step);
      }
    } else {
      throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  private void fetchAnswered(long requestId, FetchResponse response, QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    if (follower == null || !follower.awaitsFetch(requestId)) {
      return;
    }
    if (handleNewerEpoch(response.currentLeader(), step)) {
      return;
    }
    follower.fetchAnswered(requestId, response, step);
    if (follower.trustsLeader()) {
      // The leader is alive, so an earlier timeout must not be logged as the next election's cause.
      roles.reasons.leaderFound();
    }
    if (response.error() == ErrorCode.FENCED_LEADER_EPOCH && !roles.mayBeElected()) {
      // The old leader does not know its successor yet. Fetching has stopped, and a new leader
      // announces itself only to voters, so this observer must time out now and search for it.
      follower.resetFetchTimeout(step.now());
    }
  }

  private void fetchSnapshotAnswered(
      long requestId, FetchSnapshotResponse response, QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    if (follower == null || !follower.awaitsSnapshot(requestId)) {
      return;
    }
    if (handleNewerEpoch(response.currentLeader(), step)) {
      return;
    }
    follower.snapshotAnswered(response, step);
  }

  /**
   * Adopts the epoch that a response names if it is newer than this member's, which ends the current
   * follower role. Returns whether the rest of the response must be ignored.
   */
  private boolean handleNewerEpoch(CurrentLeader current, QuorumStep step) {
    if (current.leaderEpoch() <= epoch()) {
      return false;
    }
    if (!roles.isReachable(current.leaderEpoch(), step)) {
      // The response is corrupt. If the follower saw it, it would wait forever for that epoch.
      return true;
    }
    return elections.observeEpoch(current.leaderEpoch(), current.leaderId(), step);
  }

  /** Continues the change of role, the leader or the follower that was waiting for a write. */
  private void persisted(LogState log, QuorumStep step) {
    // The write may have appended or truncated a record that changes the voters.
    roles.votersAreIn(log, step);
    LogEvent event = roles.voteStore.persisted(log, step);
    if (event == null) {
      // The write was issued before the current role began, so that role must not see it.
      return;
    }
    QuorumLeader leader = roles.leaderRole();
    QuorumFollower follower = roles.followerRole();
    if (leader != null) {
      leader.persisted(event, step);
    } else if (follower != null) {
      follower.persisted(event, step);
    }
  }

  /** Stops this member permanently if following the leader would discard committed records. */
  private void stopOnFatalError(QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    String fatalError = follower == null ? null : follower.broken();
    if (fatalError != null) {
      step.add(new QuorumEffect.Fatal(fatalError));
      roles.stop(step);
    }
  }

  // Resigning as the leader

  /** Resigns if this leader has been removed from the voters, or if its disk delays commits. */
  private void maybeResign(QuorumLeader leader, QuorumStep step) {
    if (leader.isRemoved()) {
      roles.resign(ResignationCause.REMOVED_AS_VOTER, step);
    } else if (leader.isHeldUpByDisk(step.now())) {
      roles.resignForDisk("holds up records that the other voters have flushed", step);
    }
  }

  /** Resigns if the hanging disk is this leader's, and the other voters can elect a successor. */
  private void handleHangingDisk(int brokerId, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (brokerId == me.self() && leader != null && leader.canBeReplaced(step.now())) {
      roles.resignForDisk("hangs", step);
    }
  }

  // Finding and changing the voters

  /** Responds to a Hello request, with which another member asks for the voters and the leader. */
  private void helloArrived(long token, HelloRequest request, QuorumStep step) {
    addresses.advertisedBy(request.id(), request.directoryId(), request.address());
    if (request.invites()) {
      timeouts.invitedBy(request.address());
    }
    // A new quorum forms only if all voters report that they have never been in one. Otherwise
    // nodes that have lost their disks could start a second cluster beside the existing one.
    boolean canFormNewQuorum =
        me.bootstrap() == Bootstrap.TOGETHER
            && voters().isEmpty()
            && roles.voteStore.vote().equals(QuorumVote.NONE);
    HelloResponse response =
        new HelloResponse(
            me.self(), me.directoryId(), me.address(), canFormNewQuorum, addresses.ofVoters(), leaderId(), epoch());
    step.add(new QuorumEffect.AnswerHello(token, response));
  }

  /**
   * Learns from another member who the voters are if this member does not know that yet, and
   * otherwise who leads.
   */
  private void helloAnswered(HelloResponse response, QuorumStep step) {
    if (!timeouts.helloAnswered()) {
      return;
    }
    addresses.advertisedBy(response.id(), response.directoryId(), response.address());
    response.voters().forEach(addresses::learnFromPeer);
    QuorumBootstrap bootstrap = roles.bootstrap();
    if (bootstrap != null) {
      List<Voter> initialVoters = bootstrap.answered(response);
      roles.form(initialVoters, step);
    } else {
      elections.observeEpoch(response.epoch(), response.leaderId(), step);
      elections.endOlderEpoch(response, step);
    }
  }

  private void voterChangeRequested(long token, VoterChange change, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader == null) {
      step.add(
          new QuorumEffect.AnswerVoterChange(
              token,
              ErrorCode.NOT_CONTROLLER,
              "this member does not lead the quorum, so it changed nothing; ask its leader"));
      return;
    }
    leader.changeVoters(token, change, step);
    // The new voters apply before their record is committed, because their majority commits it.
    roles.votersAreIn(roles.log(), step);
  }

  // Working around a hanging or failed disk

  /**
   * Keeps metadata flowing while the local log cannot be written, and requests the recovery of a
   * failed log when that is due. This has no effect while the disk is healthy.
   */
  private void workAroundDiskProblems(QuorumStep step) {
    fallbackFetcher.step(reportedLeader, reportedEpoch, step);
    if (!isListening() && fallbackFetcher.leader() != NO_NODE) {
      referToLeader(step);
    }
    if (step.now() >= recoverAt()) {
      failedAt = NOT_FAILED;
      step.add(new QuorumEffect.RecoverLog());
    }
  }

  /**
   * Redirects the requests that are waiting for this member's disk to the current leader. Observers
   * learn of an election from the old leader, and its hanging disk must not delay that. The
   * redirect is safe because it depends on no election state that must be durable.
   */
  private void referToLeader(QuorumStep step) {
    CurrentLeader leader = new CurrentLeader(fallbackFetcher.leader(), fallbackFetcher.epoch());
    for (Iterator<QuorumInput> inputs = waiting.iterator(); inputs.hasNext(); ) {
      if (inputs.next() instanceof QuorumInput.Asked received) {
        inputs.remove();
        step.answer(
            received.token(),
            received.request().refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, leader, NOT_LEADER));
      }
    }
  }

  /** Returns when to recover the failed log, or {@code NEVER} if no recovery has to be started. */
  private long recoverAt() {
    if (failedAt == NOT_FAILED) {
      return NEVER;
    }
    boolean othersHaveLeader = fallbackFetcher.leader() != NO_NODE;
    return failedAt + (othersHaveLeader ? RECOVER_LATER_NANOS : RECOVER_NANOS);
  }

  // Telling the node what has changed

  /**
   * Tells the node who leads the quorum. The fallback fetcher's view is used when a disk problem
   * has left this member's own view out of date.
   */
  private void publishLeader(QuorumStep step) {
    boolean isOwnViewStale =
        !isListening() || leaderId() == NO_NODE || fallbackFetcher.epoch() > epoch();
    if (fallbackFetcher.leader() != NO_NODE && isOwnViewStale) {
      publishLeader(fallbackFetcher.leader(), fallbackFetcher.epoch(), step);
    } else if (!roles.voteStore.isPending()) {
      publishLeader(leaderId(), epoch(), step);
    }
  }

  private void publishLeader(int leaderId, int epoch, QuorumStep step) {
    String address = addressOf(leaderId);
    if (leaderId == reportedLeader && epoch == reportedEpoch && Objects.equals(address, reportedAddress)) {
      return;
    }
    reportedLeader = leaderId;
    reportedEpoch = epoch;
    reportedAddress = address;
    if (leaderId != NO_NODE && address == null) {
      // This leader became a voter in a record that this log does not have yet. Other members
      // know its address.
      timeouts.sendHello(/* blank= */ false, step);
    }
    step.add(new QuorumEffect.LeaderKnown(leaderId, epoch));
  }

  /**
   * Tells the node which metadata is newly committed, whether a snapshot is due, and whether the node
   * has become the active controller.
   */
  private void publishChanges(QuorumStep step) {
    if (roles.voteStore.isPending() || roles.state() == QuorumState.FAILED) {
      return;
    }
    LogState log = roles.log();
    // The snapshot comes first, because the records that it replaces may have been deleted.
    if (log.snapshot().endOffset() > reportedHighWatermark) {
      reportedHighWatermark = log.snapshot().endOffset();
      step.add(new QuorumEffect.SnapshotLoaded(log.snapshot()));
    }
    if (roles.highWatermark() > reportedHighWatermark) {
      reportedHighWatermark = roles.highWatermark();
      step.add(new QuorumEffect.HighWatermarkMoved(reportedHighWatermark));
    }
    snapshots.askWhenDue(step);
    if (isLeader() && !wasLeader) {
      QuorumLeader leader = roles.requireLeaderRole();
      step.add(new QuorumEffect.BecameLeader(leader.epoch(), leader.endOffset(), roles.reasons.won()));
    }
    wasLeader = isLeader();
  }

  // Notifications and queries that return no effects

  /**
   * Records that the node has applied the committed metadata below this offset. If the local log
   * hangs or fails, this member fetches the following records straight from the leader.
   */
  public void applied(long endOffset) {
    fallbackFetcher.applied(endOffset);
  }

  /**
   * Extends the fetch timeouts by a time in which this process could not run, for example because
   * of a CPU limit or a garbage collection. The other members' messages are still waiting to be
   * read, so the pause must not count as their silence. This is safe, because the quorum's timeouts
   * affect only its availability.
   */
  public void paused(long pauseNanos) {
    QuorumLeader leader = roles.leaderRole();
    QuorumFollower follower = roles.followerRole();
    if (leader != null) {
      leader.paused(pauseNanos);
    } else if (follower != null) {
      follower.paused(pauseNanos);
    }
  }

  /** Returns the monotonic time at which the caller must send {@link QuorumInput.TimePassed}. */
  public long nextDeadline(long nowNanos) {
    if (roles.state() == QuorumState.STOPPED) {
      return NEVER;
    }
    long fallbackDeadlineNanos = Math.min(fallbackFetcher.nextDeadline(), recoverAt());
    if (!isListening()) {
      // The role's timeouts cannot be handled now, so an expired one would make the caller spin.
      return fallbackDeadlineNanos;
    }
    return Math.min(fallbackDeadlineNanos, timeouts.nextDeadline(nowNanos));
  }

  /**
   * Returns whether too many inputs are waiting for the disk. A further request would be dropped
   * without a response, so the caller must not remember its sender.
   */
  public boolean dropsInputs() {
    return waiting.size() >= MAX_WAITING;
  }

  /**
   * Returns whether this member leads and has committed a record of its own epoch. Winning the
   * election is not enough, because until then the high watermark may be below records that earlier
   * leaders have committed (Raft §8).
   */
  public boolean isLeader() {
    QuorumLeader leader = roles.leaderRole();
    return leader != null && leader.isUsable();
  }

  /** Returns the leader's broker ID, or −1 if this member knows no leader. */
  public int leaderId() {
    return roles.leaderId();
  }

  public int epoch() {
    return roles.epoch();
  }

  public long highWatermark() {
    return roles.highWatermark();
  }

  /** Returns the durable state of the metadata log, or null until the log is recovered. */
  public @Nullable LogState log() {
    return roles.voteStore.isRecovered() ? roles.log() : null;
  }

  /** Returns the voters, or an empty list until this member knows that the quorum has formed. */
  public List<Voter> voters() {
    return roles.voters().list();
  }

  /**
   * Returns the address that a member has last advertised, or else its address in the voter set.
   * Returns null if neither is known.
   */
  public @Nullable String addressOf(int brokerId) {
    return addresses.of(brokerId);
  }

  /** Describes how far each member has replicated. Call this only if {@link #isLeader} is true. */
  public QuorumDescription describe(long nowNanos) {
    return roles.requireLeaderRole().describe(nowNanos);
  }
}
