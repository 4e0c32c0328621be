package io.tidemark.internal.coordinator;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorEffect.Append;
import io.tidemark.internal.coordinator.CoordinatorEffect.DeleteBefore;
import io.tidemark.internal.coordinator.CoordinatorEffect.Read;
import io.tidemark.internal.coordinator.CoordinatorEffect.Reply;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes an in-memory state, such as a set of consumer groups, durable in one partition of an
 * internal topic. The leaders of state machine and journal partitions also write through this
 * class. An instance runs on the partition's leader for at most one leader epoch. The state and its
 * rules are in a {@link CoordinatorShard}, and all I/O is returned as effects.
 *
 * <p>A new instance does not know which of its predecessors' records are committed. It therefore
 * writes a record of its own first. Once that record is committed, so are all earlier ones, and the
 * coordinator replays them before it accepts requests. If the outcome of a later write is unknown,
 * the coordinator stops, and the next instance learns the outcome by replaying the log.
 *
 * <p>Invariant: a response is sent only after all state changes that it reflects are committed.
 *
 * @param <Q> type of requests
 * @param <A> type of responses
 * @param <R> type of records
 */
public final class Coordinator<Q, A, R extends CoordinatorRecord> {
  private static final long MEMORY_ESTIMATE_INTERVAL_NANOS = SECONDS.toNanos(1);
  private static final int MAX_RECORDS_PER_APPEND = 1_000;

  private static final long NO_REQUEST = -1;

  private enum Phase {
    STARTING,
    LOADING,
    ACTIVE,
    STOPPED
  }

  /**
   * A record as read from the log.
   *
   * @param batchEpoch the leader epoch in which its batch was written
   */
  public record StoredRecord<R>(long offset, int batchEpoch, R record) {}

  /**
   * An action, such as sending a response, that waits until earlier writes are committed.
   *
   * @param requiredWrites how many queued writes, counted from the coordinator's start, must be
   *     committed before the action runs
   */
  private record DeferredAction(long requiredWrites, Runnable action) {}

  /**
   * Records that the shard has added, and that are not part of an append yet.
   *
   * @param requestToken the token of the request that has added the records
   */
  private record QueuedWrite<R>(long requestToken, Supplier<List<R>> records) {}

  /**
   * An append that has been issued, but is not committed yet.
   *
   * @param appendedCount how many queued writes are committed in total once this append is
   *     committed
   */
  private record InFlightAppend<R>(List<R> records, long appendedCount) {}

  private final class Log implements CoordinatorLog<R> {
    @Override
    public void appendAll(Supplier<List<R>> records) {
      queuedWrites.add(new QueuedWrite<>(currentToken, records));
      enqueuedCount++;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T extends Response> void sendAfterCommit(Request<T> request, Consumer<T> callback) {
      long id = nextRequestId++;
      long requestToken = currentToken;
      responseHandlers.put(
          id, response -> runForRequest(requestToken, () -> callback.accept((T) response)));
      afterCommit(() -> effects.add(new CoordinatorEffect.SendRequest<>(id, request)));
    }

    @Override
    public Runnable bindToCurrentRequest(Runnable work) {
      long requestToken = currentToken;
      return () -> runForRequest(requestToken, work);
    }

    @Override
    public void warn(String message) {
      effects.add(new CoordinatorEffect.Warn<>(message));
    }

    @Override
    public @Nullable String reserveHeap(long heapBytes) {
      if (memory == null || heapBytes <= 0) {
        return null;
      }
      if (!memory.hasRoom(heapBytes)) {
        return memory.rejectionMessage();
      }
      memory.add(heapBytes);
      return null;
    }

    void afterCommit(Runnable action) {
      deferred.add(new DeferredAction(enqueuedCount, action));
    }
  }

