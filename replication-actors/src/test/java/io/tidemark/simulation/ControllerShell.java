package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.ControllerEffect;
import io.tidemark.controller.ControllerInput;
import io.tidemark.log.LogEvent.Voter;
import io.tidemark.log.LogState;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.quorum.VoterChange;
import io.tidemark.simulation.Scheduler.Kind;

/** The controller of a process, which decides while its member leads the quorum. */
final class ControllerShell {
  private static final long TICK = 100 * MS;

  private final QuorumShell quorum;
  private final Node node;
  private final Simulation sim;
  private final ControllerCore core;
  private QuorumEffect.BecameLeader led;
  private boolean active;
  private int activation;

  ControllerShell(QuorumShell quorum) {
    this.quorum = quorum;
    this.node = quorum.node;
    this.sim = node.sim;
    this.core = new ControllerCore(sim.shape.controller());
  }

  boolean isActive() {
    return active;
  }

  void led(QuorumEffect.BecameLeader now) {
    led = now;
    activate();
  }

  /** All that is committed below the high watermark is known. */
  void committed(long highWatermark) {
    activate();
    control(new ControllerInput.Committed(highWatermark));
  }

  /** It begins when all that was committed before it is known. */
  private void activate() {
    MetadataImage image = quorum.image();
    if (led != null && !active && image.nextOffset() == led.firstOffset()) {
      active = true;
      int mine = ++activation;
      sim.coverage.count("controller-activated");
      control(new ControllerInput.Activated(led.epoch(), image, led.firstOffset()));
      tick(mine);
    }
  }

  private void tick(int mine) {
    node.after(
        TICK,
        Kind.TIMER,
        "controller tick",
        () -> {
          if (active && activation == mine && quorum.isAlive()) {
            control(new ControllerInput.Tick());
            tick(mine);
          }
        });
  }

  void deactivate() {
    led = null;
    if (active) {
      active = false;
      control(new ControllerInput.Deactivated());
    }
  }

  void votersAppended(long offset) {
    control(new ControllerInput.ControlRecordAppended(offset));
  }

  /** A request to the controller, whether it is one or not. */
  void asked(long token, ControllerRequest request) {
    boolean changes =
        request instanceof ControllerRequest.AddVoter
            || request instanceof ControllerRequest.RemoveVoter;
    if (changes && !sim.faults.voters().mayChangeVoters()) {
      quorum.answer(
          token, new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, "a disk was lost"));
    } else if (active && request instanceof ControllerRequest.AddVoter add) {
      Broker broker = quorum.image().brokers().get(add.brokerId());
      if (broker == null) {
        ErrorCode error = ErrorCode.BROKER_ID_NOT_REGISTERED;
        quorum.answer(token, new ControllerResponse.Failed(error, "not registered"));
      } else {
        Voter voter = new Voter(broker.id(), broker.directoryId(), broker.address());
        quorum.give(new QuorumInput.VoterChangeRequested(token, new VoterChange.Add(voter)));
      }
    } else if (active && request instanceof ControllerRequest.RemoveVoter remove) {
      VoterChange change = new VoterChange.Remove(remove.brokerId());
      quorum.give(new QuorumInput.VoterChangeRequested(token, change));
    } else {
      control(new ControllerInput.Requested(token, sim.rules.controllerRequest(quorum, request)));
    }
  }

  private void control(ControllerInput input) {
    for (ControllerEffect effect : core.on(input, node.clock())) {
      if (effect instanceof ControllerEffect.Reply reply) {
        quorum.answer(reply.token(), reply.response());
      } else if (effect instanceof ControllerEffect.AskLogEnd ask) {
        askLogEnd(ask);
      } else if (effect instanceof ControllerEffect.Append append && led != null) {
        quorum.give(
            new QuorumInput.AppendRequested(
                led.epoch(), sim.metadata.batchOf(append.records(), sim.now / MS)));
      }
    }
  }

  private void askLogEnd(ControllerEffect.AskLogEnd ask) {
    int to = ask.broker().id();
    sim.network.send(
        node.id,
        to,
        ask,
        () -> {
          BrokerShell broker = sim.node(to).broker();
          ReplicaShell replica = broker == null ? null : broker.replica(ask.partition());
          LogState log = replica == null ? null : replica.core().log();
          if (log == null) {
            return;
          }
          ControllerInput report =
              new ControllerInput.LogEndReported(
                  ask.partition(), to, ask.broker().epoch(), log.lastEpoch(), log.endOffset());
          sim.network.send(
              to,
              node.id,
              report,
              () -> {
                if (quorum.isAlive()) {
                  control(report);
                }
              });
        });
  }
}
