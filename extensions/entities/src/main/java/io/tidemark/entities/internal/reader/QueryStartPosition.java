package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;

/**
 * The point at which a persistence query starts or resumes in one journal partition. One record can
 * hold several events, so this point can lie in the middle of a record.
 *
 * @param emittedElements 0 at a record boundary; otherwise the number of elements already emitted
 *     from the record just before {@code position}, which is then read again
 */
public record QueryStartPosition(LogPosition position, int emittedElements) {
  public static final QueryStartPosition BEGINNING = new QueryStartPosition(LogPosition.START, 0);
}
