package io.tidemark.internal.channel;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.security.QuotaPacer;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Applies a principal's byte quotas to the requests that one native client sends to replicas. The
 * client uses one connection for everything, so pausing that connection would also delay its
 * heartbeats and commits. Instead, writes and reads wait in separate queues.
 *
 * <p>Invariant: each request gets one response, and no records wait in memory for the read quota. A
 * waiting request ends with its connection, unless it is a write without acknowledgement. Only the
 * connection's thread may pass requests.
 */
final class ReplicaRequestThrottle {
  private final QuotaPacer writePacer;
  private final QuotaPacer readPacer;
  private final QuotaQueue writes;
  private final QuotaQueue reads;
  private final QuotaQueue.Loop loop;
  private final BooleanSupplier isConnected;
  private final BiConsumer<ReplicaRequest<?>, Consumer<ReplicaResponse>> replicas;

  /**
   * Creates the throttle of one connection.
   *
   * @param replicas serves a request, and responds on any thread
   */
  ReplicaRequestThrottle(
      PrincipalQuota quota,
      QuotaQueue.Loop loop,
      BooleanSupplier isConnected,
      BiConsumer<ReplicaRequest<?>, Consumer<ReplicaResponse>> replicas) {
    this.writePacer = quota.newWritePacer();
    this.readPacer = quota.newReadPacer();
    this.writes = new QuotaQueue(writePacer, loop);
    this.reads = new QuotaQueue(readPacer, loop);
    this.loop = loop;
    this.isConnected = isConnected;
    this.replicas = replicas;
  }

  /** Passes a request to its replica as soon as the quota for its kind allows that. */
  void handle(ReplicaRequest<?> request, int requestBytes, Consumer<ReplicaResponse> respond) {
    switch (request) {
      case ProduceRequest _, SessionRequest.RunCommands _ -> write(request, requestBytes, respond);
      case FetchRequest fetch when readPacer.isLimited() -> fetch(fetch, respond);
      case SessionRequest.RunQueries _, SessionRequest.WatchQuery _ when readPacer.isLimited() ->
          query(request, respond);
      default -> replicas.accept(request, respond);
    }
  }

  private void write(ReplicaRequest<?> request, int bytes, Consumer<ReplicaResponse> respond) {
    if (writes.isClear()) {
      writeNow(request, bytes, respond);
    } else {
      long queuedNanos = loop.nowNanos();
      enqueue(
          writes,
          request,
          respond,
          endTurn -> {
            endTurn.run();
            writeNow(minusWait(request, loop.nowNanos() - queuedNanos), bytes, respond);
          });
    }
  }

  /**
   * Shortens the timeouts of commands, so that the leader starts none whose caller has given up.
   */
  private static ReplicaRequest<?> minusWait(ReplicaRequest<?> request, long waitNanos) {
    return request instanceof SessionRequest commands ? commands.minusElapsed(waitNanos) : request;
  }

  /**
   * Queues a request's turn, which is skipped if the client leaves meanwhile. The client repeats
   * such a request on its next connection, where newer writes could overtake the first copy. A
   * producer without acknowledgements repeats nothing, so its writes keep their turns.
   */
  private void enqueue(
      QuotaQueue queue,
      ReplicaRequest<?> request,
      Consumer<ReplicaResponse> respond,
      Consumer<Runnable> turn) {
    queue.add(
        endTurn -> {
          if (isConnected.getAsBoolean()
              || (request instanceof ProduceRequest produce && produce.acks() == Acks.NONE)) {
            turn.accept(endTurn);
          } else {
            endTurn.run();
            respond.accept(
                request.errorResponse(ErrorCode.REQUEST_TIMED_OUT, "the client has left"));
          }
        });
  }

  private void writeNow(ReplicaRequest<?> request, int bytes, Consumer<ReplicaResponse> respond) {
    writePacer.record(bytes, loop.nowNanos());
    replicas.accept(request, respond);
  }

  /**
   * Serves a fetch. The quota is checked when records arrive, because a fetch of an idle partition
   * must not hold up the others. Records that come too early are dropped, and read again later.
   */
  private void fetch(FetchRequest fetch, Consumer<ReplicaResponse> respond) {
    read(
        limit(fetch, fetch.maxWaitMs()),
        response -> {
          if (bytesOf(response) == 0 || reads.isClear()) {
            deliver(response, respond);
          } else {
            enqueue(reads, fetch, respond, endTurn -> fetchAgain(fetch, respond, endTurn));
          }
        });
  }

  private void fetchAgain(FetchRequest fetch, Consumer<ReplicaResponse> respond, Runnable endTurn) {
    read(
        limit(fetch, /* maxWaitMs= */ 0),
        response -> {
          endTurn.run();
          deliver(response, respond);
        });
  }

  /** Serves a query of a state machine. A watch can wait for long, so its turn ends at once. */
  private void query(ReplicaRequest<?> query, Consumer<ReplicaResponse> respond) {
    enqueue(
        reads,
        query,
        respond,
        endTurn -> {
          endTurn.run();
          read(query, response -> deliver(response, respond));
        });
  }

  private FetchRequest limit(FetchRequest fetch, int maxWaitMs) {
    int maxBytes = readPacer.capFetchBytes(fetch.maxBytes(), reads.size() + 1);
    return FetchRequest.of(
            fetch.fetcher(),
            fetch.partition(),
            fetch.leaderEpoch(),
            fetch.fetchOffset(),
            maxWaitMs,
            maxBytes)
        .withLastFetchedEpoch(fetch.lastFetchedEpoch());
  }

  /** Sends a request to its replica, and passes the response on the connection's thread. */
  private void read(ReplicaRequest<?> request, Consumer<ReplicaResponse> onResponse) {
    replicas.accept(request, response -> loop.schedule(0, () -> onResponse.accept(response)));
  }

  private void deliver(ReplicaResponse response, Consumer<ReplicaResponse> respond) {
    int bytes = bytesOf(response);
    if (bytes > 0) {
      readPacer.record(bytes, loop.nowNanos());
    }
    respond.accept(response);
  }

  private static int bytesOf(ReplicaResponse response) {
    return switch (response) {
      case FetchResponse fetched -> fetched.sizeInBytes();
      case SessionResponse queried -> queried.replies().remaining();
      default -> 0;
    };
  }
}
