package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.retry.RetryState.NEVER;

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

  private static final long LONGEST_PAUSE_NANOS = 1_000_000_000;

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

  private int waitMs;
  private boolean takesPushes;
  private boolean leaderForgotProducers;

  /** Null while this replica is in sync, because it is not throttled then. */
  private CatchUpThrottle catchUp;

  /**
   * Spaces out the node's retries. Null in the controller quorum, whose fetches serve as heartbeats
   * and are therefore neither delayed nor parked.
   */
  private FetchRetryPacer retries;

  /** Whether the next deadline triggers a retry that must first reserve a time with the pacer. */
  private boolean retriesNext;

  /** Whether the next fetch is waiting for the rate limit or for permission to catch up. */
  private boolean throttled;

  private long failingSince = Long.MAX_VALUE;

  /** Whether the outstanding request is for the records after the append in flight. */
  private boolean fetchingAhead;

  /** Null before the first fetch. */
  private FetchRequest lastFetch;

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

  FetchRequest lastFetch() {
    return lastFetch;
  }

  /** The records that the leader has sent as additional responses to these fetches. */
  PushedRecordBuffer pushed() {
    return pushed;
  }

  boolean awaits(long answeredId) {
    return request.awaits(answeredId);
  }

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

  void setInSync(boolean inSync, ReplicationThrottle throttle, long now) {
    retries = throttle.retries();
    if (!inSync && catchUp == null) {
      catchUp = new CatchUpThrottle(throttle);
      // Repeat a parked fetch at once, because the leader adds a follower back to the ISR only if
      // it has fetched recently.
      request.retryAt(isParked() ? Math.min(request.dueAt(), now) : request.dueAt());
    } else if (inSync && catchUp != null) {
      releaseTurn();
      catchUp = null;
      request.retryAt(phase == Phase.BACKING_OFF ? now : request.dueAt());
    }
  }

  void start(ReplicaStep step) {
    consumersWaitUntil = step.now();
    fetch(step);
  }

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
    if (lastFetch.maxWaitMs() == 0) {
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
    return phase == Phase.FETCHING && lastFetch.isParked();
  }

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
   * fetch that all its records are durable. Lagging replicas get an immediate answer, because the
   * leader has the records already.
   */
  void fetchAhead(ReplicaStep step) {
    LogState withInFlight = writer.withInFlight();
    if (withInFlight != writer.log() && mayFetchAt(withInFlight, step.now()) <= step.now()) {
      fetchingAhead = true;
      send(withInFlight, 0, /* parked= */ false, step);
    }
  }

  void askForEpochOffsets(ReplicaStep step) {
    pushed.reset();
    phase = Phase.FETCHING_EPOCH_OFFSETS;
    int epoch = Math.max(0, writer.log().lastEpoch());
    ask(new OffsetsForLeaderEpochRequest(who.partition(), who.leaderEpoch(), epoch), 0, step);
  }

  /** Stops asking for the earlier producers, because the leader does not know them either. */
  void fetchWithoutProducers(ReplicaStep step) {
    leaderForgotProducers = true;
    fetch(step);
  }

  /** Returns the ID for a read from the object store, which always ends and needs no deadline. */
  long awaitTrailer() {
    releaseTurn();
    pushed.reset();
    phase = Phase.READING_TRAILER;
    fetchingAhead = false;
    return request.send(NEVER);
  }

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

  void awaitWrite() {
    phase = Phase.WRITING;
    fetchingAhead = false;
    request.end(NEVER);
  }

  void resumeAfterWrite(ReplicaStep step) {
    if (fetchingAhead) {
      phase = Phase.FETCHING;
    } else {
      fetch(step);
    }
  }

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
    request.end(now + Math.max(grown, settings.retryBackoffMs() * ReplicaSettings.NANOS_PER_MS));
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

  private void attemptFetch(ReplicaStep step) {
    fetchingAhead = false;
    // Ask which producers wrote before this log's start. If this replica becomes the leader, it
    // must be able to tell a new producer from one whose batches were deleted.
    boolean lacksProducers =
        catchUp != null && !leaderForgotProducers && !writer.log().producers().earlier().areKnown();
    if (request.isOpen() ? phase == Phase.FETCHING_PRODUCERS : lacksProducers) {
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

  private long mayFetchAt(LogState withInFlight, long now) {
    return catchUp == null ? now : catchUp.opensAt(highWatermark.missingFrom(withInFlight), now);
  }

  private boolean fetchesOffsetsOnly() {
    return catchUp != null && catchUp.fetchesOffsetsOnly();
  }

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

  private long ask(ReplicaRequest<?> question, int maxWaitMs, ReplicaStep step) {
    retriesNext = true;
    long timeout = (maxWaitMs + settings.requestTimeoutMs()) * ReplicaSettings.NANOS_PER_MS;
    long id = request.send(step.now() + timeout);
    step.add(new Send(id, who.leader(), question));
    return id;
  }
}
