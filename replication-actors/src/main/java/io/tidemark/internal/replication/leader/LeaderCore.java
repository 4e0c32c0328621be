package io.tidemark.internal.replication.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs.OffsetsForLeaderEpoch;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.DelayedFetches.DelayedFetch;
import io.tidemark.internal.replication.throttle.TokenBucket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * The leader's side of log replication during one leader epoch, for a partition or for the
 * controller quorum's metadata log. It serves fetches, tells followers where their logs diverge,
 * and treats each valid fetch as an acknowledgement of the records on that follower's disk. A
 * {@link CommitRule} turns these acknowledgements into the high watermark.
 *
 * <p>Followers that keep up receive an append while the leader is still writing it, so that all
 * disks work in parallel. If that write fails, the leader must give up the epoch, because it could
 * otherwise write different records at the same offsets.
 *
 * <p>Invariants: the high watermark never decreases, and never exceeds what is durable on the
 * leader. No request succeeds before the start of the epoch is durably recorded in the log.
 */
public final class LeaderCore {
  private final int self;
  private final int epoch;
  private final LogWriter writer;
  private final CommitRule commitRule;
  private final FetchPolicy policy;
  private final long epochStart;
  private final Map<Integer, FollowerProgress> followers = new HashMap<>();
  private final DelayedFetches delayed = new DelayedFetches();
  private long highWatermark;
  private boolean started;
  private FetchResponse.Archived archived = FetchResponse.Archived.NONE;
  private boolean highWatermarkPaused;

  /**
   * @param highWatermark the high watermark that this replica knew before it became the leader
   */
  public LeaderCore(
      CurrentLeader leader,
      LogWriter writer,
      CommitRule commitRule,
      FetchPolicy policy,
      long highWatermark) {
    LogState log = writer.log();
    this.self = leader.leaderId();
    this.epoch = leader.leaderEpoch();
    this.policy = policy;
    this.writer = writer;
    this.commitRule = commitRule;
    this.epochStart = log.endOffset();
    this.highWatermark = Math.max(log.startOffset(), Math.min(highWatermark, log.endOffset()));
  }

  /**
   * Records the start of this epoch in the log, so that followers can find where their logs
   * diverge.
   */
  public void start(ReplicaStep step) {
    writer.write(new LeaderEpochStarted(epoch, epochStart), step);
  }

  public int self() {
    return self;
  }

  public int epoch() {
    return epoch;
  }

  public long epochStart() {
    return epochStart;
  }

  public long highWatermark() {
    return highWatermark;
  }

  public long startOffset() {
    return writer.log().startOffset();
  }

  /** Returns whether the start of this epoch is durably recorded in the log. */
  public boolean isStarted() {
    return started;
  }

  public void epochStarted() {
    started = true;
  }

  /**
   * Sets how far the log has been uploaded to the object store ({@link FetchResponse.Archived}).
   * Followers learn this from their next fetch responses.
   */
  public void archived(long offset, long stableOffset) {
    archived = new FetchResponse.Archived(offset, stableOffset, 0, -1);
  }

  public FetchResponse.Archived archived() {
    archived = LogResponses.withLocalStart(archived, writer.log());
    return archived;
  }

  public Map<Integer, FollowerProgress> followers() {
    return followers;
  }

