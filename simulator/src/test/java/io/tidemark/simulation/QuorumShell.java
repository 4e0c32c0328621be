package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.controller.QuorumRequests;
import io.tidemark.log.LogState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.QuorumMessage.HelloRequest;
import io.tidemark.protocol.QuorumMessage.HelloResponse;
import io.tidemark.protocol.QuorumMessage.VoteResponse;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.DirectoryCheck.Verdict;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.VoterChange;
import io.tidemark.replica.PendingRequests;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.simulation.Scheduler.Kind;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;

/** A process's member of the controller quorum, and the controller while it leads. */
final class QuorumShell {
  final Node node;
  final QuorumMember member;
  private final Simulation sim;
  private final QuorumCore core;
  private final ControllerShell controller;
  private final DirectoryCheck check;
  private final Alarm alarm;
  private final PendingRequests pendingRequests = new PendingRequests();
  private MetadataImage image = MetadataImage.EMPTY;

  /** What the invariants saw of it last. */
  int seenEpoch;

  long seenHighWatermark;

  QuorumShell(Node node) {
    this.node = node;
    this.sim = node.sim;
    this.member =
        new QuorumMember(
            node.id,
            node.directory(),
            ClusterTopology.address(node.id),
            sim.shape.voterAddresses());
    this.core = sim.rules.quorum(member, sim.shape.quorum());
    this.check =
        sim.rules.directoryCheck(node.directory(), () -> node.generation, core::log, () -> image);
    this.controller = new ControllerShell(this);
    this.alarm = new Alarm(node, "quorum", () -> give(new QuorumInput.TimePassed()));
  }

  void start() {
    LogState found = sim.rules.metadata(sim.rules.recovered(node.metadata().state()));
    node.after(
        1 + sim.random.below(3 * MS),
        Kind.LOCAL,
        "recovered",
        () -> {
          // A promise whose write failed was never made.
          seenEpoch = 0;
          give(new QuorumInput.LogRecovered(found));
        });
  }

  QuorumCore core() {
    return core;
  }

  MetadataImage image() {
    return image;
  }

  boolean isActive() {
    return controller.isActive();
  }

  boolean isAlive() {
    return node.quorum() == this;
  }

  void give(QuorumInput input) {
    if (!isAlive()) {
      return;
    }
    long now = node.clock();
    List<QuorumEffect> effects = core.on(input, now, sim.random.next());
    for (QuorumEffect effect : effects) {
      sim.covering.quorum(effect);
      sim.invariants.quorumEffect(this, effect);
      perform(effect);
    }
    alarm.set(core.nextDeadline(now));
    sim.invariants.quorumStepped(this);
    sim.faults.quorumStepped(this, effects);
  }

  private void perform(QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      replicate(replicate.effect());
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
      applyMetadata(moved.highWatermark());
    } else if (effect instanceof QuorumEffect.SendVote vote) {
      check
          .expectationOf(vote.request().voterDirectory())
          .ifPresent(
              expected ->
                  ask(
                      vote.to(),
                      vote.request(),
                      (theirs, generation) -> theirs.expected(expected),
                      token -> new QuorumInput.VoteArrived(token, vote.request()),
                      answer -> new QuorumInput.VoteAnswered((VoteResponse) answer)));
    } else if (effect instanceof QuorumEffect.AnswerVote answer) {
      answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.SendBegin begin) {
      tell(begin.to(), begin.message(), new QuorumInput.BeginArrived(begin.message()));
    } else if (effect instanceof QuorumEffect.SendEnd end) {
      tell(end.to(), end.message(), new QuorumInput.EndArrived(end.message()));
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      greet(hello.address(), hello.request());
    } else if (effect instanceof QuorumEffect.AnswerHello answer) {
      answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.BecameLeader now) {
      controller.led(now);
    } else if (effect instanceof QuorumEffect.LostLeadership) {
      controller.deactivate();
    } else if (effect instanceof QuorumEffect.VotersAppended appended) {
      controller.votersAppended(appended.offset());
    } else if (effect instanceof QuorumEffect.AnswerVoterChange answer) {
      answer(answer.token(), QuorumRequests.responseOf(answer));
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      takeSnapshot();
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      applyMetadata(loaded.snapshot().endOffset());
    } else if (effect instanceof QuorumEffect.RecordsRead read) {
      applyUpTo(read.endOffset());
    } else if (effect instanceof QuorumEffect.SnapshotRead read) {
      applyUpTo(read.snapshot().endOffset());
    } else if (effect instanceof QuorumEffect.RecoverLog) {
      node.recover(node.metadata());
      sim.rules.recoverLog(this);
    } else if (effect instanceof QuorumEffect.LeaderKnown known) {
      node.broker().controllerMoved(known.leaderId());
    } else if (!(effect instanceof QuorumEffect.Fatal)) {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void replicate(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      node.persist(
          node.metadata(),
          persist.event(),
          state -> give(new QuorumInput.LogPersisted(sim.rules.metadata(state))),
          () -> give(new QuorumInput.LogFailed()));
    } else if (effect instanceof ReplicaEffect.Send send) {
      ask(
          send.to(),
          send.request(),
          (theirs, generation) -> theirs.asked(generation, send.request()),
          token -> new QuorumInput.Asked(token, send.request()),
          answer -> new QuorumInput.Answered(send.requestId(), (ReplicaResponse) answer));
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read) {
      answer(
          read.token(),
          read.head()
              .withRecords(node.metadata().read(read.from(), read.limit(), read.maxBytes())));
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      answer(answer.token(), answer.response());
    } else if (!(effect instanceof ReplicaEffect.Report)) {
      throw new IllegalArgumentException("no quorum has the effect " + effect);
    }
  }

