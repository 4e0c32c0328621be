package io.tidemark.cluster;

import akka.annotation.ApiMayChange;
import io.tidemark.cluster.internal.FailoverHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A live, thread-safe view of the entity failovers that a node has observed since it started, for
 * metrics and dashboards. It stays empty unless the application has enabled fast failover with
 * {@code tidemark-failover.conf}.
 */
@ApiMayChange
public final class Failovers {
  private final FailoverHistory history;

  Failovers(FailoverHistory history) {
    this.history = history;
  }

  /** Returns up to 100 of the latest failovers, newest first. */
  public List<Failover> recent() {
    return history.recent().stream()
        .<Failover>map(
            it ->
                new Completed(
                    it.at(),
                    it.brokerId(),
                    it.address(),
                    it.silent(),
                    it.controllerId(),
                    it.downtime()))
        .toList();
  }

  /** Returns the number of failovers since the node started. */
  public long count() {
    return history.count();
  }

  /** Returns the sum of {@link Failover#downtime} over all failovers since the node started. */
  public Duration totalDowntime() {
    return history.totalDowntime();
  }

  private record Completed(
      Instant at, int brokerId, String address, boolean silent, int controllerId, Duration downtime)
      implements Failover {}
}
