package io.tidemark.client.internal.core.consumer;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.consumer.GroupMemberEffect.CommitFailed;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Committed;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.FindCoordinator;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Left;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Lost;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Rejected;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Revoke;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Send;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Start;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Implements a consumer's side of the group protocol: joining, heartbeats, offset commits and
 * leaving. It performs no I/O, and returns {@link GroupMemberEffect}s for the consumer's actor to
 * carry out.
 *
 * <p>To avoid duplicates in a rebalance, the member gives up a revoked partition only when the
 * application has committed the offsets of the records that it received, or {@code
 * tidemark.consumer.drain-timeout} has passed. If the coordinator no longer knows the member, the
 * member stops reading and joins again. A member whose offsets are committed by transactions fails
 * instead, because it could otherwise process a record twice.
 *
 * <p>A member that has nothing to give up lets the coordinator delay the response to a heartbeat
 * until the next heartbeat is due, or until the member's assignment changes. The member thus learns
 * of a rebalance at once.
 *
 * <p>Invariants: the member awaits at most one heartbeat and one offset commit. The member neither
 * reads nor commits a partition that it has reported as given up.
 */
public final class GroupMemberCore {

  private static final long MAX_REQUEST_TIMEOUT_NANOS = SECONDS.toNanos(2);
  private static final long BACKOFF_NANOS = MILLISECONDS.toNanos(100);
  private static final long COORDINATOR_LOOKUP_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  /**
   * How long the request to leave the group is retried. This outlasts the failover from a
   * coordinator whose disk hangs, which takes up to 6 s.
   */
  private static final long LEAVE_TIMEOUT_NANOS = SECONDS.toNanos(8);

  /** How long a commit that lacks the permission for a topic waits for a partition's revocation. */
  private static final long DENIED_COMMIT_TIMEOUT_NANOS = SECONDS.toNanos(2);

  /** How many times more often heartbeats are sent during a rebalance. */
  private static final int REBALANCE_HEARTBEAT_SPEEDUP = 5;

  /** The state of a partition that this member owns, from its assignment until its release. */
  private static final class Ownership {
    private boolean revoked;
    private long releaseDeadline = NEVER;

    /**
     * The position after the last emitted record; null while reading, or when no commit must be
     * awaited.
     */
    private @Nullable CommittedOffset finalPosition;

    private boolean stopped;
  }

  private final GroupMemberSettings settings;
  private final Map<PartitionId, Ownership> owned = new LinkedHashMap<>();
  private final PendingCommits commits = new PendingCommits();

  /** The subscribed topics. While a pattern has matched none, the member does not join. */
  private List<String> topics;

  private int coordinatorId = -1;
  private int coordinatorEpoch = -1;
  private long nextLookupAt;
  private int generation = Heartbeat.JOIN;
  private long assignmentVersion;
  private final RequestIdGenerator requestIds = new RequestIdGenerator(1);
  private final RetryState heartbeat = new RetryState(requestIds);
  private final RetryState commitRetry = new RetryState(requestIds);
  private final RetryState leaveRequest = new RetryState(requestIds);

  private long heartbeatSentAt;

  /** Until when the coordinator may delay its response to the outstanding heartbeat. */
  private long heartbeatWaitsUntil;

  /** Whether another heartbeat must follow as soon as the outstanding one has its response. */
  private boolean needsNextHeartbeatAtOnce;

  /** The last commit request that was sent, kept in order to resend it after a timeout. */
  private @Nullable CommitOffsets lastCommitRequest;

  private long commitSequence;

  /** The error of the last commit; empty after a success. */
  private String lastCommitError = "";

  /** Since when commits have lacked the permission for a topic. */
  private long commitsDeniedSince = NEVER;

  private boolean transactional;
  private boolean leaving;

  /**
   * The deadline of the current step of leaving: first for the last commits, and then for the leave
   * request.
   */
  private long leaveDeadline = NEVER;

