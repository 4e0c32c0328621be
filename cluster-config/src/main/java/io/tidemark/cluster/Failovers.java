package io.tidemark.cluster;

import io.tidemark.cluster.internal.FailoverHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The fail-overs of entities that a node has seen since its start, for metrics and dashboards.
 * There are none without the module {@code entities}. Thread-safe.
 */
public final class Failovers {
  private final FailoverHistory log;

  Failovers(FailoverHistory log) {
    this.log = log;
  }

  /** The last 100, the newest first. */
  public List<Failover> recent() {
    return log.recent().stream()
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

  /** How many there were in all. */
  public long count() {
    return log.count();
  }

  /** The sum of {@link Failover#downtime} over all of them. */
  public Duration totalDowntime() {
    return log.totalDowntime();
  }

  private record Completed(
      Instant at, int brokerId, String address, boolean silent, int controllerId, Duration downtime)
      implements Failover {}
}
