package io.tidemark.client.internal.core.consumer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
 * <p>Invariants: at most one heartbeat and one offset commit are outstanding. The member neither
 * reads nor commits a partition that it has reported as given up.
 */
public final class GroupMemberCore {
  
  private static final long LONGEST_ANSWER_NANOS = SECONDS.toNanos(2);
  private static final long BACKOFF_NANOS = MILLISECONDS.toNanos(100);
  private static final long LOOKUP_NANOS = MILLISECONDS.toNanos(200);

  /**
   * How long the request to leave the group is retried. This outlasts the failover from a
   * coordinator whose disk hangs, which takes up to 6 s.
   */
  private static final long LEAVE_TIMEOUT_NANOS = SECONDS.toNanos(8);

/** How many times more often heartbeats are sent during a rebalance. */
private static final int REBALANCE_HEARTBEAT_SPEEDUP = 5;

  /** The state of a partition that this member owns, from its assignment until its release. */
  private static final class Reading {
    private boolean revoked;
    private long releaseAt = NEVER;

    /**
     * The position after the last emitted record; null while reading, or when no commit must be
     * awaited.
     */
    private @Nullable CommittedOffset end;

    private boolean stopped;
  }

  private final GroupMemberSettings settings;
  private final Map<PartitionId, Reading> held = new LinkedHashMap<>();
  private final PendingCommits commits = new PendingCommits();
  private int coordinator = -1;
  private int coordinatorEpoch = -1;
  private long lookupAt;
  private int generation = Heartbeat.JOIN;
  private long version;
  private final RequestIdGenerator ids = new RequestIdGenerator(1);
  private final RetryState heartbeat = new RetryState(ids);
  private final RetryState committing = new RetryState(ids);
  private final RetryState leaveRequest = new RetryState(ids);

  /** The last commit request that was sent, kept in order to resend it after a timeout. */
  private @Nullable CommitOffsets commit;

  private long commitSequence;

  /** The error of the last commit; empty after a success. */
  private String lastRefusal = "";

  private boolean transactional;
  private boolean leaving;
  /** The deadline of the current step of leaving: first for the last commits, and then for the leave request. */
  private long leaveAt = NEVER;
  private boolean left;
  private long drainsEndAt = NEVER;

  /** Since when a request has been waiting without any response from the coordinator. */
  private long waitsSince = NEVER;

