package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.broker.CoordinatorKinds;
import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.CoordinatorRuntime;
import io.tidemark.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.coordinator.CoordinatorSettings;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import io.tidemark.protocol.WriteMarkerRequest;
import io.tidemark.simulation.Scheduler.Kind;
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
  private final CoordinatorRuntime core;
  private boolean ticking;

  CoordinatorRuntimeShell(BrokerShell broker) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    this.core = new CoordinatorRuntime(node.id, CoordinatorKinds.all(SETTINGS), 0);
  }

  void imageChanged(MetadataImage image) {
    perform(core().imageChanged(image));
  }

  /** Through the actor's mailbox. */
  void ask(Request<?> request, Consumer<Response> answer) {
    node.after(1, Kind.LOCAL, request, () -> sim.rules.coordinate(this, request, answer));
  }

  void take(Request<?> request, Consumer<Response> answer) {
    perform(core().asked(request, answer));
  }

  private CoordinatorRuntime core() {
    return core.at(node.clock(), sim.now / MS + sim.wallClockJumpMs);
  }

  private void perform(List<CoordinatorRuntimeEffect> effects) {
    for (CoordinatorRuntimeEffect effect : effects) {
      if (effect instanceof CoordinatorRuntimeEffect.Send send) {
        send(send);
      } else if (effect instanceof CoordinatorRuntimeEffect.AskController ask) {
        broker.ask(ask.request(), response -> answerLater(ask.requestId(), response));
      } else if (effect instanceof CoordinatorRuntimeEffect.Report) {
        sim.coverage.count("coordinator-restarted");
      } else if (!(effect instanceof CoordinatorRuntimeEffect.ForgetReplica)) {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
    if (!ticking && !core.isIdle()) {
      ticking = true;
      node.after(
          50 * MS,
          Kind.TIMER,
          "coordinators tick",
          () -> {
            ticking = false;
            perform(core().timePassed());
          });
    }
  }

  private void send(CoordinatorRuntimeEffect.Send send) {
    ReplicaRequest<?> request = send.request();
    if (send.broker() != node.id) {
      sim.askReplica(
          node.id, send.broker(), request, response -> answered(send.requestId(), response));
      if (request instanceof WriteMarkerRequest marker && marker.legacy()) {
        // A late copy is rare at random, and only its number tells it from the next marker.
        sim.network.echo(
            node.id,
            send.broker(),
            request,
            () -> sim.askReplica(node.id, send.broker(), request, late -> {}));
      }
      return;
    }
    Runnable delivery =
        () -> {
          ReplicaShell replica = broker.replica(request.partition());
          if (replica == null || replica.isStopped()) {
            answerLater(
                send.requestId(), request.refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, "no replica"));
          } else {
            replica.askedInternally(request, response -> answerLater(send.requestId(), response));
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
    if (broker.isAlive()) {
      perform(core().answered(requestId, response));
    }
  }
}
