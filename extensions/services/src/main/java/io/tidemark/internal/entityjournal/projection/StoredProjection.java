package io.tidemark.internal.entityjournal.projection;

import java.util.Optional;

/**
 * A projection's record as it was read from the {@link ProjectionStore}, or written to it.
 *
 * @param revision the revision of the durable state, or 0 if the record has never been written
 */
public record StoredProjection(ProjectionRecordId id, long revision, ProjectionRecord record) {
  /**
   * Returns the query whose progress this record tracks. The result is empty for other sources, and
   * for the record of an instance, which only names the query.
   */
  public Optional<ProjectionSource.Query> trackedQuery() {
    return id instanceof ProjectionRecordId.Slices
            && record.source() instanceof ProjectionSource.Query query
        ? Optional.of(query)
        : Optional.empty();
  }
}