  /**
   * Handles a fetch. The order of the checks is that of docs/internals/protocol.md. A fetch that
   * fails a check acknowledges nothing.
   *
   * @return whether the fetch acknowledged records
   */
  public boolean fetch(long token, FetchRequest request, ReplicaStep step) {
    LogState log = writer.withInFlight();
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error == ErrorCode.NONE && request.isFromReplica()) {
      error =
          isOfOlderIncarnation(request) ? ErrorCode.NOT_LEADER_OR_FOLLOWER : policy.admit(request);
    }
    if (error != ErrorCode.NONE) {
      fail(token, error, step);
      return false;
    }
    if (request.isFromReplica()) {
      answerSupersededFetch(request.replicaId(), step);
    }
    OffsetsForLeaderEpoch end = null;
    if (request.lastFetchedEpoch() < 0 && lacksHistory(request, log)) {
      outOfRange(token, request, step);
      return false;
    }
    if (request.lastFetchedEpoch() >= 0) {
      end = log.endOffsetFor(request.lastFetchedEpoch());
      if (!end.isDefined()) {
        outOfRange(token, request, step);
        return false;
      }
    }
    if (request.fetchOffset() < log.startOffset()) {
      outOfRange(token, request, step);
      return false;
    }
    if (end != null && endsBefore(request)) {
      FetchResponse diverged = emptyResponse().divergingAt(end.epoch(), end.endOffset());
      step.answer(token, diverged);
      return false;
    }
    if (request.fetchOffset() > log.endOffset()) {
      outOfRange(token, request, step);
      return false;
    }
    if (request.isFromReplica()) {
      FollowerProgress follower =
          followers.computeIfAbsent(
              request.replicaId(), id -> FollowerProgress.at(step.now(), false));
      long durable = writer.log().endOffset();
      follower.fetched(request.ackOffset(), request.brokerEpoch(), durable, step.now());
      follower.fetchedFrom(request.directoryId());
      follower.startsAt(request.logStartOffset());
      advance(step);
      boolean takesPushes =
          request.lastFetchedEpoch() == epoch && policy.pushesTo(request.replicaId());
      follower.pushes.fetched(request, takesPushes, follower::caughtUpAt);
      if (takesPushes) {
        step.add(new ReplicaEffect.KeepFetch(request.replicaId(), token));
      }
    } else if (sendToPreferredReadReplica(token, request, step)) {
      return false;
    }
    int waitMs =
        Math.min(request.maxWaitMs(), isPushed(request) ? PushWindow.RESEND_MS : Integer.MAX_VALUE);
    long deadline = step.now() + waitMs * ReplicaSettings.NANOS_PER_MS;
    DelayedFetch fetch = new DelayedFetch(token, request, deadline, log.bytes());
    boolean answered =
        request.maxWaitMs() <= 0 || isReady(fetch, step.now()) || !delayed.add(fetch);
    if (answered) {
      answer(fetch, step);
    }
    pushAppend(step);
    return request.isFromReplica();
  }

  /**
   * Returns whether the sender has seen records that this log does not have. A later leader may
   * have them, even from an epoch before this one.
   */
  public boolean endsBefore(FetchRequest request) {
    LogState log = writer.withInFlight();
    if (request.lastFetchedEpoch() < 0) {
      return log.endOffset() < request.fetchOffset();
    }
    OffsetsForLeaderEpoch end = log.endOffsetFor(request.lastFetchedEpoch());
    return end.epoch() < request.lastFetchedEpoch() || end.endOffset() < request.fetchOffset();
  }

  /**
   * Returns whether a follower that sent no last epoch must start again at the log start offset.
   * Its position cannot be verified without an epoch: after an unclean election, the leader may
   * have written records below the fetch offset that the follower never received.
   */
  private boolean lacksHistory(FetchRequest request, LogState log) {
    return request.isFromReplica()
        && request.fetchOffset() > log.startOffset()
        && !policy.isComplete(request.replicaId());
  }

  /**
   * Responds with OFFSET_OUT_OF_RANGE. The follower may then empty its log, so its earlier
   * acknowledgement must no longer qualify it to join the ISR.
   */
  private void outOfRange(long token, FetchRequest request, ReplicaStep step) {
    FollowerProgress follower = followers.get(request.replicaId());
    if (follower != null && !policy.isComplete(request.replicaId())) {
      follower.forgetEndOffset();
    }
    fail(token, ErrorCode.OFFSET_OUT_OF_RANGE, step);
  }

  private boolean sendToPreferredReadReplica(long token, FetchRequest request, ReplicaStep step) {
    int preferred = policy.preferredReadReplica(request, followers);
    if (preferred >= 0) {
      step.answer(token, emptyResponse().preferring(preferred));
    }
    return preferred >= 0;
  }

  /**
   * Returns whether the fetch has an outdated broker epoch. The follower's broker may have
   * restarted since, and lost the records that this fetch acknowledges (KIP-903).
   */
  private boolean isOfOlderIncarnation(FetchRequest request) {
    FollowerProgress known = followers.get(request.replicaId());
    return known != null && request.brokerEpoch() < known.brokerEpoch();
  }

  /**
   * Answers the follower's older fetch, so that no request stays unanswered. If the follower still
   * waits for that one, it asks again.
   */
  private void answerSupersededFetch(int follower, ReplicaStep step) {
    DelayedFetch older = delayed.takeOlder(follower);
    if (older != null) {
      step.answer(older.token(), emptyResponse().with(archived()));
    }
  }

  /**
   * Updates the high watermark and answers waiting fetches after the log's end, the ISR or an
   * acknowledgement changed.
   */
  public void advance(ReplicaStep step) {
    long durable = writer.log().endOffset();
    // A majority of followers may already have records on disk that this leader is still
    // writing.
    long committed = Math.min(durable, commitRule.committed(durable, followers, step.now()));
    if (committed > highWatermark && !highWatermarkPaused) {
      highWatermark = committed;
    }
    answerDelayed(step);
  }

  /** Pauses or resumes the high watermark. {@link #advance} does not raise it during a pause. */
  public void holdHighWatermark(boolean holds) {
    highWatermarkPaused = holds;
  }

  /** Returns whether a fetch of that follower waits here. */
  public boolean holdsFetchOf(int follower) {
    return delayed.fetchOf(follower) != null;
  }

  /** Answers waiting followers immediately with a newer log start offset. */
  public void sendLogStart(ReplicaStep step) {
    long start = writer.log().startOffset();
    for (DelayedFetch fetch :
        delayed.take(
            candidate ->
                candidate.request().isFromReplica()
                    && candidate.request().logStartOffset() < start)) {
      answer(fetch, step);
    }
  }

  /**
   * Answers the waiting fetches that have expired, or for which there are new records or offsets.
   */
  public void answerDelayed(ReplicaStep step) {
    for (DelayedFetch fetch :
        delayed.take(
            candidate ->
                isReady(candidate, step.now()) || candidate.deadlineNanos() - step.now() <= 0)) {
      answer(fetch, step);
    }
    pushAppend(step);
  }

  /** Sends the append in flight to the followers that were sent all records before it. */
  private void pushAppend(ReplicaStep step) {
    int bytes = writer.inFlightBytes();
    if (bytes == 0) {
      return;
    }
    long from = writer.log().endOffset();
    followers.forEach(
        (id, follower) -> {
          if (follower.pushes.takes(from, bytes) && policy.pushesTo(id) && !waitsForBytes(id)) {
            follower.pushes.pushed(writer.withInFlight().endOffset(), bytes, step.now());
            push(id, emptyResponse().withRecords(writer.inFlight(from, bytes)), step);
          }
        });
  }

  private boolean waitsForBytes(int follower) {
    DelayedFetch waiting = delayed.fetchOf(follower);
    return waiting != null && !isPushed(waiting.request());
  }

  /**
   * Sends the high watermark at once to the followers that accept pushes, because a query may be
   * waiting for it there.
   */
  public void pushHighWatermark(ReplicaStep step) {
    followers.forEach(
        (id, follower) -> {
          if (follower.pushes.isOpen()
              && follower.pushes.highWatermark() < highWatermark
              && policy.pushesTo(id)) {
            push(id, emptyResponse(), step);
          }
        });
  }

  /**
   * Pushes a response to a follower. If one of its fetches is waiting, this answers that fetch,
   * which saves a message.
   */
  private void push(int id, FetchResponse response, ReplicaStep step) {
    FollowerProgress follower = followers.get(id);
    follower.pushes.highWatermarkSent(highWatermark);
    follower.highWatermarkSent(step.now());
    follower.archived = archived();
    DelayedFetch waiting = delayed.takeOlder(id);
    if (waiting == null) {
      step.add(new ReplicaEffect.Push(id, response.with(archived)));
    } else {
      follower.answered(step.now());
      step.answer(waiting.token(), response.with(archived));
    }
  }

  private boolean isPushed(FetchRequest request) {
    return request.isFromReplica() && followers.get(request.replicaId()).pushes.covers(request);
  }

  private boolean isReady(DelayedFetch fetch, long now) {
    FetchRequest request = fetch.request();
    if (isPushed(request)) {
      return false;
    }
    LogState log = writer.withInFlight();
    if (request.isFromReplica()
        && !archived().equals(FetchResponse.Archived.NONE)
        && !followers.get(request.replicaId()).archived.equals(archived)) {
      return true;
    }
    if (mayRead(request, now)) {
      long waitedFor = log.bytes() - fetch.bytesAtStart();
      return waitedFor == 0 || waitedFor >= request.minBytes();
    }
    if (request.isParked() && request.logStartOffset() < startOffset()) {
      return true;
    }
    return lacksHighWatermark(request) && highWatermarkUpdateAt(request, now) - now <= 0;
  }

  /**
   * Returns whether a waiting follower must learn a newer high watermark, even if it gets no
   * records.
   */
  private boolean lacksHighWatermark(FetchRequest request) {
    return request.isFromReplica()
        && request.highWatermark() < Math.min(highWatermark, request.fetchOffset());
  }

  private long highWatermarkUpdateAt(FetchRequest request, long now) {
    return followers
        .get(request.replicaId())
        .nextHighWatermarkUpdate(policy.highWatermarkIntervalNanos(request), now);
  }

  private long readableUpTo(IsolationLevel isolation) {
    return isolation == IsolationLevel.READ_COMMITTED
        ? writer.log().lastStableOffset(highWatermark)
        : highWatermark;
  }

  private long limitFor(FetchRequest request) {
    if (!request.isFromReplica()) {
      return readableUpTo(request.isolation());
    }
    boolean inSync = replicationQuota(request) == null;
    return (inSync ? writer.withInFlight() : writer.log()).endOffset();
  }

  /**
   * Returns whether records can be sent now. Records that are held back by the throttle do not end
   * a fetch's wait.
   */
  private boolean mayRead(FetchRequest request, long now) {
    boolean wantsRecords = request.maxBytes() > 0;
    return wantsRecords
        && request.fetchOffset() < limitFor(request)
        && maySendAt(request, now) <= now;
  }

  private long maySendAt(FetchRequest request, long now) {
    TokenBucket throttle = replicationQuota(request);
    if (throttle == null) {
      return now;
    }
    FollowerProgress progress = followers.get(request.replicaId());
    long end = writer.log().endOffset();
    return policy.waitsFor(request.replicaId(), progress, end, now) ? now : throttle.opensAt(now);
  }

  private TokenBucket replicationQuota(FetchRequest request) {
    return request.isFromReplica() ? policy.replicationQuota(request.replicaId()) : null;
  }

  private void answer(DelayedFetch fetch, ReplicaStep step) {
    FetchRequest request = fetch.request();
    if (!request.isFromReplica() && request.fetchOffset() < writer.log().startOffset()) {
      // The records were deleted while the reader waited.
      fail(fetch.token(), ErrorCode.OFFSET_OUT_OF_RANGE, step);
      return;
    }
    FetchResponse head = emptyResponse();
    if (request.isFromReplica()) {
      followers.get(request.replicaId()).answered(step.now());
      followers.get(request.replicaId()).archived = archived();
      followers.get(request.replicaId()).pushes.highWatermarkSent(highWatermark);
      head = head.with(archived());
      if (writer.log().hasRemotePart() && request.fetchOffset() < writer.log().localStartOffset()) {
        // These records are in the object store. The follower refers to them there instead of
        // copying them.
        step.answer(fetch.token(), head);
        return;
      }
    }
    if (lacksHighWatermark(request) && !request.hasReaders()) {
      // Responses with records carry the high watermark too, so postpone the next empty update. A
      // follower that serves consumers is exempt, because they are waiting for that update.
      followers.get(request.replicaId()).highWatermarkSent(step.now());
    }
    if (request.isFromReplica() && mayRead(request, step.now())) {
      long durable = writer.log().endOffset();
      long limit = request.fetchOffset() < durable ? durable : limitFor(request);
      followers.get(request.replicaId()).pushes.answered(request.fetchOffset(), limit);
    }
    if (mayRead(request, step.now()) && request.fetchOffset() >= writer.log().endOffset()) {
      ByteBuffer records = writer.inFlight(request.fetchOffset(), request.maxBytes());
      step.answer(fetch.token(), head.withRecords(records));
      return;
    }
    if (mayRead(request, step.now())) {
      step.add(
          new ReplicaEffect.ReadAndAnswer(
              fetch.token(),
              head,
              request.fetchOffset(),
              Math.min(limitFor(request), writer.log().endOffset()),
              request.maxBytes(),
              writer.log(),
              replicationQuota(request) != null,
              request.readsCommitted(),
              request.zeroCopy(),
              request.untilRecord()));
      return;
    }
    if (request.isFromReplica()) {
      followers.get(request.replicaId()).highWatermarkSent(step.now());
    }
    step.answer(fetch.token(), head);
  }

  /**
   * Ends the leadership, and answers all waiting requests so that their senders find the new
   * leader.
   */
  public void end(ErrorCode error, ReplicaStep step) {
    FetchResponse over = FetchResponse.failed(error, PartitionState.NO_LEADER, epoch);
    for (DelayedFetch fetch : delayed.take(candidate -> true)) {
      step.answer(fetch.token(), over);
    }
  }

  public void offsetsForLeaderEpoch(
      long token, OffsetsForLeaderEpochRequest request, ReplicaStep step) {
    LogState log = writer.withInFlight();
    ErrorCode error = checkEpoch(request.leaderEpoch());
    OffsetsForLeaderEpoch end = log.endOffsetFor(request.epoch());
    OffsetsForLeaderEpochResponse response =
        error != ErrorCode.NONE
            ? OffsetsForLeaderEpochResponse.failed(error)
            : new OffsetsForLeaderEpochResponse(
                error, end.epoch(), end.endOffset(), log.startOffset(), log.endOffset());
    boolean namesProducers =
        error == ErrorCode.NONE && request.epoch() == OffsetsForLeaderEpochRequest.PRODUCERS;
    step.answer(
        token, namesProducers ? response.with(log.producers().committed(highWatermark)) : response);
  }

  /**
   * Returns whether the high watermark has reached the start of this epoch. Until then, an earlier
   * leader may have committed records above it, so the latest offset is unknown (KIP-207).
   */
  public boolean knowsLatest() {
    return highWatermark >= epochStart;
  }

  public void listOffsets(long token, ListOffsetsRequest request, ReplicaStep step) {
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error == ErrorCode.NONE && request.position() == Position.LATEST && !knowsLatest()) {
      error = ErrorCode.OFFSET_NOT_AVAILABLE;
    }
    if (error == ErrorCode.NONE && request.position() == Position.AT_TIME) {
      // If no record below the high watermark matches, one above it may already be committed.
      ListOffsetsResponse notFound =
          knowsLatest()
              ? ListOffsetsResponse.of(-1, currentLeader())
              : ListOffsetsResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE, currentLeader());
      step.add(
          new ReplicaEffect.FindAndAnswer(
              token,
              notFound,
              request.timestamp(),
              readableUpTo(request.isolation()),
              writer.log()));
      return;
    }
    long offset =
        switch (request.position()) {
          case EARLIEST -> writer.log().startOffset();
          case EARLIEST_LOCAL -> writer.log().localStartOffset();
          case LATEST, AT_TIME -> readableUpTo(request.isolation());
        };
    step.answer(
        token,
        error == ErrorCode.NONE
            ? new ListOffsetsResponse(
                error, offset, -1, writer.log().epochs().epochAt(offset), currentLeader())
            : ListOffsetsResponse.failed(error, currentLeader()));
  }

  public CurrentLeader currentLeader() {
    return new CurrentLeader(self, epoch);
  }

  /** Checks a request's leader epoch. A client that does not know the epoch sends −1. */
  public ErrorCode checkEpoch(int requestEpoch) {
    if (requestEpoch >= 0 && requestEpoch < epoch) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (requestEpoch > epoch || !started) {
      return ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    return ErrorCode.NONE;
  }

  /** When the next action is due without any input. */
  public long nextDeadline(long now) {
    long next = delayed.nextDeadline();
    for (DelayedFetch fetch : delayed.ofReplicas()) {
      if (lacksHighWatermark(fetch.request()) && !isPushed(fetch.request())) {
        next = Math.min(next, highWatermarkUpdateAt(fetch.request(), now));
      }
      long maySendAt = maySendAt(fetch.request(), now);
      if (maySendAt > now && fetch.request().fetchOffset() < limitFor(fetch.request())) {
        next = Math.min(next, maySendAt);
      }
    }
    return next;
  }

  private FetchResponse emptyResponse() {
    return LogResponses.emptyFetch(writer.log(), highWatermark, currentLeader());
  }

  private void fail(long token, ErrorCode error, ReplicaStep step) {
    step.answer(token, FetchResponse.failed(error, self, epoch));
  }
}
