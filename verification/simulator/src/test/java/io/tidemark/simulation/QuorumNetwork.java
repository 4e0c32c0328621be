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
record QuorumNetwork(SimulatedQuorumMember member, SimulatedNode node, Simulation sim)
    implements ControllerPort.Network {
  @Override
  public void sendReplicaRequest(String address, ReplicaEffect.Send send) {
    this.<ReplicaResponse>request(
        address,
        send.request(),
        (filter, from) -> filter.handleReplicaRequest(send.request(), from),
        it -> new QuorumInput.ResponseReceived(send.requestId(), it));
  }

  @Override
  public void sendVoteRequest(
      String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected) {
    request(
        address,
        request,
        (filter, from) -> filter.handleVoteRequest(request, expected, from),
        QuorumInput.VoteResponseReceived::new);
  }

  @Override
  public void sendHello(String address, QuorumMessage.HelloRequest hello) {
    request(
        address,
        hello,
        (filter, from) -> filter.handleHello(hello, from),
        QuorumInput.HelloResponseReceived::new);
  }

  @Override
  public void sendBeginQuorumEpoch(String address, QuorumMessage.BeginQuorumEpoch message) {
    tell(
        address,
        message,
        (to, from) ->
            to.messageFilter().handleMessage(from, new QuorumInput.BeginEpochReceived(message)));
  }

  @Override
  public void sendEndQuorumEpoch(String address, QuorumMessage.EndQuorumEpoch message) {
    tell(
        address,
        message,
        (to, from) ->
            to.messageFilter().handleMessage(from, new QuorumInput.EndEpochReceived(message)));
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
                  && broker.core().offlineReasonOf(request.partition()) == null;
          if (to.node.sim == sim && isRunning) {
            replica.core().logEnd().ifPresent(it -> reportLogEnd(it, /* isForElection= */ true));
            replica
                .core()
                .leaderLogEnd()
                .ifPresent(it -> reportLogEnd(it, /* isForElection= */ false));
          }
        });
  }

  private void reportLogEnd(ReplicaLogEnd logEnd, boolean isForElection) {
    sim.network.send(
        logEnd.brokerId(),
        node.id,
        logEnd,
        () -> {
          if (member.isAlive()) {
            if (isForElection) {
              sim.faults.lostWrites.logEndReceived(node, logEnd);
            }
            member.replica.handleControllerInput(new ControllerInput.LogEndReported(logEnd));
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
          if (!node.hasVoteOf(directory) && !(member.isAlive() && node.isOldCopy)) {
            sim.faults.voters().lostVoterSeen();
          }
          QuorumMessageFilter own = member.messageFilter();
          arrival.accept(
              to.messageFilter(),
              new Sender<>(
                  from,
                  it -> reply(to, it, by -> own.handleResponse(by, input.apply(it))),
                  it -> reply(to, it, by -> own.handleOutdated(by, it)),
                  it -> reply(to, it, by -> own.handleRejection(by, it))));
        });
  }

  private void tell(
      String address, Object message, BiConsumer<SimulatedQuorumMember, NodeIdentity> arrival) {
    send(member, sim.second.nodeAt(address, node), message, arrival);
  }

  private void reply(SimulatedQuorumMember from, Object response, Consumer<NodeIdentity> then) {
    sim.coverageRecorder.countResponse(response);
    send(
        from,
        node,
        response,
        (to, by) -> {
          if (member.isAlive()) {
            then.accept(by);
          }
        });
  }

  private void send(
      SimulatedQuorumMember from,
      SimulatedNode to,
      Object message,
      BiConsumer<SimulatedQuorumMember, NodeIdentity> arrival) {
    NodeIdentity sender = from.messageFilter().self();
    SecondCluster.send(
        from.node,
        to,
        message,
        () -> {
          if (to.isUp()) {
            to.hasHeardOfRecovery |=
                to.sim == from.node.sim
                    && to.quorum().messageFilter().isOpen()
                    && sender.generation() > to.generation;
            arrival.accept(to.quorum(), sender);
          }
        });
  }
}
