package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.session.PartitionRequestSender.InFlightRequest;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.RoundPacer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Batches and sends a client's queries to the state machines or the replicated journal of one
 * partition. There is one queue for each kind of query: linearizable queries, linearizable queries
 * that must go to the leader, queries that accept stale data, and watches, which are long polls for
 * a change of the state.
 *
 * <p>Unless they must go to the leader, queries go to the replica on the client's own node if that
 * replica is in sync or the query accepts stale data. Otherwise they go to the leader, as they also
 * do for one second after the local replica has failed to serve a request.
 */
final class ReadQueue {

  private static final int MAX_REQUEST_BYTES = 128 << 10;
  private static final long AVOID_LOCAL_REPLICA_NANOS = SECONDS.toNanos(1);

  // Watches are sent in bursts with pauses, so that a command or query does not queue behind
  // thousands of them.
  private static final int WATCHES_PER_BURST = 256;
  private static final long WATCH_PAUSE_NANOS = MILLISECONDS.toNanos(20);

  private final OperationKind kind;
  private final AdmissionControl admission;
  private final PartitionRequestSender sender;
  private final RoundPacer pacer;
  private final int localBroker;
  private final Deque<PendingOperation> unsent = new ArrayDeque<>();
  private final Map<InFlightRequest, List<PendingOperation>> sentBatches = new LinkedHashMap<>();
  private long nextSendAt;
  private long avoidLocalUntil;
  private int inFlightCount;
  private int watchesInBurst;
  private long burstStartedAt;

  ReadQueue(
      OperationKind kind,
      PartitionRequestSender sender,
      AdmissionControl admission,
      int localBroker) {
    this.kind = kind;
    this.sender = sender;
    this.pacer = new RoundPacer(sender.pacing);
    this.admission = admission;
    this.localBroker = localBroker;
  }

  OperationKind kind() {
    return kind;
  }

  boolean isEmpty() {
    return unsent.isEmpty() && sentBatches.isEmpty();
  }

  int size() {
    return unsent.size() + inFlightCount;
  }

  /**
   * Queues a query or watch, unless admission control rejects it or a new watch would exceed the
   * limit on watches.
   *
   * @param totalQueued the number of operations in all queues of this client
   */
  void add(PendingOperation query, int totalQueued) {
    int queued = size();
    admission.recordArrival(queued, totalQueued);
    if (kind == OperationKind.WATCH
        && query.operation.position() == 0
        && queued >= SessionRequest.MAX_WATCHES) {
      query.fail(ErrorCode.OVERLOADED, SessionRequest.TOO_MANY_WATCHES);
    } else if (!query.rejectIfOverloaded(admission, queued, sender.now())) {
      unsent.add(query);
    }
  }

  /**
   * Sends the queries that are due.
   *
   * @param completedCommands the index of the partition's oldest pending command. Linearizable
   *     queries that were submitted after that command keep waiting
   */
  void send(long completedCommands, long now) {
    while (now >= nextSendAt && isReady(unsent.peek(), completedCommands)) {
      if (unsent.peek().rejectIfOverloaded(admission, 0, now)) {
        unsent.remove();
        continue;
      }
      boolean isLocal = now >= avoidLocalUntil && canReadLocally();
      if (!isLocal && !sender.hasLeader()) {
        return;
      }
      if (kind != OperationKind.WATCH && !pacer.tryStart(unsent.size(), false, now)) {
        return;
      }
      send(isLocal ? localBroker : sender.leader(), pollBatch(completedCommands));
      if (kind == OperationKind.WATCH && ++watchesInBurst == WATCHES_PER_BURST) {
        nextSendAt = Math.max(now, burstStartedAt + WATCH_PAUSE_NANOS);
        burstStartedAt = nextSendAt;
        watchesInBurst = 0;
      }
    }
  }

  /**
   * Returns whether this node has a replica that can serve this queue. The replica must be in sync,
   * unless the queries accept stale data.
   */
  private boolean canReadLocally() {
    return kind == OperationKind.READ_LOCAL
        ? sender.hasReplicaOn(localBroker)
        : sender.isInSync(localBroker);
  }

  /** Returns whether there is a query, and all commands that it must wait for have completed. */
  private static boolean isReady(@Nullable PendingOperation query, long completedCommands) {
    return query != null && query.precedingCommands() <= completedCommands;
  }

  /**
   * Removes the next batch from the queue. A batch has only queries with the same minimum offset,
   * so that a query that waits for a higher offset does not delay the others.
   */
  private List<PendingOperation> pollBatch(long completedCommands) {
    List<PendingOperation> queries = new ArrayList<>(List.of(unsent.remove()));
    int remainingBytes = Math.min(MAX_REQUEST_BYTES, sender.maxOperationBytes());
    remainingBytes -= LengthPrefixedList.encodedSizeOf(queries.get(0).operation.body());
    while (kind != OperationKind.WATCH
        && queries.size() < LengthPrefixedList.MAX_COUNT
        && isReady(unsent.peek(), completedCommands)) {
      remainingBytes -= LengthPrefixedList.encodedSizeOf(unsent.peek().operation.body());
      if (remainingBytes < 0 || minOffsetOf(unsent.peek()) != minOffsetOf(queries.get(0))) {
        break;
      }
      queries.add(unsent.remove());
    }
    return queries;
  }

