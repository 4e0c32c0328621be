package io.tidemark.internal.supervision;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Lists the background tasks that are currently failing on this node, such as deleting files or
 * saving snapshots. These tasks have no caller to receive an exception, so they could be retried
 * forever without anybody noticing. Each entry appears as a problem in the cluster's status, and
 * from there in metrics and alerts.
 *
 * <p>The list is bounded and thread-safe. Logging the failure is left to the task.
 */
public final class BackgroundFailures implements Extension {
  /** While the list has this many entries, reports about further tasks are dropped. */
  static final int MAX_ENTRIES = 100;

  static final int MAX_CHARS = 500;

  /**
   * How long a brief report stays listed. It exceeds any backoff, so that a task that keeps failing
   * is listed without a gap.
   */
  static final Duration BRIEF_REPORT_DURATION = Duration.ofMinutes(1);

  /** A failing task's name and the reason, each truncated to {@link #MAX_CHARS} characters. */
  public record Failure(String work, String reason) {}

  private record Entry(Failure failure, boolean expires, long reportedNanos) {}

  private static final AbstractExtensionId<BackgroundFailures> ID =
      ExtensionIds.classic(system -> new BackgroundFailures(System::nanoTime));

  private final Map<String, Entry> entries = new ConcurrentHashMap<>();
  private final LongSupplier nanoTime;

  public BackgroundFailures(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  public static BackgroundFailures get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Lists a task as failing until {@link #clear} is called. A further report replaces the reason.
   *
   * @param taskName the task's name as the subject of a sentence, such as "Job 'invoices'"
   */
  public void report(String taskName, String reason) {
    put(taskName, reason, false);
  }

  public void report(String taskName, Throwable cause) {
    report(taskName, reasonOf(cause));
  }

  /** Lists a task as failing for one minute, for callers that never learn of a later success. */
  public void reportBriefly(String taskName, String reason) {
    put(taskName, reason, true);
  }

  public void reportBriefly(String taskName, Throwable cause) {
    reportBriefly(taskName, reasonOf(cause));
  }

  /** Removes a task that has succeeded or no longer runs here. Cheap enough for every success. */
  public void clear(String taskName) {
    entries.remove(taskName);
  }

  /** Returns the current failures, sorted by the task's name. */
  public List<Failure> current() {
    removeExpired();
    return entries.values().stream()
        .map(Entry::failure)
        .sorted(Comparator.comparing(Failure::work))
        .toList();
  }

  private synchronized void put(String taskName, String reason, boolean expires) {
    removeExpired();
    if (entries.size() < MAX_ENTRIES || entries.containsKey(taskName)) {
      Failure failure = new Failure(truncate(taskName), truncate(reason));
      entries.put(taskName, new Entry(failure, expires, nanoTime.getAsLong()));
    }
  }

  private void removeExpired() {
    long now = nanoTime.getAsLong();
    entries
        .values()
        .removeIf(
            it -> it.expires() && now - it.reportedNanos() >= BRIEF_REPORT_DURATION.toNanos());
  }

  private static String reasonOf(Throwable failure) {
    boolean isWrapper = failure instanceof CompletionException && failure.getCause() != null;
    return String.valueOf(isWrapper ? failure.getCause() : failure);
  }

  private static String truncate(String text) {
    // Truncating can split a surrogate pair, which the status report's encoder would reject. The
    // round trip through UTF-8 replaces the remaining half.
    String prefix = text.substring(0, Math.min(text.length(), MAX_CHARS));
    return new String(prefix.getBytes(UTF_8), UTF_8);
  }
}
