package io.tidemark.benchmark;

import java.util.Locale;

/**
 * The parameters that two benchmark runs must have in common to be comparable. Tables and charts
 * group results by this key.
 *
 * @param partitions of the topic; 0 for state machines, for which each system has its own number
 * @param rate requests per second; 0 for as many as possible
 * @param linger the producers' linger in ms; 0 unless the latency of the log is measured
 * @param computeMicros the extra CPU time of each order's handler
 * @param roundTripMs the delay that was added to the loopback interface
 * @param tuning the settings that differ from the defaults; empty if there are none
 */
record Setup(
    Plan.Workload workload,
    int size,
    int partitions,
    int inFlight,
    int rate,
    int types,
    int linger,
    int computeMicros,
    int roundTripMs,
    String flush,
    boolean onNodes,
    String tuning) {
  static Setup of(Measurement run) {
    Plan.Workload workload = Plan.Workload.valueOf(run.text("workload").toUpperCase(Locale.ROOT));
    return new Setup(
        workload,
        (int) run.number("size"),
        workload.callsMachine() ? 0 : (int) run.number("partitions"),
        (int) run.number("inFlight", 0),
        (int) run.number("rate"),
        (int) run.number("types"),
        workload == Plan.Workload.LATENCY ? (int) run.number("linger") : 0,
        (int) run.number("computeMicros", 0),
        (int) run.number("roundTripMs", 0),
        run.text("flush"),
        run.text("callers").equals("nodes"),
        run.text("tuning"));
  }

  /** Returns what was measured at a fixed rate, such as "log, flushed, 500/s". */
  String describeLatencyWorkload() {
    String perSecond = String.format(Locale.ROOT, "%,d/s", rate);
    if (workload != Plan.Workload.LATENCY) {
      return "orders, " + perSecond;
    }
    String log = "log, %s, %s".formatted(flush.equals("os") ? "not flushed" : "flushed", perSecond);
    return linger == Plan.DEFAULT_LINGER_MS ? log : "%s, linger %s ms".formatted(log, linger);
  }
}
