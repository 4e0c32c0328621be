package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects a fault that remains after a simulation's other faults have ended: slow reads, slow
 * flushes, a slow network link or a dead node. The workloads must still succeed. This finds bugs
 * that temporary faults hide, such as a request that always times out and starts over just before
 * its response arrives.
 */
public final class PermanentFault {
  public static final List<String> COVERAGE =
      List.of(
          "worked-with-slow-reads",
          "worked-with-slow-flushes",
          "worked-with-slow-link",
          "worked-with-dead-node");

  private enum Kind {
    SLOW_READS,
    SLOW_FLUSHES,
    SLOW_LINK,
    DEAD_NODE
  }

  private final Simulation sim;
  private final SeededRandom random;
  private final Kind kind;

  PermanentFault(Simulation sim, SeededRandom random) {
    this.sim = sim;
    this.random = random;
    this.kind = random.oneOf(List.of(Kind.values()));
  }

  /**
   * Schedules the fault if it affects disks. The disks become slow while other faults are still
   * injected, and the cluster must recover completely with slow disks.
   */
  void start() {
    if (affectsDisks()) {
      sim.scheduler.add(
          sim.now + random.below(4_000 * MS),
          VirtualTimeScheduler.Kind.FAULT,
          0,
          kind,
          this::slowDisks);
    }
  }

  private boolean affectsDisks() {
    return kind == Kind.SLOW_READS || kind == Kind.SLOW_FLUSHES;
  }

  /**
   * Slows the reads or flushes of all disks so much that requests, which are retried after 0.4 to
   * 2.5 s, are often retried before they complete. A write takes one or two flushes.
   */
  private void slowDisks() {
    long read = kind == Kind.SLOW_READS ? random.between(2_100, 3_000) * MS : 0;
    long flush = kind == Kind.SLOW_FLUSHES ? random.between(400, 1_200) * MS : 0;
    for (SimulatedNode node : sim.nodes()) {
      node.readNanos = read;
      node.flushNanos = flush;
    }
    sim.trace.note("a read takes %s ms, a flush %s ms".formatted(read / MS, flush / MS));
  }

  /**
   * Kills a node or slows a link, and checks that the workloads still succeed. This comes last,
   * because only a fully recovered cluster is guaranteed to tolerate it.
   */
  void finish() {
    if (!affectsDisks()) {
      List<SimulatedNode> spare =
          new ArrayList<>(sim.nodes().stream().filter(this::isSpare).toList());
      if (spare.size() < 2) {
        return;
      }
      inject(spare.remove(random.below(spare.size())), random.oneOf(spare));
      // Once during the failover, and once after it.
      sim.workloads.forEach(Workload::probe);
      sim.workloads.forEach(Workload::probe);
    }
    sim.coverage.count("worked-with-" + CoverageCounters.displayName(kind));
  }

  private void inject(SimulatedNode node, SimulatedNode other) {
    if (kind == Kind.DEAD_NODE) {
      sim.trace.note(node + " stays dead");
      node.losePower();
      node.isDead = true;
    } else {
      long oneWay = random.between(200, 1_500) * MS;
      sim.trace.note("a message between %s and %s takes %s ms".formatted(node, other, oneWay / MS));
      sim.network.setLatency(node.id, other.id, oneWay);
    }
  }

  /**
   * Returns whether the quorum keeps its majority, and the workloads' topics keep their min ISR,
   * without this node.
   */
  private boolean isSpare(SimulatedNode node) {
    MetadataImage image = sim.invariants.image();
    return sim.faults.voters().mayWipe(node)
        && image.topicsById().values().stream()
            .filter(topic -> !topic.name().startsWith(FaultScheduler.UNUSED_TOPIC))
            .allMatch(
                topic ->
                    image.partitionsOf(topic.name()).stream()
                        .map(image::partition)
                        .allMatch(
                            it ->
                                !it.replicas().contains(node.id)
                                    || it.isr().size()
                                        > topic.config().minIsr(it.replicationFactor())));
  }
}
