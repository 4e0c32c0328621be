package io.tidemark.internal.storage.log;

import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;

/**
 * Flushes, in the background, the logs whose writes were acknowledged without an fsync under the
 * flush policy {@code os}. This bounds what a power loss can remove. A log is flushed at each
 * {@code os-flush-interval}, or earlier if 8 MiB have accumulated, and a failed flush is retried.
 */
public final class UnflushedLogs {
  private static final Logger LOG = EscapingLogger.of(UnflushedLogs.class);

  private final Set<SegmentLog> logs = ConcurrentHashMap.newKeySet();
  private final Executor background;

  public UnflushedLogs(Executor background) {
    this.background = background;
  }

  /** Registers a log that has unflushed writes. Called on the journal's writer threads. */
  public void add(SegmentLog log) {
    logs.add(log);
    if (log.shouldStartEarlyFlush()) {
      background.execute(() -> flush(log));
    }
  }

  /**
   * Flushes all logs that have unflushed writes. The background thread calls this at each flush
   * interval.
   */
  public void flushAll() {
    logs.forEach(this::flush);
  }

  /**
   * Flushes one log. After a failure, the log is flushed again at the next interval, unless it is
   * damaged.
   */
  private void flush(SegmentLog log) {
    // Remove the log first, so that a write during the flush adds it again.
    logs.remove(log);
    try {
      log.flushOrRecover();
    } catch (DamagedLogException e) {
      LOG.debug("Flush skipped: the log is damaged, which was reported before", e);
    } catch (IOException | RuntimeException e) {
      LOG.debug("Flush of [{}] failed; the log has reported the reason", log.persistenceId, e);
      logs.add(log);
    }
  }
}
