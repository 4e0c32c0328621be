package io.tidemark.internal.cli.records;

import io.tidemark.client.ProducerException;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.SendCallback;
import io.tidemark.internal.cli.console.FailureFormatter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the result of each line of a load, so that the summary can say which lines were stored.
 * Partitions acknowledge and fail independently, so these need not be the first lines. This class
 * is thread-safe.
 *
 * <p>Invariant: memory is bounded. The lines that await a result fit into {@link #WINDOW_BYTES},
 * earlier lines are kept as ranges, and the first failure closes the ledger to further lines.
 */
final class LineLedger {
  static final long WINDOW_BYTES = 8 << 20;

  private enum Outcome {
    STORED,
    NOT_STORED,
    UNKNOWN
  }

  /** Consecutive records with one outcome. The range includes the blank lines between them. */
  private static final class Range {
    final Outcome outcome;
    final long first;
    long last;

    Range(Outcome outcome, long first) {
      this.outcome = outcome;
      this.first = first;
    }
  }

  private final class SentLine implements SendCallback {
    final long number;
    final long bytes;
    @Nullable Outcome outcome;

    SentLine(long number, long bytes) {
      this.number = number;
      this.bytes = bytes;
    }

    @Override
    public void onCompletion(@Nullable RecordMetadata written, @Nullable Throwable failure) {
      settle(this, failure);
    }
  }

  private final Deque<SentLine> window = new ArrayDeque<>();
  private final List<Range> ranges = new ArrayList<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private long windowBytes;
  private long storedRecords;
  private long lastSentLine;
  private boolean hasReadAll;
  private long failedLine = Long.MAX_VALUE;
  private @Nullable String failure;

  /**
   * Waits for room in the window, and registers a line that the caller must then send.
   *
   * @return the callback for the line's record, or null if the ledger is closed
   */
  synchronized @Nullable SendCallback admit(long number, long bytes) throws InterruptedException {
    while (windowBytes >= WINDOW_BYTES && !closed.isDone()) {
      wait();
    }
    if (closed.isDone()) {
      return null;
    }
    SentLine line = new SentLine(number, bytes);
    window.add(line);
    windowBytes += bytes;
    lastSentLine = number;
    return line;
  }

  private synchronized void settle(SentLine line, @Nullable Throwable cause) {
    if (cause == null) {
      line.outcome = Outcome.STORED;
      storedRecords++;
    } else {
      boolean isRejected = cause instanceof ProducerException known && !known.mayBeWritten();
      line.outcome = isRejected ? Outcome.NOT_STORED : Outcome.UNKNOWN;
      fail(line.number, cause);
    }
    boolean wasBusy = windowBytes > WINDOW_BYTES / 2;
    while (!window.isEmpty() && window.getFirst().outcome != null) {
      moveOldestToRanges();
    }
    // Waking the sender for each record would cost more than sending the record.
    if (window.isEmpty() || (wasBusy && windowBytes <= WINDOW_BYTES / 2)) {
      notifyAll();
    }
  }

  private void moveOldestToRanges() {
    SentLine line = window.remove();
    windowBytes -= line.bytes;
    Outcome outcome = line.outcome == null ? Outcome.UNKNOWN : line.outcome;
    if (ranges.isEmpty() || ranges.getLast().outcome != outcome) {
      ranges.add(new Range(outcome, line.number));
    }
    ranges.getLast().last = line.number;
  }

  /** Closes the ledger because of a line. Of several failures, the earliest line's is kept. */
  synchronized void fail(long number, Throwable cause) {
    if (number < failedLine) {
      failedLine = number;
      failure = "line %s: %s".formatted(number, FailureFormatter.format(cause));
    }
    close();
  }

  /** Closes the ledger because the input has ended. */
  synchronized void finishInput() {
    hasReadAll = true;
    close();
  }

  /** Admits no further lines. Those that were sent still get their results. */
  synchronized void close() {
    closed.complete(true);
    notifyAll();
  }

  /** Waits until the ledger is closed, and returns false if the time has passed first. */
  boolean awaitClosed(Duration timeout) {
    // This does not use the monitor, whose notifications are frequent during a load.
    return closed.copy().completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  /** Waits until all sent lines have a result, and returns false if the time has passed first. */
  synchronized boolean awaitResults(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!window.isEmpty() && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    return window.isEmpty();
  }

  synchronized long storedRecords() {
    return storedRecords;
  }

  /** Returns whether the input has ended, and each of its lines is known to be stored. */
  synchronized boolean isAllStored() {
    return hasReadAll
        && window.isEmpty()
        && ranges.stream().allMatch(it -> it.outcome == Outcome.STORED);
  }

  /** Returns the error of the earliest line that has failed, or null if none has. */
  synchronized @Nullable String failure() {
    return failure;
  }

  /** Returns the summary's lines for a closed ledger. A line without a result counts as unknown. */
  synchronized List<String> summarize(String topic) {
    while (!window.isEmpty()) {
      moveOldestToRanges();
    }
    String count = storedRecords + (storedRecords == 1 ? " record" : " records");
    String stored = linesWith(Outcome.STORED);
    List<String> summary = new ArrayList<>();
    summary.add(
        "Stored %s in topic '%s'%s."
            .formatted(count, topic, stored.isEmpty() ? "" : ": " + stored));
    String unknown = linesWith(Outcome.UNKNOWN);
    if (!unknown.isEmpty()) {
      summary.add("Not acknowledged, but possibly stored: %s.".formatted(unknown));
    }
    String rejected = linesWith(Outcome.NOT_STORED);
    if (!hasReadAll) {
      String rest = "everything from line %s on".formatted(lastSentLine + 1);
      rejected = rejected.isEmpty() ? rest : rejected + ", and " + rest;
    }
    if (!rejected.isEmpty()) {
      summary.add("Not stored: %s.".formatted(rejected));
    }
    return summary;
  }

  /** Returns a text such as "lines 1-4, 7", which is empty if no line has this outcome. */
  private String linesWith(Outcome outcome) {
    List<Range> selected = ranges.stream().filter(range -> range.outcome == outcome).toList();
    boolean isOneLine =
        selected.size() == 1 && selected.getFirst().first == selected.getFirst().last;
    StringJoiner text =
        new StringJoiner(", ", isOneLine ? "line " : "lines ", "").setEmptyValue("");
    selected.forEach(it -> text.add(it.first + (it.first == it.last ? "" : "-" + it.last)));
    return text.toString();
  }
}
