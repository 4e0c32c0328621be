package io.tidemark.simulation;

import io.tidemark.controller.ControllerEffect;
import io.tidemark.controller.ControllerPort;
import io.tidemark.controller.MemberGate.Sender;
import io.tidemark.protocol.QuorumMessage;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.replication.ReplicaEffect;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** The messages of a quorum member on the simulated network. */
record QuorumNetwork(QuorumShell shell, Node node, Simulation sim)
    implements ControllerPort.Network {
  @Override
  public void ask(String address, ReplicaEffect.Send send) {
    UUID cluster = shell.clusterId();
    long generation = node.generation;
    Consumer<ReplicaResponse> then =
        it -> shell.give(new QuorumInput.Answered(send.requestId(), it));
    request(
        address,
        send.request(),
        to -> to.gate().asked(cluster, generation, send.request(), sender(to, then)));
  }

  @Override
  public void askVote(
      String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected) {
    Consumer<QuorumMessage.VoteResponse> then = it -> shell.give(new QuorumInput.VoteAnswered(it));
    request(address, request, to -> to.gate().askedToVote(request, expected, sender(to, then)));
  }

  @Override
  public void greet(String address, QuorumMessage.HelloRequest hello) {
    long generation = node.generation;
    request(
        address,
        hello,
        to -> {
          Sender<QuorumMessage.HelloResponse> from =
              sender(to, it -> shell.gate().helloAnswered(it, to.clusterId()));
          to.gate().greeted(hello, generation, from);
        });
  }

  @Override
  public void begin(String address, QuorumMessage.BeginQuorumEpoch message) {
    tell(address, message, to -> to.give(new QuorumInput.BeginArrived(message)));
  }

  @Override
  public void end(String address, QuorumMessage.EndQuorumEpoch message) {
    tell(address, message, to -> to.give(new QuorumInput.EndArrived(message)));
  }

  @Override
  public void askLogEnd(ControllerEffect.AskLogEnd ask) {
    tell(
        ask.broker().address(),
        ask,
        to -> {
          ReplicaShell replica = to.node.broker().replica(ask.partition());
          if (to.node.broker().core().failureOf(ask.partition()) != null) {
            sim.network.send(
                to.node.id, node.id, "offline", () -> shell.replica.control(ask.answer(-1, -1)));
          } else if (replica != null && replica.core().log() != null) {
            var report = ask.answer(replica.core().lastEpoch(), replica.core().log().endOffset());
            sim.network.send(to.node.id, node.id, report, () -> shell.replica.control(report));
          }
        });
  }

  private void request(String address, Object request, Consumer<QuorumShell> arrival) {
    UUID directory = node.directory();
    long generation = node.generation;
    if (sim.faults.operations.keepsApart(node, sim.node(ClusterTopology.idOf(address)))) {
      return;
    }
    tell(
        address,
        request,
        to -> {
          if (!node.hasVoteOf(directory) && !(shell.isAlive() && node.isOldCopy)) {
            sim.faults.voters().lostVoterSeen();
          }
          to.node.hasHeardOfRecovery |= generation > to.node.generation;
          arrival.accept(to);
        });
  }

  private void tell(String address, Object message, Consumer<QuorumShell> arrival) {
    Node to = sim.node(ClusterTopology.idOf(address));
    sim.network.send(
        node.id, to.id, message, () -> Optional.ofNullable(to.quorum()).ifPresent(arrival));
  }

  private <A> Sender<A> sender(QuorumShell asked, Consumer<A> then) {
    return new Sender<>(
        it -> reply(asked.node, it, then), it -> reply(asked.node, it, shell.gate()::outdated));
  }

  private <A> void reply(Node from, A answer, Consumer<A> then) {
    long generation = from.generation;
    sim.covering.answer(answer);
    sim.network.send(
        from.id,
        node.id,
        answer,
        () -> {
          if (shell.isAlive()) {
            node.hasHeardOfRecovery |= generation > node.generation;
            then.accept(answer);
          }
        });
  }
}