  private boolean hasLeft;
  private long drainDeadline = NEVER;

  /** Since when a request has been waiting without any response from the coordinator. */
  private long awaitingResponseSince = NEVER;

  public GroupMemberCore(GroupMemberSettings settings) {
    this.settings = settings;
    this.topics = settings.topics();
  }

  /**
   * Creates a member whose offsets are committed by transactions. Such a member fails rather than
   * read a record twice, because the output of both reads could be committed (KIP-447).
   */
  public static GroupMemberCore transactional(GroupMemberSettings settings) {
    GroupMemberCore member = new GroupMemberCore(settings);
    member.transactional = true;
    return member;
  }

  /**
   * Returns a commit request without offsets, with which a transaction identifies this member to
   * the coordinator.
   */
  public CommitOffsets membership() {
    return new CommitOffsets(
        settings.groupId(), settings.memberId(), generation, assignmentVersion, 0, List.of());
  }

  /**
   * Records offsets that a transaction has committed, which may allow revoked partitions to be
   * released.
   */
  public List<GroupMemberEffect> handleTransactionCommitted(
      List<CommittedOffset> offsets, long now) {
    offsets.forEach(commits::recordTransactionCommit);
    return handleTimePassed(now);
  }

  /**
   * Returns the generation that the coordinator last reported, or 0 while the consumer is not a
   * member.
   */
  public int generation() {
    return generation;
  }

  /** Returns the partitions that are assigned to this member and are not being revoked. */
  public Set<PartitionId> activePartitions() {
    Set<PartitionId> active = new HashSet<>();
    owned.forEach(
        (partition, ownership) -> {
          if (!ownership.revoked) {
            active.add(partition);
          }
        });
    return active;
  }

  /**
   * Handles the result of a coordinator lookup. If the leader epoch has changed, the outstanding
   * requests are sent again to that coordinator.
   *
   * @param broker the leader of the group's partition in the internal topic, or −1 if it has none
   * @param leaderEpoch that partition's leader epoch
   */
  public List<GroupMemberEffect> handleCoordinatorFound(int broker, int leaderEpoch, long now) {
    List<GroupMemberEffect> effects = new ArrayList<>();
    if (leaderEpoch != coordinatorEpoch) {
      coordinatorId = broker;
      coordinatorEpoch = leaderEpoch;
      heartbeat.complete(now);
      if (commitRetry.isOpen()) {
        requeueCommit(effects);
      }
      commitRetry.retryAt(now);
      leaveRequest.retryAt(now);
    }
    return runDueActions(now, effects);
  }

  public List<GroupMemberEffect> handleTimePassed(long now) {
    return runDueActions(now, new ArrayList<>());
  }

  /**
   * Replaces the subscribed topics. An empty map changes nothing, because a coordinator accepts no
   * member without topics, and revokes the partitions of deleted topics by itself.
   */
  public List<GroupMemberEffect> subscribe(Map<String, UUID> topicIds, long now) {
    Set<UUID> ids = Set.copyOf(topicIds.values());
    commits.forgetAll(it -> !ids.contains(it.topicId()) && !owned.containsKey(it));
    List<String> newTopics = topicIds.keySet().stream().sorted().toList();
    if (!newTopics.isEmpty() && !newTopics.equals(topics)) {
      topics = newTopics;
      requestHeartbeat(now);
    }
    return handleTimePassed(now);
  }

  /** Returns the partitions that this member has not released yet. */
  public Set<PartitionId> ownedPartitions() {
    return Set.copyOf(owned.keySet());
  }

  /**
   * Registers a manually assigned partition, so that {@link #leave} also waits for its last commit.
   */
  public void assignManually(PartitionId partition) {
    owned.putIfAbsent(partition, new Ownership());
  }

