package io.tidemark.internal.replication.follower;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchProducerIdsRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;

/**
 * Sends a follower's requests to its leader, and decides when each of them is due.
 *
 * <p>A busy follower fetches again at once, but a node with thousands of partitions cannot afford
 * that for all of them. An idle follower therefore lets the leader hold its fetch for longer, or
 * <em>parks</em> the fetch, which means that the fetch may wait at the leader for minutes ({@link
 * FetchRequest#PARKED_WAIT_MS}) unless records arrive. A follower outside the ISR is rate-limited
 * by {@link CatchUpThrottle}, and a failed request is repeated after a backoff.
 *
 * <p>Invariant: at most one request is outstanding. While the follower is writing to its log, that
 * request can only be a fetch for the records that follow those being appended.
 */
final class FetchScheduler {
  /** What the follower is waiting for. */
  enum Phase {
    /** A fetch is outstanding. */
    FETCHING,
    /** The fetch offset was out of range, and the follower asks the leader about its log. */
    FETCHING_EPOCH_OFFSETS,
    /** The follower reads the state at its leader's local start offset from the object store. */
    READING_TRAILER,
    /**
     * The follower asks which producers wrote the records that were deleted before it began to copy
     * the log.
     */
    FETCHING_PRODUCERS,
    /** The log is being written. */
    WRITING,
    /** Pausing after a failure, or waiting for permission to catch up. */
    BACKING_OFF,
    /** The leader has a newer epoch, or lacks committed records; waiting for new metadata. */
    FENCED
  }

  private static final long LONGEST_PAUSE_NANOS = SECONDS.toNanos(1);

  private final FollowerIdentity who;
  private final ReplicaSettings settings;
  private final LogWriter writer;
  private final FollowerHighWatermark highWatermark;
  private final PushedRecordBuffer pushed;
  private final RetryState request;
  private Phase phase = Phase.BACKING_OFF;
  private long consumersWaitUntil;

  /** Whether the last fetch has told the leader that consumers are waiting here. */
  private boolean hasReportedConsumers;

  /** How long the leader may hold the next fetch. It grows while the partition is idle. */
  private int waitMs;
  private boolean takesPushes;
  private boolean leaderForgotProducers;

  /** The throttle for catching up; null while this replica is in sync, because it is not throttled then. */
  private @Nullable CatchUpThrottle catchUp;

  /**
   * Spaces out the node's retries. Null in the controller quorum, whose fetches serve as heartbeats
   * and are therefore neither delayed nor parked.
   */
  private @Nullable FetchRetryPacer retries;

  /** Whether the next deadline triggers a retry that must first reserve a time with the pacer. */
  private boolean retriesNext;

  /** Whether the next fetch is waiting for the rate limit or for permission to catch up. */
  private boolean throttled;

  /** When the current series of failures began; {@link Long#MAX_VALUE} after a success. */
  private long failingSince = Long.MAX_VALUE;

  /** Whether the outstanding request is for the records after the append in flight. */
  private boolean fetchingAhead;

  /** The fetch that was sent last; null before the first fetch. */
  private @Nullable FetchRequest lastFetch;

  FetchScheduler(
      FollowerIdentity who,
      ReplicaSettings settings,
      LogWriter writer,
      FollowerHighWatermark highWatermark,
      RequestIdGenerator ids) {
    this.who = who;
    this.settings = settings;
    this.writer = writer;
    this.highWatermark = highWatermark;
    this.pushed = new PushedRecordBuffer(who.leaderEpoch(), settings.fetchMaxBytes());
    this.request = new RetryState(ids);
    this.waitMs = settings.fetchMaxWaitMs();
  }

  Phase phase() {
    return phase;
  }

  /** Returns the fetch that was sent last. Call this only while awaiting or handling a fetch response. */
FetchRequest lastFetch() { if (lastFetch == null) { throw new IllegalStateException("no fetch has been sent yet"); }
    return lastFetch;
  }

