package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.function.BiConsumer;

/**
 * Gives the logic behind persistence queries access to the journal's partitions, a timer and the
 * clock, so that tests can replace all three.
 *
 * <p>Callbacks run one at a time, and never from within the method that registered them, so the
 * logic needs no locking of its own.
 */
interface ScanPort {
  String topic();

  /** The callback gets a page or a failure. */
  void ask(
      OperationKind kind, int partition, ScanRequest scan, BiConsumer<ScanPage, Throwable> then);

  void later(Duration delay, Runnable task);

  /** Monotonic, in nanoseconds. */
  long now();
}