  /**
   * Records that the consumer has stopped reading a revoked partition. The partition is released
   * when {@code finalPosition} has been committed, or after the drain timeout.
   *
   * @param finalPosition the position after the last emitted record; null when no commit must be
   *     awaited
   */
  public List<GroupMemberEffect> handlePartitionStopped(
      PartitionId partition, @Nullable CommittedOffset finalPosition, long now) {
    Ownership ownership = owned.get(partition);
    if (ownership != null) {
      ownership.stopped = true;
      ownership.finalPosition = finalPosition;
    }
    return runDueActions(now, new ArrayList<>());
  }

  /**
   * Queues offsets for the next commit request. Offsets of partitions that the member no longer
   * owns are dropped, because the new owners read those records again.
   *
   * @param token identifies the caller in the resulting {@link Committed} or {@link CommitFailed}
   */
  public List<GroupMemberEffect> commit(long token, List<CommittedOffset> offsets, long now) {
    List<GroupMemberEffect> effects = new ArrayList<>();
    List<CommittedOffset> ownedOffsets = new ArrayList<>();
    for (CommittedOffset offset : offsets) {
      if (settings.isStandalone() || owned.containsKey(offset.partition())) {
        ownedOffsets.add(offset);
      }
    }
    if (!commits.add(token, ownedOffsets, now + MILLISECONDS.toNanos(settings.commitTimeoutMs()))) {
      effects.add(new Committed(token));
    }
    return runDueActions(now, effects);
  }

  /**
   * Allows the partition's next commit to move backwards, for example because the group's offset
   * lies beyond the log's end.
   */
  public void forgetCommitted(PartitionId partition) {
    commits.forget(partition);
  }

  /**
   * Sets a deadline after which revoked partitions stop waiting for commits, even if their drain
   * timeout has not expired.
   */
  public void setDrainDeadline(long deadlineNanos) {
    drainDeadline = deadlineNanos;
  }

  /** Revokes all partitions and then leaves the group. */
  public List<GroupMemberEffect> leave(long now) {
    List<GroupMemberEffect> effects = new ArrayList<>();
    if (!leaving) {
      leaving = true;
      leaveDeadline = now + MILLISECONDS.toNanos(settings.drainTimeoutMs());
      owned.forEach((partition, ownership) -> revoke(partition, ownership, now, effects));
    }
    return runDueActions(now, effects);
  }

  private void revoke(
      PartitionId partition, Ownership ownership, long now, List<GroupMemberEffect> effects) {
    if (!ownership.revoked) {
      ownership.revoked = true;
      ownership.releaseDeadline = now + MILLISECONDS.toNanos(settings.drainTimeoutMs());
      effects.add(new Revoke(partition));
    }
  }

  /**
   * Handles the coordinator's response to a heartbeat, a commit or a leave request. The content of
   * a response to a superseded request is ignored.
   */
  public List<GroupMemberEffect> handleResponse(long requestId, GroupResponse response, long now) {
    List<GroupMemberEffect> effects = new ArrayList<>();
    if (hasLeft) {
      return effects;
    }
    awaitingResponseSince = NEVER;
    if (heartbeat.awaitsResponse(requestId)) {
      heartbeat.complete(now);
      handleHeartbeatResponse(response, now, effects);
    } else if (commitRetry.awaitsResponse(requestId)) {
      commitRetry.complete(commitRetry.nextSendAt());
      handleCommitResponse(response, now, effects);
    } else if (leaveRequest.awaitsResponse(requestId) && response.error().isRetriable()) {
      leaveRequest.retryAt(now + BACKOFF_NANOS);
    } else if (leaveRequest.awaitsResponse(requestId)) {
      completeLeave(effects);
    }
    return runDueActions(now, effects);
  }