  private final int epoch;
  private final CoordinatorSettings settings;
  private final Log log = new Log();
  private final CoordinatorShard<Q, A, R> shard;
  private final CoordinatorLogRewriter<R> rewriter;
  private final Function<CoordinatorLog<R>, CoordinatorShard<Q, A, R>> shardFactory;
  private final Deque<QueuedWrite<R>> queuedWrites = new ArrayDeque<>();
  private final Deque<DeferredAction> deferred = new ArrayDeque<>();
  private final Set<Long> pendingTokens = new LinkedHashSet<>();
  private List<CoordinatorEffect<A, R>> effects = new ArrayList<>();
  private final Map<Long, Consumer<Response>> responseHandlers = new HashMap<>();
  private long nextRequestId;
  private final Deque<NodeTag> fencedNodes = new ArrayDeque<>();
  private Phase phase = Phase.STARTING;

  /** The offset of this coordinator's first record, or −1 until that record is committed. */
  private long firstOffset = -1;

  private final Deque<InFlightAppend<R>> inFlight = new ArrayDeque<>();
  private long retryAtNanos = NEVER;

  /**
   * The account that is charged for the shard's heap usage; null if the shard does its own
   * accounting.
   */
  private @Nullable MemoryAccount memory;

  private long nextMemoryEstimateNanos = Long.MIN_VALUE;

  /**
   * The token of the request that is being processed. It deliberately stays set after an exception,
   * to identify the request that caused it.
   */
  private long currentToken = NO_REQUEST;

  /** For each record in flight, the token of the request that added it. */
  private final IdentityHashMap<R, Long> requestTokens = new IdentityHashMap<>();

  /**
   * The total number of writes added to {@link #queuedWrites}. The next two fields count how many
   * of them have been appended and committed.
   */
  private long enqueuedCount;

  private long appendedCount;
  private long committedCount;

  /**
   * Creates a coordinator with an empty shard. It does nothing until {@link #start} is called.
   *
   * @param epoch the partition's leader epoch
   */
  public Coordinator(
      int epoch,
      CoordinatorSettings settings,
      Function<CoordinatorLog<R>, CoordinatorShard<Q, A, R>> shard) {
    this.epoch = epoch;
    this.settings = settings;
    this.shardFactory = shard;
    this.shard = shard.apply(log);
    this.rewriter = new CoordinatorLogRewriter<>(settings.rewriteBytes());
  }

  /**
   * Appends this coordinator's first record. The replay of the log begins when that record is
   * committed.
   */
  public List<CoordinatorEffect<A, R>> start() {
    inFlight.add(new InFlightAppend<>(List.of(shard.startRecord()), 0));
    return List.of(new Append<>(inFlight.peek().records()));
  }

  /** Charges the shard's heap usage to this account, which is closed when the coordinator stops. */
  public void chargeMemoryTo(MemoryAccount account) {
    memory = account;
  }

  public int epoch() {
    return epoch;
  }

  /** Returns whether the coordinator is still waiting for its first record to be committed. */
  public boolean isStarting() {
    return phase == Phase.STARTING;
  }

  /**
   * Handles the confirmation that the oldest append in flight was committed in this leader epoch,
   * starting at the given offset.
   */
  public List<CoordinatorEffect<A, R>> handleAppendCommitted(long baseOffset) {
    InFlightAppend<R> oldest = inFlight.poll();
    if (phase == Phase.STARTING) {
      phase = Phase.LOADING;
      firstOffset = baseOffset;
      effects.add(new Read<>(-1));
    } else if (phase == Phase.ACTIVE) {
      oldest.records().forEach(requestTokens::remove);
      committedCount = oldest.appendedCount();
      oldest.records().forEach(rewriter::countWritten);
      rewriter
          .handleBatchCommitted(baseOffset)
          .ifPresent(offset -> effects.add(new DeleteBefore<>(offset)));
    }
    return completeInput();
  }

  /** Appends the next batch of queued records; see {@link CoordinatorShard#pacesAppends}. */
  public List<CoordinatorEffect<A, R>> appendNext() {
    append();
    return completeInput();
  }

  /**
   * Schedules a retry of the append in flight, which the leader has rejected, usually because too
   * few replicas are in sync.
   */
  public void handleAppendRejected(long nowNanos) {
    retryAtNanos = nowNanos + MILLISECONDS.toNanos(settings.retryBackoffMs());
  }

