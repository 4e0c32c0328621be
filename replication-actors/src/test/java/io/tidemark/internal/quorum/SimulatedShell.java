package io.tidemark.internal.quorum;

import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongFunction;

/** Does what a member's core wants done, as the actor around it will. */
final class SimulatedShell {
  /** What a token stands for: how the answer gets back. */
  private record PendingRequest(int by, int incarnation, long requestId) {}

  private final QuorumSimulation simulation;
  private final Map<Long, PendingRequest> pendingRequests = new HashMap<>();
  private long nextToken;

  SimulatedShell(QuorumSimulation simulation) {
    this.simulation = simulation;
  }

  void run(Node node, QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      run(node, replicate.effect());
    } else if (effect instanceof QuorumEffect.SendVoteRequest vote) {
      sendRequest(
          node, vote.to(), -1, token -> new QuorumInput.VoteRequestReceived(token, vote.request()));
    } else if (effect instanceof QuorumEffect.RespondToVote respond) {
      PendingRequest by = pendingRequests.get(respond.token());
      QuorumInput input = new QuorumInput.VoteResponseReceived(respond.response());
      simulation.send(
          node.id, by.by(), (to, incarnation) -> simulation.deliver(to, incarnation, input));
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
      node.apply(moved.highWatermark());
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      node.load(loaded.snapshot());
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      int incarnation = node.incarnation;
      QuorumInput made = new QuorumInput.SnapshotCreated(node.applied.size(), node.content());
      simulation.afterSnapshot(() -> simulation.deliver(node, incarnation, made));
    } else if (effect instanceof QuorumEffect.SendBeginEpoch begin) {
      QuorumInput input = new QuorumInput.BeginEpochReceived(begin.message());
      tell(node, begin.to(), input);
    } else if (effect instanceof QuorumEffect.SendEndEpoch end) {
      QuorumInput input = new QuorumInput.EndEpochReceived(end.message());
      tell(node, end.to(), input);
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      int to = Integer.parseInt(hello.address().substring(4, hello.address().indexOf(':')));
      if (simulation.node(to).member.address().equals(hello.address())) {
        sendRequestToKnownAddress(
            node, to, -1, token -> new QuorumInput.HelloRequestReceived(token, hello.request()));
      }
    } else if (effect instanceof QuorumEffect.RespondToHello respond) {
      respond(
          node, respond.token(), by -> new QuorumInput.HelloResponseReceived(respond.response()));
    }
  }

  private void run(Node node, ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      node.disk.write(persist.event());
      int incarnation = node.incarnation;
      simulation.afterFlush(
          () -> {
            if (node.isUp() && node.incarnation == incarnation) {
              node.disk.flush();
              simulation.deliver(
                  node, incarnation, new QuorumInput.LogPersisted(node.disk.state()));
            }
          });
    } else if (effect instanceof ReplicaEffect.Send send) {
      sendRequest(
          node,
          send.to(),
          send.requestId(),
          token -> new QuorumInput.RequestReceived(token, send.request()));
    } else if (effect instanceof ReplicaEffect.Respond respond) {
      respond(
          node, respond.token(), id -> new QuorumInput.ResponseReceived(id, respond.response()));
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      ByteBuffer records = node.disk.read(read.fromOffset(), read.limitOffset(), read.maxBytes());
      respond(
          node,
          read.token(),
          id -> new QuorumInput.ResponseReceived(id, read.responseWith(records)));
    }
  }

  /** A member that has moved is reached only by those that know its new address. */
  private boolean knowsAddress(Node by, int to) {
    return simulation.node(to).member.address().equals(by.core.addressOf(to));
  }

  private void tell(Node by, int to, QuorumInput message) {
    if (knowsAddress(by, to)) {
      simulation.send(
          by.id,
          to,
          (node, incarnation) -> {
            if (by.hasMoved && message instanceof QuorumInput.BeginEpochReceived) {
              // In production, QuorumMessageFilter takes the new address from the sender's
              // identity.
              simulation.deliver(
                  node,
                  incarnation,
                  new QuorumInput.AddressChanged(
                      by.id, by.member.directoryId(), by.member.address()));
            }
            simulation.deliver(node, incarnation, message);
          });
    }
  }

  private void sendRequest(Node by, int to, long requestId, LongFunction<QuorumInput> request) {
    if (knowsAddress(by, to)) {
      sendRequestToKnownAddress(by, to, requestId, request);
    }
  }

  private void sendRequestToKnownAddress(
      Node by, int to, long requestId, LongFunction<QuorumInput> request) {
    long token = nextToken++;
    pendingRequests.put(token, new PendingRequest(by.id, by.incarnation, requestId));
    QuorumInput input = request.apply(token);
    simulation.send(by.id, to, (node, incarnation) -> simulation.deliver(node, incarnation, input));
  }

  private void respond(Node from, long token, LongFunction<QuorumInput> response) {
    PendingRequest by = pendingRequests.get(token);
    QuorumInput input = response.apply(by.requestId());
    simulation.send(
        from.id, by.by(), (node, incarnation) -> simulation.deliver(node, by.incarnation(), input));
  }
}
