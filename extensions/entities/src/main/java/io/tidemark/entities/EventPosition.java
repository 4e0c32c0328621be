package io.tidemark.entities;

import org.jspecify.annotations.Nullable;

/**
 * The place of an event in the order in which a query by tag or by slices emits the events of one
 * partition. A read model uses it to recognize the events that a projection repeats. {@code
 * JournalOffset.eventPositionOf} returns it for the offset in an envelope.
 *
 * <p>Store the last applied position of each {@link #source} together with the read model, and
 * apply an event only if its position {@linkplain #isAfter is after} the stored one. Unlike an
 * idempotency key, a position never expires, and is removed together with the model. Unlike a
 * sequence number, it differs between the events that an event adapter makes of one stored event,
 * and does not begin again after a purge.
 *
 * <p>This requires that one instance of the projection handles all events of a source in order.
 * With an offset store other than Tidemark's, use slice ranges that consist of whole partitions.
 *
 * @param source identifies the journal, the partition, and the query's tag or entity type
 * @param offset the log offset of the record that contains the event
 * @param index the event's index among those that the query emits for that record
 */
public record EventPosition(String source, long offset, int index) {
  /**
   * Returns whether the query emits this event after another event of the same source.
   *
   * @param last the last applied position of this source, or null if there is none yet
   */
  public boolean isAfter(@Nullable EventPosition last) {
    return last == null || offset > last.offset || (offset == last.offset && index > last.index);
  }
}