  private void handleHeartbeatResponse(
      GroupResponse response, long now, List<GroupMemberEffect> effects) {
    if (response instanceof Assigned assigned) {
      if (assigned.generation() < generation) {
        // The response comes from an old coordinator that does not know about its successor yet.
        backOff(ErrorCode.NOT_COORDINATOR, now, effects);
        return;
      }
      boolean isStable = assigned.settled() && assigned.generation() == generation && !isRevoking();
      generation = assigned.generation();
      // Counting from the request spaces the heartbeats whether or not the coordinator has waited.
      int speedup = isStable ? 1 : REBALANCE_HEARTBEAT_SPEEDUP;
      long pauseNanos = MILLISECONDS.toNanos(settings.heartbeatWaitMs()) / speedup;
      heartbeat.retryAt(needsNextHeartbeatAtOnce ? now : heartbeatSentAt + pauseNanos);
      if (assigned.partitions() != null && assigned.version() > assignmentVersion) {
        assignmentVersion = assigned.version();
        applyAssignment(assigned.partitions(), now, effects);
      }
      return;
    }
    handleRejection((Failed) response, now, effects);
  }

  private boolean isRevoking() {
    return owned.values().stream().anyMatch(it -> it.revoked);
  }

  /**
   * Makes a heartbeat due now, in place of one that waits at the coordinator. If a response is
   * expected at any moment, the heartbeat follows that response.
   */
  private void requestHeartbeat(long now) {
    if (isHeartbeatResponseDue(now)) {
      needsNextHeartbeatAtOnce = true;
    } else {
      heartbeat.complete(now);
    }
  }

  private boolean isHeartbeatResponseDue(long now) {
    return heartbeat.isOpen() && now >= heartbeatWaitsUntil;
  }

  /**
   * Starts the newly assigned partitions, revokes those that the assignment no longer lists, and
   * schedules an immediate heartbeat to acknowledge the assignment.
   */
  private void applyAssignment(
      List<AssignedPartition> partitions, long now, List<GroupMemberEffect> effects) {
    Set<PartitionId> targetPartitions = new HashSet<>();
    for (AssignedPartition assigned : partitions) {
      targetPartitions.add(assigned.partition());
      if (!owned.containsKey(assigned.partition()) && !leaving) {
        owned.put(assigned.partition(), new Ownership());
        commits.setInitialOffset(
            new CommittedOffset(assigned.partition(), assigned.offset(), assigned.leaderEpoch()));
        effects.add(new Start(commits.withStartOffset(assigned)));
      }
    }
    owned.forEach(
        (partition, ownership) -> {
          if (!targetPartitions.contains(partition)) {
            revoke(partition, ownership, now, effects);
          }
        });
    heartbeat.retryAt(now);
  }

  /**
   * Handles a rejected heartbeat or commit. Depending on the error, the member joins the group
   * again, retries, or fails permanently.
   */
  private void handleRejection(Failed failure, long now, List<GroupMemberEffect> effects) {
    if (failure.error() == ErrorCode.UNKNOWN_MEMBER_ID && !transactional) {
      loseAllPartitions(effects);
    } else if (failure.error().isRetriable()) {
      backOff(failure.error(), now, effects);
    } else {
      failCommits(commits.discardAll(), failure, effects);
      loseAllPartitions(effects);
      effects.add(new Rejected(failure.error(), failure.message()));
      completeLeave(effects);
    }
  }

  /**
   * Delays the next heartbeat and commit after a retriable error, and looks up the coordinator if
   * it has moved.
   */
  private void backOff(ErrorCode error, long now, List<GroupMemberEffect> effects) {
    if (!heartbeat.isOpen()) {
      heartbeat.retryAt(now + BACKOFF_NANOS);
    }
    if (!commitRetry.isOpen()) {
      commitRetry.retryAt(now + BACKOFF_NANOS);
    }
    if (error == ErrorCode.NOT_COORDINATOR) {
      maybeFindCoordinator(now, effects);
    }
  }

  /** Stops reading all partitions immediately, because other members may already have them. */
  private void loseAllPartitions(List<GroupMemberEffect> effects) {
    owned.keySet().forEach(partition -> effects.add(new Lost(partition)));
    owned.clear();
    generation = Heartbeat.JOIN;
    assignmentVersion = 0;
    heartbeat.complete(0);
    requeueCommit(effects);
  }

