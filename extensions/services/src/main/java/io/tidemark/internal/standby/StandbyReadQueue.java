package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.RoundPacer;
import io.tidemark.internal.retry.RoundPacerSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays queries on one replica of a state machine or journal partition until the replica has
 * applied enough of the log to serve them.
 *
 * <p>For a linearizable read, it asks the leader for the latest committed offset, and waits until
 * the log is applied that far. Reads share such a request, which is called a round. A local read,
 * which may return stale data, waits only for the minimum offset that its client names, and causes
 * a request to the leader only if the replica has not reached that offset (rules M8 and M9 in
 * docs/internals/modules.md). Watches, which are queries that wait for a change, use a separate
 * instance so that they cannot starve other reads.
 *
 * <p>Invariant: a linearizable read uses only a round that began after the read arrived. An earlier
 * round could miss an acknowledged write.
 */
final class StandbyReadQueue {
  /**
   * The limit on open reads. It exceeds the limit for new watches, to leave room for watches that
   * move here from a failed node.
   */
  private static final int MAX_OPEN_READS = 2 * SessionRequest.MAX_WATCHES;

  private static final long MAX_OPEN_BYTES = 32 << 20;
  private static final long WAIT_TIMEOUT_NANOS = SECONDS.toNanos(5);

  /**
   * The timeout of a query that is already running. It is longer, because on a slow disk a retry
   * would be no faster.
   */
  private static final long QUERY_TIMEOUT_NANOS = SECONDS.toNanos(30);

  /**
   * The maximum number of unfinished queries of one request. If more state machines were loaded at
   * once, they could be passivated again before a response has room for their results.
   */
  private static final int MAX_UNFINISHED_QUERIES = 64;

  /**
   * After this wait, a local read asks the leader for the latest offset, in case the offset that
   * its client named was lost and will never be applied.
   */
  private static final long CONFIRM_OFFSET_AFTER_NANOS = MILLISECONDS.toNanos(250);

  /** A request with one or more queries, from its arrival until its response. */
  private static final class Read {
    private final SessionRequest request;
    private final List<ByteBuffer> queries;
    private final Consumer<SessionResponse> respond;
    private final long arrivalNanos;

    /** The offset up to which the log must be applied before the queries run. */
    private long requiredOffset;

    /** Whether the offset comes from the leader rather than from the client. */
    private boolean isConfirmed;

    /** Cancels the watch; null unless this read has started to wait for a change. */
    private @Nullable Runnable cancelWatch;

    /**
     * The result of each query. An element is null while the query runs, or if the client must
     * repeat it.
     */
    private final ByteBuffer[] results;

    private boolean hasStarted;
    private int finishedQueries;
    private long resultBytes;

    Read(
        SessionRequest request,
        List<ByteBuffer> queries,
        long requiredOffset,
        Consumer<SessionResponse> respond,
        long nowNanos) {
      this.request = request;
      this.queries = queries;
      this.results = new ByteBuffer[queries.size()];
      this.respond = respond;
      this.arrivalNanos = nowNanos;
      this.requiredOffset = requiredOffset;
    }

    boolean acceptsStaleData() {
      return request instanceof RunQueries batch && !batch.linearizable();
    }
  }

  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final TimeSlice timeSlice;

  /** All reads that have no response yet, in the order of their arrival. */
  private final Set<Read> openReads = new LinkedHashSet<>();

  /** The reads that wait for the log to be applied, with the lowest required offset first. */
  private final Queue<Read> awaitingApply =
      new PriorityQueue<>(
          Comparator.<Read>comparingLong(it -> it.requiredOffset)
              .thenComparingLong(it -> it.arrivalNanos));

  /**
   * The watches whose query is ready to run, because the state has changed or their wait has ended.
   */
  private final Set<Read> triggeredWatches = new LinkedHashSet<>();

  /** The reads that wait for the next request for the leader's latest offset. */
  private List<Read> awaitingRound = new ArrayList<>();

  private final RoundPacer pacer;
  private final LocalReadBarrier barrier;

  /**
   * Whether a local read waits for an offset that is not applied yet. A round helps, because it
   * makes the leader send its high watermark to this replica.
   */
  private boolean needsHighWatermark;

  private long openBytes;

  StandbyReadQueue(LogApplier applier, CoordinatorRequestSender sender, RoundPacerSettings pacing) {
    this.pacer = new RoundPacer(pacing);
    this.applier = applier;
    this.sender = sender;
    this.barrier = new LocalReadBarrier(applier, sender);
    this.timeSlice = new TimeSlice(sender, () -> {});
  }

  /** Queues a client's linearizable or local queries. */
  void enqueue(RunQueries request, Consumer<SessionResponse> respond) {
    List<ByteBuffer> queries = LengthPrefixedList.split(request.payload());
    enqueue(new Read(request, queries, request.minOffset(), respond, sender.nowNanos()));
  }

  /** Queues a query that runs when its result may have changed, or when its wait has ended. */
  void enqueue(WatchQuery request, Consumer<SessionResponse> respond) {
    enqueue(
        new Read(
            request,
            List.of(request.payload().slice()),
            request.fromOffset(),
            respond,
            sender.nowNanos()));
  }

