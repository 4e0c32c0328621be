package io.tidemark.internal.standby;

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
 * applied enough of the log to answer them.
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
  private static final long TIMEOUT_NANOS = 5_000_000_000L;

  /**
   * The timeout of a query that is already running. It is longer, because on a slow disk a retry
   * would be no faster.
   */
  private static final long QUERY_TIMEOUT_NANOS = 30_000_000_000L;

  /**
   * The most unanswered queries of one request. If more state machines were loaded at once, they
   * could be passivated again before a response has room for their results.
   */
  private static final int MAX_LOADING = 64;

  /**
   * After this wait, a local read asks the leader for the latest offset, in case the offset that
   * its client named was lost and will never be applied.
   */
  private static final long DOUBT_NANOS = 250_000_000;

  private static final class Read {
    private final SessionRequest request;
    private final List<ByteBuffer> queries;
    private final Consumer<SessionResponse> answer;
    private final long arrivedAt;
    private long offset;
    private boolean isConfirmed;

    /** Cancels the watch; null unless this read has started to wait for a change. */
    private Runnable endWatch;

    private ByteBuffer[] answers;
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
  private final Set<Read> open = new LinkedHashSet<>();
  private final Queue<Read> behind =
      new PriorityQueue<>(
          Comparator.<Read>comparingLong(it -> it.offset).thenComparingLong(it -> it.arrivedAt));
  private final Set<Read> changed = new LinkedHashSet<>();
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

  void add(RunQueries request, Consumer<SessionResponse> answer) {
    List<ByteBuffer> queries = LengthPrefixedList.split(request.payload());
    add(new Read(request, queries, request.minOffset(), answer, sender.nowNanos()));
  }

  void add(WatchQuery request, Consumer<SessionResponse> answer) {
    add(
        new Read(
            request, List.of(request.payload().slice()), request.fromOffset(), answer, sender.nowNanos()));
  }

  void add(QueryPeer request, Consumer<SessionResponse> answer) {
    add(
        new Read(
            request, List.of(request.payload().slice()), request.minOffset(), answer, sender.nowNanos()));
  }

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
      (isLocal ? behind : unconfirmed).add(read);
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
    if ((needsHighWatermark || !unconfirmed.isEmpty()) && pacer.tryStart(0, false, sender.nowNanos())) {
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
            new ListOffsetsRequest(applier.partition(), -1, Position.LATEST, -1),
            response -> confirmed(round, startedAt, response));
      }
    }
    if (hasWork()) {
      timeSlice.run(this::work);
    }
  }

  private boolean hasWork() {
    return applier.isComplete()
        && barrier.isOpen()
        && (!changed.isEmpty() || !behind.isEmpty() && behind.peek().offset <= applier.applied());
  }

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

  long nextDeadline() {
    return Math.min(pacer.nextDeadline(sender.nowNanos()), barrier.nextDeadline());
  }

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

  private void begin(Read read) {
    if (!(read.request instanceof WatchQuery watch)
        || watch.fromOffset() == 0
        || watch.fromOffset() > read.offset) {
      query(read);
    } else if (open.contains(read)) {
      read.endWatch =
          applier.guarded.watch(read.queries.get(0), watch.fromOffset(), () -> changed.add(read));
    }
  }

  private void query(Read read) {
    if (read.answers != null || !open.contains(read)) {
      return;
    }
    read.answers = new ByteBuffer[read.queries.size()];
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
  private void answered(Read read, int index, ByteBuffer answer) {
    if (answer != null && (index == 0 || read.answerBytes <= applier.maxBytes())) {
      read.answers[index] = answer;
      read.answerBytes += answer.remaining();
    }
    if (++read.answered < read.answers.length) {
      return;
    }
    List<ByteBuffer> first = Arrays.stream(read.answers).takeWhile(Objects::nonNull).toList();
    if (first.isEmpty() || !applier.isComplete()) {
      String reason = "broker %s cannot serve this state now".formatted(sender.self);
      fail(read, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason);
    } else {
      finish(
          read,
          Replied.of(applier.applied(), LengthPrefixedList.fitting(first, applier.maxBytes())));
    }
  }

  private boolean isDoubtful(Read read) {
    return read.acceptsStaleData()
        && !read.isConfirmed
        && sender.nowNanos() - read.arrivedAt >= DOUBT_NANOS;
  }

  void timePassed() {
    if (unconfirmed.addAll(behind.stream().filter(this::isDoubtful).toList())) {
      behind.removeIf(this::isDoubtful);
    }
    List<Read> late =
        open.stream()
            .takeWhile(it -> sender.nowNanos() - it.arrivedAt >= SessionRequest.WATCH_NANOS)
            .toList();
    for (Read read : late) {
      boolean hasBegun = read.answers != null && !(read.request instanceof QueryPeer);
      if (sender.nowNanos() - read.arrivedAt >= (hasBegun ? QUERY_TIMEOUT_NANOS : TIMEOUT_NANOS)) {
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

  void stop() {
    List.copyOf(open).forEach(it -> fail(it, ErrorCode.NOT_COORDINATOR, "the replica has stopped"));
  }

  private void fail(Read read, ErrorCode error, String reason) {
    finish(read, SessionResponse.failed(error, reason));
  }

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
