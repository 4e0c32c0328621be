package io.tidemark.internal.coordinator;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
  private static final int MAX_RECORDS = 1_000;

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
   * @param after how many queued writes, counted from the coordinator's start, must be committed
   *     before the action runs
   */
  private record Deferred(long after, Runnable action) {}

  /**
   * Records that the shard has added, and that are not part of an append yet.
   *
   * @param cause the token of the request that has added the records
   */
  private record Unwritten<R>(long cause, Supplier<List<R>> records) {}

  /**
   * An append that has been issued, but is not committed yet.
   *
   * @param written how many queued writes are committed in total once this append is committed
   */
  private record InFlight<R>(List<R> records, long written) {}

  private final class Log implements CoordinatorLog<R> {
    @Override
    public void appendAll(Supplier<List<R>> records) {
      unwritten.add(new Unwritten<>(currentToken, records));
      enqueued++;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T extends Response> void ask(Request<T> request, Consumer<T> answer) {
      long id = nextRequestId++;
      long cause = currentToken;
      responseHandlers.put(id, response -> decide(cause, () -> answer.accept((T) response)));
      afterCommit(() -> effects.add(new CoordinatorEffect.Ask<>(id, request)));
    }

    @Override
    public Runnable ofThisRequest(Runnable work) {
      long cause = currentToken;
      return () -> decide(cause, work);
    }

    @Override
    public void warn(String message) {
      effects.add(new CoordinatorEffect.Warn<>(message));
    }

    @Override
    public @Nullable String reserve(long heapBytes) {
      if (memory == null || heapBytes <= 0) {
        return null;
      }
      if (!memory.hasRoom(heapBytes)) {
        return memory.refusal();
      }
      memory.add(heapBytes);
      return null;
    }

    void afterCommit(Runnable action) {
      deferred.add(new Deferred(enqueued, action));
    }
  }

  private final int epoch;
  private final CoordinatorSettings settings;
  private final Log log = new Log();
  private final CoordinatorShard<Q, A, R> shard;
  private final CoordinatorLogRewriter<R> rewriter;
  private final Function<CoordinatorLog<R>, CoordinatorShard<Q, A, R>> shardFactory;
  private final Deque<Unwritten<R>> unwritten = new ArrayDeque<>();
  private final Deque<Deferred> deferred = new ArrayDeque<>();
  private final Set<Long> unanswered = new LinkedHashSet<>();
  private List<CoordinatorEffect<A, R>> effects = new ArrayList<>();
  private final Map<Long, Consumer<Response>> responseHandlers = new HashMap<>();
  private long nextRequestId;
  private final Deque<NodeTag> fenced = new ArrayDeque<>();
  private Phase phase = Phase.STARTING;
  /** The offset of this coordinator's first record, or −1 until that record is committed. */
  private long firstOffset = -1;
  private final Deque<InFlight<R>> inFlight = new ArrayDeque<>();
  private long retryAt = NEVER;

  /**
   * The account that is charged for the shard's heap usage; null if the shard does its own
   * accounting.
   */
  private @Nullable MemoryAccount memory;

  private long countAt = Long.MIN_VALUE;

  /**
   * The token of the request that is being processed. It deliberately stays set after an exception,
   * to identify the request that caused it.
   */
  private long currentToken = NO_REQUEST;

  /** For each record in flight, the token of the request that added it. */
  private final IdentityHashMap<R, Long> causes = new IdentityHashMap<>();

  /**
   * The total number of writes added to {@link #unwritten}. The next two fields count how many of
   * them have been appended and committed.
   */
  private long enqueued;

  private long written;
  private long committed;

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

  /** Appends this coordinator's first record. The replay of the log begins when that record is committed. */
  public List<CoordinatorEffect<A, R>> start() {
    inFlight.add(new InFlight<>(List.of(shard.started()), 0));
    return List.of(new Append<>(inFlight.peek().records()));
  }

  /** Charges the shard's heap usage to this account, which is closed when the coordinator stops. */
  public void countIn(MemoryAccount account) {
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
  public List<CoordinatorEffect<A, R>> appended(long baseOffset) {
    InFlight<R> oldest = inFlight.poll();
    if (phase == Phase.STARTING) {
      phase = Phase.LOADING;
      firstOffset = baseOffset;
      effects.add(new Read<>(-1));
    } else if (phase == Phase.ACTIVE) {
      oldest.records().forEach(causes::remove);
      committed = oldest.written();
      oldest.records().forEach(rewriter::written);
      rewriter.appended(baseOffset).ifPresent(offset -> effects.add(new DeleteBefore<>(offset)));
    }
    return finish();
  }

  /** Appends the next batch of queued records; see {@link CoordinatorShard#pacesAppends}. */
  public List<CoordinatorEffect<A, R>> appendNext() {
    append();
    return finish();
  }

  /** Schedules a retry of the append in flight, which the leader has rejected, usually because too few replicas are in sync. */
  public void appendRefused(long now) {
    retryAt = now + MILLISECONDS.toNanos(settings.retryBackoffMs());
  }

  /**
   * Replays committed records into the shard, and requests the next ones. When the replay has reached this coordinator's own first record, the coordinator starts to accept requests.
   *
   * @param nextOffset the next offset to read
   */
  public List<CoordinatorEffect<A, R>> read(
      List<StoredRecord<R>> records, long nextOffset, long now) {
    if (phase != Phase.LOADING) {
      return List.of();
    }
    for (StoredRecord<R> stored : records) {
      // Skip a record that an earlier coordinator created but that was appended in a later leader
      // epoch, because it is based on outdated state.
      if (stored.record().epoch() == stored.batchEpoch() && stored.offset() < firstOffset) {
        rewriter.written(stored.record());
        shard.load(stored.record());
      }
    }
    if (nextOffset <= firstOffset) {
      return List.of(new Read<>(nextOffset));
    }
    phase = Phase.ACTIVE;
    shard.lead(firstOffset, now);
    return finish();
  }

  /**
   * Passes a request to the shard, or rejects it if the coordinator is loading, overloaded or stopped.
   *
   * @param token identifies the request, and is returned in its {@link Reply}
   */
  public List<CoordinatorEffect<A, R>> on(long token, Q request, long now) {
    if (phase == Phase.STOPPED) {
      reply(token, notCoordinator());
    } else if (phase != Phase.ACTIVE) {
      reply(
          token,
          shard.refused(
              ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
              "the coordinator is still reading its log; try again"));
    } else if (unanswered.size() >= settings.maxPendingReplies()) {
      String reason = "%s requests are already waiting for the coordinator's log; try again later";
      reply(token, shard.refused(ErrorCode.REQUEST_TIMED_OUT, reason.formatted(unanswered.size())));
    } else {
      unanswered.add(token);
      decide(
          token,
          () -> shard.on(request, answer -> log.afterCommit(() -> reply(token, answer)), now));
    }
    return finish();
  }

  /** Handles the response to a {@link CoordinatorEffect.Ask}. */
  public List<CoordinatorEffect<A, R>> answered(long requestId, Response response) {
    if (phase == Phase.ACTIVE) {
      requireNonNull(responseHandlers.remove(requestId), "each request gets exactly one response").accept(response);
    }
    return finish();
  }

  /** Runs work on behalf of a request, so that an exception from the work or from its records fails that request. */
  private void decide(long token, Runnable work) {
    long outer = currentToken;
    currentToken = token;
    work.run();
    currentToken = outer;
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
  Deque<byte[]> encode(List<R> records, Function<R, byte[]> encoder, Function<byte[], R> decoder) {
    CoordinatorShard<Q, A, R> trial = shardFactory.apply(new DryRunCoordinatorLog<>());
    Deque<byte[]> encoded = new ArrayDeque<>();
    for (R record : records) {
      decide(
          causes.getOrDefault(record, NO_REQUEST),
          () -> {
            encoded.add(encoder.apply(record));
            trial.load(decoder.apply(encoded.getLast()));
          });
    }
    return encoded;
  }

  private void reply(long token, A answer) {
    unanswered.remove(token);
    effects.add(new Reply<>(token, answer));
  }

  private A notCoordinator() {
    return shard.refused(
        ErrorCode.NOT_COORDINATOR,
        "this broker is no longer the coordinator; find the new one, and try again");
  }

  void restoreChanged(TopicRestoreState restore) {
    shard.restoreChanged(restore);
  }

  /**
   * Passes fenced nodes to {@link CoordinatorShard#nodeFenced}. They are queued until the log has
   * been replayed.
   */
  public List<CoordinatorEffect<A, R>> nodesFenced(List<NodeTag> nodes) {
    fenced.removeAll(nodes);
    fenced.addAll(nodes);
    return finish();
  }

  /** Gives the shard all topics that now exist, keyed by name. */
  public List<CoordinatorEffect<A, R>> topicsChanged(Map<String, TopicIdAndPartitionCount> topics) {
    shard.topicsChanged(topics);
    return finish();
  }

  /**
   * Updates the estimate of the heap usage, retries a rejected append, and runs the shard's timeouts, as far as each is due.
   *
   * @param wallClockMs the wall-clock time on which the nodes agree, in ms since 1970; −1 while it
   *     is unknown
   */
  public List<CoordinatorEffect<A, R>> timePassed(long now, long wallClockMs) {
    if (memory != null && now >= countAt) {
      countAt = now + MEMORY_ESTIMATE_INTERVAL_NANOS;
      memory.set(shard.heapBytes());
      shard.usedRatios().forEach(memory::report);
    }
    if (retryAt <= now && !inFlight.isEmpty()) {
      retryAt = NEVER;
      effects.add(new Append<>(inFlight.peek().records()));
    }
    if (phase == Phase.ACTIVE) {
      shard.timePassed(now, wallClockMs);
    }
    return finish();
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
    List.copyOf(unanswered).forEach(token -> reply(token, notCoordinator()));
    return finish();
  }

  /** Releases the responses whose writes are committed, starts the next append if possible, and returns the effects of the current input. */
  private List<CoordinatorEffect<A, R>> finish() {
    if (phase == Phase.ACTIVE) {
      while (!fenced.isEmpty()) {
        shard.nodeFenced(fenced.poll());
      }
      while (!deferred.isEmpty() && deferred.peek().after() <= committed) {
        deferred.poll().action().run();
      }
      if (inFlight.isEmpty() && !shard.pacesAppends()) {
        append();
      }
    }
    List<CoordinatorEffect<A, R>> done = effects;
    effects = new ArrayList<>();
    return done;
  }

  private void append() {
    rewriter.nextBatch(shard.keys());
    List<R> records = new ArrayList<>();
    // Reserve half of each batch for rewriting the state, so that heavy load cannot starve the
    // rewrite and keep old records from being deleted.
    int bytes = rewriteUpTo(settings.appendBytes() / 2, records);
    while (!unwritten.isEmpty()
        && !rewriter.isWithinKey()
        && bytes < settings.appendBytes()
        && records.size() < MAX_RECORDS) {
      Unwritten<R> next = unwritten.poll();
      currentToken = next.cause();
      for (R record : next.records().get()) {
        causes.put(record, currentToken);
        records.add(record);
        bytes += record.estimatedBytes();
      }
      currentToken = NO_REQUEST;
      written++;
    }
    if (!records.isEmpty()) {
      inFlight.add(new InFlight<>(records, written));
      effects.add(new Append<>(records));
    }
  }

  /** Adds records of an ongoing rewrite of the state to the batch, and returns their estimated size in bytes. */
  private int rewriteUpTo(int maxBytes, List<R> records) {
    int bytes = 0;
    while (rewriter.hasNext() && bytes < maxBytes && records.size() < MAX_RECORDS / 2) {
      R record = rewriter.next(shard::stateOf);
      if (record != null) {
        records.add(record);
        bytes += record.estimatedBytes();
      }
    }
    return bytes;
  }
}
