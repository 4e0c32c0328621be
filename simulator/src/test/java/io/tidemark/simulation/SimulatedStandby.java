package io.tidemark.simulation;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.machine.internal.core.MachineHost;
import io.tidemark.machine.internal.core.MachinesStatus;

/** The standby of one replica in a process, as a node hosts it. */
public final class SimulatedStandby {
  public final SimulatedBroker broker;
  final PartitionId partition;
  final SimulatedCoordinatorRuntime runtime;
  public final MemoryBudget memory = MemoryBudget.unlimited();

  /** Null before the first tick. */
  public StandbyStatus status;

  public int ticks;

  /** Of the newest state. */
  public ReplicatedStateContext host;

  public ReplicatedState state;

  SimulatedStandby(SimulatedBroker broker, PartitionId partition) {
    this.broker = broker;
    this.partition = partition;
    Simulation sim = broker.node().sim;
    Standby.Setup setup =
        new Standby.Setup(
            broker.node().id,
            partition,
            this::create,
            this::ticked,
            sim.machines.sessionNanos,
            () ->
                sim.journal.diskFull != null ? sim.journal.diskFull : broker.node().space.refusal(),
            memory);
    this.runtime =
        new SimulatedCoordinatorRuntime(
            broker,
            new Standby(setup, 0, () -> sim.machines.work).pacedBy(sim.machines.pacing),
            (request, answer, next) ->
                sim.rules.standbyAsks(this, sim.machines.limited(request), answer, next));
  }

  private ReplicatedState create(ReplicatedStateContext newer) {
    Simulation sim = broker.node().sim;
    if (newer.isReload()) {
      sim.coverage.count("standby-reloaded");
    }
    host = sim.rules.host(newer);
    String topic = host.image().topicsById().get(partition.topicId()).name();
    state =
        sim.rules.state(
            topic.equals(TopicName.JOURNAL)
                ? sim.journal.stateOn(broker.node(), host)
                : new MachineHost<>(
                    sim.machines.logicOn(broker.node(), topic), host, sim.random.uuid()));
    return state;
  }

  private void ticked(StandbyStatus newer) {
    broker.standbySet.reported(newer, broker.node().clock());
    status = newer;
    ticks++;
    if (newer.state() instanceof MachinesStatus) {
      broker.node().sim.machines.ticked(broker.node(), newer);
    }
  }

  boolean isLoaded() {
    return status != null && status.loaded();
  }
}
