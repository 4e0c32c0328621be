package io.tidemark.internal.cli.console;

import io.tidemark.client.ReplicaDescription;
import io.tidemark.common.PartitionDescription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Draws the logs of a partition's replicas as text, one below the other. Replicas differ only at
 * their ends, so the drawing shows the last offsets, each with the leader epoch that wrote it.
 */
public final class ReplicaLogDrawing {
  public static final String LEGEND =
      "[e1] is a record of leader epoch 1 below the replica's high watermark, and (e1) is one that is not.";

  private static final int SHOWN_OFFSETS = 6;

  /**
   * The log of one replica.
   *
   * @param role a word or two, such as "leader"
   * @param epochs the leader epochs by their start offsets
   */
  public record Log(
      int node,
      String role,
      long startOffset,
      long highWatermark,
      long endOffset,
      NavigableMap<Long, Integer> epochs) {
    /** Creates the entry for a replica that does not respond. */
    public static Log offline(int node) {
      return new Log(
          node,
          "offline",
          /* startOffset= */ -1,
          /* highWatermark= */ -1,
          /* endOffset= */ -1,
          Collections.emptyNavigableMap());
    }

    public static Log of(ReplicaDescription replica, PartitionDescription state) {
      int node = replica.brokerId();
      return new Log(
          node,
          roleOf(node == state.leader(), state.isr().contains(node)),
          replica.startOffset(),
          replica.highWatermark(),
          replica.endOffset(),
          replica.epochsByStartOffset());
    }

    /**
     * Draws the record at an offset as {@code [e1]} or {@code (e1)}, or returns an empty string if
     * the log does not have it.
     */
    private String drawRecordAt(long offset) {
      if (offset < startOffset || offset >= endOffset) {
        return "";
      }
      Map.Entry<Long, Integer> epoch = epochs.floorEntry(offset);
      return (offset < highWatermark ? "[e%s]" : "(e%s)")
          .formatted(epoch == null ? "?" : epoch.getValue());
    }
  }

  private ReplicaLogDrawing() {}

  public static String roleOf(boolean leader, boolean inSync) {
    if (leader) {
      return "leader";
    }
    return inSync ? "in sync" : "behind";
  }

  /** Returns a line of headings, followed by a line for each log. */
  public static List<String> draw(List<Log> logs) {
    long maxEndOffset = logs.stream().mapToLong(Log::endOffset).max().orElse(0);
    long firstShownOffset = Math.max(0, maxEndOffset - SHOWN_OFFSETS);
    List<String> headings = new ArrayList<>(List.of("", "", "log start"));
    for (long offset = firstShownOffset; offset < maxEndOffset; offset++) {
      headings.add(String.valueOf(offset));
    }
    headings.addAll(List.of("high watermark", "log end"));
    List<List<String>> rows = new ArrayList<>(List.of(headings));
    for (Log log : logs) {
      List<String> row = new ArrayList<>(List.of("node " + log.node(), log.role()));
      boolean hasEarlierRecords = log.startOffset() < Math.min(firstShownOffset, log.endOffset());
      row.add(formatOffset(log.startOffset()) + (hasEarlierRecords ? " ..." : ""));
      for (long offset = firstShownOffset; offset < maxEndOffset; offset++) {
        row.add(log.drawRecordAt(offset));
      }
      row.addAll(List.of(formatOffset(log.highWatermark()), formatOffset(log.endOffset())));
      rows.add(row);
    }
    return rows.stream().map(row -> alignRow(row, rows)).toList();
  }

  private static String formatOffset(long offset) {
    return offset < 0 ? "-" : String.valueOf(offset);
  }

  /** Joins a row's cells, each padded to the width of its column in all rows. */
  private static String alignRow(List<String> row, List<List<String>> rows) {
    StringBuilder line = new StringBuilder();
    for (int column = 0; column < row.size(); column++) {
      int width = 0;
      for (List<String> other : rows) {
        width = Math.max(width, other.get(column).length());
      }
      line.append(row.get(column)).append(" ".repeat(width + 2 - row.get(column).length()));
    }
    return line.toString().stripTrailing();
  }
}
