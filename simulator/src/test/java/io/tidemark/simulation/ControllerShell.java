package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.controller.ControllerActivation;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.ControllerEffect;
import io.tidemark.controller.ControllerInput;
import io.tidemark.controller.Decision;
import io.tidemark.controller.QuorumRequests;
import io.tidemark.log.LogState;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.simulation.Scheduler.Kind;
import java.util.List;
import java.util.function.Consumer;

/** The controller of a process, which decides while its member leads the quorum. */
final class ControllerShell {
  private static final long TICK = 100 * MS;

  private final QuorumShell quorum;
  private final Node node;
  private final Simulation sim;
  private final ControllerCore core;
  private final ControllerActivation activation;

  /** Null unless it is active in the profile of backups. */
  private BackupShell backups;

  private int activations;
  private long ranAt;

  ControllerShell(QuorumShell quorum) {
    this.quorum = quorum;
    this.node = quorum.node;
    this.sim = node.sim;
    this.activation = new ControllerActivation(node.id);
    this.ranAt = node.clock();
    this.core = new ControllerCore(sim.shape.controller(), node.build);
  }

  boolean isActive() {
    return activation.isActive();
  }

  void led(QuorumEffect.BecameLeader now) {
    activation.becameLeader(now);
    activate();
  }

  /** All that is committed below the high watermark is known. */
  void committed(long highWatermark) {
    activate();
    control(new ControllerInput.Committed(highWatermark));
  }

  /** It begins when all that was committed before it is known. */
  private void activate() {
    activation.activate(sim.rules.inherited(quorum.image())).ifPresent(this::activated);
  }

  private void activated(ControllerInput.Activated activated) {
    int mine = ++activations;
    sim.coverage.count("controller-activated");
    control(activated);
    if (sim.mix.has(Trait.BACKUP)) {
      backups = new BackupShell(quorum, this);
    }
    tick(mine);
  }

  private void tick(int mine) {
    node.after(
        TICK,
        Kind.TIMER,
        "controller tick",
        () -> {
          if (isActive() && activations == mine && quorum.isAlive()) {
            control(new ControllerInput.Tick());
            heal();
            tick(mine);
          }
        });
  }

  private void heal() {
    QuorumCore member = quorum.core();
    if (sim.mix.has(Trait.UPGRADES)) {
      control(new ControllerInput.CheckLevel(member.voters()));
    }
    if (sim.mix.has(Trait.OPERATIONS) && member.isLeader()) {
      quorum.greetAbsent();
      control(new ControllerInput.Heal(member.voters(), member.describe(node.clock()), List.of()));
    }
  }

  void deactivate() {
    if (activation.lostLeadership()) {
      if (backups != null) {
        backups.stop();
      }
      control(new ControllerInput.Deactivated());
    }
  }

  void decide(Decision decision, Consumer<ControllerResponse> answer) {
    control(new ControllerInput.Decide(quorum.remember(answer), decision));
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
      return;
    }
    QuorumCore member = quorum.core();
    QuorumRequests.Route route =
        QuorumRequests.route(
            request,
            new QuorumRequests.View(
                member.isLeader(), isActive(), quorum.image(), member.voters()));
    if (route instanceof QuorumRequests.ToController) {
      control(new ControllerInput.Requested(token, sim.rules.controllerRequest(quorum, request)));
    } else if (route instanceof QuorumRequests.ChangeVoters voters) {
      quorum.give(new QuorumInput.VoterChangeRequested(token, voters.change()));
    } else if (route instanceof QuorumRequests.ToBackups backup) {
      quorum.answer(token, backups.asked(backup.task()));
    } else if (route instanceof QuorumRequests.Resign resign) {
      quorum.answer(token, new ControllerResponse.Done(ErrorCode.NONE));
      quorum.give(new QuorumInput.DiskHangs(resign.brokerId()));
    } else if (route instanceof QuorumRequests.Refuse refusal) {
      quorum.answer(token, refusal.response());
    } else {
      throw new IllegalArgumentException("no simulated client sends " + request);
    }
  }

  private void control(ControllerInput input) {
    sim.rules.controllerWaited(core, ranAt, node.clock());
    ranAt = node.clock();
    for (ControllerEffect wanted : core.on(input, node.clock())) {
      ControllerEffect effect = sim.rules.controllerEffect(wanted);
      if (effect instanceof ControllerEffect.ChangeVoters voters) {
        if (sim.faults.voters().mayChangeVoters()) {
          sim.coverage.count("voter-healed");
          quorum.changeVoters(voters.change());
        }
      } else if (effect instanceof ControllerEffect.Reply reply) {
        quorum.answer(reply.token(), reply.response());
      } else if (effect instanceof ControllerEffect.AskLogEnd ask) {
        askLogEnd(ask);
      } else if (effect instanceof ControllerEffect.Append append
          && activation.epoch().isPresent()) {
        quorum.give(
            new QuorumInput.AppendRequested(
                activation.epoch().getAsInt(),
                sim.metadata.batchOf(append.records(), sim.now / MS)));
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
                  ask.partition(),
                  ask.leaderEpoch(),
                  to,
                  ask.broker().epoch(),
                  replica.core().lastEpoch(),
                  log.endOffset());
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
