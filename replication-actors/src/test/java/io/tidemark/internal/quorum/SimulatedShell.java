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
  private record Asked(int by, int incarnation, long requestId) {}

  private final QuorumSimulation simulation;
  private final Map<Long, Asked> asked = new HashMap<>();
  private long nextToken;

  SimulatedShell(QuorumSimulation simulation) {
    this.simulation = simulation;
  }

  void run(Node node, QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      run(node, replicate.effect());
    } else if (effect instanceof QuorumEffect.SendVote vote) {
      ask(node, vote.to(), -1, token -> new QuorumInput.VoteArrived(token, vote.request()));
    } else if (effect instanceof QuorumEffect.AnswerVote answer) {
      Asked by = asked.get(answer.token());
      QuorumInput input = new QuorumInput.VoteAnswered(answer.response());
      simulation.send(
          node.id, by.by(), (to, incarnation) -> simulation.give(to, incarnation, input));
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
      node.apply(moved.highWatermark());
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      node.load(loaded.snapshot());
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      int incarnation = node.incarnation;
      QuorumInput made = new QuorumInput.SnapshotMade(node.applied.size(), node.content());
      simulation.afterSnapshot(() -> simulation.give(node, incarnation, made));
    } else if (effect instanceof QuorumEffect.SendBegin begin) {
      QuorumInput input = new QuorumInput.BeginArrived(begin.message());
      tell(node, begin.to(), input);
    } else if (effect instanceof QuorumEffect.SendEnd end) {
      QuorumInput input = new QuorumInput.EndArrived(end.message());
      tell(node, end.to(), input);
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      int to = Integer.parseInt(hello.address().substring(4, hello.address().indexOf(':')));
      if (simulation.node(to).member.address().equals(hello.address())) {
        askAt(node, to, -1, token -> new QuorumInput.HelloArrived(token, hello.request()));
      }
    } else if (effect instanceof QuorumEffect.AnswerHello answer) {
      answer(node, answer.token(), by -> new QuorumInput.HelloAnswered(answer.response()));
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
              simulation.give(node, incarnation, new QuorumInput.LogPersisted(node.disk.state()));
            }
          });
    } else if (effect instanceof ReplicaEffect.Send send) {
      ask(node, send.to(), send.requestId(), token -> new QuorumInput.Asked(token, send.request()));
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      answer(node, answer.token(), id -> new QuorumInput.Answered(id, answer.response()));
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read) {
      ByteBuffer records = node.disk.read(read.from(), read.limit(), read.maxBytes());
      answer(node, read.token(), id -> new QuorumInput.Answered(id, read.answerWith(records)));
    }
  }

  /** A member that has moved is reached only by those that know its new address. */
  private boolean knowsAddress(Node by, int to) {
    return simulation.node(to).member.address().equals(by.core.addressOf(to));
  }

  private void tell(Node by, int to, QuorumInput message) {
    if (knowsAddress(by, to)) {
      simulation.send(
          by.id, to, (node, incarnation) -> {
  if (by.hasMoved && message instanceof QuorumInput.BeginArrived) {
    // In production, QuorumMessageFilter takes the new address from the sender's identity.
    simulation.give(node, incarnation, new QuorumInput.Moved(by.id, by.member.directoryId(), by.member.address()));
  }
  simulation.give(node, incarnation, message);
});
    }
  }

  private void ask(Node by, int to, long requestId, LongFunction<QuorumInput> request) {
    if (knowsAddress(by, to)) {
      askAt(by, to, requestId, request);
    }
  }

  private void askAt(Node by, int to, long requestId, LongFunction<QuorumInput> request) {
    long token = nextToken++;
    asked.put(token, new Asked(by.id, by.incarnation, requestId));
    QuorumInput input = request.apply(token);
    simulation.send(by.id, to, (node, incarnation) -> simulation.give(node, incarnation, input));
  }

  private void answer(Node from, long token, LongFunction<QuorumInput> response) {
    Asked by = asked.get(token);
    QuorumInput input = response.apply(by.requestId());
    simulation.send(
        from.id, by.by(), (node, incarnation) -> simulation.give(node, by.incarnation(), input));
  }
}