  /**
   * Prepares to repeat the commit in progress, without partitions that the member no longer has.
   */
  private void requeueCommit(List<GroupMemberEffect> effects) {
    commitRetry.complete(commitRetry.nextSendAt());
    commits.requeueInFlight();
    dropUnownedOffsets(effects);
  }

  /**
   * Discards the pending offsets of partitions that the member no longer owns. If no queued offsets
   * remain, their callers are told of success.
   */
  private void dropUnownedOffsets(List<GroupMemberEffect> effects) {
    if (!settings.isStandalone()) {
      commits
          .drop(partition -> !owned.containsKey(partition))
          .forEach(token -> effects.add(new Committed(token)));
    }
  }

  private void handleCommitResponse(
      GroupResponse response, long now, List<GroupMemberEffect> effects) {
    lastCommitError = response instanceof Failed failure ? failure.message() : "";
    boolean isDenied = response.error() == ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    commitsDeniedSince = isDenied ? Math.min(commitsDeniedSince, now) : NEVER;
    if (response.error() == ErrorCode.NONE) {
      commitRetry.retryAt(now);
      commits.completeRequest().forEach(token -> effects.add(new Committed(token)));
      return;
    }
    requeueCommit(effects);
    if (response.error() == ErrorCode.ILLEGAL_GENERATION) {
      commitRetry.retryAt(now + BACKOFF_NANOS);
      requestHeartbeat(now);
    } else if (isDenied
        && !settings.isStandalone()
        && (isRevoking() || now - commitsDeniedSince < DENIED_COMMIT_TIMEOUT_NANOS)) {
      retryWithoutRevokedPartitions(now);
    } else if (response.error() == ErrorCode.UNKNOWN_MEMBER_ID && settings.isStandalone()) {
      failCommits(commits.discardAll(), (Failed) response, effects);
    } else {
      handleRejection((Failed) response, now, effects);
    }
  }

  /**
   * Retries a commit that may have been denied because of a deleted topic, for which no rule can
   * grant a permission. The coordinator revokes such a topic's partitions.
   */
  private void retryWithoutRevokedPartitions(long now) {
    for (Ownership ownership : owned.values()) {
      if (ownership.revoked) {
        ownership.releaseDeadline = now;
        commitsDeniedSince = NEVER;
      }
    }
    commitRetry.retryAt(now + BACKOFF_NANOS);
    requestHeartbeat(now);
  }

  private static void failCommits(
      List<Long> tokens, Failed failure, List<GroupMemberEffect> effects) {
    tokens.forEach(
        token -> effects.add(new CommitFailed(token, failure.error(), failure.message())));
  }

  /** Runs all actions that are due, in the order in which they depend on each other. */
  private List<GroupMemberEffect> runDueActions(long now, List<GroupMemberEffect> effects) {
    if (hasLeft) {
      return effects;
    }
    failCommits(
        commits.removeExpiredCallers(now),
        new Failed(
            ErrorCode.REQUEST_TIMED_OUT,
            "the group's coordinator did not accept the commit within %s ms: %s"
                .formatted(settings.commitTimeoutMs(), describeLastFailure())),
        effects);
    handleRequestTimeouts(now, effects);
    releaseDrainedPartitions(now, effects);
    if (coordinatorId < 0) {
      maybeFindCoordinator(now, effects);
    }
    maybeSendCommit(now, effects);
    maybeSendHeartbeat(now, effects);
    maybeSendLeave(now, effects);
    checkForNewCoordinator(now, effects);
    return effects;
  }