  /** Returns the buffer for records that the leader has sent as additional responses to these fetches. */
  PushedRecordBuffer pushed() {
    return pushed;
  }

  /** Returns whether this is the ID of the outstanding request. */
  boolean awaits(long answeredId) {
    return request.awaits(answeredId);
  }

  /** Sets whether this follower accepts records that the leader sends without waiting for a fetch. */
  void setTakesPushes(boolean takes) {
    takesPushes = takes;
  }

  /** Asks the leader for prompt updates of the high watermark until the given time. */
  void consumersWaitUntil(long until, ReplicaStep step) {
    consumersWaitUntil = Math.max(consumersWaitUntil, until);
    // The outstanding fetch has allowed the leader to postpone an update that is now awaited.
    if (phase == Phase.FETCHING
        && catchUp == null
        && !fetchingAhead
        && !hasReportedConsumers
        && highWatermark.local() < writer.log().endOffset()) {
      fetch(step);
    }
  }

  /** Starts throttling fetches when this replica leaves the ISR, and stops when it rejoins. */
  void setInSync(boolean inSync, ReplicationThrottle throttle, long now) {
    retries = throttle.retries();
    if (!inSync && catchUp == null) {
      catchUp = new CatchUpThrottle(throttle);
      // Repeat a parked fetch at once, because the leader adds a follower back to the ISR only if
      // it has fetched recently.
      if (isParked()) { request.retryAt(Math.min(request.dueAt(), now)); }
    } else if (inSync && catchUp != null) {
      releaseTurn();
      catchUp = null;
      if (phase == Phase.BACKING_OFF) { request.retryAt(now); }
    }
  }

  /** Sends the first fetch. */
  void start(ReplicaStep step) {
    consumersWaitUntil = step.now();
    fetch(step);
  }

  /** Starts a new fetch from the log end offset, which supersedes any outstanding request. */
  void fetch(ReplicaStep step) {
    request.end(NEVER);
    attemptFetch(step);
  }

  /**
   * Fetches again after a response without records. To keep an idle partition cheap, an in-sync
   * follower whose records are all committed parks its fetch. If that fetch is lost, the leader
   * wakes the follower when new records or deletions go unacknowledged.
   *
   * @param progressed whether the response has changed the high watermark
   * @param awaitsUpload whether the follower needs to hear of an upload, and so must not park
   */
  void fetchAfterEmptyResponse(boolean progressed, boolean awaitsUpload, ReplicaStep step) {
    if (lastFetch().maxWaitMs() == 0) {
      pushed.forgetMissing();
    }
    // An empty response to a lagging replica means that the leader is throttling it, and not that
    // the partition is idle.
    boolean idle = !progressed && !fetchingAhead && highWatermark.missingFrom(writer.log()) <= 0;
    waitMs = idle ? Math.min(2 * waitMs, settings.idleWaitMaxMs()) : settings.fetchMaxWaitMs();
    if (idle && !awaitsUpload && mayPark()) {
      send(writer.log(), FetchRequest.PARKED_WAIT_MS, /* parked= */ true, step);
    } else {
      fetch(step);
    }
  }

  private boolean mayPark() {
    return retries != null && catchUp == null && highWatermark.local() == writer.log().endOffset();
  }

  private boolean isParked() {
    return phase == Phase.FETCHING && lastFetch().isParked();
  }

  /** Replaces a parked fetch with a new one, because the leader reports that it is waiting for this follower. */
  void wakeUp(ReplicaStep step) {
    if (isParked()) {
      resetWait();
      fetch(step);
    }
  }

  /** Returns to the configured maximum wait, because the partition is no longer idle. */
  void resetWait() {
    waitMs = settings.fetchMaxWaitMs();
  }

