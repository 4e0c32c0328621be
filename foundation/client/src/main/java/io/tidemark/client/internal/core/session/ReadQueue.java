package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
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
  private static final long AVOID_NANOS = SECONDS.toNanos(1);

  // Watches are sent in bursts with pauses, so that a command or query does not queue behind
  // thousands of them.
  private static final int WATCHES_AT_ONCE = 256;
  private static final long WATCH_PAUSE_NANOS = MILLISECONDS.toNanos(20);

  private final OperationKind kind;
  private final AdmissionControl admission;
  private final PartitionRequestSender sender;
  private final RoundPacer pacer;
  private final int localBroker;
  private final Deque<PendingOperation> unsent = new ArrayDeque<>();
  private final Map<InFlightRequest, List<PendingOperation>> sent = new LinkedHashMap<>();
  private long sendAt;
  private long localAt;
  private int inFlight;
  private int portion;
  private long portionAt;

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
    return unsent.isEmpty() && sent.isEmpty();
  }

  int size() {
    return unsent.size() + inFlight;
  }

  /**
   * Queues a query or watch, unless admission control rejects it or a new watch would exceed the limit on watches.
   *
   * @param inAllQueues the number of operations in all queues of this client
   */
  void add(PendingOperation call, int inAllQueues) {
    int queued = size();
    admission.arrived(queued, inAllQueues);
    if (kind == OperationKind.WATCH
        && call.call.position() == 0
        && queued >= SessionRequest.MAX_WATCHES) {
      call.fail(ErrorCode.OVERLOADED, SessionRequest.TOO_MANY_WATCHES);
    } else if (!call.shed(admission, queued, sender.now())) {
      unsent.add(call);
    }
  }

  /**
   * Sends the queries that are due.
   *
   * @param unended the index of the partition's oldest pending command. Linearizable queries that
   *     were submitted after that command keep waiting
   */
  void send(long unended, long now) {
    while (now >= sendAt && isDue(unsent.peek(), unended)) {
      if (unsent.peek().shed(admission, 0, now)) {
        unsent.remove();
        continue;
      }
      boolean isLocal =
          now >= localAt && canReadLocally();
      if (!isLocal && !sender.hasLeader()) {
        return;
      }
      if (kind != OperationKind.WATCH && !pacer.tryStart(unsent.size(), false, now)) {
        return;
      }
      send(isLocal ? localBroker : sender.leader(), take(unended));
      if (kind == OperationKind.WATCH && ++portion == WATCHES_AT_ONCE) {
        sendAt = Math.max(now, portionAt + WATCH_PAUSE_NANOS);
        portionAt = sendAt;
        portion = 0;
      }
    }
  }

  /** Returns whether this node has a replica that can serve this queue. The replica must be in sync, unless the queries accept stale data. */
private boolean canReadLocally() { return kind == OperationKind.READ_LOCAL ? sender.hasReplicaOn(localBroker) : sender.isInSync(localBroker); }

