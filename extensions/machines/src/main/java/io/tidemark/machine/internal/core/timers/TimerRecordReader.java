package io.tidemark.machine.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.machine.internal.core.model.MachineRecords;
import static java.util.Objects.requireNonNull;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.TimerRecord;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Fetches the records of due timers from the log, because the leader's timer index holds their
 * offsets but not their commands. A bounded number of reads run concurrently, but the results are
 * handed out in request order, so that a slow read does not change the order in which timers fire.
 */
final class TimerRecordReader {
  private static final int MAX_TIMERS = 128;
  private static final int MAX_BYTES = 512 << 10;

  /** How long a failing read is retried, during which later timers wait. */
  private static final long RETRY_NANOS = SECONDS.toNanos(2);

  /** The read of one timer's record. */
  static final class Read {
    final TimerIndexEntry due;

    /** The timer's record, or null unless the read has succeeded. */
    private @Nullable TimerRecord timer;

    /** The outcome of the latest read request, or null while that request is in flight. */
    private @Nullable ErrorCode error;

    private final long failsAt;
    private boolean hasEnded;

    private Read(TimerIndexEntry due, long failsAt) {
      this.due = due;
      this.failsAt = failsAt;
    }

/** Returns the timer's record, or null unless the read has succeeded. */
@Nullable TimerRecord timer() { return timer; }

    /** Returns the timer's record once the read has ended, or throws a {@link MachineFailure} if the read has failed. */
    TimerRecord timerOrFail() {
      if (timer == null) {
        throw new MachineFailure(requireNonNull(error, "only reads that have ended are handed out"), "its record at offset %s cannot be read: %s".formatted(due.offset(), error));
      }
      return timer;
    }
  }

  private final ReplicatedStateContext host;
  private final Consumer<Read> ended;
  private final Queue<Read> reads = new ArrayDeque<>();
  private long bytes;

  TimerRecordReader(ReplicatedStateContext host, Consumer<Read> ended) {
    this.host = host;
    this.ended = ended;
  }

  boolean hasRoom() {
    return reads.size() < MAX_TIMERS && bytes < MAX_BYTES;
  }

  boolean isEmpty() {
    return reads.isEmpty();
  }

  /**
   * Starts to read a timer's record. If the timer has failed before, a failing read is not retried, so that it does not delay later timers again.
   *
   * @param known the record if it is already in memory, which completes the read at once and
   *     without a callback; or null to read it from the log
   */
  void start(TimerIndexEntry due, @Nullable TimerRecord known) {
    Read read = new Read(due, host.now() + (due.failures() == 0 ? RETRY_NANOS : 0));
    reads.add(read);
    bytes += due.bytes();
    if (known == null) {
      ask(read);
    } else {
      read.timer = known;
      read.error = ErrorCode.NONE;
      read.hasEnded = true;
    }
  }

  private void ask(Read read) {
    read.error = null;
    StreamWalk one = MachineRecords.singleRecordWalk(read.due.offset());
    host.askLog(new ReadStreamRequest(host.partition(), one), it -> answered(read, it));
  }

  /** Stores the result of a read and reports that the read has ended, unless its error is retriable and there is still time to retry. */
  private void answered(Read read, ReadStreamResponse response) {
    read.error = response.error();
    if (read.error == ErrorCode.NONE) {
      read.timer = TimerRecord.read(response.page().records().get(0).requireValue());
    }
    read.hasEnded = !response.error().isRetriable() || host.now() >= read.failsAt;
    if (read.hasEnded) {
      ended.accept(read);
    }
  }

  /** Returns the oldest read if it has ended, and otherwise null. */
  @Nullable Read first() {
    return reads.isEmpty() || !reads.peek().hasEnded ? null : reads.peek();
  }

  void removeFirst() {
    bytes -= reads.remove().due.bytes();
  }

  /** Repeats the reads that have had a retriable error. */
  void timePassed() {
    reads.stream().filter(it -> it.error != null && !it.hasEnded).forEach(this::ask);
  }
}
