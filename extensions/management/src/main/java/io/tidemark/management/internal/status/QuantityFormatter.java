package io.tidemark.management.internal.status;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Formats counts, lists of nodes and durations for the English messages in the cluster's status,
 * for example "3,000 partitions" or "nodes 1, 2 and 3".
 */
public final class QuantityFormatter {
  private QuantityFormatter() {}

  /** Formats a figure as its digits, or as "unknown". */
  public static String figure(Figure figure) {
    return switch (figure) {
      case Figure.Known(long value) -> Long.toString(value);
      case Figure.Unknown _ -> "unknown";
    };
  }

  /** Formats a number with its noun, such as "1 node" or "3,000 partitions". */
  public static String count(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }

  /** Formats node IDs, such as "node 1" or "nodes 1, 2 and 3". */
  public static String nodes(List<Integer> ids) {
    String joined = ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
    return (ids.size() == 1 ? "node " : "nodes ") + joined.replaceFirst(", (\\d+)$", " and $1");
  }

  /**
   * Returns the name {@code firstName} for a single partition, and otherwise a count such as "3
   * partitions".
   */
  public static String partitions(long number, String firstName) {
    return number == 1 ? firstName : count(number, "partition");
  }

  public static String capitalize(String text) {
    return Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }

  /**
   * Formats a duration as "90 s", "5 min" or "3 h", in the largest unit that fits at least twice.
   */
  public static String duration(long ms) {
    long seconds = Math.round(ms / 1e3);
    if (seconds < MINUTES.toSeconds(2)) {
      return seconds + " s";
    }
    if (seconds < HOURS.toSeconds(2)) {
      return SECONDS.toMinutes(seconds) + " min";
    }
    return SECONDS.toHours(seconds) + " h";
  }
}
