package io.tidemark.management.internal.http;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Says where a search in several partitions continues, so that the node keeps no state between two
 * requests. It has an offset for each partition, because the producers choose the timestamps, and
 * continuing from a time could therefore skip or repeat records.
 *
 * @param offsets the offset for each partition that has more to read. A backward search continues
 *     below the offset, and a forward search at the offset
 */
record RecordCursor(boolean isBackward, SortedMap<Integer, Long> offsets) {
  /** Bounds the work of a request, and keeps a cursor short enough for a URL. */
  static final int MAX_PARTITIONS = 32;

  private static final Pattern FORMAT =
      Pattern.compile("(older|newer)(_\\d{1,9}-\\d{1,18}){1," + MAX_PARTITIONS + "}");

  /** Parses the parameter {@code cursor}, such as {@code older_0-120_1-77}. */
  static RecordCursor of(ApiRequest request, int partitionCount) {
    String text = request.parameter("cursor");
    if (FORMAT.matcher(text).matches()) {
      String[] fields = text.split("[_-]", -1);
      SortedMap<Integer, Long> offsets = new TreeMap<>();
      for (int i = 1; i < fields.length; i += 2) {
        offsets.put(Integer.valueOf(fields[i]), Long.valueOf(fields[i + 1]));
      }
      if (offsets.lastKey() < partitionCount) {
        return new RecordCursor(fields[0].equals("older"), offsets);
      }
    }
    throw request.invalidParameter(
        "cursor", "the field next or previous of an earlier response for this topic");
  }

  /** Returns the cursor as a parameter, or null if no partition has more to read. */
  @Nullable String encode() {
    if (offsets.isEmpty()) {
      return null;
    }
    return offsets.entrySet().stream()
        .map(it -> "_" + it.getKey() + "-" + it.getValue())
        .collect(Collectors.joining("", isBackward ? "older" : "newer", ""));
  }
}
