package io.tidemark.simulation;

import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.simulation.plan.SimulationFeature;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Keeps a simulated replica's checkpoint in memory, in the format of the real file. A checkpoint
 * saves the state that was derived from a log, so that a restart need not replay all of it. Random
 * runs sometimes pretend that the checkpoint is missing, so that they also test a full replay.
 */
public final class SimulatedCheckpoints implements CheckpointStore {
  private final SimulatedStandby standby;

  SimulatedCheckpoints(SimulatedStandby standby) {
    this.standby = standby;
  }

  private SimulatedLog log() {
    return standby.broker.node().log(standby.partition);
  }

  public static StateCheckpoint withOrigin(StateCheckpoint content, StateCheckpoint.Origin origin) {
    return new StateCheckpoint(
        origin, content.fields(), content.bulk(), content.sample(), content.indexes());
  }

  @Override
  public Optional<StateCheckpoint> read() {
    byte[] bytes = log() == null ? null : log().checkpoint;
    if (bytes == null) {
      return Optional.empty();
    }
    Simulation sim = standby.broker.node().sim;
    // Random runs must also cover the load of a whole log.
    if (!sim.mix.has(SimulationFeature.SCRIPTED) && sim.random.happens(0.4)) {
      return Optional.empty();
    }
    try {
      StateCheckpoint found = StateCheckpoint.read(new ByteArrayInputStream(bytes), bytes.length);
      sim.coverage.count("checkpoint-read");
      return Optional.of(found);
    } catch (IOException damaged) {
      return Optional.empty();
    }
  }

  @Override
  public boolean write(StateCheckpoint checkpoint) {
    SimulatedNode node = standby.broker.node();
    if (log() == null || node.diskFullUntil > node.sim.now) {
      return false;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      checkpoint.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    log().checkpoint = out.toByteArray();
    return true;
  }

  @Override
  public boolean delete() {
    if (log() != null) {
      log().checkpoint = null;
    }
    return true;
  }
}