  /**
   * Queues a query from another replica, which runs once this replica has applied the log as far as
   * the sender.
   */
  void enqueue(QueryPeer request, Consumer<SessionResponse> respond) {
    enqueue(
        new Read(
            request,
            List.of(request.payload().slice()),
            request.minOffset(),
            respond,
            sender.nowNanos()));
  }

  /** Queues a read, or rejects it if the state is still loading or too many reads are waiting. */
  private void enqueue(Read read) {
    SessionRequest request = read.request;
    Consumer<SessionResponse> respond = read.respond;
    if (!applier.isCaughtUp()) {
      String reason = "broker %s is still loading this partition".formatted(sender.self);
      respond.accept(SessionResponse.failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason));
    } else if (request instanceof WatchQuery watch
        && watch.fromOffset() == 0
        && openReads.size() >= SessionRequest.MAX_WATCHES) {
      respond.accept(SessionResponse.failed(ErrorCode.OVERLOADED, SessionRequest.TOO_MANY_WATCHES));
    } else if (openReads.size() >= MAX_OPEN_READS || openBytes >= MAX_OPEN_BYTES) {
      String reason = "%s reads already wait on broker %s".formatted(openReads.size(), sender.self);
      respond.accept(SessionResponse.failed(ErrorCode.REQUEST_TIMED_OUT, reason));
    } else {
      if (read.acceptsStaleData()) {
        barrier.handleLocalRead();
      }
      openReads.add(read);
      openBytes += request.payload().remaining();
      boolean isLocal = read.acceptsStaleData() || request instanceof QueryPeer;
      if (isLocal) {
        awaitingApply.add(read);
      } else {
        awaitingRound.add(read);
      }
      needsHighWatermark |=
          read.acceptsStaleData() && read.requiredOffset > applier.appliedOffset();
    }
  }

  /**
   * Runs after each input to start a round if one is needed, and to run the queries that are ready.
   */
  void advance() {
    if (!openReads.isEmpty()) {
      applier.batching.suspendForQuery(sender.nowNanos());
    }
    if ((needsHighWatermark || !awaitingRound.isEmpty())
        && pacer.tryStart(0, /* hasFullSize= */ false, sender.nowNanos())) {
      List<Read> round = awaitingRound;
      awaitingRound = new ArrayList<>();
      needsHighWatermark = false;
      long startNanos = sender.nowNanos();
      if (round.isEmpty()) {
        // Only local reads wait, and they need no leadership check.
        sender.sendWithRetries(
            new PushHighWatermarkRequest(applier.partition()),
            response -> pacer.abandonRound(startNanos));
      } else {
        sender.sendWithRetries(
            new ListOffsetsRequest(
                applier.partition(), /* leaderEpoch= */ -1, Position.LATEST, /* timestamp= */ -1),
            response -> handleListOffsetsResponse(round, startNanos, response));
      }
    }
    if (hasReadyReads()) {
      timeSlice.run(this::runReadyReads);
    }
  }

  private boolean hasReadyReads() {
    if (!applier.isComplete() || !barrier.isOpen()) {
      return false;
    }
    boolean hasReachedOffset =
        !awaitingApply.isEmpty()
            && awaitingApply.element().requiredOffset <= applier.appliedOffset();
    return !triggeredWatches.isEmpty() || hasReachedOffset;
  }

  /**
   * Runs the reads that are ready, until none is left or the actor must yield to other messages.
   */
  private void runReadyReads() {
    while (hasReadyReads() && !timeSlice.isExhausted(timeSlice.nowNanos())) {
      if (triggeredWatches.isEmpty()) {
        startRead(awaitingApply.remove());
      } else {
        Read next = triggeredWatches.iterator().next();
        triggeredWatches.remove(next);
        runQueries(next);
      }
    }
  }

  /**
   * Returns when {@link #advance} must run to start a delayed round or to release delayed local
   * reads.
   */
  long nextDeadline() {
    return Math.min(pacer.nextDeadline(sender.nowNanos()), barrier.nextDeadline());
  }

  /**
   * Makes the reads of a round wait for the offset that the leader has returned, or fails them if
   * the request failed.
   */
  private void handleListOffsetsResponse(
      List<Read> round, long startNanos, ListOffsetsResponse response) {
    if (response.error() == ErrorCode.NONE) {
      pacer.completeRound(startNanos, 0, 0, sender.nowNanos());
    } else {
      pacer.abandonRound(startNanos);
    }
    for (Read read : round) {
      if (response.error() == ErrorCode.NONE) {
        // Use the leader's offset even if the client named a higher one. The cluster has lost those
        // records, so the read must not wait for them.
        read.requiredOffset = response.offset();
        read.isConfirmed = true;
        awaitingApply.add(read);
      } else {
        fail(read, ErrorCode.OFFSET_NOT_AVAILABLE, "no leader has confirmed the read");
      }
    }
  }

  /**
   * Starts a read whose required offset is applied. A watch now begins to wait for a change, and
   * any other read runs its queries.
   */
  private void startRead(Read read) {
    // A watch also runs at once if its client has no result yet, or one from records that were
    // lost.
    if (!(read.request instanceof WatchQuery watch)
        || watch.fromOffset() == 0
        || watch.fromOffset() > read.requiredOffset) {
      runQueries(read);
    } else if (openReads.contains(read)) {
      read.cancelWatch =
          applier.guardedState.watch(
              read.queries.get(0), watch.fromOffset(), () -> triggeredWatches.add(read));
    }
  }

  /**
   * Runs a read's queries against the state. The first query always runs. Later ones are left for
   * the client to repeat if the response is full, too many are unfinished, or they take too long.
   */
  private void runQueries(Read read) {
    if (read.hasStarted || !openReads.contains(read)) {
      return;
    }
    read.hasStarted = true;

    if (read.queries.isEmpty()) {
      complete(read, Replied.of(applier.appliedOffset(), List.of()));
    }
    long deadlineNanos = timeSlice.nowNanos() + TimeSlice.DURATION_NANOS;
    for (int i = 0; i < read.queries.size(); i++) {
      int index = i;
      if (i > 0
          && (read.resultBytes > applier.maxBytes()
              || i - read.finishedQueries >= MAX_UNFINISHED_QUERIES
              || timeSlice.nowNanos() >= deadlineNanos)) {
        handleQueryResult(read, index, null);
      } else if (read.request instanceof QueryPeer) {
        applier.guardedState.handlePeerQuery(
            read.queries.get(i), it -> handleQueryResult(read, index, it));
      } else {
        applier.guardedState.handleQuery(
            read.queries.get(i), it -> handleQueryResult(read, index, it));
      }
    }
  }

  /**
   * Collects one query's result, and responds when all have finished. Results that do not fit into
   * the response are dropped, and the client repeats those queries.
   */
  private void handleQueryResult(Read read, int index, @Nullable ByteBuffer result) {
    if (result != null && (index == 0 || read.resultBytes <= applier.maxBytes())) {
      read.results[index] = result;
      read.resultBytes += result.remaining();
    }
    if (++read.finishedQueries < read.results.length) {
      return;
    }
    List<ByteBuffer> leadingResults =
        Arrays.stream(read.results).takeWhile(Objects::nonNull).toList();
    if (leadingResults.isEmpty() || !applier.isComplete()) {
      String reason = "broker %s cannot serve this state now".formatted(sender.self);
      fail(read, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason);
    } else {
      complete(
          read,
          Replied.of(
              applier.appliedOffset(),
              LengthPrefixedList.prefixWithin(leadingResults, applier.maxBytes())));
    }
  }

  /**
   * Returns whether a local read has waited so long for its client's minimum offset that the leader
   * should be asked whether the offset still exists.
   */
  private boolean needsOffsetConfirmation(Read read) {
    return read.acceptsStaleData()
        && !read.isConfirmed
        && sender.nowNanos() - read.arrivalNanos >= CONFIRM_OFFSET_AFTER_NANOS;
  }

  /**
   * Fails the reads that have timed out, releases the watches whose wait has ended, and adds
   * stalled local reads to the next round.
   */
  void handleTimePassed() {
    if (awaitingRound.addAll(
        awaitingApply.stream().filter(this::needsOffsetConfirmation).toList())) {
      awaitingApply.removeIf(this::needsOffsetConfirmation);
    }
    List<Read> overdue =
        openReads.stream()
            .takeWhile(
                it -> sender.nowNanos() - it.arrivalNanos >= SessionRequest.WATCH_TIMEOUT_NANOS)
            .toList();
    for (Read read : overdue) {
      boolean isRunningClientQuery = read.hasStarted && !(read.request instanceof QueryPeer);
      long timeoutNanos = isRunningClientQuery ? QUERY_TIMEOUT_NANOS : WAIT_TIMEOUT_NANOS;
      if (sender.nowNanos() - read.arrivalNanos >= timeoutNanos) {
        fail(read, ErrorCode.REQUEST_TIMED_OUT, "broker %s is behind".formatted(sender.self));
      } else if (read.cancelWatch != null) {
        triggeredWatches.add(read);
      }
    }
    if (!overdue.isEmpty()) {
      awaitingRound.retainAll(openReads);
      awaitingApply.retainAll(openReads);
      triggeredWatches.retainAll(openReads);
    }
  }

  /** Fails all open reads with an error that makes their clients retry. */
  void stop() {
    List.copyOf(openReads)
        .forEach(it -> fail(it, ErrorCode.NOT_COORDINATOR, "the replica has stopped"));
  }

  private void fail(Read read, ErrorCode error, String reason) {
    complete(read, SessionResponse.failed(error, reason));
  }

  /** Sends a read's response and cancels its watch, unless the read already has a response. */
  private void complete(Read read, SessionResponse response) {
    if (openReads.remove(read)) {
      openBytes -= read.request.payload().remaining();
      if (read.cancelWatch != null) {
        read.cancelWatch.run();
      }
      read.respond.accept(response);
    }
  }
}
