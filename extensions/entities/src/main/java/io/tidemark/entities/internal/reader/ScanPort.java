package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Gives the logic behind persistence queries access to the journal's partitions, a timer and the
 * clock, so that tests can replace all three.
 *
 * <p>Callbacks run one at a time, and never from within the method that registered them, so the
 * logic needs no locking of its own.
 */
interface ScanPort {
  String topic();

  /**
   * Sends a scan request to a partition. The callback receives either a page or a failure, and null
   * for the other argument.
   */
  void sendScan(
      OperationKind kind,
      int partition,
      ScanRequest request,
      BiConsumer<ScanPage, Throwable> callback);

  /** Like {@link #sendScan} from the nearest replica, but passes the page through a check first. */
  void sendCheckedScan(
      int partition,
      ScanRequest request,
      Function<ScanPage, CompletionStage<?>> check,
      BiConsumer<ScanPage, Throwable> callback);

  void schedule(Duration delay, Runnable task);

  /** Returns the time of a monotonic clock. */
  long nowNanos();
}