  /**
   * Looks up the coordinator again while a request awaits its response, because a crashed
   * coordinator is replaced long before the request times out.
   */
  private void checkForNewCoordinator(long now, List<GroupMemberEffect> effects) {
    boolean isAwaitingResponse =
        !hasLeft && (isHeartbeatResponseDue(now) || commitRetry.isOpen() || leaveRequest.isOpen());
    awaitingResponseSince = isAwaitingResponse ? Math.min(awaitingResponseSince, now) : NEVER;
    if (isAwaitingResponse && now - awaitingResponseSince >= COORDINATOR_LOOKUP_INTERVAL_NANOS) {
      maybeFindCoordinator(now, effects);
    }
  }

  private String describeLastFailure() {
    if (coordinatorId < 0) {
      return "no coordinator found; check that the brokers run and can be reached";
    }
    return lastCommitError.isEmpty()
        ? "broker %s does not answer".formatted(coordinatorId)
        : "broker %s answered: %s".formatted(coordinatorId, lastCommitError);
  }

  /**
   * Retries a commit that has timed out, and looks up the coordinator after a commit or heartbeat
   * has timed out.
   */
  private void handleRequestTimeouts(long now, List<GroupMemberEffect> effects) {
    boolean hasTimedOut = heartbeat.isRetryDue(now);
    if (commitRetry.isRetryDue(now)) {
      CommitOffsets request =
          requireNonNull(lastCommitRequest, "only a commit that was sent can time out");
      if (commits.areAllInFlight(request.offsets())) {
        effects.add(
            new Send(
                commitRetry.beginAttempt(now + requestTimeoutNanos()), coordinatorId, request));
      } else {
        requeueCommit(effects);
      }
      hasTimedOut = true;
    }
    if (hasTimedOut) {
      maybeFindCoordinator(now, effects);
    }
  }

  /**
   * Gives up the stopped partitions whose emitted records are committed, or whose drain timeout has
   * expired.
   */
  private void releaseDrainedPartitions(long now, List<GroupMemberEffect> effects) {
    Set<PartitionId> releasable = new HashSet<>();
    owned.forEach(
        (partition, ownership) -> {
          if (ownership.stopped
              && (isDrained(ownership)
                  || now >= Math.min(ownership.releaseDeadline, drainDeadline))) {
            releasable.add(partition);
          }
        });
    // If a partition with uncommitted records were assigned to this transactional member again, the
    // member would process them twice. It therefore leaves the group, and releases all its
    // partitions at once.
    boolean hasUncommittedRecords =
        transactional && !releasable.stream().map(owned::get).allMatch(this::isDrained);
    boolean waitsForOtherPartitions = transactional && leaving && releasable.size() < owned.size();
    if (hasUncommittedRecords && !leaving) {
      String reason =
          "no transaction committed the last records of a revoked partition within the drain timeout";
      effects.add(new Rejected(ErrorCode.REQUEST_TIMED_OUT, reason));
      effects.addAll(leave(now));
    } else if (!releasable.isEmpty() && !waitsForOtherPartitions) {
      owned.keySet().removeAll(releasable);
      dropUnownedOffsets(effects);
      requestHeartbeat(now);
    }
  }

  /**
   * Returns whether a stopped partition has no emitted records whose commit must still be awaited.
   */
  private boolean isDrained(Ownership ownership) {
    return ownership.finalPosition == null || commits.isCommitted(ownership.finalPosition);
  }

  /**
   * Returns a request timeout that is short enough for the session to survive one lost heartbeat.
   */
  private long requestTimeoutNanos() {
    return Math.min(
        MAX_REQUEST_TIMEOUT_NANOS, MILLISECONDS.toNanos(settings.sessionTimeoutMs()) / 3);
  }

  private void maybeFindCoordinator(long now, List<GroupMemberEffect> effects) {
    if (now >= nextLookupAt) {
      nextLookupAt = now + COORDINATOR_LOOKUP_INTERVAL_NANOS;
      effects.add(new FindCoordinator());
    }
  }

