package io.tidemark.internal.journal.check;

import io.tidemark.internal.journal.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * How far the current scrub has come. A scrub takes days, so a node that restarts daily would only
 * ever check its first logs if it did not store this position.
 *
 * @param beganAtMs when the scrub began, in ms since the epoch
 * @param lastLog the last log that was checked, in the order of the IDs; empty for none
 */
record ScrubPosition(long beganAtMs, String lastLog) {
  /** A missing or damaged file, or one from the future, starts a new scrub. */
  static ScrubPosition read(Path file, long nowMs) {
    try {
      String[] fields = new String(DurableFiles.read(file), StandardCharsets.UTF_8).split(" ", 2);
      long beganAtMs = Long.parseLong(fields[0]);
      return fields.length == 2 && 0 <= beganAtMs && beganAtMs <= nowMs
          ? new ScrubPosition(beganAtMs, fields[1])
          : new ScrubPosition(nowMs, "");
    } catch (IOException | NumberFormatException e) {
      return new ScrubPosition(nowMs, "");
    }
  }

  void write(Path file) throws IOException {
    DurableFiles.replace(file, StandardCharsets.UTF_8.encode(beganAtMs + " " + lastLog));
  }
}
