package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.RoleTransitions.NO_NODE;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.quorum.leader.QuorumLeader;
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
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Implements one node's part of the Raft protocol that replicates the metadata log and elects the
 * active controller (KIP-595, KIP-853, KIP-996). The node is either a voter or an observer, which
 * only copies the log. {@link QuorumState} lists its roles.
 *
 * <p>The metadata log is replicated like a partition: followers fetch from the leader, and use
 * leader epochs to truncate where their logs diverge. But no controller can appoint this log's
 * leader or manage its in-sync replicas. The voters therefore elect the leader themselves, and a
 * record is committed once a majority of them has flushed it.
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
  private static final int MAX_QUEUED_INPUTS = 10_000;

  /** The delay before a failed log is recovered while the quorum may need this member's vote. */
  private static final long URGENT_RECOVERY_DELAY_NANOS = MILLISECONDS.toNanos(500);

  /** The delay before a failed log is recovered while the other members have a leader. */
  private static final long RECOVERY_DELAY_NANOS = SECONDS.toNanos(2);

  private static final long NOT_FAILED = -1;
  private static final String NOT_LEADER = "this member does not lead the quorum";

  private final QuorumMember member;
  private final RoleTransitions roles;
  private final ElectionMessageHandler elections;
  private final QuorumTimeoutHandler timeouts;
  private final SnapshotScheduler snapshots;
  private final MemberAddresses addresses;
  private final FallbackMetadataFetcher fallbackFetcher;
  private final RaftInvariants invariants;

  /** The inputs that wait until the log is recovered and the election state is durable. */
  private final Deque<QuorumInput.Deferrable> queuedInputs = new ArrayDeque<>();

  /** When the log failed, or {@link #NOT_FAILED} while it works or is being recovered. */
  private long logFailedAtNanos = NOT_FAILED;

  // What the node was last told, so that only changes are published.
  private boolean wasLeader;
  private int publishedLeaderId = NO_NODE;
  private int publishedEpoch = -1;
  private @Nullable String publishedAddress;
  private long publishedHighWatermark;

  public QuorumCore(QuorumMember member, QuorumSettings settings) {
    this.member = member;
    this.roles = new RoleTransitions(member, settings);
    this.elections = new ElectionMessageHandler(member, settings, roles);
    this.timeouts = new QuorumTimeoutHandler(member, settings, roles);
    this.snapshots = new SnapshotScheduler(settings.snapshotIntervalBytes(), roles);
    this.addresses = new MemberAddresses(roles::voters);
    this.fallbackFetcher = new FallbackMetadataFetcher(member.brokerId(), settings, roles);
    this.invariants = new RaftInvariants(member, roles);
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
    processQueuedInputs(step);

    QuorumLeader leader = roles.leaderRole();
    if (leader != null) {
      leader.maybeCompleteVoterChange(step);
      maybeResign(leader, step);
    }
    workAroundDiskProblems(step);

    publishLeader(step);
    publishProgress(step);
    return step.effects();
  }

  /**
   * Handles the results of disk operations and of fallback fetches at once, and queues the other
   * inputs. A disk result must bypass the queue, because it is what the queue is waiting for.
   */
  private void handleOrEnqueue(QuorumInput input, QuorumStep step) {
    switch (input) {
      case QuorumInput.DiskResult result -> handleDiskResult(result, step);
      case QuorumInput.ResponseReceived received
          when FallbackMetadataFetcher.ownsRequestId(received.requestId()) ->
          fallbackFetcher.handleResponse(received.requestId(), received.response(), step);
      case QuorumInput.TimePassed _ when !canProcessInputs() -> {
        // Drop the tick, so that ticks cannot fill the queue while the disk hangs. An expired
        // deadline causes a new tick as soon as inputs are processed again.
      }
      case QuorumInput.Deferrable deferrable -> queuedInputs.add(deferrable);
    }
  }

  private void handleDiskResult(QuorumInput.DiskResult result, QuorumStep step) {
    switch (result) {
      case QuorumInput.LogRecovered recovered -> {
        roles.handleLogRecovered(recovered.log(), step);
        invariants.checkInput(result, step.effects(), /* firstEffect= */ 0);
      }
      case QuorumInput.LogPersisted persisted -> {
        handlePersisted(persisted.log(), step);
        invariants.checkInput(result, step.effects(), /* firstEffect= */ 0);
      }
      case QuorumInput.LogFailed _ -> {
        roles.handleLogFailure(step);
        logFailedAtNanos = step.now();
      }
    }
  }

  /** Processes the queued inputs in order, until one of them has to wait for the disk. */
  private void processQueuedInputs(QuorumStep step) {
    while (canProcessInputs() && !queuedInputs.isEmpty()) {
      QuorumInput.Deferrable input = queuedInputs.remove();
      int firstEffect = step.effects().size();
      process(input, step);
      invariants.checkInput(input, step.effects(), firstEffect);
      stopOnFatalError(step);
    }
    if (roles.state() == QuorumState.STOPPED) {
      queuedInputs.clear();
    }
    while (queuedInputs.size() > MAX_QUEUED_INPUTS) {
      queuedInputs.removeLast();
    }
  }

  /** Returns whether this member is running, its log works, and its election state is durable. */
  private boolean canProcessInputs() {
    return !roles.voteStore.isPending()
        && roles.state() != QuorumState.STOPPED
        && roles.state() != QuorumState.FAILED;
  }

  private void process(QuorumInput.Deferrable input, QuorumStep step) {
    switch (input) {
      // Replicating the metadata log
      case QuorumInput.AppendRequested append -> handleAppend(append, step);
      case QuorumInput.RequestReceived received ->
          handleRequest(received.token(), received.request(), step);
      case QuorumInput.ResponseReceived received ->
          handleResponse(received.requestId(), received.response(), step);
      case QuorumInput.SnapshotCreated snapshot -> snapshots.storeSnapshot(snapshot, step);
      case QuorumInput.LeadershipCheckRequested check -> handleLeadershipCheck(check, step);

      // Starting, deciding and announcing an election
      case QuorumInput.TimePassed _ -> timeouts.handleTimePassed(step);
      case QuorumInput.VoterSuspected suspected ->
          elections.handleVoterSuspected(suspected.voterId(), step);
      case QuorumInput.VoteRequestReceived vote ->
          elections.handleVoteRequest(vote.token(), vote.request(), step);
      case QuorumInput.VoteResponseReceived vote ->
          elections.handleVoteResponse(vote.response(), step);
      case QuorumInput.BeginEpochReceived begin ->
          elections.handleBeginQuorumEpoch(begin.message(), step);
      case QuorumInput.EndEpochReceived end -> elections.handleEndQuorumEpoch(end.message(), step);
      case QuorumInput.ResignRequested _ -> timeouts.prepareForShutdown(step);
      case QuorumInput.DiskHangs hangs -> handleHangingDisk(hangs.brokerId(), step);
      case QuorumInput.HeldOutsideOfCluster outside ->
          maybeHandOverTo(outside.runningMembers(), step);

      // Finding the other members, forming a quorum and changing its voters
      case QuorumInput.HelloRequestReceived hello ->
          handleHelloRequest(hello.token(), hello.request(), step);
      case QuorumInput.HelloResponseReceived hello -> handleHelloResponse(hello.response(), step);
      case QuorumInput.AddressChanged moved ->
          addresses.recordAdvertisedAddress(moved.id(), moved.directory(), moved.address());
      case QuorumInput.ExistingClusterFound cluster ->
          timeouts.handleExistingCluster(cluster.address());
      case QuorumInput.CreateRequested _ -> timeouts.createQuorum(step);
      case QuorumInput.VoterChangeRequested request ->
          handleVoterChange(request.token(), request.change(), step);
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

  private void handleLeadershipCheck(QuorumInput.LeadershipCheckRequested check, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader != null && leader.epoch() == check.epoch()) {
      leader.checkLeadership(check.token(), step);
    } else {
      step.add(new QuorumEffect.LeadershipChecked(check.token(), /* isConfirmed= */ false));
    }
  }

  /**
   * Returns whether the input confirms an epoch, but does not come from a voter's directory and so
   * must be dropped. A node with a voter's ID and a new disk has forgotten whether it has voted for
   * a newer leader.
   */
  public boolean isConfirmationByNonVoter(QuorumInput input, @Nullable UUID senderDirectory) {
    return input instanceof QuorumInput.ResponseReceived received
        && received.response() instanceof ConfirmEpochResponse confirmation
        && !roles.voters().contains(confirmation.replicaId(), senderDirectory);
  }

  /**
   * Passes a request for the metadata log, usually a fetch, to the leader role. A follower only
   * confirms its epoch. Otherwise a member that does not lead rejects the request and names the
   * leader, so that the sender can retry there.
   */
  private void handleRequest(long token, ReplicaRequest<?> request, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader != null) {
      leader.handleRequest(token, request, step);
      return;
    }
    var confirmCurrentEpoch = new ConfirmEpochRequest(PartitionId.METADATA, epoch());
    if (roles.followerRole() != null && request.equals(confirmCurrentEpoch)) {
      step.respond(token, new ConfirmEpochResponse(ErrorCode.NONE, member.brokerId(), epoch()));
      return;
    }
    ErrorCode error = nonLeaderError(request.partition(), request.leaderEpoch());
    step.respond(
        token, request.errorResponse(error, new CurrentLeader(leaderId(), epoch()), NOT_LEADER));
  }

  /**
   * Returns the error with which a member that does not lead rejects a request. A mismatch of
   * epochs takes priority, because it tells the sender which side is out of date (part 1 of
   * docs/internals/protocol.md).
   */
  private ErrorCode nonLeaderError(PartitionId partition, int requestEpoch) {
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

  /** Passes a response to the role that sent the request, or drops it if that role has ended. */
  private void handleResponse(long requestId, ReplicaResponse response, QuorumStep step) {
    switch (response) {
      case FetchResponse fetched -> handleFetchResponse(requestId, fetched, step);
      case FetchSnapshotResponse snapshotPart ->
          handleFetchSnapshotResponse(requestId, snapshotPart, step);
      case OffsetsForLeaderEpochResponse epochEnd -> {
        QuorumFollower follower = roles.followerRole();
        if (follower != null) {
          follower.handleOffsetsForLeaderEpochResponse(requestId, epochEnd, step);
        }
      }
      case ConfirmEpochResponse confirmation -> {
        QuorumLeader leader = roles.leaderRole();
        if (leader != null) {
          leader.handleConfirmEpochResponse(requestId, confirmation, step);
        }
      }
      // No member of the quorum sends the requests for these responses.
      case BackupResponse _,
          CompactResponse _,
          DeleteRecordsResponse _,
          DescribeProducersResponse _,
          FetchProducersResponse _,
          ListOffsetsResponse _,
          ProduceResponse _,
          PushHighWatermarkResponse _,
          ReadStreamResponse _,
          SessionResponse _,
          TransactionResponse _,
          WakeFollowerResponse _ ->
          throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  private void handleFetchResponse(long requestId, FetchResponse response, QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    if (follower == null || !follower.awaitsFetch(requestId)) {
      return;
    }
    if (maybeHandleNewerEpoch(response.currentLeader(), step)) {
      return;
    }
    follower.handleFetchResponse(requestId, response, step);
    if (follower.hasLiveLeader()) {
      // The leader is alive, so an earlier timeout must not be logged as the next election's cause.
      roles.electionReasons.recordLeaderFound();
    }
    if (response.error() == ErrorCode.FENCED_LEADER_EPOCH && !roles.mayBeElected()) {
      // The old leader does not know its successor yet. Fetching has stopped, and a new leader
      // announces itself only to voters, so this observer must time out now and search for it.
      follower.resetFetchTimeout(step.now());
    }
  }

  private void handleFetchSnapshotResponse(
      long requestId, FetchSnapshotResponse response, QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    if (follower == null || !follower.awaitsSnapshot(requestId)) {
      return;
    }
    if (maybeHandleNewerEpoch(response.currentLeader(), step)) {
      return;
    }
    follower.handleFetchSnapshotResponse(response, step);
  }

  /**
   * Adopts the epoch that a response names if it is newer than this member's, which ends the
   * current follower role. Returns whether the rest of the response must be ignored.
   */
  private boolean maybeHandleNewerEpoch(CurrentLeader current, QuorumStep step) {
    if (!roles.checkEpochPlausible(current.leaderEpoch(), step)) {
      // The response is corrupt. If the follower saw it, it would wait forever for that epoch.
      return true;
    }
    return elections.maybeAdoptEpoch(current.leaderEpoch(), current.leaderId(), step);
  }

  /** Continues the change of role, the leader or the follower that was waiting for a write. */
  private void handlePersisted(LogState log, QuorumStep step) {
    // The write may have appended or truncated a record that changes the voters.
    roles.refreshVoters(log, step);
    LogEvent event = roles.voteStore.handlePersisted(log, step);
    if (event == null) {
      // The write was issued before the current role began, so that role must not see it.
      return;
    }
    QuorumLeader leader = roles.leaderRole();
    QuorumFollower follower = roles.followerRole();
    if (leader != null) {
      leader.handlePersisted(event, step);
    } else if (follower != null) {
      follower.handlePersisted(event, step);
    }
  }

  /** Stops this member permanently if following the leader would discard committed records. */
  private void stopOnFatalError(QuorumStep step) {
    QuorumFollower follower = roles.followerRole();
    String fatalError = follower == null ? null : follower.fatalError();
    if (fatalError != null) {
      step.add(new QuorumEffect.Fatal(fatalError));
      roles.stop(step);
    }
  }

  // Resigning as the leader

  /** Resigns if this leader has been removed from the voters, or if its disk delays commits. */
  private void maybeResign(QuorumLeader leader, QuorumStep step) {
    if (leader.isRemovedFromVoters()) {
      roles.resign(ResignationCause.REMOVED_AS_VOTER, step);
    } else if (leader.isHeldUpByDisk(step.now())) {
      roles.resignForDisk("holds up records that the other voters have flushed", step);
    }
  }

  /** Resigns if the hanging disk is this leader's, and the other voters can elect a successor. */
  private void handleHangingDisk(int brokerId, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (brokerId == member.brokerId() && leader != null && leader.canBeReplaced(step.now())) {
      roles.resignForDisk("hangs", step);
    }
  }

  /** Resigns if one of these members of the Akka cluster can take over from this leader. */
  private void maybeHandOverTo(Set<Integer> members, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader != null && leader.hasSuccessorAmong(members, step.now())) {
      roles.resign(ResignationCause.OUTSIDE_OF_CLUSTER, step);
    }
  }

  // Finding and changing the voters

  /** Responds to a Hello request, with which another member asks for the voters and the leader. */
  private void handleHelloRequest(long token, HelloRequest request, QuorumStep step) {
    addresses.recordAdvertisedAddress(request.id(), request.directoryId(), request.address());
    if (request.invites()) {
      timeouts.recordInvitation(request.address());
    }
    // A new quorum forms only if all voters report that they have never been in one. Otherwise
    // nodes that have lost their disks could start a second cluster beside the existing one.
    boolean canFormNewQuorum =
        member.bootstrap() == Bootstrap.TOGETHER
            && voters().isEmpty()
            && roles.voteStore.vote().equals(QuorumVote.NONE);
    HelloResponse response =
        new HelloResponse(
            member.brokerId(),
            member.directoryId(),
            member.address(),
            canFormNewQuorum,
            addresses.votersWithCurrentAddresses(),
            leaderId(),
            epoch());
    step.add(new QuorumEffect.RespondToHello(token, response));
  }

  /**
   * Learns from another member who the voters are if this member does not know that yet, and
   * otherwise who leads.
   */
  private void handleHelloResponse(HelloResponse response, QuorumStep step) {
    if (!timeouts.acceptHelloResponse()) {
      return;
    }
    addresses.recordAdvertisedAddress(response.id(), response.directoryId(), response.address());
    response.voters().forEach(addresses::learnFromPeer);
    QuorumBootstrap bootstrap = roles.bootstrap();
    if (bootstrap != null) {
      List<Voter> initialVoters = bootstrap.handleHelloResponse(response);
      roles.maybeFormQuorum(initialVoters, step);
    } else {
      elections.maybeAdoptEpoch(response.epoch(), response.leaderId(), step);
      elections.maybeEndOlderEpoch(response, step);
    }
  }

  private void handleVoterChange(long token, VoterChange change, QuorumStep step) {
    QuorumLeader leader = roles.leaderRole();
    if (leader == null) {
      step.add(
          new QuorumEffect.RespondToVoterChange(
              token,
              ErrorCode.NOT_CONTROLLER,
              "this member does not lead the quorum, so it changed nothing; ask its leader"));
      return;
    }
    leader.changeVoters(token, change, step);
    // The new voters apply before their record is committed, because their majority commits it.
    roles.refreshVoters(roles.log(), step);
  }

  // Working around a hanging or failed disk

  /**
   * Keeps metadata flowing while the local log cannot be written, and requests the recovery of a
   * failed log when that is due. This has no effect while the disk is healthy.
   */
  private void workAroundDiskProblems(QuorumStep step) {
    fallbackFetcher.poll(publishedLeaderId, publishedEpoch, step);
    if (!canProcessInputs() && fallbackFetcher.leaderId() != NO_NODE) {
      redirectQueuedRequests(step);
    }
    if (step.now() >= logRecoveryDeadlineNanos()) {
      logFailedAtNanos = NOT_FAILED;
      step.add(new QuorumEffect.RecoverLog());
    }
  }

  /**
   * Redirects the requests that are waiting for this member's disk to the current leader. Observers
   * learn of an election from the old leader, and its hanging disk must not delay that. The
   * redirect is safe because it depends on no election state that must be durable.
   */
  private void redirectQueuedRequests(QuorumStep step) {
    CurrentLeader leader = new CurrentLeader(fallbackFetcher.leaderId(), fallbackFetcher.epoch());
    for (Iterator<QuorumInput.Deferrable> inputs = queuedInputs.iterator(); inputs.hasNext(); ) {
      if (inputs.next() instanceof QuorumInput.RequestReceived received) {
        inputs.remove();
        step.respond(
            received.token(),
            received.request().errorResponse(ErrorCode.NOT_LEADER_OR_FOLLOWER, leader, NOT_LEADER));
      }
    }
  }

  /** Returns when to recover the failed log, or {@code NEVER} if no recovery has to be started. */
  private long logRecoveryDeadlineNanos() {
    if (logFailedAtNanos == NOT_FAILED) {
      return NEVER;
    }
    boolean othersHaveLeader = fallbackFetcher.leaderId() != NO_NODE;
    return logFailedAtNanos
        + (othersHaveLeader ? RECOVERY_DELAY_NANOS : URGENT_RECOVERY_DELAY_NANOS);
  }

  // Telling the node what has changed

  /**
   * Tells the node who leads the quorum. The fallback fetcher's view is used when a disk problem
   * has left this member's own view out of date.
   */
  private void publishLeader(QuorumStep step) {
    boolean isOwnViewStale =
        !canProcessInputs() || leaderId() == NO_NODE || fallbackFetcher.epoch() > epoch();
    if (fallbackFetcher.leaderId() != NO_NODE && isOwnViewStale) {
      publishLeaderIfChanged(fallbackFetcher.leaderId(), fallbackFetcher.epoch(), step);
    } else if (!roles.voteStore.isPending()) {
      publishLeaderIfChanged(leaderId(), epoch(), step);
    }
  }

  private void publishLeaderIfChanged(int leaderId, int epoch, QuorumStep step) {
    String address = addressOf(leaderId);
    if (leaderId == publishedLeaderId
        && epoch == publishedEpoch
        && Objects.equals(address, publishedAddress)) {
      return;
    }
    publishedLeaderId = leaderId;
    publishedEpoch = epoch;
    publishedAddress = address;
    if (leaderId != NO_NODE && address == null) {
      // This leader became a voter in a record that this log does not have yet. Other members
      // know its address.
      timeouts.sendHello(/* blank= */ false, step);
    }
    step.add(new QuorumEffect.LeaderChanged(leaderId, epoch));
  }

  /**
   * Tells the node which metadata is newly committed, whether a snapshot is due, and whether the
   * node has become the active controller.
   */
  private void publishProgress(QuorumStep step) {
    if (roles.voteStore.isPending() || roles.state() == QuorumState.FAILED) {
      return;
    }
    LogState log = roles.log();
    // The snapshot comes first, because the records that it replaces may have been deleted.
    if (log.snapshot().endOffset() > publishedHighWatermark) {
      publishedHighWatermark = log.snapshot().endOffset();
      step.add(new QuorumEffect.SnapshotLoaded(log.snapshot()));
    }
    if (roles.highWatermark() > publishedHighWatermark) {
      publishedHighWatermark = roles.highWatermark();
      step.add(new QuorumEffect.HighWatermarkMoved(publishedHighWatermark));
    }
    snapshots.maybeRequestSnapshot(step);
    if (isLeader() && !wasLeader) {
      QuorumLeader leader = roles.requireLeaderRole();
      step.add(
          new QuorumEffect.BecameLeader(
              leader.epoch(), leader.endOffset(), roles.electionReasons.getAndClear()));
    }
    wasLeader = isLeader();
  }

  // Notifications and queries that return no effects

  /**
   * Records that the node has applied the committed metadata below this offset. If the local log
   * hangs or fails, this member fetches the following records straight from the leader.
   */
  public void recordAppliedOffset(long endOffset) {
    fallbackFetcher.recordAppliedOffset(endOffset);
  }

  /**
   * Extends the fetch timeouts by a time in which this process could not run, for example because
   * of a CPU limit or a garbage collection. The other members' messages are still waiting to be
   * read, so the pause must not count as their silence. This is safe, because the quorum's timeouts
   * affect only its availability.
   */
  public void handleProcessPause(long pauseNanos, long nowNanos) {
    QuorumLeader leader = roles.leaderRole();
    QuorumFollower follower = roles.followerRole();
    if (leader != null) {
      leader.handleProcessPause(pauseNanos, nowNanos);
    } else if (follower != null) {
      follower.handleProcessPause(pauseNanos);
    }
  }

  /** Returns the monotonic time at which the caller must send {@link QuorumInput.TimePassed}. */
  public long nextDeadline(long nowNanos) {
    if (roles.state() == QuorumState.STOPPED) {
      return NEVER;
    }
    long fallbackDeadlineNanos =
        Math.min(fallbackFetcher.nextDeadline(), logRecoveryDeadlineNanos());
    if (!canProcessInputs()) {
      // The role's timeouts cannot be handled now, so an expired one would make the caller spin.
      return fallbackDeadlineNanos;
    }
    return Math.min(fallbackDeadlineNanos, timeouts.nextDeadline(nowNanos));
  }

  /**
   * Returns whether too many inputs are waiting for the disk. A further request would be dropped
   * without a response, so the caller must not remember its sender.
   */
  public boolean isInputQueueFull() {
    return queuedInputs.size() >= MAX_QUEUED_INPUTS;
  }

  /**
   * Returns whether this member leads and has committed a record of its own epoch. Winning the
   * election is not enough, because until then the high watermark may be below records that earlier
   * leaders have committed (Raft §8).
   */
  public boolean isLeader() {
    QuorumLeader leader = roles.leaderRole();
    return leader != null && leader.hasCommittedInEpoch();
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
    return addresses.addressOf(brokerId);
  }

  /** Describes how far each member has replicated. Call this only if {@link #isLeader} is true. */
  public QuorumDescription describe(long nowNanos) {
    return roles.requireLeaderRole().describe(nowNanos);
  }
}
