package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.broker.CoordinatorKinds;
import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.CoordinatorCore;
import io.tidemark.coordinator.CoordinatorRuntime;
import io.tidemark.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.coordinator.CoordinatorSettings;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.protocol.WriteMarkerRequest;
import io.tidemark.replica.ReplicaInput;
import io.tidemark.simulation.Scheduler.Kind;
import io.tidemark.standby.Standby;
import io.tidemark.standby.Turn;
import java.util.List;
import java.util.function.Consumer;

/** The coordinators of a process: does what their core wants done, as the actor around it does. */
final class CoordinatorRuntimeShell {
  /** Small enough that the logs are written again within a run. */
  private static final GroupSettings SETTINGS =
      new GroupSettings(
          100, 100, 1 << 16, new CoordinatorSettings(100, 8 << 10, 12_000, 40), 3_600_000);

  private final BrokerShell broker;
  private final Node node;
  private final Simulation sim;
  private final CoordinatorCore core;
  private final Interceptor requests;
  private final Alarm alarm;
  private int tickMs;
  private long ticks;
  private boolean stopped;

  /** Sees each request to a replica. */
  @FunctionalInterface
  interface Interceptor {
    void ask(ReplicaRequest<?> request, Consumer<Response> answer, Rules.Next next);
  }

  CoordinatorRuntimeShell(BrokerShell broker) {
    this(
        broker,
        new CoordinatorRuntime(broker.node().id, CoordinatorKinds.all(SETTINGS), 0),
        (request, answer, next) -> next.send(request, answer));
  }

  CoordinatorRuntimeShell(BrokerShell broker, CoordinatorCore core, Interceptor requests) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    this.core = core;
    this.requests = requests;
    this.alarm = new Alarm(node, "a round is due", this::deadlineReached);
  }

  private void deadlineReached() {
    if (!stopped) {
      perform(core().deadlineReached());
    }
  }

  void stop() {
    stopped = true;
    core.stop();
  }

  void imageChanged(MetadataImage image) {
    perform(core().imageChanged(image));
  }

  /** Through the actor's mailbox. */
  void ask(Request<?> request, Consumer<Response> answer) {
    node.after(1, Kind.LOCAL, request, () -> sim.rules.coordinate(this, request, answer));
  }

  void take(Request<?> request, Consumer<Response> answer) {
    if (!stopped) {
      perform(core().asked(request, answer));
    }
  }

  private CoordinatorCore core() {
    return core.at(node.clock(), sim.clocks.agreed(broker));
  }

  private void perform(List<CoordinatorRuntimeEffect> effects) {
    for (CoordinatorRuntimeEffect effect : effects) {
      if (effect instanceof CoordinatorRuntimeEffect.Send send) {
        requests.ask(
            send.request(),
            response -> answered(send.requestId(), response),
            (request, answer) -> send(send.broker(), request, answer));
      } else if (effect instanceof CoordinatorRuntimeEffect.Launch launch) {
        launch
            .work()
            .accept(
                it ->
                    node.after(
                        1, Kind.LOCAL, "a posted task", () -> answered(launch.requestId(), it)));
      } else if (effect instanceof CoordinatorRuntimeEffect.Yield next) {
        // The time that the handlers have taken passes here.
        node.after(
            Turn.NANOS,
            Kind.LOCAL,
            "the next turn",
            () -> answered(next.requestId(), next.answer()));
        sim.coverage.count("standby-yielded");
      } else if (effect instanceof CoordinatorRuntimeEffect.Offload offload) {
        node.after(
            sim.random.below(30 * MS),
            Kind.LOCAL,
            "work on another thread",
            () -> answered(offload.requestId(), offload.work().get()));
      } else if (effect instanceof CoordinatorRuntimeEffect.LimitCompaction limit) {
        ReplicaShell replica = broker.replica(limit.partition());
        if (replica != null) {
          replica.give(new ReplicaInput.LimitCompaction(limit.offset(), limit.noLagBytes()));
        }
      } else if (effect instanceof CoordinatorRuntimeEffect.AskController ask) {
        broker.ask(ask.request(), response -> answerLater(ask.requestId(), response));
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
    alarm.set(core.nextDeadline());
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
            perform(core().timePassed());
          },
          () -> tick == ticks && !stopped);
    }
  }

  private void send(int to, ReplicaRequest<?> request, Consumer<Response> answer) {
    if (to != node.id) {
      sim.askReplica(node.id, to, request, answer::accept);
      if (request instanceof WriteMarkerRequest marker && marker.legacy()) {
        // A late copy is rare at random, and only its number tells it from the next marker.
        sim.network.echo(
            node.id, to, request, () -> sim.askReplica(node.id, to, request, late -> {}));
      }
      return;
    }
    Consumer<ReplicaResponse> later =
        response -> node.after(1, Kind.LOCAL, response, () -> answer.accept(response));
    Runnable delivery =
        () -> {
          ReplicaShell replica = broker.replica(request.partition());
          if (replica == null || replica.isStopped()) {
            later.accept(request.refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, "no replica"));
          } else if (request instanceof SessionRequest) {
            replica.asked(request, later);
          } else {
            replica.askedInternally(request, later);
          }
        };
    if (!sim.network.holds(request, delivery)) {
      node.after(1, Kind.LOCAL, request, delivery);
    }
  }

  private void answerLater(long requestId, Response response) {
    node.after(1, Kind.LOCAL, response, () -> answered(requestId, response));
  }

  private void answered(long requestId, Response response) {
    if (broker.isAlive() && !stopped) {
      perform(core().answered(requestId, response));
    }
  }
}
