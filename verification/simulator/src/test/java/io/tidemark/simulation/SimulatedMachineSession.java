package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;

/**
 * Connects a simulated client to the state machines of one type. It runs the real {@link
 * SessionCore}, which numbers, batches and retries requests so that no command runs twice, and
 * provides it with the simulated network and timers.
 */
class SimulatedMachineSession implements SessionCore.Port {
  final Simulation sim;
  private final SimulatedClusterNodes nodes;

  /** The number of requests that have not completed yet. */
  int pendingRequests;

  /** The virtual time until which the client sends nothing, as in a long pause of its process. */
  public long pausedUntil;

  /** Whether its process has ended. */
  boolean stopped;

  private final String topic;
  private final SessionCore core;
  private final ClientSessionTimer timer = new ClientSessionTimer();
  private boolean ticking;

  SimulatedMachineSession(Simulation sim, String topic, char name, int localBroker) {
    this.sim = sim;
    this.nodes = new SimulatedClusterNodes(sim);
    this.topic = topic;
    var setup = new SessionCore.Setup(topic, localBroker, name, sim.machines.sessionNanos);
    this.core = new SessionCore(setup, this).pacedBy(sim.machines.pacing);
  }

  void submit(SessionOperation call) {
    core.submit(call, sim.now);
    flush();
  }

  private void flush() {
    if (stopped) {
      return;
    }
    if (sim.now >= pausedUntil) {
      core.flush(sim.now);
      timer.set(sim, core, this::flush);
    }
    if (!ticking) {
      ticking = true;
      sim.clients.after(
          (pendingRequests > 0 ? 20 : 100) * MS,
          "a caller ticks",
          () -> {
            ticking = false;
            if (sim.now >= pausedUntil) {
              core.handleTimePassed(sim.now);
            }
            flush();
          });
    }
  }

  @Override
  public void send(int broker, long requestId, SessionRequest request) {
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        broker,
        request,
        response -> {
          if (!stopped) {
            core.handleResponse(requestId, (SessionResponse) response, sim.now);
            flush();
          }
        });
  }

  @Override
  public void requestMetadata() {
    nodes.describe(
        topic,
        it -> {
          if (sim.now >= pausedUntil) {
            core.handleMetadata(
                new SessionCore.MetadataResponse(
                    it.error(), it.topicId(), it.maxBatchBytes(), it.partitions()),
                sim.now);
          }
        });
  }

  @Override
  public void updateSeenOffset(int partition, int partitions, long position) {}
}