  /**
   * Replays committed records into the shard, and requests the next ones. When the replay has
   * reached this coordinator's own first record, the coordinator starts to accept requests.
   *
   * @param nextOffset the next offset to read
   */
  public List<CoordinatorEffect<A, R>> replay(
      List<StoredRecord<R>> records, long nextOffset, long nowNanos) {
    if (phase != Phase.LOADING) {
      return List.of();
    }
    for (StoredRecord<R> stored : records) {
      // Skip a record that an earlier coordinator created but that was appended in a later leader
      // epoch, because it is based on outdated state.
      if (stored.record().epoch() == stored.batchEpoch() && stored.offset() < firstOffset) {
        rewriter.countWritten(stored.record());
        shard.load(stored.record());
      }
    }
    if (nextOffset <= firstOffset) {
      return List.of(new Read<>(nextOffset));
    }
    phase = Phase.ACTIVE;
    shard.activate(firstOffset, nowNanos);
    return completeInput();
  }

  /**
   * Passes a request to the shard, or rejects it if the coordinator is loading, overloaded or
   * stopped.
   *
   * @param token identifies the request, and is returned in its {@link Reply}
   */
  public List<CoordinatorEffect<A, R>> on(long token, Q request, long nowNanos) {
    if (phase == Phase.STOPPED) {
      reply(token, notCoordinatorResponse());
    } else if (phase != Phase.ACTIVE) {
      reply(
          token,
          shard.errorResponse(
              ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
              "the coordinator is still reading its log; try again"));
    } else if (pendingTokens.size() >= settings.maxPendingReplies()) {
      String reason = "%s requests are already waiting for the coordinator's log; try again later";
      reply(
          token,
          shard.errorResponse(ErrorCode.REQUEST_TIMED_OUT, reason.formatted(pendingTokens.size())));
    } else {
      pendingTokens.add(token);
      runForRequest(
          token,
          () ->
              shard.on(
                  request, response -> log.afterCommit(() -> reply(token, response)), nowNanos));
    }
    return completeInput();
  }

  /** Handles the response to a {@link CoordinatorEffect.SendRequest}. */
  public List<CoordinatorEffect<A, R>> handleResponse(long requestId, Response response) {
    if (phase == Phase.ACTIVE) {
      requireNonNull(responseHandlers.remove(requestId), "each request gets exactly one response")
          .accept(response);
    }
    return completeInput();
  }

  /**
   * Runs work on behalf of a request, so that an exception from the work or from its records fails
   * that request.
   */
  private void runForRequest(long token, Runnable work) {
    long outerToken = currentToken;
    currentToken = token;
    work.run();
    currentToken = outerToken;
  }

  /**
   * Returns the token of the request that caused the exception just thrown, or −1 if no request
   * did.
   */
  long failedToken() {
    return currentToken;
  }

  /**
   * Encodes the records of an append, and test-loads them into an empty shard. A record that cannot
   * be loaded thus fails now, instead of preventing all later coordinators from starting. The shard
   * is empty because, after a deletion, the log may begin at any record.
   */
  Deque<byte[]> encodeAndVerify(
      List<R> records, Function<R, byte[]> encoder, Function<byte[], R> decoder) {
    CoordinatorShard<Q, A, R> dryRunShard = shardFactory.apply(new DryRunCoordinatorLog<>());
    Deque<byte[]> encoded = new ArrayDeque<>();
    for (R record : records) {
      runForRequest(
          requestTokens.getOrDefault(record, NO_REQUEST),
          () -> {
            encoded.add(encoder.apply(record));
            dryRunShard.load(decoder.apply(encoded.getLast()));
          });
    }
    return encoded;
  }

  private void reply(long token, A response) {
    pendingTokens.remove(token);
    effects.add(new Reply<>(token, response));
  }

  private A notCoordinatorResponse() {
    return shard.errorResponse(
        ErrorCode.NOT_COORDINATOR,
        "this broker is no longer the coordinator; find the new one, and try again");
  }

  void handleRestoreChange(TopicRestoreState restore) {
    shard.handleRestoreChange(restore);
  }

