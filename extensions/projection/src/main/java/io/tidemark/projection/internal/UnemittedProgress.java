package io.tidemark.projection.internal;

import akka.persistence.query.Offset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a projection may save an offset that no element has carried. This class is
 * thread-safe.
 *
 * <p>A query emits nothing for some of the records that it selects, such as an event that an
 * adapter drops. If such a record were the last, the projection would seem to lag forever, and a
 * purge would wait for it in vain.
 *
 * <p>Invariant: the offset after such a record is released only when the projection has processed
 * every element that the query emitted before it.
 */
final class UnemittedProgress {
  /** The offset of the last emitted element, until the projection has processed that element. */
  private @Nullable Offset unprocessed;

  /** How far the query has advanced since its last element, until that offset is released. */
  private @Nullable Offset passed;

  private boolean isSaveRequested;

  synchronized void emitted(Offset offset) {
    unprocessed = offset;
    passed = null;
  }

  /** Returns whether the caller must arrange for a call of {@link #takePassed}. */
  synchronized boolean passed(Offset offset) {
    passed = offset;
    if (unprocessed != null || isSaveRequested) {
      return false;
    }
    isSaveRequested = true;
    return true;
  }

  /** Returns the offset to save, unless the query has emitted an element in the meantime. */
  synchronized Optional<Offset> takePassed() {
    isSaveRequested = false;
    return release();
  }

  /** Returns the offset to save for a processed element, which may be later than the element's. */
  synchronized Offset processed(Offset offset) {
    if (offset.equals(unprocessed)) {
      unprocessed = null;
    }
    return release().orElse(offset);
  }

  private Optional<Offset> release() {
    if (unprocessed != null) {
      return Optional.empty();
    }
    Optional<Offset> released = Optional.ofNullable(passed);
    passed = null;
    return released;
  }
}
