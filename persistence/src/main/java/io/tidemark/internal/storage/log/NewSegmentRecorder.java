package io.tidemark.internal.storage.log;

import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes the {@link LogCheckpoint} of each log that has begun a new segment file, in the
 * background. No other file refers to a log's newest segment, so without the checkpoint, a log that
 * has lost this file would look intact after a crash. This class is thread-safe.
 */
final class NewSegmentRecorder {
  private static final Logger LOG = EscapingLogger.of(NewSegmentRecorder.class);

  /** Each checkpoint takes several flushes, and thousands of logs can begin a file at once. */
  private static final int MAX_CHECKPOINTS_PER_ROUND = 5;

  private final SequencedSet<SegmentLog> waiting = new LinkedHashSet<>();

  synchronized void add(SegmentLog log) {
    waiting.add(log);
  }

  private synchronized @Nullable SegmentLog poll() {
    return waiting.isEmpty() ? null : waiting.removeFirst();
  }

  /**
   * Writes the checkpoints of the logs that have waited longest. A later round retries a failure.
   */
  void recordSome() {
    int written = 0;
    while (written < MAX_CHECKPOINTS_PER_ROUND) {
      SegmentLog log = poll();
      if (log == null) {
        return;
      }
      try {
        if (log.checkpointIfSegmentIsNew()) {
          written++;
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("Cannot write the checkpoint of [{}]; retrying", log.persistenceId, e);
        add(log);
        return;
      }
    }
  }
}