  /**
   * Passes fenced nodes to {@link CoordinatorShard#handleNodeFenced}. They are queued until the log
   * has been replayed.
   */
  public List<CoordinatorEffect<A, R>> handleNodesFenced(List<NodeTag> nodes) {
    fencedNodes.removeAll(nodes);
    fencedNodes.addAll(nodes);
    return completeInput();
  }

  /** Gives the shard all topics that now exist, keyed by name. */
  public List<CoordinatorEffect<A, R>> handleTopicsChanged(
      Map<String, TopicIdAndPartitionCount> topics) {
    shard.handleTopicsChanged(topics);
    return completeInput();
  }

  /**
   * Updates the estimate of the heap usage, retries a rejected append, and runs the shard's
   * timeouts, as far as each is due.
   *
   * @param wallClockMs the wall-clock time on which the nodes agree, in ms since 1970; −1 while it
   *     is unknown
   */
  public List<CoordinatorEffect<A, R>> handleTimePassed(long nowNanos, long wallClockMs) {
    if (memory != null && nowNanos >= nextMemoryEstimateNanos) {
      nextMemoryEstimateNanos = nowNanos + MEMORY_ESTIMATE_INTERVAL_NANOS;
      memory.set(shard.heapBytes());
      shard.usedRatios().forEach(memory::report);
    }
    if (retryAtNanos <= nowNanos && !inFlight.isEmpty()) {
      retryAtNanos = NEVER;
      effects.add(new Append<>(inFlight.peek().records()));
    }
    if (phase == Phase.ACTIVE) {
      shard.handleTimePassed(nowNanos, wallClockMs);
    }
    return completeInput();
  }

  /**
   * Stops the coordinator, because another one has replaced it or the result of the last append is
   * unknown.
   */
  public List<CoordinatorEffect<A, R>> stop() {
    phase = Phase.STOPPED;
    if (memory != null) {
      memory.close();
    }

    inFlight.clear();
    List.copyOf(pendingTokens).forEach(token -> reply(token, notCoordinatorResponse()));
    return completeInput();
  }

  /**
   * Releases the responses whose writes are committed, starts the next append if possible, and
   * returns the effects of the current input.
   */
  private List<CoordinatorEffect<A, R>> completeInput() {
    if (phase == Phase.ACTIVE) {
      while (!fencedNodes.isEmpty()) {
        shard.handleNodeFenced(fencedNodes.poll());
      }
      while (!deferred.isEmpty() && deferred.peek().requiredWrites() <= committedCount) {
        deferred.poll().action().run();
      }
      if (inFlight.isEmpty() && !shard.pacesAppends()) {
        append();
      }
    }
    List<CoordinatorEffect<A, R>> result = effects;
    effects = new ArrayList<>();
    return result;
  }

  private void append() {
    rewriter.maybeStartRewrite(shard.keys());
    List<R> records = new ArrayList<>();
    // Reserve half of each batch for rewriting the state, so that heavy load cannot starve the
    // rewrite and keep old records from being deleted.
    int bytes = rewriteUpTo(settings.appendBytes() / 2, records);
    while (!queuedWrites.isEmpty()
        && !rewriter.hasPartlyRewrittenKey()
        && bytes < settings.appendBytes()
        && records.size() < MAX_RECORDS_PER_APPEND) {
      QueuedWrite<R> next = queuedWrites.poll();
      currentToken = next.requestToken();
      for (R record : next.records().get()) {
        requestTokens.put(record, currentToken);
        records.add(record);
        bytes += record.estimatedBytes();
      }
      currentToken = NO_REQUEST;
      appendedCount++;
    }
    if (!records.isEmpty()) {
      inFlight.add(new InFlightAppend<>(records, appendedCount));
      effects.add(new Append<>(records));
    }
  }

  /**
   * Adds records of an ongoing rewrite of the state to the batch, and returns their estimated size
   * in bytes.
   */
  private int rewriteUpTo(int maxBytes, List<R> records) {
    int bytes = 0;
    while (rewriter.hasNext() && bytes < maxBytes && records.size() < MAX_RECORDS_PER_APPEND / 2) {
      R record = rewriter.next(shard::stateOf);
      if (record != null) {
        records.add(record);
        bytes += record.estimatedBytes();
      }
    }
    return bytes;
  }
}
