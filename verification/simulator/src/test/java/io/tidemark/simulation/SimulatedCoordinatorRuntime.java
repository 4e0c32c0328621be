package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorCore;
import io.tidemark.internal.coordinator.CoordinatorRuntime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs a real {@link CoordinatorCore} on a simulated node, in place of its actor. Such a core keeps
 * state in a partition's log: it is either the node's group and transaction coordinators, or the
 * state machines or entity journal of one replica. This class turns the core's requests, timers and
 * background work into events in virtual time.
 */
public final class SimulatedCoordinatorRuntime {
  /** Small enough that the logs are written again within a run. */
  private static final GroupSettings SETTINGS =
      new GroupSettings(
          /* maxGroups= */ 100,
          /* maxMembers= */ 100,
          /* maxMemberBytes= */ 1 << 16,
          new CoordinatorSettings(
              /* maxPendingReplies= */ 100,
              /* appendBytes= */ 8 << 10,
              /* rewriteBytes= */ 12_000,
              /* retryBackoffMs= */ 40),
          /* offsetsRetentionMs= */ HOURS.toMillis(1));

  private final SimulatedBroker broker;
  private final SimulatedNode node;
  private final Simulation sim;
  private final CoordinatorCore core;

  /** Sees each request to a replica, and returns the request to send in its place. */
  private final UnaryOperator<ReplicaRequest<?>> interceptor;

  private final CoreTimer timer;
  private int tickMs;
  private long ticks;
  private boolean stopped;

  SimulatedCoordinatorRuntime(SimulatedBroker broker) {
    this(
        broker,
        new CoordinatorRuntime(
            broker.node().id, Services.coordinatorKinds(SETTINGS), 0, MemoryBudget.unlimited()),
        UnaryOperator.identity());
  }

  SimulatedCoordinatorRuntime(
      SimulatedBroker broker, CoordinatorCore core, UnaryOperator<ReplicaRequest<?>> interceptor) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    this.core = core;
    this.interceptor = interceptor;
    this.timer = new CoreTimer(node, "a round is due", this::deadlineReached);
  }

  private void deadlineReached() {
    if (!stopped) {
      execute(core().handleDeadline());
    }
  }

  void prepareStop() {
    execute(core().prepareStop(() -> sim.coverage.count("checkpoint-at-stop")));
  }

  void stop() {
    stopped = true;
    core.stop();
  }

  void imageChanged(MetadataImage image) {
    execute(core().handleMetadataChange(image));
  }

  /** Delivers the request in a later step, as an actor's mailbox would. */
  public void enqueueRequest(Request<?> request, Consumer<Response> onResponse) {
    node.after(1, Kind.LOCAL, request, () -> handleRequest(request, onResponse));
  }

  public void handleRequest(Request<?> request, Consumer<Response> onResponse) {
    if (!stopped) {
      execute(core().handleRequest(request, onResponse));
    }
  }

  private CoordinatorCore core() {
    return core.atTime(node.clock(), sim.clocks.agreedTime(broker));
  }

  private void execute(List<CoordinatorRuntimeEffect> effects) {
    for (CoordinatorRuntimeEffect effect : effects) {
      if (effect instanceof CoordinatorRuntimeEffect.Send send) {
        send(
            send.broker(),
            interceptor.apply(send.request()),
            response -> handleResponse(send.requestId(), response));
      } else if (effect instanceof CoordinatorRuntimeEffect.Yield next) {
        // The time that the handlers have taken passes here.
        node.after(
            TimeSlice.DURATION_NANOS,
            Kind.LOCAL,
            "the next turn",
            () -> handleResponse(next.requestId(), next.response()));
        sim.coverage.count("standby-yielded");
      } else if (effect instanceof CoordinatorRuntimeEffect.Offload offload) {
        node.after(
            sim.random.below(30 * MS),
            Kind.LOCAL,
            "work on another thread",
            () -> handleResponse(offload.requestId(), offload.work().get()));
      } else if (effect instanceof CoordinatorRuntimeEffect.LimitCompaction limit) {
        SimulatedReplica replica = broker.replica(limit.partition());
        if (replica != null) {
          replica.handle(new ReplicaInput.LimitCompaction(limit.offset(), limit.noLagBytes()));
        }
      } else if (effect instanceof CoordinatorRuntimeEffect.SendToController toController) {
        broker.forwardToController(
            toController.request(),
            response -> enqueueResponse(toController.requestId(), response));
      } else if (effect instanceof CoordinatorRuntimeEffect.Fault fault) {
        throw fault.cause();
      } else if (effect instanceof CoordinatorRuntimeEffect.Report report) {
        sim.coverage.count(core instanceof Standby ? "standby-warned" : "coordinator-restarted");
        if (sim.trace.isLive()) {
          sim.trace.note(report.message());
        }
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
    timer.set(core.nextDeadline());
    int wanted = core.tickMs();
    if (wanted > 0 && (tickMs == 0 || wanted < tickMs)) {
      tickMs = wanted;
      long tick = ++ticks;
      node.after(
          wanted * MS,
          Kind.TIMER,
          "coordinators tick",
          () -> {
            tickMs = 0;
            execute(core().handleTimePassed());
          },
          () -> tick == ticks && !stopped);
    }
  }

  private void send(int to, ReplicaRequest<?> request, Consumer<Response> onResponse) {
    if (to != node.id) {
      sim.sendToReplica(node.id, to, request, onResponse::accept);
      if (request instanceof WriteMarkerRequest marker && marker.legacy()) {
        // Random faults rarely duplicate a marker this late, when only its transaction number
        // distinguishes it from the next marker.
        sim.network.maybeSendLateDuplicate(
            node.id, to, request, () -> sim.sendToReplica(node.id, to, request, late -> {}));
      }
      return;
    }
    Consumer<ReplicaResponse> later =
        response -> node.after(1, Kind.LOCAL, response, () -> onResponse.accept(response));
    Runnable delivery =
        () -> {
          SimulatedReplica replica = broker.replica(request.partition());
          if (replica == null || replica.isStopped()) {
            later.accept(request.errorResponse(ErrorCode.NOT_LEADER_OR_FOLLOWER, "no replica"));
          } else if (request instanceof SessionRequest) {
            replica.handleRequest(request, later);
          } else {
            replica.handleInternalRequest(request, later);
          }
        };
    if (!sim.network.maybeHold(request, delivery)) {
      node.after(1, Kind.LOCAL, request, delivery);
    }
  }

  private void enqueueResponse(long requestId, Response response) {
    node.after(1, Kind.LOCAL, response, () -> handleResponse(requestId, response));
  }

  private void handleResponse(long requestId, Response response) {
    if (broker.isAlive() && !stopped) {
      execute(core().handleResponse(requestId, response));
    }
  }
}
