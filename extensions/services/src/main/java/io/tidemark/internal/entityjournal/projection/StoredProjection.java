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
   * for the instances of a projection by slices, whose progress is in the partitions' records.
   */
  public Optional<ProjectionSource.Query> trackedQuery() {
    if (!(record.source() instanceof ProjectionSource.Query query)
        || id instanceof ProjectionRecordId.Migrated
        || (id instanceof ProjectionRecordId.Instance && query.isBySlices())) {
      return Optional.empty();
    }
    return Optional.of(query);
  }
}