  /**
   * Fetches the next records while the disk writes the last ones, so that network and disk work in
   * parallel. Only a lagging replica does this. An in-sync replica must acknowledge with its next
   * fetch that all its records are durable. Lagging replicas get an immediate response, because the
   * leader has the records already.
   */
  void fetchAhead(ReplicaStep step) {
    LogState withInFlight = writer.withInFlight();
    if (withInFlight != writer.log() && mayFetchAt(withInFlight, step.now()) <= step.now()) {
      fetchingAhead = true;
      send(withInFlight, 0, /* parked= */ false, step);
    }
  }

  /** Requests the leader's log offsets, and the offset at which this log's last epoch ends in the leader's log. */
  void askForEpochOffsets(ReplicaStep step) {
    pushed.reset();
    phase = Phase.FETCHING_EPOCH_OFFSETS;
    int epoch = Math.max(0, writer.log().lastEpoch());
    ask(new OffsetsForLeaderEpochRequest(who.partition(), who.leaderEpoch(), epoch), 0, step);
  }

  /** Continues fetching without the IDs of the producers that wrote before this log's start, because the leader does not know them either. */
  void fetchWithoutProducers(ReplicaStep step) {
    leaderForgotProducers = true;
    fetch(step);
  }

  /** Suspends fetching while the log's state is read from the object store, and returns the request ID for that read. The read always completes, so it needs no deadline. */
  long awaitTrailer() {
    releaseTurn();
    pushed.reset();
    phase = Phase.READING_TRAILER;
    fetchingAhead = false;
    return request.send(NEVER);
  }

  /** Marks the outstanding request as complete, so that it is not retried. */
  void answered() {
    request.end(NEVER);
  }

  /** Resets the backoff, and charges the fetched bytes to the throttle. */
  void succeeded(int bytes, long now) {
    failingSince = Long.MAX_VALUE;
    if (catchUp != null) {
      catchUp.received(bytes, now);
    }
  }

  /** Suspends fetching until the follower's log write is durable. */
  void awaitWrite() {
    phase = Phase.WRITING;
    fetchingAhead = false;
    request.end(NEVER);
  }

  /** Sends the next fetch after a log write, unless that fetch was already sent during the write. */
  void resumeAfterWrite(ReplicaStep step) {
    if (fetchingAhead) {
      phase = Phase.FETCHING;
    } else {
      fetch(step);
    }
  }

  /** Stops fetching for the rest of this leader epoch. */
  void fenced() {
    releaseTurn();
    phase = Phase.FENCED;
    request.end(NEVER);
  }

  /**
   * Pauses after a failure. For a partition, the pause grows to half the time for which requests
   * have been failing, up to a second.
   */
  void backOff(long now) {
    releaseTurn();
    phase = Phase.BACKING_OFF;
    failingSince = Math.min(failingSince, now);
    long grown = retries == null ? 0 : Math.min((now - failingSince) / 2, LONGEST_PAUSE_NANOS);
    request.end(now + Math.max(grown, MILLISECONDS.toNanos(settings.retryBackoffMs())));
    retriesNext = true;
  }

  /** Lets another replica of this node catch up instead. */
  void releaseTurn() {
    if (catchUp != null) {
      catchUp.leave();
    }
  }

  long nextDeadline() {
    return phase == Phase.WRITING ? NEVER : request.dueAt();
  }

  /** Sends the next request if a backoff has ended or the outstanding request has timed out. */
  void timePassed(ReplicaStep step) {
    if (step.now() < nextDeadline()) {
      return;
    }
    if (retriesNext && retries != null) {
      retriesNext = false;
      request.retryAt(retries.reserve(who.leader(), step.now()));
      if (step.now() < nextDeadline()) {
        return;
      }
    }
    if ((phase == Phase.FETCHING && !throttled)
        || phase == Phase.FETCHING_EPOCH_OFFSETS
        || phase == Phase.FETCHING_PRODUCERS) {
      resetWait();
      releaseTurn();
    }
    if (phase == Phase.FETCHING_EPOCH_OFFSETS) {
      askForEpochOffsets(step);
    } else {
      attemptFetch(step);
    }
  }

