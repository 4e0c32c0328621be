package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LOG_ACCESS_IS_CORRECT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.model.SimulatedBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Executes a simulated broker's repair of a corrupt log: it finds the unreadable batches, fetches
 * intact copies from other replicas, and puts them back. The real broker logic directs the repair.
 * This class sometimes corrupts a copy in transit, and checks that a batch is only ever replaced by
 * its original bytes.
 */
final class SimulatedLogRepair {
  private final SimulatedBroker broker;
  private final SimulatedNode node;
  private final Simulation sim;

  /** The batch that each attempt in progress has asked for last. */
  private final Map<PartitionId, SimulatedBatch> asked = new HashMap<>();

  SimulatedLogRepair(SimulatedBroker broker) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
  }

  void mend(BrokerEffect.RepairLog mend) {
    node.after(
        sim.random.below(3 * MS),
        Kind.DISK,
        "a step of a repair",
        () -> broker.give(new BrokerInput.RepairProgressed(mend.partition(), step(mend))));
  }

  private RepairProgress step(BrokerEffect.RepairLog mend) {
    SimulatedLog log = node.log(mend.partition());
    SimulatedBatch lacked = asked.remove(mend.partition());
    if (node.isDamaged(mend.partition())) {
      return new RepairProgress.Impossible("its events are unknown");
    } else if (node.fullUntil > sim.now) {
      return new RepairProgress.Failed("the disk is full");
    } else if (log == null) {
      return new RepairProgress.Finished();
    }
    if (!mend.supplied().batches().isEmpty()) {
      if (lacked == null || !mend.supplied().batches().get(0).buffer().equals(lacked.bytes())) {
        throw new InvariantViolation(LOG_ACCESS_IS_CORRECT, node + " mends " + lacked + " with another batch");
      }
      log.mend(lacked);
      sim.coverage.count("batch-mended");
    }
    for (SimulatedBatch next : log.unreadable()) {
      if (lacked == null || next.base() > lacked.base()) {
        asked.put(mend.partition(), next);
        return new RepairProgress.NeedsRecords(
            new MissingRange(next.base(), next.end(), next.epoch()));
      }
    }
    return new RepairProgress.Finished();
  }

  void fetch(BrokerEffect.FetchRange fetch) {
    send(
        fetch.from().id(),
        new BrokerInput.RangeRequested(fetch.partition(), node.id, fetch.range()));
  }

  void supply(BrokerEffect.SupplyRange supply) {
    MissingRange range = supply.range();
    SimulatedBatch copy = node.intactCopy(supply.partition(), range.from(), range.epoch());
    ByteBuffer batches = copy == null ? ByteBuffer.allocate(0) : copy.bytes();
    if (copy != null && !sim.faults.isHealed() && sim.random.happens(0.1)) {
      batches = FaultScheduler.damaged(batches, sim.random);
    }
    send(
        supply.to().id(),
        new BrokerInput.RangeFetched(supply.partition(), node.id, range.from(), batches, false));
  }

  private void send(int to, BrokerInput input) {
    sim.network.send(
        node.id,
        to,
        input,
        () -> {
          if (sim.node(to).isUp()) {
            sim.node(to).broker().give(input);
          }
        });
  }

  /** Reports unreadable batches until they are repaired, as a real node's background scan does. */
  void scrub() {
    for (SimulatedReplica replica : broker.replicas()) {
      if (!replica.isStopped() && !replica.log.unreadable().isEmpty()) {
        broker.damageFound(replica);
      }
    }
  }
}
