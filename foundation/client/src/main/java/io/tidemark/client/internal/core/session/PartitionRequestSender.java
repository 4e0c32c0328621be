package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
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

/**
 * Sends a client's batches of commands and queries, for state machines or the replicated journal,
 * to the replicas of one partition. It tracks the leader, and resends a request when the leader
 * changes or no response arrives. A retry keeps its request ID, so a late response to any attempt
 * still counts.
 */
final class PartitionRequestSender {
  
  private static final long REPEAT_NANOS = SECONDS.toNanos(1);

  /** How long the client waits for a response before it checks whether the leader has changed. */
  private static final long SUSPECT_NANOS = MILLISECONDS.toNanos(60);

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

    int attempts() { return attempts; }

int broker() {
      return broker;
    }
  }

  final PartitionId partition;
  final RoundPacerSettings pacing;
  private final Wire wire;
  private final LongConsumer seenObserver;
  private final Set<InFlightRequest> flights = new LinkedHashSet<>();
  private @Nullable PartitionState state;
  private int maxBatchBytes;
  private long seen;
  private boolean suspects;
  private long loadingSince = NEVER;
  /** The reason to report for timeouts while the topic is unknown to a broker, and otherwise null. */
  private @Nullable String missing;
  private String lastProblem = "";

  PartitionRequestSender(
      PartitionId partition, Wire wire, RoundPacerSettings pacing, LongConsumer seenObserver) {
    this.pacing = pacing;
    this.partition = partition;
    this.wire = wire;
    this.seenObserver = seenObserver;
  }

  /** Applies the partition's metadata unless it is outdated, and resends the requests in flight if there is a new leader. */
  void described(PartitionState newer, int batchBytes) {
    maxBatchBytes = batchBytes;
    missing = null;
    PartitionState older = state;
    if (older != null && newer.partitionEpoch() < older.partitionEpoch()) {
      return;
    }
    state = newer;
    if (older != null && newer.leaderEpoch() != older.leaderEpoch() && hasLeader()) {
      flights.forEach(it -> transmit(it, leader()));
    }
  }

  /**
   * Records that a broker does not know the topic, as the reason to report for timeouts. Requests
   * continue, because that broker's metadata may be stale.
   */
  void setMissing(String reason) {
    missing = reason;
  }

  /**
   * Returns whether the partition has a leader, and otherwise marks the leader for a new lookup.
   */
  boolean hasLeader() {
    suspects |= leader() == PartitionState.NO_LEADER;
    return leader() != PartitionState.NO_LEADER;
  }

  private PartitionState requireState() { if (state == null) { throw new IllegalStateException("a sender gets its partition's metadata before it is used"); } return state; }

int leader() {
    return requireState().leader();
  }

  boolean hasReplicaOn(int broker) {
    return requireState().replicas().contains(broker);
  }

  boolean isInSync(int broker) {
    return requireState().isr().contains(broker);
  }

  /** Returns the maximum size of a command or query, which is three quarters of the topic's maximum batch size. */
  int maxCallBytes() {
    return maxBatchBytes / 4 * 3;
  }

  long now() {
    return wire.now();
  }

  /** Returns how long to wait before resending a rejected request. The backoff grows while the replica keeps reporting that it is loading its state. */
  long backoffNanos() {
    return pauseAfter(now() - Math.min(loadingSince, now()), BACKOFF_NANOS);
  }

  /**
   * Returns a retry pause that grows to an eighth of the time already waited. With short fixed
   * pauses, the clients of many state machine types would take CPU time from the nodes that are
   * still loading them.
   */
  static long pauseAfter(long waitedNanos, long leastNanos) {
    return Math.max(leastNanos, Math.min(MAX_BACKOFF_NANOS, waitedNanos / 8));
  }

  /** Returns the offset below which the replies to this client have reflected all records of the partition. */
  long seen() {
    return seen;
  }

  /** Returns whether an error, a late response or a missing leader suggests that the metadata is outdated. */
  boolean suspectsLeader() {
    return suspects;
  }

  void lookedUp() {
    suspects = false;
  }

  /** Sends a request, which is retried until a response arrives or the request is cancelled. The handler receives the first response. */
  InFlightRequest send(
      int broker, SessionRequest request, BiConsumer<InFlightRequest, SessionResponse> handler) {
    InFlightRequest flight = new InFlightRequest(request, wire.now());
    flight.id =
        wire.register(
            response -> {
              flights.remove(flight);
              note(request, response);
              handler.accept(flight, response);
            });
    flights.add(flight);
    transmit(flight, broker);
    return flight;
  }

  private void transmit(InFlightRequest flight, int broker) {
    flight.broker = broker;
    flight.sentAt = wire.now();
    flight.attempts++;
    wire.send(broker, flight.id, flight.request.after(flight.sentAt - flight.firstSentAt));
  }

  /** Remembers a response's error for backoffs and error messages, and updates the log position that this client has seen. */
  private void note(SessionRequest request, SessionResponse response) {
    suspects |= response.error() != ErrorCode.NONE;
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
            && queries.minOffset() == seen;
    if (replied.position() > seen || wasLost) {
      seen = replied.position();
      seenObserver.accept(seen);
    }
  }

  void cancel(InFlightRequest flight) {
    flights.remove(flight);
    wire.cancel(flight.id);
  }

  /**
   * Retries overdue requests at the leader, because a network partition may separate the replica
   * that was asked first from the leader.
   */
  void timePassed(long now) {
    for (InFlightRequest flight : flights) {
      boolean isWatch = flight.request instanceof WatchQuery;
      long late = now - flight.sentAt - (isWatch ? SessionRequest.WATCH_NANOS : 0);
      suspects |= late >= SUSPECT_NANOS;
      if (late >= REPEAT_NANOS && hasLeader()) {
        transmit(flight, leader());
      }
    }
  }

  /**
   * Fails an operation that has timed out, with the last known problem as the reason. Returns
   * whether the operation has a result.
   */
  boolean expire(PendingOperation call, long now) {
    String problem = lastProblem;
    if (missing != null) {
      problem = missing;
    } else if (leader() == PartitionState.NO_LEADER) {
      problem = "its partition has no leader";
    } else if (problem.isEmpty()) {
      problem = "the leader does not answer; a handler may block, or replicas are missing";
    }
    return call.expire(now, problem);
  }
}
