package io.tidemark.entities;

import akka.annotation.ApiMayChange;
import akka.persistence.query.Offset;
import io.tidemark.entities.internal.query.QueryPosition;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.LogPosition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The position of a query by tag or by slices, which consists of one log offset for each partition
 * that the query reads. A query that starts from this offset continues with the next event, even in
 * the middle of an atomic write. Offsets are immutable, and can be stored with Akka's
 * serialization.
 *
 * <p>An offset is valid only for the journal that produced it. If a restore to an earlier point in
 * time has removed events that the query had already emitted, every query from this offset fails
 * with a {@code JournalException}. So does a query from this offset if compaction has removed
 * deleted events that follow it.
 */
@ApiMayChange
public final class JournalOffset extends Offset {
  private final QueryPosition position;

  private JournalOffset(QueryPosition position) {
    this.position = position;
  }

  /**
   * Converts the offset that the application has passed to a query into the query's start for an
   * inclusive range of slices.
   *
   * @throws IllegalArgumentException if the offset comes from another kind of journal, or does not
   *     cover all requested slices
   */
  static JournalOffset startOf(Offset requested, JournalTopic journal, int minSlice, int maxSlice) {
    requireUsable(requested, minSlice, maxSlice);
    if (requested instanceof JournalOffset journalOffset) {
      return new JournalOffset(journalOffset.position.narrowedTo(journal, minSlice, maxSlice));
    }
    return new JournalOffset(QueryPosition.beginning(journal, minSlice, maxSlice));
  }

  /** Makes those checks of {@link #startOf} that need no number of partitions. */
  static void requireUsable(Offset requested, int minSlice, int maxSlice) {
    if (requested instanceof JournalOffset journalOffset) {
      journalOffset.position.requireSlices(minSlice, maxSlice);
    } else if (!requested.equals(Offset.noOffset())) {
      throw new IllegalArgumentException(
          "%s is an offset of another journal. Start with NoOffset, or give the projection a new name"
              .formatted(requested));
    }
  }

  static JournalOffset fromBytes(ByteBuffer bytes) {
    return new JournalOffset(QueryPosition.fromBytes(bytes));
  }

  /** Returns where a query resumes, by partition. */
  Map<Integer, QueryStartPosition> startPositions() {
    return position.startPositions();
  }

  /**
   * Returns how many elements a resumed query must skip in the record just before {@code
   * nextPosition}, because it has already emitted them.
   */
  int emittedElements(int partition, LogPosition nextPosition) {
    return position.emittedElements(partition, nextPosition);
  }

  /**
   * Returns a copy with a new position in one partition. See {@link QueryPosition#withPosition}.
   */
  JournalOffset withPosition(int partition, LogPosition nextPosition, int emittedElements) {
    return new JournalOffset(position.withPosition(partition, nextPosition, emittedElements));
  }

  /** Returns, by partition, which deleted events were gone before the query's reader began. */
  Map<Integer, Long> baselines() {
    return position.baselines();
  }

  JournalOffset withBaselines(Map<Integer, Long> baselines) {
    return new JournalOffset(position.withBaselines(baselines));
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
