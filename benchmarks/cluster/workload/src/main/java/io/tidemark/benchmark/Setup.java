package io.tidemark.benchmark;

/**
 * What was measured alike, and is compared.
 *
 * @param rate records a second for latency, and calls in flight for a state machine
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
