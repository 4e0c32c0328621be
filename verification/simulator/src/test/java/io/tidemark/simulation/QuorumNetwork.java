package io.tidemark.simulation;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.member.ControllerPort;
import io.tidemark.internal.controller.member.QuorumMessageFilter;
import io.tidemark.internal.controller.member.QuorumMessageFilter.Sender;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.QuorumMessage;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Carries the votes, fetches and other messages of one controller quorum member over the simulated
 * network, in place of Akka remoting. As on a real node, quorum messages pass the receiver's {@link
 * QuorumMessageFilter} with the sender's identity, so the simulation also tests the rejection of
 * other clusters' nodes.
 */
record QuorumNetwork(SimulatedQuorumMember shell, SimulatedNode node, Simulation sim)
    implements ControllerPort.Network {
  @Override
  public void ask(String address, ReplicaEffect.Send send) {
    this.<ReplicaResponse>request(
        address,
        send.request(),
        (gate, from) -> gate.asked(send.request(), from),
        it -> new QuorumInput.Answered(send.requestId(), it));
  }

  @Override
  public void askVote(
      String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected) {
    request(
        address,
        request,
        (gate, from) -> gate.askedToVote(request, expected, from),
        QuorumInput.VoteAnswered::new);
  }

  @Override
  public void greet(String address, QuorumMessage.HelloRequest hello) {
    request(
        address, hello, (gate, from) -> gate.greeted(hello, from), QuorumInput.HelloAnswered::new);
  }

  @Override
  public void begin(String address, QuorumMessage.BeginQuorumEpoch message) {
    tell(
        address,
        message,
        (to, from) -> to.gate().told(from, new QuorumInput.BeginArrived(message)));
  }

  @Override
  public void end(String address, QuorumMessage.EndQuorumEpoch message) {
    tell(address, message, (to, from) -> to.gate().told(from, new QuorumInput.EndArrived(message)));
  }

  @Override
  public void requestLogEnd(ControllerEffect.RequestLogEnd request) {
    sim.faults.lostWrites.logEndRequested(node, request.partition(), request.broker().id());
    tell(
        request.broker().address(),
        request,
        (to, from) -> {
          SimulatedBroker broker = to.node.broker();
          SimulatedReplica replica = broker.replica(request.partition());
          boolean isRunning =
              replica != null
                  && !replica.isStopped()
                  && broker.core().failureOf(request.partition()) == null;
          if (to.node.sim == sim && isRunning) {
            replica.core().logEnd().ifPresent(this::reportLogEnd);
          }
        });
  }

  private void reportLogEnd(ReplicaLogEnd logEnd) {
    sim.network.send(
        logEnd.brokerId(),
        node.id,
        logEnd,
        () -> {
          if (shell.isAlive()) {
            sim.faults.lostWrites.logEndReceived(node, logEnd);
            shell.replica.control(new ControllerInput.LogEndReported(logEnd));
          }
        });
  }

  private <A> void request(
      String address,
      Object request,
      BiConsumer<QuorumMessageFilter, Sender<A>> arrival,
      Function<A, QuorumInput> input) {
    UUID directory = node.directory();
    if (sim.faults.operations.keepsApart(node, sim.node(ClusterTopology.idOf(address)))) {
      return;
    }
    tell(
        address,
        request,
        (to, from) -> {
          if (!node.hasVoteOf(directory) && !(shell.isAlive() && node.isOldCopy)) {
            sim.faults.voters().lostVoterSeen();
          }
          QuorumMessageFilter own = shell.gate();
          arrival.accept(
              to.gate(),
              new Sender<>(
                  from,
                  it -> reply(to, it, by -> own.answered(by, input.apply(it))),
                  it -> reply(to, it, by -> own.outdated(by, it)),
                  it -> reply(to, it, by -> own.rejected(by, it))));
        });
  }

  private void tell(
      String address, Object message, BiConsumer<SimulatedQuorumMember, NodeIdentity> arrival) {
    send(shell, sim.second.nodeAt(address, node), message, arrival);
  }

  private void reply(SimulatedQuorumMember from, Object answer, Consumer<NodeIdentity> then) {
    sim.covering.answer(answer);
    send(
        from,
        node,
        answer,
        (to, by) -> {
          if (shell.isAlive()) {
            then.accept(by);
          }
        });
  }

  private void send(
      SimulatedQuorumMember from,
      SimulatedNode to,
      Object message,
      BiConsumer<SimulatedQuorumMember, NodeIdentity> arrival) {
    NodeIdentity sender = from.gate().self();
    SecondCluster.send(
        from.node,
        to,
        message,
        () -> {
          if (to.isUp()) {
            to.hasHeardOfRecovery |=
                to.sim == from.node.sim
                    && to.quorum().gate().isOpen()
                    && sender.generation() > to.generation;
            arrival.accept(to.quorum(), sender);
          }
        });
  }
}
