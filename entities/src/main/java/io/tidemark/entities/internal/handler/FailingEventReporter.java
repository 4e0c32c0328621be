package io.tidemark.entities.internal.handler;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.supervision.BackgroundFailures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows operators the event at which an outbox or a projection fails in one partition. */
public final class FailingEventReporter {
  private static final Logger LOG = LoggerFactory.getLogger(FailingEventReporter.class);
  private static final long FIRST_PAUSE_MS = 200;
  private static final long MAX_PAUSE_MS = 5_000;

  final String name;
  private final BackgroundFailures failures;
  private volatile boolean isStopped;

  public FailingEventReporter(String name, BackgroundFailures failures) {
    this.name = name;
    this.failures = failures;
  }

  public static String advice(String topic, String reader, String id, long number) {
    return ("event %s of %s holds up this partition. Fix the cause, or run: tidemark skip-event"
            + " --at HOST:PORT%s %s '%s' %1$s")
        .formatted(
            number,
            id,
            topic.equals(TopicName.JOURNAL) ? "" : " --topic " + topic,
            reader,
            id.replace("'", "'\\''"));
  }

  /**
   * Returns the pause before the next attempt.
   *
   * @param pauseMs the last one; 0 at an event's first failure
   */
  public long failed(long pauseMs, String advice, Throwable cause) {
    if (pauseMs == 0) {
      LOG.warn("{} fails, and retries: {}", name, advice, cause);
    }
    return Math.max(FIRST_PAUSE_MS, Math.min(MAX_PAUSE_MS, 2 * pauseMs));
  }

  public void skipped(String id, long number) {
    LOG.warn("{} skips event {} of {}, as an operator has requested", name, number, id);
  }

  public synchronized void report(String advice, Throwable cause) {
    if (!isStopped) {
      failures.report(name, advice + ". The cause: " + cause);
    }
  }

  public void clear() {
    failures.clear(name);
  }

  public synchronized void stop() {
    isStopped = true;
    clear();
  }

  public boolean isStopped() {
    return isStopped;
  }
}
