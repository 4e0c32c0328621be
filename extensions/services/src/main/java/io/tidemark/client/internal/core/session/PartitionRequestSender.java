package io.tidemark.client.internal.core.session;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.RoundPacerSettings;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's batches of commands and queries, for state machines or the replicated journal,
 * to the replicas of one partition. It tracks the leader, and resends a request when the leader
 * changes or no response arrives. A retry keeps its request ID, so a late response to any attempt
 * still counts.
 */
final class PartitionRequestSender {

  private static final long RETRY_AFTER_NANOS = SECONDS.toNanos(1);

  /** How long the client waits for a response before it checks whether the leader has changed. */
  private static final long SLOW_RESPONSE_NANOS = MILLISECONDS.toNanos(60);

  private static final long BACKOFF_NANOS = MILLISECONDS.toNanos(15);
  private static final long MAX_BACKOFF_NANOS = MILLISECONDS.toNanos(500);

  /** The messaging and the clock that {@code SessionCore} provides. */
  interface Wire {
    /** Allocates a request ID, and registers the handler for the first response with that ID. */
    long register(Consumer<SessionResponse> handler);

    void cancel(long requestId);

    void send(int broker, long requestId, SessionRequest request);

    long now();
  }

  /** A request that waits for its response. */
  static final class InFlightRequest {
    final SessionRequest request;
    final long firstSentAt;
    private long id;
    private int broker;
    private long sentAt;

    /** The number of times that the request has been sent. */
    private int attempts;

    private InFlightRequest(SessionRequest request, long now) {
      this.request = request;
      this.firstSentAt = now;
    }

    int attempts() {
      return attempts;
    }

    int broker() {
      return broker;
    }
  }

  final PartitionId partition;
  final RoundPacerSettings pacing;
  private final Wire wire;
  private final LongConsumer seenOffsetListener;
  private final Set<InFlightRequest> inFlightRequests = new LinkedHashSet<>();
  private @Nullable PartitionState state;
  private int maxBatchBytes;
  private long seenOffset;
  private boolean needsMetadata;
  private long loadingSince = NEVER;

  /**
   * The reason to report for timeouts while the topic is unknown to a broker, and otherwise null.
   */
  private @Nullable String missingTopicReason;

  private String lastProblem = "";

  PartitionRequestSender(
      PartitionId partition,
      Wire wire,
      RoundPacerSettings pacing,
      LongConsumer seenOffsetListener) {
    this.pacing = pacing;
    this.partition = partition;
    this.wire = wire;
    this.seenOffsetListener = seenOffsetListener;
  }

  /**
   * Applies the partition's metadata, and resends the requests in flight if there is a new leader.
   */
  void handleMetadata(PartitionState newState, int batchBytes) {
    maxBatchBytes = batchBytes;
    missingTopicReason = null;
    PartitionState oldState = state;

    state = newState;
    if (oldState != null && newState.leaderEpoch() != oldState.leaderEpoch() && hasLeader()) {
      inFlightRequests.forEach(it -> sendAttempt(it, leader()));
    }
  }

  /**
   * Records that a broker does not know the topic, as the reason to report for timeouts. Requests
   * continue, because that broker's metadata may be stale.
   */
  void markTopicMissing(String reason) {
    missingTopicReason = reason;
  }

  /**
   * Returns whether the partition has a leader, and otherwise marks the leader for a new lookup.
   */
  boolean hasLeader() {
    needsMetadata |= leader() == PartitionState.NO_LEADER;
    return leader() != PartitionState.NO_LEADER;
  }

  private PartitionState requireState() {
    if (state == null) {
      throw new IllegalStateException("a sender gets its partition's metadata before it is used");
    }
    return state;
  }

  int leader() {
    return requireState().leader();
  }

  boolean hasReplicaOn(int broker) {
    return requireState().replicas().contains(broker);
  }

  boolean isInSync(int broker) {
    return requireState().isr().contains(broker);
  }

  /**
   * Returns the maximum size of a command or query, which is three quarters of the topic's maximum
   * batch size.
   */
  int maxOperationBytes() {
    return maxBatchBytes / 4 * 3;
  }

  long now() {
    return wire.now();
  }