  /** Sends a fetch, unless the throttle postpones it or the follower must first request the producer IDs of deleted records. */
  private void attemptFetch(ReplicaStep step) {
    fetchingAhead = false;
    // Ask which producers wrote before this log's start. If this replica becomes the leader, it
    // must be able to tell a new producer from one whose batches were deleted.
    boolean lacksProducers =
        catchUp != null && !leaderForgotProducers && !writer.log().producers().earlier().areKnown();
    // A retry keeps its request ID, so it must be the same kind of request as the first attempt.
boolean requestsProducers = request.isOpen() ? phase == Phase.FETCHING_PRODUCERS : lacksProducers;
if (requestsProducers) {
      phase = Phase.FETCHING_PRODUCERS;
      ask(new FetchProducerIdsRequest(who.partition(), who.leaderEpoch()), 0, step);
      return;
    }
    long opensAt = mayFetchAt(writer.log(), step.now());
    throttled = opensAt > step.now();
    if (throttled) {
      // Stay in FETCHING while a retry is throttled, so that a late response to the first attempt
      // is still accepted.
      phase = request.isOpen() ? Phase.FETCHING : Phase.BACKING_OFF;
      request.retryAt(opensAt);
      retriesNext = false;
      return;
    }
    phase = Phase.FETCHING;
    // If pushed records were lost, fetch without a wait. The leader would otherwise hold the fetch,
    // because it assumes that those records are still in transit.
    boolean isUrgent = fetchesOffsetsOnly() || pushed.areMissing(writer.log().endOffset());
    send(writer.log(), isUrgent ? 0 : waitMs, /* parked= */ false, step);
  }

  /** Returns {@code now} if the throttle allows a fetch, or otherwise the time at which to try again. */
  private long mayFetchAt(LogState withInFlight, long now) {
    return catchUp == null ? now : catchUp.opensAt(highWatermark.missingFrom(withInFlight), now);
  }

  private boolean fetchesOffsetsOnly() {
    return catchUp != null && catchUp.fetchesOffsetsOnly();
  }

  /** Sends a fetch for the records that follow the given state of the log. The fetch acknowledges only the records that are durable. */
  private void send(LogState withInFlight, int maxWaitMs, boolean parked, ReplicaStep step) {
    throttled = false;
    boolean hasWaitingConsumers = consumersWaitUntil - step.now() > 0;
    hasReportedConsumers = hasWaitingConsumers;
    // Waiting for more bytes would delay those consumers or the commands of an internal topic,
    // and a parked fetch would delay a small write for minutes.
    int minBytes = parked || hasWaitingConsumers || takesPushes ? 1 : settings.fetchMinBytes();
    var follower =
        new Fetcher.Follower(
            who.self(),
            who.brokerEpoch(),
            who.directoryId(),
            writer.log().endOffset(),
            writer.log().startOffset(),
            highWatermark.local(),
            parked,
            hasWaitingConsumers,
            fetchesOffsetsOnly());
    lastFetch =
        new FetchRequest(
            follower,
            who.partition(),
            who.leaderEpoch(),
            withInFlight.endOffset(),
            withInFlight.lastEpoch(),
            maxWaitMs,
            minBytes,
            settings.fetchMaxBytes());
    long id = ask(lastFetch, maxWaitMs, step);
    if (takesPushes) {
      pushed.fetchSent(id);
    }
  }

  /** Sends a request to the leader, starts its timeout, and returns its request ID. */
  private long ask(ReplicaRequest<?> question, int maxWaitMs, ReplicaStep step) {
    retriesNext = true;
    long timeout = MILLISECONDS.toNanos(maxWaitMs + settings.requestTimeoutMs());
    long id = request.send(step.now() + timeout);
    step.add(new Send(id, who.leader(), question));
    return id;
  }
}
