package io.tidemark.entities.internal.projection;

import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import io.tidemark.entities.internal.query.QueryPosition;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Converts between a {@code JournalOffset} and the positions in its partitions. The offset's
 * contents are not part of the API, so the conversion goes through its serializer.
 */
public final class JournalOffsetCodec {
  private static final int SERIALIZER_ID = 77;
  private static final String MANIFEST = "1";

  private final Serialization serialization;

  public JournalOffsetCodec(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
  }

  /**
   * Returns an offset's position in each partition of a query.
   *
   * @throws IllegalArgumentException if the offset does not cover all slices of the query
   */
  public List<Position> positionsOf(Object journalOffset, Query query) {
    return QueryPosition.fromBytes(ByteBuffer.wrap(serialization.serialize(journalOffset).get()))
        .narrowedTo(query.journal(), query.minSlice(), query.maxSlice())
        .startPositions()
        .entrySet()
        .stream()
        .map(
            it ->
                new Position(
                    it.getKey(), it.getValue().position(), it.getValue().emittedElements()))
        .toList();
  }

  /** Returns a query's offset, which is at the beginning of each partition without a position. */
  public Offset offsetOf(List<Position> positions, Query query) {
    QueryPosition queryPosition =
        QueryPosition.beginning(query.journal(), query.minSlice(), query.maxSlice());
    for (Position position : positions) {
      queryPosition =
          queryPosition.withPosition(position.partition(), position.next(), position.emitted());
    }
    return (Offset)
        serialization.deserialize(queryPosition.toBytes(), SERIALIZER_ID, MANIFEST).get();
  }
}
