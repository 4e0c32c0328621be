package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.simulation.engine.SeededRandom;

/**
 * A simulated consumer that fetches with {@code read_committed} from random replicas at random
 * offsets. {@link TransactionChecker} inspects the responses, which must not expose records of open
 * or aborted transactions.
 */
record ReadCommittedClient(SimulatedClients clients) {
  void read() {
    Simulation sim = clients.sim();
    SeededRandom random = clients.random();
    PartitionId id = new PartitionId(clients.topicId(TransactionChecker.TOPIC), random.below(2));
    PartitionState state = sim.invariants.image().partition(id);
    if (state != null) {
      long end = sim.invariants.partition(id).oracle().end();
      long offset = random.happens(0.5) ? random.below(end) : Math.max(0, end - random.below(4));
      FetchRequest fetch =
          FetchRequest.forConsumer(
              id,
              ANY_LEADER_EPOCH,
              offset,
              /* maxWaitMs= */ 100,
              /* maxBytes= */ random.happens(0.3) ? 1 : 1_024);
      sim.sendToReplica(
          CLIENT_ENDPOINT,
          random.oneOf(state.replicas()),
          fetch.withFetcher(new Fetcher.Consumer("", IsolationLevel.READ_COMMITTED)),
          response -> {});
    }
    clients.after(random.below(100 * MS), "committed reader goes on", this::read);
  }
}
