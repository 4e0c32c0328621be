package io.tidemark.entities;

import akka.persistence.query.Offset;
import io.tidemark.cluster.internal.journal.JournalTopic;
import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.entities.internal.query.QueryPosition;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How far a query by tag or by slices has read: one log offset for each partition of its range. A
 * query that starts here continues after the event that had this offset, also inside an atomic
 * write.
 *
 * <p>It is valid only in its own journal, and while that has all the events that the query has
 * emitted. After a restore to an earlier moment, a query from here fails with a {@code
 * JournalException}, each time.
 */
public final class JournalOffset extends Offset {
  private final QueryPosition position;

  private JournalOffset(QueryPosition position) {
    this.position = position;
  }

  /**
   * @throws IllegalArgumentException when the offset is of another kind, or lacks a slice
   */
  static JournalOffset startOf(Offset from, JournalTopic journal, int minSlice, int maxSlice) {
    if (from.equals(Offset.noOffset())) {
      return new JournalOffset(QueryPosition.beginning(journal, minSlice, maxSlice));
    }
    if (!(from instanceof JournalOffset it)) {
      throw new IllegalArgumentException(
          "%s is an offset of another journal. Give the projection a new name. To keep its read model after a migration, let it read from JournalQueries.AFTER_MIGRATION"
              .formatted(from));
    }
    return new JournalOffset(it.position.narrowedTo(journal, minSlice, maxSlice));
  }

  static JournalOffset of(ByteBuffer bytes) {
    return new JournalOffset(QueryPosition.fromBytes(bytes));
  }

  Map<Integer, QueryStartPosition> starts() {
    return position.starts();
  }

  int emitted(int partition, LogPosition after) {
    return position.emitted(partition, after);
  }

  JournalOffset with(int partition, LogPosition after, int emitted) {
    return new JournalOffset(position.with(partition, after, emitted));
  }

  boolean isAfter(int partition, long offset) {
    return position.isAfter(partition, offset);
  }

  long records() {
    return position.records();
  }

  byte[] toBytes() {
    return position.toBytes();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JournalOffset that && Arrays.equals(toBytes(), that.toBytes());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(toBytes());
  }

  @Override
  public String toString() {
    return position.toString();
  }
}
