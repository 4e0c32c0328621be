package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.common.Acks;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts the producers and consumers of a simulation's ordinary topics. After the faults end, it
 * checks that the producers can write again, and that every record acknowledged with {@code
 * acks=all} was committed at its reported offset.
 */
final class TopicWorkload implements Workload {
  private final Simulation sim;
  private final List<ProducerClient> producers = new ArrayList<>();

  TopicWorkload(Simulation sim) {
    this.sim = sim;
  }

  @Override
  public void start(SeededRandom random) {
    for (ClusterTopology.TopicSpec topic : sim.topology.topics()) {
      if (topic.name().startsWith(ClusterTopology.PLAIN_TOPIC_PREFIX)) {
        use(topic, random);
      }
    }
    producers.forEach(ProducerClient::start);
    if (sim.mix.has(SimulationFeature.ODD)) {
      new InvalidRequestClient(sim.clients).start();
    }
  }

  private void use(ClusterTopology.TopicSpec topic, SeededRandom random) {
    for (int i = random.below(2); i >= 0; i--) {
      Acks acks = random.oneOf(List.of(Acks.ALL, Acks.ALL, Acks.ALL, Acks.LEADER, Acks.NONE));
      producers.add(
          new ProducerClient(
              sim.clients, producers.size() + 1, topic, producers.isEmpty() ? Acks.ALL : acks));
    }
    new LatestOffsetClient(sim.clients, topic.name()).start();
    for (int broker : List.of(-1, 1 + random.below(sim.topology.nodes()))) {
      new ReaderClient(sim.clients, topic.name(), random.below(topic.partitions()), broker).start();
    }
  }

  @Override
  public String describePending() {
    for (ProducerClient producer : producers) {
      if (!producer.isIdle() || !producer.hasWrittenProbes()) {
        return producer + " has not written all";
      }
    }
    return null;
  }

  @Override
  public void probe() {
    producers.forEach(ProducerClient::probe);
    sim.await(CLUSTER_RECOVERS, this::describePending);
  }

  /** Checks that each acknowledged record is committed at its reported offset. */
  @Override
  public void checkAfterRecovery() {
    producers.forEach(it -> it.receipts().forEach(sim.clients.responseChecker()::check));
  }
}
