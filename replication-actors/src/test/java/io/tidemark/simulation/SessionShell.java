package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.broker.EndedSessions;
import io.tidemark.broker.SessionLease;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest.ConfirmSession;
import io.tidemark.simulation.Scheduler.Kind;
import java.util.UUID;

/**
 * What a process does that runs entities: it holds a lease, takes over from those whose lease is
 * over, and starts again when it has lost its own. Invariant 16 is checked at every step of it.
 */
final class SessionShell {
  private static final long TICK = 50 * MS;

  private final BrokerShell broker;
  private final Node node;
  private final Simulation sim;
  private final SessionLease lease;
  private final EndedSessions others;

  SessionShell(BrokerShell broker) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    this.lease = sim.rules.lease();
    this.others = sim.rules.endedSessions(sim.shape.controller().sessionTimeout().toNanos());
  }

  void start() {
    node.after(sim.random.below(TICK), Kind.TIMER, "lease tick", this::tick);
  }

  private void tick() {
    if (!sim.faults.isHealed()) {
      ask();
    }
    check();
    node.after(TICK, Kind.TIMER, "lease tick", this::tick);
  }

  private void ask() {
    lease
        .due(node.clock())
        .ifPresent(
            id ->
                broker.ask(
                    new ConfirmSession(node.id, broker.core().incarnation()),
                    answer -> {
                      lease.answered(id, answer, node.clock());
                      check();
                    }));
  }

  void imageChanged(MetadataImage image) {
    others.metadataChanged(image.nextOffset(), image.brokers().values(), node.clock());
    Broker self = image.brokers().get(node.id);
    boolean isLost =
        self != null
            && self.incarnation().equals(broker.core().incarnation())
            && self.interrupted();
    if (isLost && !lease.isOver()) {
      lease.end();
      sim.coverage.count("lease-ended");
      if (!sim.faults.isHealed()) {
        node.after(MS, Kind.LOCAL, "it lost its lease", () -> sim.faults.left(node));
      }
    }
    check();
  }

  /** That is so: the kernel of its machine says it. */
  void processEnded(UUID incarnation) {
    others.processEnded(incarnation);
  }

  private void check() {
    for (Node owner : sim.nodes()) {
      SessionShell owning = owner.broker() == null ? null : owner.broker().sessions();
      if (owning == null || !owning.lease.isValid(owner.clock())) {
        continue;
      }
      sim.coverage.count("lease-valid");
      UUID incarnation = owner.broker().core().incarnation();
      for (Node other : sim.nodes()) {
        if (other.broker() != null
            && other.broker().sessions().others.isOver(incarnation, other.clock())) {
          throw new Violation(
              "16", "%s takes over from %s, whose lease is valid".formatted(other, owner));
        }
      }
    }
  }
}
