package io.tidemark.internal.storage.check;

import io.tidemark.internal.storage.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The stored progress of a scrub, which is the slow background check of all of a node's logs for
 * damage. A scrub takes days, so without this position a node that restarts daily would only ever
 * check its first logs.
 *
 * @param startedAtMs when the scrub began, in ms since the epoch
 * @param lastCheckedId the persistence ID of the last log that was checked, or empty for none. Logs
 *     are checked in the order of their IDs
 */
record ScrubPosition(long startedAtMs, String lastCheckedId) {
  /**
   * Reads the stored position. Starts a new scrub if the file is missing or damaged, or if its
   * start time is in the future.
   */
  static ScrubPosition read(Path file, long nowMs) {
    try {
      String[] fields = new String(DurableFiles.read(file), StandardCharsets.UTF_8).split(" ", 2);
      long startedAtMs = Long.parseLong(fields[0]);
      return fields.length == 2 && 0 <= startedAtMs && startedAtMs <= nowMs
          ? new ScrubPosition(startedAtMs, fields[1])
          : new ScrubPosition(nowMs, "");
    } catch (IOException | NumberFormatException e) {
      return new ScrubPosition(nowMs, "");
    }
  }

  void write(Path file) throws IOException {
    DurableFiles.replace(file, StandardCharsets.UTF_8.encode(startedAtMs + " " + lastCheckedId));
  }
}
