package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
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

/**
 * Delays queries on one replica of a state machine or journal partition until the replica has
 * applied enough of the log to serve them.
 *
 * <p>For a linearizable read, it asks the leader for the latest committed offset, and waits until
 * the log is applied that far. Reads share such a request, which is called a round. A local read,
 * which may return stale data, waits only for the minimum offset that its client names, and causes
 * a request to the leader only if the replica has not reached that offset (rules M8 and M9 in
 * docs/internals/protocol.md). Watches, which are queries that wait for a change, use a separate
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
  private static final int MAX_OPEN = 2 * SessionRequest.MAX_WATCHES;

  private static final long MAX_OPEN_BYTES = 32 << 20;
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(5);

  /**
   * The timeout of a query that is already running. It is longer, because on a slow disk a retry
   * would be no faster.
   */
  private static final long QUERY_TIMEOUT_NANOS = SECONDS.toNanos(30);

  /**
   * The maximum number of unfinished queries of one request. If more state machines were loaded at once, they
   * could be passivated again before a response has room for their results.
   */
  private static final int MAX_LOADING = 64;

  /**
   * After this wait, a local read asks the leader for the latest offset, in case the offset that
   * its client named was lost and will never be applied.
   */
  private static final long DOUBT_NANOS = MILLISECONDS.toNanos(250);

  /** A request with one or more queries, from its arrival until its response. */
  private static final class Read {
    private final SessionRequest request;
    private final List<ByteBuffer> queries;
    private final Consumer<SessionResponse> answer;
    private final long arrivedAt;
    /** The offset up to which the log must be applied before the queries run. */
    private long offset;
    /** Whether the offset comes from the leader rather than from the client. */
    private boolean isConfirmed;

    /** Cancels the watch; null unless this read has started to wait for a change. */
    private @Nullable Runnable endWatch;

    /** The result of each query. An element is null while the query runs, or if the client must repeat it. */
private final ByteBuffer[] results;

private boolean hasStarted;
    private int answered;
    private long answerBytes;

    Read(
        SessionRequest request,
        List<ByteBuffer> queries,
        long offset,
        Consumer<SessionResponse> answer,
        long now) {
      this.request = request;
      this.queries = queries;
this.results = new ByteBuffer[queries.size()];
      this.answer = answer;
      this.arrivedAt = now;
      this.offset = offset;
    }

    boolean acceptsStaleData() {
      return request instanceof RunQueries batch && !batch.linearizable();
    }
  }

  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final TimeSlice timeSlice;
  /** All reads that have no response yet, in the order of their arrival. */
  private final Set<Read> open = new LinkedHashSet<>();
  /** The reads that wait for the log to be applied, with the lowest required offset first. */
  private final Queue<Read> behind =
      new PriorityQueue<>(
          Comparator.<Read>comparingLong(it -> it.offset).thenComparingLong(it -> it.arrivedAt));
  /** The watches whose query is ready to run, because the state has changed or their wait has ended. */
  private final Set<Read> changed = new LinkedHashSet<>();
  /** The reads that wait for the next request for the leader's latest offset. */
  private List<Read> unconfirmed = new ArrayList<>();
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
  void add(RunQueries request, Consumer<SessionResponse> answer) {
    List<ByteBuffer> queries = LengthPrefixedList.split(request.payload());
    add(new Read(request, queries, request.minOffset(), answer, sender.nowNanos()));
  }

  /** Queues a query that runs when its result may have changed, or when its wait has ended. */
  void add(WatchQuery request, Consumer<SessionResponse> answer) {
    add(
        new Read(
            request, List.of(request.payload().slice()), request.fromOffset(), answer, sender.nowNanos()));
  }

  /** Queues a query from another replica, which runs once this replica has applied the log as far as the sender. */
  void add(QueryPeer request, Consumer<SessionResponse> answer) {
    add(
        new Read(
            request, List.of(request.payload().slice()), request.minOffset(), answer, sender.nowNanos()));
  }

  /** Queues a read, or rejects it if the state is still loading or too many reads are waiting. */
  private void add(Read read) {
    SessionRequest request = read.request;
    Consumer<SessionResponse> answer = read.answer;
    if (!applier.isCaughtUp()) {
      String reason = "broker %s is still loading this partition".formatted(sender.self);
      answer.accept(SessionResponse.failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason));
    } else if (request instanceof WatchQuery watch
        && watch.fromOffset() == 0
        && open.size() >= SessionRequest.MAX_WATCHES) {
      answer.accept(SessionResponse.failed(ErrorCode.OVERLOADED, SessionRequest.TOO_MANY_WATCHES));
    } else if (open.size() >= MAX_OPEN || openBytes >= MAX_OPEN_BYTES) {
      String reason = "%s reads already wait on broker %s".formatted(open.size(), sender.self);
      answer.accept(SessionResponse.failed(ErrorCode.REQUEST_TIMED_OUT, reason));
    } else {
      if (read.acceptsStaleData()) {
        barrier.localReadArrived();
      }
      open.add(read);
      openBytes += request.payload().remaining();
      boolean isLocal = read.acceptsStaleData() || request instanceof QueryPeer;
      if (isLocal) { behind.add(read); } else { unconfirmed.add(read); }
      needsHighWatermark |= read.acceptsStaleData() && read.offset > applier.applied();
    }
  }

  /**
   * Runs after each input to start a round if one is needed, and to run the queries that are ready.
   */
  void advance() {
    if (!open.isEmpty()) {
      applier.batching.queryWaits(sender.nowNanos());
    }
    if ((needsHighWatermark || !unconfirmed.isEmpty()) && pacer.tryStart(0, /* hasFullSize= */ false, sender.nowNanos())) {
      List<Read> round = unconfirmed;
      unconfirmed = new ArrayList<>();
      needsHighWatermark = false;
      long startedAt = sender.nowNanos();
      if (round.isEmpty()) {
        // Only local reads wait, and they need no leadership check.
        sender.ask(
            new PushHighWatermarkRequest(applier.partition()),
            response -> pacer.dropped(startedAt));
      } else {
        sender.ask(
            new ListOffsetsRequest(applier.partition(), /* leaderEpoch= */ -1, Position.LATEST, /* timestamp= */ -1),
            response -> confirmed(round, startedAt, response));
      }
    }
    if (hasWork()) {
      timeSlice.run(this::work);
    }
  }

  private boolean hasWork() {
    if (!applier.isComplete() || !barrier.isOpen()) { return false; }
boolean hasReachedOffset = !behind.isEmpty() && behind.element().offset <= applier.applied();
return !changed.isEmpty() || hasReachedOffset;
  }

  /** Runs the reads that are ready, until none is left or the actor must yield to other messages. */
  private void work() {
    while (hasWork() && !timeSlice.isOver(timeSlice.now())) {
      if (changed.isEmpty()) {
        begin(behind.remove());
      } else {
        Read next = changed.iterator().next();
        changed.remove(next);
        query(next);
      }
    }
  }

  /** Returns when {@link #advance} must run to start a delayed round or to release delayed local reads. */
  long nextDeadline() {
    return Math.min(pacer.nextDeadline(sender.nowNanos()), barrier.nextDeadline());
  }

  /** Makes the reads of a round wait for the offset that the leader has returned, or fails them if the request failed. */
  private void confirmed(List<Read> round, long startedAt, ListOffsetsResponse response) {
    if (response.error() == ErrorCode.NONE) {
      pacer.ended(startedAt, 0, 0, sender.nowNanos());
    } else {
      pacer.dropped(startedAt);
    }
    for (Read read : round) {
      if (response.error() == ErrorCode.NONE) {
        // Use the leader's offset even if the client named a higher one. The cluster has lost those
        // records, so the read must not wait for them.
        read.offset = response.offset();
        read.isConfirmed = true;
        behind.add(read);
      } else {
        fail(read, ErrorCode.OFFSET_NOT_AVAILABLE, "no leader has confirmed the read");
      }
    }
  }

  /** Starts a read whose required offset is applied. A watch now begins to wait for a change, and any other read runs its queries. */
  private void begin(Read read) {
    // A watch also runs at once if its client has no result yet, or one from records that were lost.
if (!(read.request instanceof WatchQuery watch)
        || watch.fromOffset() == 0
        || watch.fromOffset() > read.offset) {
      query(read);
    } else if (open.contains(read)) {
      read.endWatch =
          applier.guarded.watch(read.queries.get(0), watch.fromOffset(), () -> changed.add(read));
    }
  }

  /** Runs a read's queries against the state. The first query always runs. Later ones are left for the client to repeat if the response is full, too many are unfinished, or they take too long. */
  private void query(Read read) {
    if (read.hasStarted || !open.contains(read)) {
      return;
    }
    read.hasStarted = true;

    if (read.queries.isEmpty()) {
      finish(read, Replied.of(applier.applied(), List.of()));
    }
    long until = timeSlice.now() + TimeSlice.NANOS;
    for (int i = 0; i < read.queries.size(); i++) {
      int index = i;
      if (i > 0
          && (read.answerBytes > applier.maxBytes()
              || i - read.answered >= MAX_LOADING
              || timeSlice.now() >= until)) {
        answered(read, index, null);
      } else if (read.request instanceof QueryPeer) {
        applier.guarded.askedByPeer(read.queries.get(i), it -> answered(read, index, it));
      } else {
        applier.guarded.query(read.queries.get(i), it -> answered(read, index, it));
      }
    }
  }

  /**
   * Collects one query's result, and responds when all have finished. Results that do not fit into
   * the response are dropped, and the client repeats those queries.
   */
  private void answered(Read read, int index, @Nullable ByteBuffer answer) {
    if (answer != null && (index == 0 || read.answerBytes <= applier.maxBytes())) {
      read.results[index] = answer;
      read.answerBytes += answer.remaining();
    }
    if (++read.answered < read.results.length) {
      return;
    }
    List<ByteBuffer> first = Arrays.stream(read.results).takeWhile(Objects::nonNull).toList();
    if (first.isEmpty() || !applier.isComplete()) {
      String reason = "broker %s cannot serve this state now".formatted(sender.self);
      fail(read, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason);
    } else {
      finish(
          read,
          Replied.of(applier.applied(), LengthPrefixedList.fitting(first, applier.maxBytes())));
    }
  }

  /** Returns whether a local read has waited so long for its client's minimum offset that the leader should be asked whether the offset still exists. */
  private boolean isDoubtful(Read read) {
    return read.acceptsStaleData()
        && !read.isConfirmed
        && sender.nowNanos() - read.arrivedAt >= DOUBT_NANOS;
  }

  /** Fails the reads that have timed out, releases the watches whose wait has ended, and adds stalled local reads to the next round. */
  void timePassed() {
    if (unconfirmed.addAll(behind.stream().filter(this::isDoubtful).toList())) {
      behind.removeIf(this::isDoubtful);
    }
    List<Read> late =
        open.stream()
            .takeWhile(it -> sender.nowNanos() - it.arrivedAt >= SessionRequest.WATCH_NANOS)
            .toList();
    for (Read read : late) {
      boolean hasBegun = read.hasStarted && !(read.request instanceof QueryPeer);
      long timeoutNanos = hasBegun ? QUERY_TIMEOUT_NANOS : TIMEOUT_NANOS;
if (sender.nowNanos() - read.arrivedAt >= timeoutNanos) {
        fail(read, ErrorCode.REQUEST_TIMED_OUT, "broker %s is behind".formatted(sender.self));
      } else if (read.endWatch != null) {
        changed.add(read);
      }
    }
    if (!late.isEmpty()) {
      unconfirmed.retainAll(open);
      behind.retainAll(open);
      changed.retainAll(open);
    }
  }

  /** Fails all open reads with an error that makes their clients retry. */
  void stop() {
    List.copyOf(open).forEach(it -> fail(it, ErrorCode.NOT_COORDINATOR, "the replica has stopped"));
  }

  private void fail(Read read, ErrorCode error, String reason) {
    finish(read, SessionResponse.failed(error, reason));
  }

  /** Sends a read's response and cancels its watch, unless the read already has a response. */
  private void finish(Read read, SessionResponse response) {
    if (open.remove(read)) {
      openBytes -= read.request.payload().remaining();
      if (read.endWatch != null) {
        read.endWatch.run();
      }
      read.answer.accept(response);
    }
  }
}
