package io.tidemark.internal.cli.demo;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets {@code tidemark demo --diverge} check that log truncation has removed no acknowledged or
 * consumed record. It remembers those records during the demo, and compares them with the final
 * log. Every record has a different value, because a truncated record and its replacement have the
 * same offset.
 */
final class DivergenceLedger {
  private final Map<String, Long> acknowledgedOffsets = new ConcurrentHashMap<>();
  private final List<String> consumed = new ArrayList<>();

  /**
   * Remembers the offset at which a record was acknowledged. This may be called from any thread.
   */
  void recordAcknowledgement(String value, long offset) {
    acknowledgedOffsets.put(value, offset);
  }

  /** Adds the values that the consumer has received, which continue at {@link #consumerOffset}. */
  void recordConsumed(List<String> values) {
    consumed.addAll(values);
  }

  long consumerOffset() {
    return consumed.size();
  }

  /**
   * Checks that the final log contains every acknowledged record, and equals what the consumer
   * received.
   *
   * @param log the values of the final log, from offset 0
   */
  DivergenceResult compareWith(List<String> log, boolean replicasIdentical) {
    long lost =
        acknowledgedOffsets.entrySet().stream()
            .filter(it -> log.indexOf(it.getKey()) != it.getValue())
            .count();
    long truncatedButConsumed = consumed.stream().filter(it -> !log.contains(it)).count();
    boolean ok = replicasIdentical && lost == 0 && consumed.equals(log);
    return new DivergenceResult(
        acknowledgedOffsets.size(),
        lost,
        consumed.size(),
        truncatedButConsumed,
        replicasIdentical,
        ok);
  }
}
