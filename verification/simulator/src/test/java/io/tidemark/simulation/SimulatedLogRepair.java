package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.LOG_ACCESS_IS_CORRECT;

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
  private final Map<PartitionId, SimulatedBatch> requestedBatches = new HashMap<>();

  SimulatedLogRepair(SimulatedBroker broker) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
  }

  void scheduleStep(BrokerEffect.RepairLog repair) {
    node.after(
        sim.random.below(3 * MS),
        Kind.DISK,
        "a step of a repair",
        () -> broker.handle(new BrokerInput.RepairProgressed(repair.partition(), step(repair))));
  }

  private RepairProgress step(BrokerEffect.RepairLog repair) {
    SimulatedLog log = node.log(repair.partition());
    SimulatedBatch requested = requestedBatches.remove(repair.partition());
    if (node.isDamaged(repair.partition())) {
      return new RepairProgress.Impossible("its events are unknown");
    } else if (node.diskFullUntil > sim.now) {
      return new RepairProgress.Failed("the disk is full");
    } else if (log == null) {
      return new RepairProgress.Finished();
    }
    if (!repair.supplied().batches().isEmpty()) {
      if (requested == null
          || !repair.supplied().batches().get(0).buffer().equals(requested.bytes())) {
        throw new InvariantViolation(
            LOG_ACCESS_IS_CORRECT, node + " mends " + requested + " with another batch");
      }
      log.repair(requested);
      sim.coverage.count("batch-mended");
    }
    for (SimulatedBatch next : log.unreadableBatches()) {
      if (requested == null || next.base() > requested.base()) {
        requestedBatches.put(repair.partition(), next);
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
    SimulatedBatch copy = node.intactCopy(supply.partition(), range.fromOffset(), range.epoch());
    ByteBuffer batches = copy == null ? ByteBuffer.allocate(0) : copy.bytes();
    if (copy != null && !sim.faults.isHealed() && sim.random.happens(0.1)) {
      batches = FaultScheduler.corrupt(batches, sim.random);
    }
    send(
        supply.to().id(),
        new BrokerInput.RangeFetched(
            supply.partition(), node.id, range.fromOffset(), batches, false));
  }

  private void send(int to, BrokerInput input) {
    sim.network.send(
        node.id,
        to,
        input,
        () -> {
          if (sim.node(to).isUp()) {
            sim.node(to).broker().handle(input);
          }
        });
  }

  /** Reports unreadable batches until they are repaired, as a real node's background scan does. */
  void scrub() {
    for (SimulatedReplica replica : broker.replicas()) {
      if (!replica.isStopped() && !replica.log.unreadableBatches().isEmpty()) {
        broker.damageFound(replica);
      }
    }
  }
}
