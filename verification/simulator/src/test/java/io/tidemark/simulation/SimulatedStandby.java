package io.tidemark.simulation;

import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.MachinesStatus;
import java.util.UUID;

/**
 * Runs the real {@link Standby} for one simulated replica. A standby applies a partition's
 * committed records to state machines or to the entity journal's index, on followers as well as on
 * the leader, so that failover needs no long replay. This class creates that state, and hands it
 * and its status reports to the simulator's checks.
 */
public final class SimulatedStandby {
  public final SimulatedBroker broker;
  final PartitionId partition;
  final SimulatedCoordinatorRuntime runtime;
  public final MemoryBudget memory = MemoryBudget.unlimited();

  /** The status that the standby reported last, or null before its first tick. */
  public StandbyStatus status;

  public int ticks;

  /** The context of the current state. Both are replaced when the standby reloads. */
  public ReplicatedStateContext host;

  public ReplicatedState state;

  public final SimulatedCheckpoints checkpoints = new SimulatedCheckpoints(this);

  /** Whether the standby has read its log from the start, instead of using a checkpoint. */
  public boolean hasReadWholeLog;

  private boolean isCompared;

  SimulatedStandby(SimulatedBroker broker, PartitionId partition) {
    this.broker = broker;
    this.partition = partition;
    Simulation sim = broker.node().sim;
    Standby.Setup setup =
        new Standby.Setup(
            broker.node().id,
            partition,
            this::create,
            this::handleStatus,
            sim.machines.sessionNanos,
            () ->
                sim.journal.diskFull != null
                    ? sim.journal.diskFull
                    : broker.node().space.rejectionReason(),
            memory,
            new CheckpointScheduler.Setup(checkpoints, sim.machines.checkpointBytes));
    this.runtime =
        new SimulatedCoordinatorRuntime(
            broker,
            new Standby(setup, 0, () -> sim.machines.totalHandlerNanos)
                .withPacing(sim.machines.pacing),
            request -> {
              hasReadWholeLog |=
                  request instanceof FetchRequest it
                      && it.fetchOffset() == 0
                      && host.appliedOffset() == 0;
              return sim.machines.limitFetchSize(request);
            });
  }

  private ReplicatedState create(ReplicatedStateContext newer) {
    Simulation sim = broker.node().sim;
    if (newer.isRebuild()) {
      sim.coverage.count("standby-reloaded");
    }
    host = newer;
    state = newState(host, sim.random.uuid());
    return state;
  }

  ReplicatedState newState(ReplicatedStateContext context, UUID salt) {
    String topic = host.image().topicsById().get(partition.topicId()).name();
    return topic.equals(TopicName.JOURNAL)
        ? new JournalState(context, salt)
        : new MachineHost<>(
            broker.node().sim.machines.logicOn(broker.node(), topic), context, salt);
  }

  public void prepareStop() {
    runtime.prepareStop();
  }

  private void handleStatus(StandbyStatus newer) {
    broker.standbySet.recordStatus(newer, broker.node().clock());
    status = newer;
    ticks++;
    if (!isCompared && !hasReadWholeLog && host.isCaughtUp()) {
      isCompared = true;
      CheckpointChecker.compareWithFullLoad(this, state);
    }
    if (newer.state() instanceof MachinesStatus) {
      broker.node().sim.machines.checkStatus(broker.node(), newer);
    }
  }

  boolean isLoaded() {
    return status != null && status.loaded();
  }
}