  /**
   * Returns how long to wait before resending a rejected request. The backoff grows while the
   * replica keeps reporting that it is loading its state.
   */
  long backoffNanos() {
    return backoffAfter(now() - Math.min(loadingSince, now()), BACKOFF_NANOS);
  }

  /**
   * Returns a retry pause that grows to an eighth of the time already waited. With short fixed
   * pauses, the clients of many state machine types would take CPU time from the nodes that are
   * still loading them.
   */
  static long backoffAfter(long waitedNanos, long minNanos) {
    return Math.max(minNanos, Math.min(MAX_BACKOFF_NANOS, waitedNanos / 8));
  }

  /**
   * Returns the offset below which the replies to this client have reflected all records of the
   * partition.
   */
  long seenOffset() {
    return seenOffset;
  }

  /**
   * Returns whether an error, a late response or a missing leader suggests that the metadata is
   * outdated.
   */
  boolean needsMetadata() {
    return needsMetadata;
  }

  void markMetadataRequested() {
    needsMetadata = false;
  }

  /**
   * Sends a request, which is retried until a response arrives or the request is cancelled. The
   * handler receives the first response.
   */
  InFlightRequest send(
      int broker, SessionRequest request, BiConsumer<InFlightRequest, SessionResponse> handler) {
    InFlightRequest inFlight = new InFlightRequest(request, wire.now());
    inFlight.id =
        wire.register(
            response -> {
              inFlightRequests.remove(inFlight);
              recordResponse(request, response);
              handler.accept(inFlight, response);
            });
    inFlightRequests.add(inFlight);
    sendAttempt(inFlight, broker);
    return inFlight;
  }

  private void sendAttempt(InFlightRequest inFlight, int broker) {
    inFlight.broker = broker;
    inFlight.sentAt = wire.now();
    inFlight.attempts++;
    wire.send(
        broker, inFlight.id, inFlight.request.minusElapsed(inFlight.sentAt - inFlight.firstSentAt));
  }

  /**
   * Remembers a response's error for backoffs and error messages, and updates the log position that
   * this client has seen.
   */
  private void recordResponse(SessionRequest request, SessionResponse response) {
    needsMetadata |= response.error() != ErrorCode.NONE;
    boolean isLoading = response.error() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    loadingSince = isLoading ? Math.min(loadingSince, now()) : NEVER;
    lastProblem = response.message();
    if (!(response instanceof Replied replied)) {
      return;
    }
    // A query is served below the requested offset only if the cluster has lost those records.
    // Move the client's position back then, so that later queries do not wait for them.
    boolean wasLost =
        request instanceof RunQueries queries
            && replied.position() < queries.minOffset()
            && queries.minOffset() == seenOffset;
    if (replied.position() > seenOffset || wasLost) {
      seenOffset = replied.position();
      seenOffsetListener.accept(seenOffset);
    }
  }

  void cancel(InFlightRequest inFlight) {
    inFlightRequests.remove(inFlight);
    wire.cancel(inFlight.id);
  }

  /**
   * Retries overdue requests at the leader, because a network partition may separate the replica
   * that was asked first from the leader.
   */
  void handleTimePassed(long now) {
    for (InFlightRequest inFlight : inFlightRequests) {
      boolean isWatch = inFlight.request instanceof WatchQuery;
      long waitedNanos = now - inFlight.sentAt - (isWatch ? SessionRequest.WATCH_TIMEOUT_NANOS : 0);
      needsMetadata |= waitedNanos >= SLOW_RESPONSE_NANOS;
      if (waitedNanos >= RETRY_AFTER_NANOS && hasLeader()) {
        sendAttempt(inFlight, leader());
      }
    }
  }

  /**
   * Fails the operation if its deadline has passed, with the last known problem as the reason.
   * Returns whether the operation is now completed, either by this call or earlier.
   */
  boolean expire(PendingOperation operation, long now) {
    String problem = lastProblem;
    if (missingTopicReason != null) {
      problem = missingTopicReason;
    } else if (leader() == PartitionState.NO_LEADER) {
      problem = "its partition has no leader";
    } else if (problem.isEmpty()) {
      problem = "the leader does not answer; a handler may block, or replicas are missing";
    }
    return operation.expire(now, problem);
  }
}
