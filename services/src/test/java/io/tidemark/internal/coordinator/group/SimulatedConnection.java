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

  private static final class Call {
    private final long deadline;
    private final Consumer<GroupResponse> answer;

    Call(long deadline, Consumer<GroupResponse> answer) {
      this.deadline = deadline;
      this.answer = answer;
    }
  }

  private final GroupSimulation sim;
  private final List<Call> calls = new ArrayList<>();
  private GroupSimulation.Leader coordinator;
  private long lastArrival;
  private long lastAnswer;

  SimulatedConnection(GroupSimulation sim) {
    this.sim = sim;
    
  }

  /** Returns whether requests can be sent. The client calls it regularly. */
  boolean poll() {
    if (coordinator != null
        && (coordinator.gone || calls.stream().anyMatch(it -> it.deadline <= sim.now))) {
      close();
    }
    if (coordinator == null) {
      coordinator = sim.current();
    }
    return coordinator != null;
  }

  void close() {
    coordinator = null;
    List<Call> failed = List.copyOf(calls);
    calls.clear();
    failed.forEach(it -> it.answer.accept(BROKEN));
  }

  void send(GroupRequest request, int timeoutMs, Consumer<GroupResponse> answer) {
    Call call = new Call(sim.now + timeoutMs * MS, answer);
    GroupSimulation.Leader to = coordinator;
    calls.add(call);
    lastArrival = Math.max(lastArrival, sim.now + sim.delay());
    sim.after(
        lastArrival - sim.now ,
        () -> {
          if (!calls.contains(call)) {
            return;
          }
          if (to == null || to.gone || isLost()) {
            close();
          } else {
            to.ask( request, response -> answered(call, request, response));
          }
        });
  }

  private void answered(Call call, GroupRequest request, GroupResponse response) {
    sim.count(request.getClass().getSimpleName() + "-" + response.error());
    lastAnswer = Math.max(lastAnswer, sim.now + sim.delay());
    sim.after(
        lastAnswer - sim.now,
        () -> {
          if (calls.contains(call) && isLost()) {
            close();
          } else if (calls.remove(call)) {
            call.answer.accept(response);
          }
        });
  }

  private boolean isLost() {
    return sim.random.nextDouble() < sim.dropped / 2;
  }
}
