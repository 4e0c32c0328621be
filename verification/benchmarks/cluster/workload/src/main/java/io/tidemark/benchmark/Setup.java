package io.tidemark.benchmark;

import java.util.Locale;

/**
 * The parameters that two benchmark runs must have in common to be comparable. Tables and charts
 * group results by this key.
 *
 * @param partitions of the topic; 0 for state machines, for which each system has its own number
 * @param rate requests per second; 0 for as many as possible
 * @param tuning the settings that differ from the defaults; empty if there are none
 */
record Setup(
    Plan.Workload workload,
    int size,
    int partitions,
    int inFlight,
    int rate,
    int types,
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
        run.text("flush"),
        run.text("callers").equals("nodes"),
        run.text("tuning"));
  }
}
