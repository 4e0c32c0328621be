package io.tidemark.management.internal.metrics;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Registers Micrometer meters for consumer lag and replication lag. To avoid duplicates across the
 * cluster, a node reports only the consumer groups that it coordinates and the followers of the
 * partitions that it leads. A group whose coordinator does not respond is reported as NaN by every
 * node that knows it. Of those groups, only the 500 with the largest lag are reported. It also
 * counts the records that its own replicas have truncated to match their leaders.
 */
public final class LagMeters {
  /**
   * Only the groups with the largest lag get a time series, because some applications create a new
   * group at every start.
   */
  private static final int MAX_GROUPS = 500;

  private final MultiGauge groupLag;
  private final MultiGauge groupStalledTime;
  private volatile Map<String, GroupLag> groups = Map.of();
  private volatile Figure maxFollowerLag = Figure.unknown();
  private volatile long maxFollowerLagMs;
  private volatile long truncatedRecords;

  public LagMeters(MeterRegistry registry) {
    groupLag =
        MultiGauge.builder("tidemark.group.lag")
            .description("Records that the group has not committed; NaN if unknown")
            .register(registry);
    groupStalledTime =
        MultiGauge.builder("tidemark.group.stalled")
            .baseUnit("seconds")
            .description(
                "Time without a commit in a partition with lag; 0 if no consumer runs or restarts")
            .register(registry);
    Gauge.builder("tidemark.follower.lag.time.max", () -> maxFollowerLagMs / 1e3)
        .baseUnit("seconds")
        .description("Longest time since a follower of this node last had all records")
        .register(registry);
    FunctionCounter.builder("tidemark.truncated.records", this, it -> it.truncatedRecords)
        .description("Records that this node's replicas have discarded to follow their leaders")
        .register(registry);
    Gauge.builder("tidemark.follower.lag.max", () -> maxFollowerLag.toMetric())
        .description("Largest lag of a follower of this node, in records; NaN if unknown")
        .register(registry);
  }

  public void update(ClusterMonitor.Snapshot snapshot) {
    BrokerStatus broker = snapshot.view().ownReport().broker();
    maxFollowerLagMs = broker.maxFollowerLagMs();
    truncatedRecords = broker.truncatedRecords();
    maxFollowerLag = snapshot.view().maxFollowerLag();
    groups =
        snapshot.groups().stream()
            .filter(
                it ->
                    it.coordinator() == snapshot.view().self()
                        || it.coordinator() == GroupLag.NO_COORDINATOR)
            // At the limit, neither the groups of a lost coordinator nor busy groups may displace a
            // stalled one.
            .sorted(
                Comparator.comparing((GroupLag it) -> it.state() != GroupLag.State.STALLED)
                    .thenComparing(it -> it.coordinator() == GroupLag.NO_COORDINATOR)
                    .thenComparing(GroupLag::lag, Figure.WORST_FIRST))
            .limit(MAX_GROUPS)
            .collect(Collectors.toMap(GroupLag::id, it -> it));
    registerRows(groupLag, GroupLag::lag);
    registerRows(groupStalledTime, LagMeters::stalledSeconds);
  }

  private static Figure stalledSeconds(GroupLag group) {
    if (group.state() == GroupLag.State.STALLED) {
      return Figure.of(MILLISECONDS.toSeconds(group.stalledMs()));
    }
    return group.lag() instanceof Figure.Known ? Figure.of(0) : Figure.unknown();
  }

  /**
   * Registers one row per group. Each row looks up its current value, because replacing the rows at
   * every update could make them disappear from a concurrent scrape.
   */
  private void registerRows(MultiGauge gauge, Function<GroupLag, Figure> value) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (String id : groups.keySet()) {
      rows.add(
          MultiGauge.Row.of(
              Tags.of("group", id),
              () ->
                  Optional.ofNullable(groups.get(id))
                      .map(value)
                      .orElse(Figure.unknown())
                      .toMetric()));
    }
    gauge.register(rows);
  }
}
