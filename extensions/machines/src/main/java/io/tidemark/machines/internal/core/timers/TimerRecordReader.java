package io.tidemark.machines.internal.core.timers;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the records of due timers from the log, because the leader's timer index holds their
 * offsets but not their commands. A bounded number of reads run concurrently, but the results are
 * handed out in request order, so that a slow read does not change the order in which timers fire.
 */
final class TimerRecordReader {
  private static final int MAX_TIMERS = 128;
  private static final int MAX_BYTES = 512 << 10;

  /** How long a failing read is retried, during which later timers wait. */
  private static final long RETRY_TIMEOUT_NANOS = SECONDS.toNanos(2);

  /** The read of one timer's record. */
  static final class Read {
    final TimerIndexEntry indexEntry;

    /** The timer's record, or null unless the read has succeeded. */
    private @Nullable TimerRecord timer;

    /** The outcome of the latest read request, or null while that request is in flight. */
    private @Nullable ErrorCode error;

    private final long retryDeadlineNanos;
    private boolean hasEnded;

    private Read(TimerIndexEntry indexEntry, long retryDeadlineNanos) {
      this.indexEntry = indexEntry;
      this.retryDeadlineNanos = retryDeadlineNanos;
    }

    /** Returns the timer's record, or null unless the read has succeeded. */
    @Nullable TimerRecord timer() {
      return timer;
    }

    /**
     * Returns the timer's record once the read has ended, or throws a {@link MachineFailure} if the
     * read has failed.
     */
    TimerRecord timerOrThrow() {
      if (timer == null) {
        throw new MachineFailure(
            requireNonNull(error, "only reads that have ended are handed out"),
            "its record at offset %s cannot be read: %s".formatted(indexEntry.offset(), error));
      }
      return timer;
    }
  }

  private final ReplicatedStateContext context;
  private final Consumer<Read> onReadEnded;
  private final Queue<Read> reads = new ArrayDeque<>();
  private long pendingBytes;

  TimerRecordReader(ReplicatedStateContext context, Consumer<Read> onReadEnded) {
    this.context = context;
    this.onReadEnded = onReadEnded;
  }

  boolean canStartRead() {
    return reads.size() < MAX_TIMERS && pendingBytes < MAX_BYTES;
  }

  boolean isEmpty() {
    return reads.isEmpty();
  }

  /**
   * Starts to read a timer's record. If the timer has failed before, a failing read is not retried,
   * so that it does not delay later timers again.
   *
   * @param cachedRecord the record if it is already in memory, which completes the read at once and
   *     without a callback; or null to read it from the log
   */
  void start(TimerIndexEntry indexEntry, @Nullable TimerRecord cachedRecord) {
    Read read =
        new Read(
            indexEntry,
            context.nowNanos() + (indexEntry.failures() == 0 ? RETRY_TIMEOUT_NANOS : 0));
    reads.add(read);
    pendingBytes += indexEntry.bytes();
    if (cachedRecord == null) {
      sendReadRequest(read);
    } else {
      read.timer = cachedRecord;
      read.error = ErrorCode.NONE;
      read.hasEnded = true;
    }
  }

  private void sendReadRequest(Read read) {
    read.error = null;
    StreamWalk walk = MachineRecords.singleRecordWalk(read.indexEntry.offset());
    context.sendToLocalReplica(
        new ReadStreamRequest(context.partition(), walk), it -> handleReadResponse(read, it));
  }

  /**
   * Stores the result of a read and reports that the read has ended, unless its error is retriable
   * and there is still time to retry.
   */
  private void handleReadResponse(Read read, ReadStreamResponse response) {
    read.error = response.error();
    if (read.error == ErrorCode.NONE) {
      read.timer = TimerRecord.read(response.page().records().get(0).requireValue());
    }
    read.hasEnded =
        !response.error().isRetriable() || context.nowNanos() >= read.retryDeadlineNanos;
    if (read.hasEnded) {
      onReadEnded.accept(read);
    }
  }

  /** Returns the oldest read if it has ended, and otherwise null. */
  @Nullable Read peekCompleted() {
    return reads.isEmpty() || !reads.peek().hasEnded ? null : reads.peek();
  }

  void removeFirst() {
    pendingBytes -= reads.remove().indexEntry.bytes();
  }

  /** Repeats the reads that have had a retriable error. */
  void handleTimePassed() {
    reads.stream().filter(it -> it.error != null && !it.hasEnded).forEach(this::sendReadRequest);
  }
}
