package io.tidemark.internal.storage.log;

import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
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

  /** Writes a log's checkpoint if its last segment is new, and returns whether it did. */
  interface Checkpointer {
    boolean checkpointIfSegmentIsNew() throws IOException;
  }

  /** The waiting logs by their persistence IDs, in the order of their arrival. */
  private final SequencedMap<String, Checkpointer> waiting = new LinkedHashMap<>();

  synchronized void add(String persistenceId, Checkpointer log) {
    waiting.put(persistenceId, log);
  }

  /** A log that was opened under the same ID meanwhile keeps its place. */
  private synchronized void retry(Map.Entry<String, Checkpointer> log) {
    waiting.putIfAbsent(log.getKey(), log.getValue());
  }

  private synchronized Map.@Nullable Entry<String, Checkpointer> poll() {
    return waiting.pollFirstEntry();
  }

  /**
   * Writes the checkpoints of the logs that have waited longest. A later round retries a failure.
   */
  void recordSome() {
    int written = 0;
    while (written < MAX_CHECKPOINTS_PER_ROUND) {
      Map.Entry<String, Checkpointer> log = poll();
      if (log == null) {
        return;
      }
      try {
        if (log.getValue().checkpointIfSegmentIsNew()) {
          written++;
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("Cannot write the checkpoint of [{}]; retrying", log.getKey(), e);
        retry(log);
        return;
      }
    }
  }
}