  private void ask(
      int to,
      Object request,
      BiFunction<DirectoryCheck, Long, Verdict> judge,
      LongFunction<QuorumInput> arrival,
      Function<Object, QuorumInput> result) {
    UUID sender = node.directory();
    long generation = node.generation;
    if (sim.faults.operations.keepsApart(node, sim.node(to))) {
      return;
    }
    sim.network.send(
        node.id,
        to,
        request,
        () -> {
          QuorumShell asked = sim.node(to).quorum();
          if (!node.hasVoteOf(sender) && !(isAlive() && node.isOldCopy)) {
            sim.faults.voters().lostVoterSeen();
          }
          if (asked == null) {
            return;
          }
          long theirs = asked.node.generation;
          asked.node.hasHeardOfRecovery |= generation > theirs;
          Verdict verdict = judge.apply(asked.check, generation);
          if (verdict instanceof DirectoryCheck.Refuse refusal) {
            reply(to, theirs, refusal, () -> passes(check.expected(refusal.expected())));
          } else if (asked.passes(verdict)) {
            asked.asked(
                arrival, answer -> reply(to, theirs, answer, () -> give(result.apply(answer))));
          }
        });
  }

  private void reply(int from, long generation, Object answer, Runnable delivery) {
    sim.network.send(
        from,
        node.id,
        answer,
        () -> {
          if (isAlive()) {
            node.hasHeardOfRecovery |= generation > node.generation;
            delivery.run();
          }
        });
  }

  /** Carries out the verdict, and returns whether the quorum gets the message. */
  private boolean passes(Verdict verdict) {
    if (verdict instanceof DirectoryCheck.Adopt adopt) {
      node.generation = adopt.generation();
    } else if (verdict instanceof DirectoryCheck.Renew renew) {
      node.renew(renew.generation());
    }
    return verdict instanceof DirectoryCheck.Accept;
  }

  private void greet(String address, HelloRequest hello) {
    ask(
        ClusterTopology.idOf(address),
        hello,
        DirectoryCheck::greeted,
        token -> new QuorumInput.HelloArrived(token, hello),
        answer -> new QuorumInput.HelloAnswered((HelloResponse) answer));
  }

  void greetAbsent() {
    HelloRequest hello =
        new HelloRequest(node.id, member.directoryId(), member.address(), false, true);
    check.toGreet(node.clock(), member.voterAddresses()).forEach(address -> greet(address, hello));
  }

  void changeVoters(VoterChange change) {
    give(new QuorumInput.VoterChangeRequested(pendingRequests.remember(answer -> {}), change));
  }

  private void asked(LongFunction<QuorumInput> request, Consumer<Object> requester) {
    long token = pendingRequests.remember(requester);
    give(request.apply(token));
  }

  private void tell(int to, Object message, QuorumInput input) {
    sim.network.send(
        node.id,
        to,
        message,
        () -> {
          QuorumShell recipient = sim.node(to).quorum();
          if (recipient != null) {
            recipient.give(input);
          }
        });
  }

  long remember(Consumer<?> requester) {
    return pendingRequests.remember(requester);
  }

  void answer(long token, Object response) {
    sim.covering.answer(response);
    pendingRequests.answer(token, response);
  }

  /** None comes when it fails; one that comes late meets another log. */
  private void takeSnapshot() {
    if (!sim.faults.voters().snapshotFails()) {
      QuorumInput made =
          new QuorumInput.SnapshotMade(image.nextOffset(), sim.metadata.snapshotOf(image));
      node.after(1 + sim.random.below(20 * MS), Kind.LOCAL, "a snapshot", () -> give(made));
    }
  }

  private void applyMetadata(long highWatermark) {
    applyUpTo(highWatermark);
    controller.committed(highWatermark);
  }

  private void applyUpTo(long offset) {
    if (offset <= image.nextOffset()) {
      return;
    }
    MetadataImage newer = sim.invariants.imageAt(this, offset);
    if (sim.upgrades.mayApply(node, newer)) {
      image = newer;
      sim.rules.applied(core, image.nextOffset());
      node.broker().imageChanged(image);
    }
  }

  /** A request to the controller, whether it is one or not. */
  void asked(ControllerRequest request, Consumer<Object> requester) {
    long token = pendingRequests.remember(requester);
    controller.asked(token, request);
  }
}
