package io.tidemark.bench.budget;

import static io.tidemark.bench.harness.BenchCluster.IDS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.budget.CostMeter.Reading;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.HostStatistics;
import io.tidemark.bench.limits.CheckedMap;
import io.tidemark.bench.limits.EntityClient;
import io.tidemark.bench.limits.EntityRequest;
import io.tidemark.bench.limits.RetryingRequestRunner;
import io.tidemark.internal.protocol.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Counts the I/O that an idle day, a node's restart and an entity's recovery cause while the
 * cluster stores a given amount of data. Comparing two sizes reveals a cost that grows with the
 * stored events, long before that cost would be noticeable in a test.
 *
 * <p>An idle day is a day without requests, in which log compaction should have nothing to do. To
 * simulate it, the topics' compaction lags are scaled down so that a day lasts 100 ms.
 *
 * <p>Background work can only add to a count, so the lowest of several rounds is reported.
 */
final class StoredSizeCosts {
  /** Names a line of {@code budget.txt}. */
  record Cost(String work, CostMetric metric) {}

  /** One unit of size is 12 MB of events in the journal, and 6 MB of values in the map. */
  private static final int FILLER_ENTITIES = 200;

  private static final int FILLER_EVENTS_PER_UNIT = 60;
  private static final int EVENT_BYTES = 1_000;
  private static final int KEYS_PER_UNIT = 1_500;
  private static final int VALUE_BYTES = 4_000;

  private static final int ROUNDS = 3;
  private static final int RECOVERIES_PER_ROUND = 30;
  private static final int RECOVERED_EVENTS = 10;
  private static final int IN_FLIGHT = 200;
  private static final int RESTARTED_NODE = 3;

  private static final String MAX_LAG = "max.compaction.lag.ms";
  private static final long SHORT_DAY_MS = 100;
  private static final int WEEK_DAYS = 7;

  /** Heartbeats and the metadata log stay well below this. */
  private static final long QUIET_BYTES_PER_WEEK = 200_000;

  private static final int MAX_SETTLING_WEEKS = 60;

  private final BenchCluster bench;
  private final CostMeter meter;
  private final EntityClient entities;
  private final CheckedMap map;
  private final RetryingRequestRunner requests;
  private final Map<Cost, Double> costs = new LinkedHashMap<>();
  private int units;
  private int nextRecovered = FILLER_ENTITIES;

  StoredSizeCosts(BenchCluster bench, CostMeter meter) {
    this.bench = bench;
    this.meter = meter;
    this.entities = new EntityClient(bench);
    this.map = new CheckedMap(bench, VALUE_BYTES);
    this.requests = new RetryingRequestRunner(bench.processes(), bench.progress());
  }

  /** Adds data until the cluster has this many units, and counts the costs at that size. */
  Map<Cost, Double> measureAt(int size) throws Exception {
    costs.clear();
    entities.connect(IDS);
    fill(size);
    entities.disconnect(IDS);
    countIdleDay();
    countRestart();
    // Only the restarted node gets requests now, and it has none of the events in its memory.
    countRecovery();
    entities.disconnect(IDS);
    return new LinkedHashMap<>(costs);
  }

  /** Scatters the events of the entities that will be recovered among those of other entities. */
  private void fill(int size) throws Exception {
    int before = units;
    units = size;
    for (int event = 1; event <= RECOVERED_EVENTS; event++) {
      int fillerEvents =
          FILLER_EVENTS_PER_UNIT * before
              + FILLER_EVENTS_PER_UNIT * (size - before) * event / RECOVERED_EVENTS;
      var filler = entities.send(EntityRequest.fill(0, FILLER_ENTITIES, fillerEvents, EVENT_BYTES));
      await(
          entities.send(
              EntityRequest.fill(
                  nextRecovered, (ROUNDS + 1) * RECOVERIES_PER_ROUND, event, EVENT_BYTES)));
      await(filler);
    }
    requests.run(
        "filling the map",
        (size - before) * KEYS_PER_UNIT,
        IN_FLIGHT,
        i -> map.put(before * KEYS_PER_UNIT + i, 0));
    awaitInSync();
    // New records cause a compaction pass, which must not fall into one of the measurements.
    await(bench.client().admin().compact(map.topic()));
  }

