package io.tidemark.projection.internal;

import akka.persistence.query.Offset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a projection may save an offset that no element has carried. This class is
 * thread-safe.
 *
 * <p>A query emits nothing for some of the records that it selects, such as an event that an
 * adapter drops. If such a record were the last, the projection would seem to lag forever, and
 * compaction would wait for it in vain.
 *
 * <p>Invariant: the offset after such a record is released only when the projection has processed
 * every element that the query emitted before it.
 */
final class UnemittedProgress {
  /** The offset of the last emitted element, until the projection has processed that element. */
  private @Nullable Offset unprocessedOffset;

  /** How far the query has advanced since its last element, until that offset is released. */
  private @Nullable Offset unemittedOffset;

  /**
   * Records that the query has emitted an element, beyond which no offset may be saved until the
   * element is processed.
   */
  synchronized void recordEmitted(Offset offset) {
    unprocessedOffset = offset;
    unemittedOffset = null;
  }

  /**
   * Records that the query has advanced without emitting an element. Returns whether the caller
   * must schedule a save, which gets its offset from {@link #takeOffsetToSave}.
   */
  synchronized boolean recordAdvanced(Offset offset) {
    boolean isSaveScheduled = unemittedOffset != null;
    unemittedOffset = offset;
    return unprocessedOffset == null && !isSaveScheduled;
  }

  synchronized boolean hasUnprocessedElement() {
    return unprocessedOffset != null;
  }

  /**
   * Records that an element has been processed, and returns the offset to save. That offset is
   * later than the element's if the query has since advanced without emitting anything.
   */
  synchronized Offset recordProcessed(Offset offset) {
    if (offset.equals(unprocessedOffset)) {
      unprocessedOffset = null;
    }
    return takeOffsetToSave().orElse(offset);
  }

  /**
   * Removes and returns the offset that the query has reached without an element, if all earlier
   * elements have been processed.
   */
  synchronized Optional<Offset> takeOffsetToSave() {
    if (unprocessedOffset != null) {
      return Optional.empty();
    }
    Optional<Offset> released = Optional.ofNullable(unemittedOffset);
    unemittedOffset = null;
    return released;
  }
}
