package io.tidemark.internal.replication.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs.OffsetsForLeaderEpoch;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchProducerIdsRequest;
import io.tidemark.internal.protocol.replica.FetchProducerIdsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.Fetcher.Consumer;
import io.tidemark.internal.protocol.replica.Fetcher.Follower;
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
   * Handles a follower's fetch, which also acknowledges the records on the follower's disk. The
   * order of the checks is that of docs/internals/protocol.md. A fetch that fails a check
   * acknowledges nothing.
   *
   * @return whether the fetch acknowledged records
   */
  public boolean followerFetch(
      long token, FetchRequest request, Follower follower, ReplicaStep step) {
    ErrorCode error = admit(request, follower);
    if (error != ErrorCode.NONE) {
      fail(token, error, step);
      return false;
    }
    int replica = follower.replicaId();
    answerSupersededFetch(replica, step);
    if (lacksHistory(request, replica) || isOutOfRange(request)) {
      outOfRange(token, replica, step);
      return false;
    }
    if (endsBefore(request)) {
      step.answer(token, divergence(request));
      return false;
    }
    acknowledge(token, request, follower, step);
    int waitMs = request.maxWaitMs();
    if (followers.get(replica).pushes.covers(request)) {
      waitMs = Math.min(waitMs, PushWindow.RESEND_MS);
    }
    DelayedFetch<Follower> fetch = delayedFetch(token, request, follower, waitMs, step.now());
    if (waitMs <= 0 || isReadyForFollower(fetch, step.now())) {
      answerFollower(fetch, step);
    } else {
      delayed.addFollower(fetch);
    }
    pushAppend(step);
    return true;
  }

  /** Handles a consumer's fetch, which reads only committed records. */
  public void consumerFetch(long token, FetchRequest request, Consumer consumer, ReplicaStep step) {
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error != ErrorCode.NONE) {
      fail(token, error, step);
      return;
    }
    if (isOutOfRange(request)) {
      fail(token, ErrorCode.OFFSET_OUT_OF_RANGE, step);
      return;
    }
    if (endsBefore(request)) {
      step.answer(token, divergence(request));
      return;
    }
    int preferred = policy.preferredReadReplica(consumer.rack(), request.fetchOffset(), followers);
    if (preferred >= 0) {
      step.answer(token, emptyResponse().preferring(preferred));
      return;
    }
    DelayedFetch<Consumer> fetch =
        delayedFetch(token, request, consumer, request.maxWaitMs(), step.now());
    if (request.maxWaitMs() <= 0 || isReadyForConsumer(fetch) || !delayed.addConsumer(fetch)) {
      answerConsumer(fetch, step);
    }
    pushAppend(step);
  }

  private ErrorCode admit(FetchRequest request, Follower follower) {
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error != ErrorCode.NONE) {
      return error;
    }
    return isOfOlderIncarnation(follower)
        ? ErrorCode.NOT_LEADER_OR_FOLLOWER
        : policy.admit(request.partition(), follower);
  }

  /** Records how much the follower has stored, which may advance the high watermark. */
  private void acknowledge(long token, FetchRequest request, Follower follower, ReplicaStep step) {
    int replica = follower.replicaId();
    FollowerProgress progress =
        followers.computeIfAbsent(replica, id -> FollowerProgress.at(step.now(), false));
    long durable = writer.log().endOffset();
    progress.fetched(follower.ackOffset(), follower.brokerEpoch(), durable, step.now());
    progress.fetchedFrom(follower.directoryId());
    progress.startsAt(follower.logStartOffset());
    LeaderInvariants.checkAcknowledgement(request, follower, progress, writer.withInFlight());
    advance(step);
    boolean takesPushes = request.lastFetchedEpoch() == epoch && policy.pushesTo(replica);
    progress.pushes.fetched(request, follower, takesPushes, progress::caughtUpAt);
    if (takesPushes) {
      step.add(new ReplicaEffect.KeepFetch(replica, token));
    }
  }

  private <F extends Fetcher> DelayedFetch<F> delayedFetch(
      long token, FetchRequest request, F fetcher, int waitMs, long now) {
    long deadline = now + waitMs * ReplicaSettings.NANOS_PER_MS;
    return new DelayedFetch<>(token, request, fetcher, deadline, writer.withInFlight().bytes());
  }

  /**
   * Returns whether the sender's position cannot be found in this log. An offset beyond the log's
   * end counts as a divergence instead if this log can tell where the sender's last epoch ends.
   */
  private boolean isOutOfRange(FetchRequest request) {
    LogState log = writer.withInFlight();
    if (request.fetchOffset() < log.startOffset()) {
      return true;
    }
    if (request.lastFetchedEpoch() < 0) {
      return request.fetchOffset() > log.endOffset();
    }
    return !log.endOffsetFor(request.lastFetchedEpoch()).isDefined();
  }

  private FetchResponse divergence(FetchRequest request) {
    OffsetsForLeaderEpoch end = writer.withInFlight().endOffsetFor(request.lastFetchedEpoch());
    return emptyResponse().divergingAt(end.epoch(), end.endOffset());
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
  private boolean lacksHistory(FetchRequest request, int replica) {
    return request.lastFetchedEpoch() < 0
        && request.fetchOffset() > writer.withInFlight().startOffset()
        && !policy.isComplete(replica);
  }

  /**
   * Responds with OFFSET_OUT_OF_RANGE. The follower may then empty its log, so its earlier
   * acknowledgement must no longer qualify it to join the ISR.
   */
  private void outOfRange(long token, int replica, ReplicaStep step) {
    FollowerProgress follower = followers.get(replica);
    if (follower != null && !policy.isComplete(replica)) {
      follower.forgetEndOffset();
    }
    fail(token, ErrorCode.OFFSET_OUT_OF_RANGE, step);
  }

  /**
   * Returns whether the fetch has an outdated broker epoch. The follower's broker may have
   * restarted since, and lost the records that this fetch acknowledges (KIP-903).
   */
  private boolean isOfOlderIncarnation(Follower follower) {
    FollowerProgress known = followers.get(follower.replicaId());
    return known != null && follower.brokerEpoch() < known.brokerEpoch();
  }

  /**
   * Answers the follower's older fetch, so that no request stays unanswered. If the follower still
   * waits for that one, it asks again.
   */
  private void answerSupersededFetch(int follower, ReplicaStep step) {
    DelayedFetch<Follower> older = delayed.takeOlder(follower);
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
    for (DelayedFetch<Follower> fetch :
        delayed.takeFollowers(it -> it.fetcher().logStartOffset() < start)) {
      answerFollower(fetch, step);
    }
  }

  /**
   * Answers the waiting fetches that have expired, or for which there are new records or offsets.
   */
  public void answerDelayed(ReplicaStep step) {
    long now = step.now();
    for (DelayedFetch<Follower> fetch :
        delayed.takeFollowers(it -> isReadyForFollower(it, now) || it.isExpired(now))) {
      answerFollower(fetch, step);
    }
    if (delayed.hasConsumers()) {
      for (DelayedFetch<Consumer> fetch :
          delayed.takeConsumers(it -> isReadyForConsumer(it) || it.isExpired(now))) {
        answerConsumer(fetch, step);
      }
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
    DelayedFetch<Follower> waiting = delayed.fetchOf(follower);
    return waiting != null && !isPushed(waiting);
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
    DelayedFetch<Follower> waiting = delayed.takeOlder(id);
    if (waiting == null) {
      step.add(new ReplicaEffect.Push(id, response.with(archived)));
    } else {
      follower.answered(step.now());
      step.answer(waiting.token(), response.with(archived));
    }
  }

  private FollowerProgress progressOf(DelayedFetch<Follower> fetch) {
    return followers.get(fetch.fetcher().replicaId());
  }

  private boolean isPushed(DelayedFetch<Follower> fetch) {
    return progressOf(fetch).pushes.covers(fetch.request());
  }

  private boolean isReadyForFollower(DelayedFetch<Follower> fetch, long now) {
    if (isPushed(fetch)) {
      return false;
    }
    if (!archived().equals(FetchResponse.Archived.NONE)
        && !progressOf(fetch).archived.equals(archived)) {
      return true;
    }
    if (maySendRecords(fetch, now)) {
      return fetch.hasMinBytes(writer.withInFlight());
    }
    if (fetch.fetcher().parked() && fetch.fetcher().logStartOffset() < startOffset()) {
      return true;
    }
    return lacksHighWatermark(fetch) && highWatermarkUpdateAt(fetch, now) - now <= 0;
  }

  private boolean isReadyForConsumer(DelayedFetch<Consumer> fetch) {
    return fetch.request().fetchOffset() < readableUpTo(fetch.fetcher().isolation())
        && fetch.hasMinBytes(writer.withInFlight());
  }

  /**
   * Returns whether a waiting follower must learn a newer high watermark, even if it gets no
   * records.
   */
  private boolean lacksHighWatermark(DelayedFetch<Follower> fetch) {
    return fetch.fetcher().highWatermark() < Math.min(highWatermark, fetch.request().fetchOffset());
  }

  private long highWatermarkUpdateAt(DelayedFetch<Follower> fetch, long now) {
    return progressOf(fetch)
        .nextHighWatermarkUpdate(policy.highWatermarkIntervalNanos(fetch.fetcher()), now);
  }

  private long readableUpTo(IsolationLevel isolation) {
    return isolation == IsolationLevel.READ_COMMITTED
        ? writer.log().lastStableOffset(highWatermark)
        : highWatermark;
  }

  /**
   * Returns the end of the records that a follower may get. Only followers that are not throttled
   * get the append in flight.
   */
  private long limitFor(Follower follower) {
    return (isThrottled(follower) ? writer.log() : writer.withInFlight()).endOffset();
  }

  private boolean isThrottled(Follower follower) {
    return policy.replicationQuota(follower.replicaId()) != null;
  }

  /**
   * Returns whether records can be sent now. Records that are held back by the throttle do not end
   * a fetch's wait.
   */
  private boolean maySendRecords(DelayedFetch<Follower> fetch, long now) {
    Follower follower = fetch.fetcher();
    return !follower.offsetsOnly()
        && fetch.request().fetchOffset() < limitFor(follower)
        && maySendAt(follower.replicaId(), now) <= now;
  }

  private long maySendAt(int replica, long now) {
    TokenBucket throttle = policy.replicationQuota(replica);
    if (throttle == null) {
      return now;
    }
    long end = writer.log().endOffset();
    return policy.waitsFor(replica, followers.get(replica), end, now) ? now : throttle.opensAt(now);
  }

  private void answerFollower(DelayedFetch<Follower> fetch, ReplicaStep step) {
    FollowerProgress progress = progressOf(fetch);
    progress.answered(step.now());
    progress.archived = archived();
    progress.pushes.highWatermarkSent(highWatermark);
    FetchResponse head = emptyResponse().with(archived);
    if (writer.log().hasRemotePart()
        && fetch.request().fetchOffset() < writer.log().localStartOffset()) {
      // These records are in the object store. The follower refers to them there instead of
      // copying them.
      step.answer(fetch.token(), head);
    } else if (maySendRecords(fetch, step.now())) {
      sendRecords(fetch, head, step);
    } else {
      progress.highWatermarkSent(step.now());
      step.answer(fetch.token(), head);
    }
  }

  private void sendRecords(DelayedFetch<Follower> fetch, FetchResponse head, ReplicaStep step) {
    FollowerProgress progress = progressOf(fetch);
    if (lacksHighWatermark(fetch) && !fetch.fetcher().hasWaitingConsumers()) {
      // Responses with records carry the high watermark too, so postpone the next empty update. A
      // follower that serves consumers is exempt, because they are waiting for that update.
      progress.highWatermarkSent(step.now());
    }
    long from = fetch.request().fetchOffset();
    int maxBytes = fetch.request().maxBytes();
    long durable = writer.log().endOffset();
    if (from >= durable) {
      progress.pushes.answered(from, limitFor(fetch.fetcher()));
      step.answer(fetch.token(), head.withRecords(writer.inFlight(from, maxBytes)));
      return;
    }
    progress.pushes.answered(from, durable);
    step.add(
        new ReplicaEffect.ReadAndAnswer(
            fetch.token(),
            head,
            from,
            durable,
            maxBytes,
            writer.log(),
            isThrottled(fetch.fetcher()),
            /* readsCommitted= */ false,
            /* zeroCopy= */ false,
            /* untilRecord= */ false));
  }

  private void answerConsumer(DelayedFetch<Consumer> fetch, ReplicaStep step) {
    Consumer consumer = fetch.fetcher();
    long from = fetch.request().fetchOffset();
    long limit = readableUpTo(consumer.isolation());
    LeaderInvariants.checkConsumerRead(limit, highWatermark);
    if (from < startOffset()) {
      // The records were deleted while the consumer waited.
      fail(fetch.token(), ErrorCode.OFFSET_OUT_OF_RANGE, step);
    } else if (from < limit) {
      step.add(
          new ReplicaEffect.ReadAndAnswer(
              fetch.token(),
              emptyResponse(),
              from,
              limit,
              fetch.request().maxBytes(),
              writer.log(),
              /* throttled= */ false,
              consumer.readsCommitted(),
              consumer.zeroCopy(),
              consumer.untilRecord()));
    } else {
      step.answer(fetch.token(), emptyResponse());
    }
  }

  /**
   * Ends the leadership, and answers all waiting requests so that their senders find the new
   * leader.
   */
  public void end(ErrorCode error, ReplicaStep step) {
    FetchResponse over = FetchResponse.failed(error, PartitionState.NO_LEADER, epoch);
    delayed.takeFollowers(fetch -> true).forEach(fetch -> step.answer(fetch.token(), over));
    delayed.takeConsumers(fetch -> true).forEach(fetch -> step.answer(fetch.token(), over));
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
    step.answer(token, response);
  }

  public void fetchProducerIds(long token, FetchProducerIdsRequest request, ReplicaStep step) {
    ErrorCode error = checkEpoch(request.leaderEpoch());
    if (error != ErrorCode.NONE) {
      step.answer(token, FetchProducerIdsResponse.failed(error));
      return;
    }
    EarlierProducers producers = writer.withInFlight().producers().committed(highWatermark);
    step.answer(token, new FetchProducerIdsResponse(ErrorCode.NONE, producers));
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
    for (DelayedFetch<Follower> fetch : delayed.ofReplicas()) {
      if (lacksHighWatermark(fetch) && !isPushed(fetch)) {
        next = Math.min(next, highWatermarkUpdateAt(fetch, now));
      }
      long maySendAt = maySendAt(fetch.fetcher().replicaId(), now);
      if (maySendAt > now && fetch.request().fetchOffset() < limitFor(fetch.fetcher())) {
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
