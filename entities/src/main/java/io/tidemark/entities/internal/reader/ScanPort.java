package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.ScanPage;
import io.tidemark.cluster.internal.journal.ScanRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import java.time.Duration;
import java.util.function.BiConsumer;

/** The way of readers to a journal. Callbacks come one at a time, and never during a call. */
interface ScanPort {
  String topic();

  /** The callback gets a page or a failure. */
  void ask(
      SessionRequest.Kind kind,
      int partition,
      ScanRequest scan,
      BiConsumer<ScanPage, Throwable> then);

  void later(Duration delay, Runnable task);

  /** Monotonic, in nanoseconds. */
  long now();
}
