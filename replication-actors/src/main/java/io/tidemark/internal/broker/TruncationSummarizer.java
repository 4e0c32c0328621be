package io.tidemark.internal.broker;

import java.util.Optional;

/**
 * Limits the log lines about truncations. When a failed leader returns, thousands of its partitions
 * can truncate at once, and a line for each would bury everything else in the log.
 *
 * <p>The first ten truncations of an interval get a line each, and the rest share a summary at its
 * end. Invariant: every truncation appears in exactly one line.
 */
public final class TruncationSummarizer {
  public static final int INTERVAL_SECONDS = 10;
  private static final int MAX_LINES = 10;

  private int truncations;
  private long summarizedRecords;

  /**
   * Counts a truncation of this many records, and returns whether it gets a log line of its own.
   */
  public boolean add(long records) {
    if (++truncations <= MAX_LINES) {
      return true;
    }
    summarizedRecords += records;
    return false;
  }

  /**
   * Starts a new interval, and returns a summary of the truncations that got no log line, if there
   * were any.
   */
  public Optional<String> endInterval(int node) {
    int summarized = truncations - MAX_LINES;
    String summary =
        "Node %s truncated further replicas to follow their leaders in the last %s s (truncations: %s, records: %s). For the offsets of a partition, run 'tidemark partition'"
            .formatted(node, INTERVAL_SECONDS, summarized, summarizedRecords);
    truncations = 0;
    summarizedRecords = 0;
    return summarized > 0 ? Optional.of(summary) : Optional.empty();
  }
}