  private void countIdleDay() throws Exception {
    bench.progress().printMessage("counting an idle day");
    setDayLength(SHORT_DAY_MS);
    // The first erasure deadline after a write scans the log once. That is a cost of the write.
    idleWeek();
    for (int i = 0; i < ROUNDS; i++) {
      // A client's first session renewal, 15 s after its last write, appends a record and causes
      // one more scan. Waiting before each round keeps that scan from covering all of them.
      settle();
      Reading week = meter.measure(this::idleWeek);
      for (CostMetric metric : List.of(CostMetric.READ_BYTES, CostMetric.LOG_BYTES)) {
        add("day", metric, (double) week.counts().get(metric) / week.operations());
      }
    }
    setDayLength(TimeUnit.DAYS.toMillis(1));
    settle();
  }

  /**
   * Scales the default lags: a maximum of seven days and, for the journal, a minimum of one day.
   */
  private void setDayLength(long ms) throws Exception {
    Map<String, String> lags =
        Map.of("min.compaction.lag.ms", "" + ms, MAX_LAG, "" + WEEK_DAYS * ms);
    await(bench.client().admin().alterTopicConfigs(TopicName.JOURNAL, lags, List.of()));
    await(
        bench
            .client()
            .admin()
            .alterTopicConfigs(map.topic(), Map.of(MAX_LAG, lags.get(MAX_LAG)), List.of()));
  }

  private void countRestart() throws Exception {
    bench.progress().printMessage("counting a restart");
    long before = bytesReadByParentAndNode();
    bench.nodes().stop(RESTARTED_NODE);
    long readByStop = HostStatistics.bytesRead(ProcessHandle.current().pid()) - before;
    bench.nodes().start(RESTARTED_NODE);
    entities.connect(List.of(RESTARTED_NODE));
    awaitInSync();
    recoverNextEntities();
    settle();
    add("restart", CostMetric.READ_BYTES, readByStop + HostStatistics.bytesRead(restartedPid()));
    add("restart", CostMetric.LOG_BYTES, bench.countsOf(RESTARTED_NODE, false).bytes());
  }

  /** When a process exits, Linux adds its counts to those of its parent. */
  private long bytesReadByParentAndNode() {
    return HostStatistics.bytesRead(ProcessHandle.current().pid())
        + HostStatistics.bytesRead(restartedPid());
  }

  private long restartedPid() {
    return bench.nodes().process(RESTARTED_NODE).pid();
  }

  private void countRecovery() throws Exception {
    bench.progress().printMessage("counting a recovery");
    List<Reading> rounds = new ArrayList<>();
    for (int i = 0; i < ROUNDS; i++) {
      rounds.add(meter.measure(this::recoverNextEntities));
    }
    Reading background = settle();
    for (CostMetric metric : List.of(CostMetric.READ_BYTES, CostMetric.FLUSHES)) {
      rounds.forEach(round -> add("recovery", metric, round.perOperation(metric, background)));
    }
  }

  private long recoverNextEntities() throws Exception {
    for (int i = 0; i < RECOVERIES_PER_ROUND; i++) {
      await(entities.send(EntityRequest.recover(nextRecovered++, RECOVERED_EVENTS, EVENT_BYTES)));
    }
    return RECOVERIES_PER_ROUND;
  }

  /** Waits until the nodes have stopped reading their logs, and returns the first quiet period. */
  private Reading settle() throws Exception {
    for (int i = 0; i < MAX_SETTLING_WEEKS; i++) {
      Reading week = meter.measure(this::idleWeek);
      if (week.counts().get(CostMetric.READ_BYTES) < QUIET_BYTES_PER_WEEK) {
        return week;
      }
    }
    throw new IllegalStateException(
        "the nodes keep reading although they get no requests; look for repeated compaction passes");
  }

  private long idleWeek() throws InterruptedException {
    bench.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WEEK_DAYS * SHORT_DAY_MS));
    return WEEK_DAYS;
  }

  private void awaitInSync() throws Exception {
    for (String topic : List.of(TopicName.JOURNAL, map.topic())) {
      bench.processes().awaitInSync("in sync", topic);
    }
  }

  private void add(String work, CostMetric metric, double value) {
    costs.merge(new Cost(work, metric), value, Math::min);
  }
}