/** Returns whether there is a query, and all commands that it must wait for have completed. */
private static boolean isDue(@Nullable PendingOperation call, long unended) {
    return call != null && call.precedingCommands() <= unended;
  }

  /**
   * Removes the next batch from the queue. A batch has only queries with the same minimum offset,
   * so that a query that waits for a higher offset does not delay the others.
   */
  private List<PendingOperation> take(long unended) {
    List<PendingOperation> calls = new ArrayList<>(List.of(unsent.remove()));
    int room = Math.min(MAX_REQUEST_BYTES, sender.maxCallBytes());
    room -= LengthPrefixedList.bytesOf(calls.get(0).call.body());
    while (kind != OperationKind.WATCH
        && calls.size() < LengthPrefixedList.MAX_COUNT
        && isDue(unsent.peek(), unended)) {
      room -= LengthPrefixedList.bytesOf(unsent.peek().call.body());
      if (room < 0 || positionOf(unsent.peek()) != positionOf(calls.get(0))) {
        break;
      }
      calls.add(unsent.remove());
    }
    return calls;
  }

  /** Returns the offset up to which a replica must have applied the log to serve a query, so that the client never sees older state than before. For a watch, it returns the offset from which changes count. */
  private long positionOf(PendingOperation call) {
    return Math.max(call.call.position(), kind == OperationKind.WATCH ? 0 : sender.seen());
  }

  private void send(int broker, List<PendingOperation> calls) {
    inFlight += calls.size();
    InFlightRequest sentRequest = sender.send(broker, requestFor(calls), (flight, response) -> answered(flight, calls, response));
sent.put(sentRequest, calls);
  }

  private SessionRequest requestFor(List<PendingOperation> calls) {
    PendingOperation first = calls.get(0);
    if (kind == OperationKind.WATCH) {
      return new WatchQuery(sender.partition, positionOf(first), first.call.body());
    }
    ByteBuffer bodies = LengthPrefixedList.join(calls.stream().map(it -> it.call.body()).toList());
    return new RunQueries(sender.partition, kind.isLinearizableRead(), positionOf(first), bodies);
  }

  /** Delivers a response's replies, and queues the remaining queries of its batch again. They fail instead if the error is permanent or the replica is overloaded. */
  private void answered(InFlightRequest flight, List<PendingOperation> calls, SessionResponse response) { sent.remove(flight);
    inFlight -= calls.size();
    long now = sender.now();
    ErrorCode error = response.error();
    List<ByteBuffer> replies = LengthPrefixedList.split(response.replies());
    if (error == ErrorCode.NONE) {
      pacer.ended(flight.firstSentAt, replies.size(), unsent.size(), now);
      if (replies.size() < calls.size()) {
        pacer.receiverIsBusy(now);
      }
    } else {
      pacer.dropped(flight.firstSentAt);
    }
    for (int i = 0; i < replies.size(); i++) {
      admission.answered(calls.get(i).waited(now), now - flight.firstSentAt, now);
      calls.get(i).reply(replies.get(i), ((Replied) response).position());
    }
    if (error == ErrorCode.OVERLOADED) {
      calls.forEach(it -> it.fail(error, response.message()));
      return;
    }
    if (error != ErrorCode.NONE && !error.isRetriable()) {
      calls.forEach(it -> it.fail(error, response.message()));
    }
    for (int i = calls.size() - 1; i >= replies.size(); i--) {
      if (!calls.get(i).hasEnded()) {
        unsent.addFirst(calls.get(i));
      }
    }
    boolean hasFailedLocally = error != ErrorCode.NONE && flight.broker() == localBroker;
if (hasFailedLocally || flight.attempts() > 1) {
      localAt = sender.now() + AVOID_NANOS;
    }
    if (error != ErrorCode.NONE) {
      sendAt = sender.now() + sender.backoffNanos();
    }
  }

  /** Fails the queries that have timed out, and cancels each request that no query is waiting for any more. */
  void expire(long now) {
    unsent.removeIf(it -> sender.expire(it, now));
    for (Iterator<Map.Entry<InFlightRequest, List<PendingOperation>>> all =
            sent.entrySet().iterator();
        all.hasNext(); ) {
      Map.Entry<InFlightRequest, List<PendingOperation>> each = all.next();
      boolean haveEnded = true;
      for (PendingOperation call : each.getValue()) {
        haveEnded &= sender.expire(call, now);
      }
      if (haveEnded) {
        sender.cancel(each.getKey());
        pacer.dropped(each.getKey().firstSentAt);
        inFlight -= each.getValue().size();
        all.remove();
      }
    }
  }

  /** Returns when a batch that pacing has delayed is due, or {@code NEVER} if there is none. */
  long nextDeadline() {
    return pacer.nextDeadline(sender.now());
  }

  void failAll(ErrorCode error, String reason) {
    sent.keySet().forEach(sender::cancel);
    pacer.droppedAll();
    sent.values().forEach(unsent::addAll);
    sent.clear();
    inFlight = 0;
    unsent.forEach(it -> it.fail(error, reason));
    unsent.clear();
  }
}