  public GroupMemberCore(GroupMemberSettings settings) {
    this.settings = settings;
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

  /** Returns a commit request without offsets, with which a transaction identifies this member to the coordinator. */
  public CommitOffsets membership() {
    return new CommitOffsets(
        settings.groupId(), settings.memberId(), generation, version, 0, List.of());
  }

  /** Records offsets that a transaction has committed, which may allow revoked partitions to be released. */
  public List<GroupMemberEffect> committedByTransaction(List<CommittedOffset> offsets, long now) {
    offsets.forEach(commits::committedByTransaction);
    return timePassed(now);
  }

  /**
   * Returns the generation that the coordinator last reported, or 0 while the consumer is not a
   * member.
   */
  public int generation() {
    return generation;
  }

  /** Returns the partitions that are assigned to this member and are not being revoked. */
  public Set<PartitionId> reading() {
    Set<PartitionId> all = new HashSet<>();
    held.forEach(
        (partition, reading) -> {
          if (!reading.revoked) {
            all.add(partition);
          }
        });
    return all;
  }

  /**
   * Handles the result of a coordinator lookup. If the leader epoch is newer than the known one, the outstanding requests are sent again to that coordinator.
   *
   * @param broker the leader of the group's partition in the internal topic, or −1 if it has none
   * @param leaderEpoch that partition's leader epoch
   */
  public List<GroupMemberEffect> coordinatorFound(int broker, int leaderEpoch, long now) {
    List<GroupMemberEffect> out = new ArrayList<>();
    if (leaderEpoch > coordinatorEpoch) {
      coordinator = broker;
      coordinatorEpoch = leaderEpoch;
      heartbeat.end(now);
      if (committing.isOpen()) {
        requeueCommit(out);
      }
      committing.retryAt(now);
      leaveRequest.retryAt(now);
    }
    return step(now, out);
  }

  public List<GroupMemberEffect> timePassed(long now) {
    return step(now, new ArrayList<>());
  }

  /** Registers a manually assigned partition, so that {@link #leave} also waits for its last commit. */
  public void assignManually(PartitionId partition) {
    held.putIfAbsent(partition, new Reading());
  }

  /**
   * Records that the consumer has stopped reading a revoked partition. The partition is released when {@code end} has been committed, or after the drain timeout.
   *
   * @param end the position after the last emitted record; null when no commit must be awaited
   */
  public List<GroupMemberEffect> stopped(PartitionId partition, @Nullable CommittedOffset end, long now) {
    Reading reading = held.get(partition);
    if (reading != null) {
      reading.stopped = true;
      reading.end = end;
    }
    return step(now, new ArrayList<>());
  }

  /**
   * Queues offsets for the next commit request. Offsets of partitions that the member no longer owns are dropped, because the new owners read those records again.
   *
   * @param token identifies the caller in the resulting {@link Committed} or {@link CommitFailed}
   */
  public List<GroupMemberEffect> commit(long token, List<CommittedOffset> offsets, long now) {
    List<GroupMemberEffect> out = new ArrayList<>();
    List<CommittedOffset> own = new ArrayList<>();
    for (CommittedOffset offset : offsets) {
      if (settings.isAlone() || held.containsKey(offset.partition())) {
        own.add(offset);
      }
    }
    if (!commits.add(token, own, now + MILLISECONDS.toNanos(settings.commitTimeoutMs()))) {
      out.add(new Committed(token));
    }
    return step(now, out);
  }

  /**
   * Allows the partition's next commit to move backwards, for example because the group's offset
   * lies beyond the log's end.
   */
  public void forgetCommitted(PartitionId partition) {
    commits.forget(partition);
  }

  /** Sets a deadline after which revoked partitions stop waiting for commits, even if their drain timeout has not expired. */
  public void endDrainsAt(long time) {
    drainsEndAt = time;
  }

  /** Revokes all partitions and then leaves the group. */
  public List<GroupMemberEffect> leave(long now) {
    List<GroupMemberEffect> out = new ArrayList<>();
    if (!leaving) {
      leaving = true;
      leaveAt = now + MILLISECONDS.toNanos(settings.drainTimeoutMs());
      held.forEach((partition, reading) -> revoke(partition, reading, now, out));
    }
    return step(now, out);
  }

  private void revoke(
      PartitionId partition, Reading reading, long now, List<GroupMemberEffect> out) {
    if (!reading.revoked) {
      reading.revoked = true;
      reading.releaseAt = now + MILLISECONDS.toNanos(settings.drainTimeoutMs());
      out.add(new Revoke(partition));
    }
  }

  /** Handles the coordinator's response to a heartbeat, a commit or a leave request. The content of a response to a superseded request is ignored. */
  public List<GroupMemberEffect> answered(long requestId, GroupResponse response, long now) {
    List<GroupMemberEffect> out = new ArrayList<>();
    if (left) {
      return out;
    }
    waitsSince = NEVER;
    if (heartbeat.awaits(requestId)) {
      heartbeat.end(now);
      heartbeatAnswered(response, now, out);
    } else if (committing.awaits(requestId)) {
      committing.end(committing.dueAt());
      commitAnswered(response, now, out);
    } else if (leaveRequest.awaits(requestId) && response.error().isRetriable()) {
      leaveRequest.retryAt(now + BACKOFF_NANOS);
    } else if (leaveRequest.awaits(requestId)) {
      left(out);
    }
    return step(now, out);
  }

  private void heartbeatAnswered(GroupResponse response, long now, List<GroupMemberEffect> out) {
    if (response instanceof Assigned assigned) {
      if (assigned.generation() < generation) {
        // The response comes from an old coordinator that does not know about its successor yet.
        retry(ErrorCode.NOT_COORDINATOR, now, out);
        return;
      }
      generation = assigned.generation();
      boolean isStable = assigned.settled() && held.values().stream().noneMatch(it -> it.revoked);
int pace = isStable ? 1 : REBALANCE_HEARTBEAT_SPEEDUP;
      heartbeat.retryAt(now + MILLISECONDS.toNanos(settings.heartbeatIntervalMs()) / pace);
      if (assigned.partitions() != null && assigned.version() > version) {
        version = assigned.version();
        take(assigned.partitions(), now, out);
      }
      return;
    }
    refused((Failed) response, now, out);
  }

  /** Starts the newly assigned partitions, revokes those that the assignment no longer lists, and schedules an immediate heartbeat to acknowledge the assignment. */
  private void take(List<AssignedPartition> partitions, long now, List<GroupMemberEffect> out) {
    Set<PartitionId> targetPartitions = new HashSet<>();
    for (AssignedPartition each : partitions) {
      targetPartitions.add(each.partition());
      if (!held.containsKey(each.partition()) && !leaving) {
        held.put(each.partition(), new Reading());
        commits.begin(new CommittedOffset(each.partition(), each.offset(), each.leaderEpoch()));
        out.add(new Start(commits.startOf(each)));
      }
    }
    held.forEach(
        (partition, reading) -> {
          if (!targetPartitions.contains(partition)) {
            revoke(partition, reading, now, out);
          }
        });
    heartbeat.retryAt(now);
  }

  /** Handles a rejected heartbeat or commit. Depending on the error, the member joins the group again, retries, or fails permanently. */
  private void refused(Failed failure, long now, List<GroupMemberEffect> out) {
    if (failure.error() == ErrorCode.UNKNOWN_MEMBER_ID && !transactional) {
      loseAll(out);
    } else if (failure.error().isRetriable()) {
      retry(failure.error(), now, out);
    } else {
      failCommits(commits.refused(), failure, out);
      loseAll(out);
      out.add(new Rejected(failure.error(), failure.message()));
      left(out);
    }
  }

  /** Delays the next heartbeat and commit after a retriable error, and looks up the coordinator if it has moved. */
  private void retry(ErrorCode error, long now, List<GroupMemberEffect> out) {
    if (!heartbeat.isOpen()) {
      heartbeat.retryAt(now + BACKOFF_NANOS);
    }
    if (!committing.isOpen()) {
      committing.retryAt(now + BACKOFF_NANOS);
    }
    if (error == ErrorCode.NOT_COORDINATOR) {
      lookUp(now, out);
    }
  }

  /** Stops reading all partitions immediately, because other members may already have them. */
  private void loseAll(List<GroupMemberEffect> out) {
    held.keySet().forEach(partition -> out.add(new Lost(partition)));
    held.clear();
    generation = Heartbeat.JOIN;
    version = 0;
    heartbeat.end(0);
    requeueCommit(out);
  }

  /**
   * Prepares to repeat the commit in progress, without partitions that the member no longer has.
   */
  private void requeueCommit(List<GroupMemberEffect> out) {
    committing.end(committing.dueAt());
    commits.notCommitted();
    dropUnassigned(out);
  }

  /** Discards the pending offsets of partitions that the member no longer owns. If no queued offsets remain, their callers are told of success. */
  private void dropUnassigned(List<GroupMemberEffect> out) {
    if (!settings.isAlone()) {
      commits
          .drop(partition -> !held.containsKey(partition))
          .forEach(token -> out.add(new Committed(token)));
    }
  }

  private void commitAnswered(GroupResponse response, long now, List<GroupMemberEffect> out) {
    lastRefusal = response instanceof Failed failure ? failure.message() : "";
    if (response.error() == ErrorCode.NONE) {
      committing.retryAt(now);
      commits.committed().forEach(token -> out.add(new Committed(token)));
      return;
    }
    requeueCommit(out);
    if (response.error() == ErrorCode.ILLEGAL_GENERATION) {
      committing.retryAt(now + BACKOFF_NANOS);
      if (!heartbeat.isOpen()) {
        heartbeat.retryAt(now);
      }
    } else if (response.error() == ErrorCode.UNKNOWN_MEMBER_ID && settings.isAlone()) {
      failCommits(commits.refused(), (Failed) response, out);
    } else {
      refused((Failed) response, now, out);
    }
  }

  private static void failCommits(List<Long> tokens, Failed failure, List<GroupMemberEffect> out) {
    tokens.forEach(token -> out.add(new CommitFailed(token, failure.error(), failure.message())));
  }

  /** Runs all actions that are due, in the order in which they depend on each other. */
  private List<GroupMemberEffect> step(long now, List<GroupMemberEffect> out) {
    if (left) {
      return out;
    }
    failCommits(
        commits.overdue(now),
        new Failed(
            ErrorCode.REQUEST_TIMED_OUT,
            "the group's coordinator did not accept the commit within %s ms: %s"
                .formatted(settings.commitTimeoutMs(), lastFailure())),
        out);
    expireUnanswered(now, out);
    release(now, out);
    if (coordinator < 0) {
      lookUp(now, out);
    }
    sendCommit(now, out);
    sendHeartbeat(now, out);
    sendLeave(now, out);
    watchCoordinator(now, out);
    return out;
  }

  /**
   * Looks up the coordinator again while a request awaits its response, because a crashed coordinator is
   * replaced long before the request times out.
   */
  private void watchCoordinator(long now, List<GroupMemberEffect> out) {
    boolean waits = !left && (heartbeat.isOpen() || committing.isOpen() || leaveRequest.isOpen());
    waitsSince = waits ? Math.min(waitsSince, now) : NEVER;
    if (waits && now - waitsSince >= LOOKUP_NANOS) {
      lookUp(now, out);
    }
  }

  private String lastFailure() {
    if (coordinator < 0) {
      return "no coordinator found; check that the brokers run and can be reached";
    }
    return lastRefusal.isEmpty()
        ? "broker %s does not answer".formatted(coordinator)
        : "broker %s answered: %s".formatted(coordinator, lastRefusal);
  }

  /** Retries a commit that has timed out, and looks up the coordinator after a commit or heartbeat has timed out. */
  private void expireUnanswered(long now, List<GroupMemberEffect> out) {
    boolean unanswered = heartbeat.isLate(now);
    if (committing.isLate(now)) {
      CommitOffsets request = requireNonNull(commit, "only a commit that was sent can time out");
if (commits.isInFlight(request.offsets())) { out.add(new Send(committing.send(now + requestTimeoutNanos()), coordinator, request));
      } else {
        requeueCommit(out);
      }
      unanswered = true;
    }
    if (unanswered) {
      lookUp(now, out);
    }
  }

  /** Gives up the stopped partitions whose emitted records are committed, or whose drain timeout has expired. */
  private void release(long now, List<GroupMemberEffect> out) {
    Set<PartitionId> free = new HashSet<>();
    held.forEach(
        (partition, reading) -> {
          if (reading.stopped
              && (isDrained(reading) || now >= Math.min(reading.releaseAt, drainsEndAt))) {
            free.add(partition);
          }
        });
    // If a partition with uncommitted records were assigned to this transactional member again, the
    // member would process them twice. It therefore leaves the group, and releases all its
    // partitions at once.
    boolean undrained = transactional && !free.stream().map(held::get).allMatch(this::isDrained);
    boolean waitsForOtherPartitions = transactional && leaving && free.size() < held.size();
if (undrained && !leaving) {
      String reason =
          "no transaction committed the last records of a revoked partition within the drain timeout";
      out.add(new Rejected(ErrorCode.REQUEST_TIMED_OUT, reason));
      out.addAll(leave(now));
    } else if (!free.isEmpty() && !waitsForOtherPartitions) {
      held.keySet().removeAll(free);
      dropUnassigned(out);
      if (!heartbeat.isOpen()) {
        heartbeat.retryAt(now);
      }
    }
  }

  /** Returns whether a stopped partition has no emitted records whose commit must still be awaited. */
  private boolean isDrained(Reading reading) {
    return reading.end == null || commits.isCommitted(reading.end);
  }

  /**
   * Returns a request timeout that is short enough for the session to survive one lost heartbeat.
   */
  private long requestTimeoutNanos() {
    return Math.min(LONGEST_ANSWER_NANOS, MILLISECONDS.toNanos(settings.sessionTimeoutMs()) / 3);
  }

  private void lookUp(long now, List<GroupMemberEffect> out) {
    if (now >= lookupAt) {
      lookupAt = now + LOOKUP_NANOS;
      out.add(new FindCoordinator());
    }
  }

  private void sendCommit(long now, List<GroupMemberEffect> out) {
    boolean mayCommit = settings.isAlone() || generation != Heartbeat.JOIN;
    if (mayCommit
        && coordinator >= 0
        && !committing.isOpen()
        && commits.hasNext()
        && committing.isDue(now)) {
      commit =
          new CommitOffsets(
              settings.groupId(),
              settings.memberId(),
              generation,
              version,
              ++commitSequence,
              commits.send());
      out.add(new Send(committing.send(now + requestTimeoutNanos()), coordinator, commit));
    }
  }

  private void sendHeartbeat(long now, List<GroupMemberEffect> out) {
    if (!heartbeat.isDue(now)) {
      return;
    }
    if (settings.isAlone()
        || coordinator < 0
        || leaveRequest.isOpen()
        || (leaving && held.isEmpty())) {
      heartbeat.end(now);
    } else {
      out.add(
          new Send(
              heartbeat.send(now + requestTimeoutNanos()),
              coordinator,
              new Heartbeat(
                  settings.groupId(),
                  settings.memberId(),
                  generation,
                  version,
                  List.copyOf(held.keySet()),
                  settings.topics(),
                  settings.sessionTimeoutMs())));
    }
  }

  /**
   * Asks to leave the group once all partitions are released, and retries until a coordinator responds or the leave timeout passes. After a lost request, nobody would read the member's
   * partitions until its session timed out, and each new coordinator restarts that timeout.
   */
  private void sendLeave(long now, List<GroupMemberEffect> out) {
    if (leaveRequest.isOpen()) {
      repeatLeave(now, out);
    } else if (leaving
        && held.isEmpty()
        && (commits.isIdle() || now >= Math.min(leaveAt, drainsEndAt))) {
      if (settings.isAlone() || coordinatorEpoch < 0) {
        left(out);
      } else {
        leaveAt = now + LEAVE_TIMEOUT_NANOS;
        askToLeave(now, out);
      }
    }
  }

  private void repeatLeave(long now, List<GroupMemberEffect> out) {
    if (now >= leaveAt) {
      left(out);
    } else if (leaveRequest.isDue(now)) {
      lookUp(now, out);
      askToLeave(now, out);
    }
  }

  private void askToLeave(long now, List<GroupMemberEffect> out) {
    long id = leaveRequest.send(now + requestTimeoutNanos() / 2);
    if (coordinator >= 0) {
      out.add(new Send(id, coordinator, new Leave(settings.groupId(), settings.memberId())));
    }
  }

  /** Ends the membership, and fails the commits that are still pending. */
  private void left(List<GroupMemberEffect> out) {
    left = true;
    failCommits(
        commits.refused(),
        new Failed(ErrorCode.CLIENT_CLOSED, "the consumer stopped before the offset was committed"),
        out);
    out.add(new Left());
  }
}