  private void maybeSendCommit(long now, List<GroupMemberEffect> effects) {
    boolean mayCommit = settings.isStandalone() || generation != Heartbeat.JOIN;
    if (mayCommit
        && coordinatorId >= 0
        && !commitRetry.isOpen()
        && commits.hasQueuedOffsets()
        && commitRetry.isDue(now)) {
      lastCommitRequest =
          new CommitOffsets(
              settings.groupId(),
              settings.memberId(),
              generation,
              assignmentVersion,
              ++commitSequence,
              commits.startRequest());
      effects.add(
          new Send(
              commitRetry.beginAttempt(now + requestTimeoutNanos()),
              coordinatorId,
              lastCommitRequest));
    }
  }

  private void maybeSendHeartbeat(long now, List<GroupMemberEffect> effects) {
    if (!heartbeat.isDue(now)) {
      return;
    }
    if (settings.isStandalone()
        || topics.isEmpty()
        || coordinatorId < 0
        || leaveRequest.isOpen()
        || (leaving && owned.isEmpty())) {
      heartbeat.complete(now);
    } else {
      // A retry does not wait, so that the member soon knows whether its coordinator is alive.
      boolean mayWait = !heartbeat.isOpen() && generation != Heartbeat.JOIN && !isRevoking();
      int maxWaitMs = mayWait ? settings.heartbeatWaitMs() : 0;
      heartbeatSentAt = now;
      heartbeatWaitsUntil = now + MILLISECONDS.toNanos(maxWaitMs);
      // The response to a retry may be that of the first attempt, which has reported less.
      needsNextHeartbeatAtOnce &= heartbeat.isOpen();
      effects.add(
          new Send(
              heartbeat.beginAttempt(heartbeatWaitsUntil + requestTimeoutNanos()),
              coordinatorId,
              new Heartbeat(
                  settings.groupId(),
                  settings.memberId(),
                  generation,
                  assignmentVersion,
                  List.copyOf(owned.keySet()),
                  topics,
                  settings.sessionTimeoutMs(),
                  maxWaitMs)));
    }
  }

  /**
   * Asks to leave the group once all partitions are released, and retries until a coordinator
   * responds or the leave timeout passes. After a lost request, nobody would read the member's
   * partitions until its session timed out, and each new coordinator restarts that timeout.
   */
  private void maybeSendLeave(long now, List<GroupMemberEffect> effects) {
    if (leaveRequest.isOpen()) {
      maybeRetryLeave(now, effects);
    } else if (leaving
        && owned.isEmpty()
        && (commits.isIdle() || now >= Math.min(leaveDeadline, drainDeadline))) {
      if (settings.isStandalone() || coordinatorEpoch < 0) {
        completeLeave(effects);
      } else {
        leaveDeadline = now + LEAVE_TIMEOUT_NANOS;
        // A waiting heartbeat is about to be rejected, which must not look like a lost membership.
        heartbeat.complete(now);
        sendLeaveRequest(now, effects);
      }
    }
  }

  private void maybeRetryLeave(long now, List<GroupMemberEffect> effects) {
    if (now >= leaveDeadline) {
      completeLeave(effects);
    } else if (leaveRequest.isDue(now)) {
      maybeFindCoordinator(now, effects);
      sendLeaveRequest(now, effects);
    }
  }

  private void sendLeaveRequest(long now, List<GroupMemberEffect> effects) {
    long requestId = leaveRequest.beginAttempt(now + requestTimeoutNanos() / 2);
    if (coordinatorId >= 0) {
      effects.add(
          new Send(requestId, coordinatorId, new Leave(settings.groupId(), settings.memberId())));
    }
  }

  /** Ends the membership, and fails the commits that are still pending. */
  private void completeLeave(List<GroupMemberEffect> effects) {
    hasLeft = true;
    failCommits(
        commits.discardAll(),
        new Failed(ErrorCode.CLIENT_CLOSED, "the consumer stopped before the offset was committed"),
        effects);
    effects.add(new Left());
  }
}
