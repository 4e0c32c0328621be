package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A Kafka client's connection to its coordinator. Requests arrive in order. When one is lost or
 * times out, the connection ends, all its requests fail, and the client finds the coordinator
 * again.
 */
final class SimulatedConnection {
  private static final GroupResponse BROKEN =
      new GroupResponse.Failed(ErrorCode.NOT_COORDINATOR, "the connection has ended");

  private static final class PendingRequest {
    private final long deadline;
    private final Consumer<GroupResponse> respond;

    PendingRequest(long deadline, Consumer<GroupResponse> respond) {
      this.deadline = deadline;
      this.respond = respond;
    }
  }

  private final GroupSimulation sim;
  private final List<PendingRequest> pendingRequests = new ArrayList<>();
  private GroupSimulation.Leader coordinator;
  private long lastArrival;
  private long lastResponseNanos;

  SimulatedConnection(GroupSimulation sim) {
    this.sim = sim;
  }

  /** Returns whether requests can be sent. The client calls it regularly. */
  boolean poll() {
    if (coordinator != null
        && (coordinator.gone || pendingRequests.stream().anyMatch(it -> it.deadline <= sim.now))) {
      close();
    }
    if (coordinator == null) {
      coordinator = sim.current();
    }
    return coordinator != null;
  }

  void close() {
    coordinator = null;
    List<PendingRequest> failed = List.copyOf(pendingRequests);
    pendingRequests.clear();
    failed.forEach(it -> it.respond.accept(BROKEN));
  }

  void send(GroupRequest request, int timeoutMs, Consumer<GroupResponse> respond) {
    PendingRequest pending = new PendingRequest(sim.now + timeoutMs * MS, respond);
    GroupSimulation.Leader to = coordinator;
    pendingRequests.add(pending);
    lastArrival = Math.max(lastArrival, sim.now + sim.delay());
    sim.after(
        lastArrival - sim.now,
        () -> {
          if (!pendingRequests.contains(pending)) {
            return;
          }
          if (to == null || to.gone || isLost()) {
            close();
          } else {
            to.handleRequest(request, response -> deliverResponse(pending, request, response));
          }
        });
  }

  private void deliverResponse(
      PendingRequest pending, GroupRequest request, GroupResponse response) {
    sim.count(request.getClass().getSimpleName() + "-" + response.error());
    lastResponseNanos = Math.max(lastResponseNanos, sim.now + sim.delay());
    sim.after(
        lastResponseNanos - sim.now,
        () -> {
          if (pendingRequests.contains(pending) && isLost()) {
            close();
          } else if (pendingRequests.remove(pending)) {
            pending.respond.accept(response);
          }
        });
  }

  private boolean isLost() {
    return sim.random.nextDouble() < sim.dropProbability / 2;
  }
}