  /**
   * Returns the offset up to which a replica must have applied the log to serve a query, so that
   * the client never sees older state than before. For a watch, it returns the offset from which
   * changes count.
   */
  private long minOffsetOf(PendingOperation query) {
    return Math.max(
        query.operation.position(), kind == OperationKind.WATCH ? 0 : sender.seenOffset());
  }

  private void send(int broker, List<PendingOperation> queries) {
    inFlightCount += queries.size();
    InFlightRequest sentRequest =
        sender.send(
            broker,
            requestFor(queries),
            (request, response) -> handleResponse(request, queries, response));
    sentBatches.put(sentRequest, queries);
  }

  private SessionRequest requestFor(List<PendingOperation> queries) {
    PendingOperation first = queries.get(0);
    if (kind == OperationKind.WATCH) {
      return new WatchQuery(sender.partition, minOffsetOf(first), first.operation.body());
    }
    ByteBuffer bodies =
        LengthPrefixedList.join(queries.stream().map(it -> it.operation.body()).toList());
    return new RunQueries(sender.partition, kind.isLinearizableRead(), minOffsetOf(first), bodies);
  }

  /**
   * Delivers a response's replies, and queues the remaining queries of its batch again. They fail
   * instead if the error is permanent or the replica is overloaded.
   */
  private void handleResponse(
      InFlightRequest request, List<PendingOperation> queries, SessionResponse response) {
    sentBatches.remove(request);
    inFlightCount -= queries.size();
    long now = sender.now();
    ErrorCode error = response.error();
    List<ByteBuffer> replies = LengthPrefixedList.split(response.replies());
    if (error == ErrorCode.NONE) {
      pacer.completeRound(request.firstSentAt, replies.size(), unsent.size(), now);
      if (replies.size() < queries.size()) {
        pacer.markReceiverBusy(now);
      }
    } else {
      pacer.abandonRound(request.firstSentAt);
    }
    for (int i = 0; i < replies.size(); i++) {
      admission.recordReply(queries.get(i).waitedNanos(now), now - request.firstSentAt, now);
      queries.get(i).complete(replies.get(i), ((Replied) response).position());
    }
    if (error == ErrorCode.OVERLOADED) {
      queries.forEach(it -> it.fail(error, response.message()));
      return;
    }
    if (error != ErrorCode.NONE && !error.isRetriable()) {
      queries.forEach(it -> it.fail(error, response.message()));
    }
    for (int i = queries.size() - 1; i >= replies.size(); i--) {
      if (!queries.get(i).isCompleted()) {
        unsent.addFirst(queries.get(i));
      }
    }
    boolean hasFailedLocally = error != ErrorCode.NONE && request.broker() == localBroker;
    if (hasFailedLocally || request.attempts() > 1) {
      avoidLocalUntil = sender.now() + AVOID_LOCAL_REPLICA_NANOS;
    }
    if (error != ErrorCode.NONE) {
      nextSendAt = sender.now() + sender.backoffNanos();
    }
  }

  /**
   * Fails the queries that have timed out, and cancels each request that no query is waiting for
   * any more.
   */
  void expire(long now) {
    unsent.removeIf(it -> sender.expire(it, now));
    for (Iterator<Map.Entry<InFlightRequest, List<PendingOperation>>> iterator =
            sentBatches.entrySet().iterator();
        iterator.hasNext(); ) {
      Map.Entry<InFlightRequest, List<PendingOperation>> batch = iterator.next();
      boolean areAllCompleted = true;
      for (PendingOperation query : batch.getValue()) {
        areAllCompleted &= sender.expire(query, now);
      }
      if (areAllCompleted) {
        sender.cancel(batch.getKey());
        pacer.abandonRound(batch.getKey().firstSentAt);
        inFlightCount -= batch.getValue().size();
        iterator.remove();
      }
    }
  }

  /** Returns when a batch that pacing has delayed is due, or {@code NEVER} if there is none. */
  long nextDeadline() {
    return pacer.nextDeadline(sender.now());
  }

  void failAll(ErrorCode error, String reason) {
    sentBatches.keySet().forEach(sender::cancel);
    pacer.abandonAllRounds();
    sentBatches.values().forEach(unsent::addAll);
    sentBatches.clear();
    inFlightCount = 0;
    unsent.forEach(it -> it.fail(error, reason));
    unsent.clear();
  }
}
