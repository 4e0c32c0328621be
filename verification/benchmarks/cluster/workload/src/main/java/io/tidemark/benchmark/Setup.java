package io.tidemark.benchmark;

/**
 * The parameters that two benchmark runs must have in common to be comparable. Tables and charts
 * group results by this key.
 *
 * @param rate records per second for the latency workload, or requests in flight for state machines
 */
record Setup(
    String workload,
    int size,
    int partitions,
    int rate,
    String flush,
    boolean onNodes,
    int roundTripMs) {
  static Setup of(Measurement it) {
    boolean latency = it.text("workload").equals("latency");
    return new Setup(
        it.text("workload"),
        (int) it.number("size"),
        (int) it.number("partitions"),
        latency ? (int) it.number("rate") : (int) it.number("inFlight", 0),
        it.text("flush"),
        "nodes".equals(it.fields().get("callers")),
        (int) it.number("roundTripMs", 0));
  }
}
