package io.tidemark.management.internal.status;

import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The progress of all instances of a projection whose offsets Tidemark stores, as the cluster's
 * status and the metrics show it.
 *
 * @param lag the number of events or records after the stored offsets, or −1 if it is unknown
 * @param lagMs the age of the oldest unprocessed event, or −1 if it is unknown
 * @param paused how many instances an operator has paused
 * @param failing how many instances are failing
 * @param failure the event at which one of them fails, and the cause. It is null if none fails, or
 *     if the user may not read the application's data
 */
public record ProjectionSummary(
    String name, long lag, long lagMs, int paused, int failing, @Nullable String failure) {
  public static final long UNKNOWN = -1;

  /** Returns a copy with the failures that the nodes have reported for the projection. */
  public ProjectionSummary withFailuresIn(ClusterView view) {
    String prefix = ProjectionRecordId.Instance.descriptionPrefix(name);
    List<BackgroundFailures.Failure> failures =
        view.reports()
            .flatMap(report -> report.failures().stream())
            .filter(it -> it.work().startsWith(prefix))
            .toList();
    String firstFailure = failures.isEmpty() ? null : failures.get(0).reason();
    return new ProjectionSummary(name, lag, lagMs, paused, failures.size(), firstFailure);
  }

  /** Returns a copy without the failure's description, which may quote the application's data. */
  public ProjectionSummary withoutApplicationData() {
    return new ProjectionSummary(name, lag, lagMs, paused, failing, null);
  }

  public ProjectionSummary withUnknownLag() {
    return new ProjectionSummary(name, UNKNOWN, UNKNOWN, paused, failing, failure);
  }
}
