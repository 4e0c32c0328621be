package io.tidemark.controller;

import io.tidemark.log.Voter;
import io.tidemark.protocol.QuorumMessage.Expectation;
import io.tidemark.protocol.QuorumMessage.HelloRequest;
import io.tidemark.protocol.QuorumMessage.HelloResponse;
import io.tidemark.protocol.QuorumMessage.VoteRequest;
import io.tidemark.protocol.QuorumMessage.VoteResponse;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.quorum.ClusterCheck;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.quorum.QuorumMember;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Stands between the quorum and the other members. It keeps out the messages of other clusters and
 * of outdated directories, and spreads the generation.
 */
public final class MemberGate {

  /** Another member that waits. At most one of the two is called. */
  public record Sender<A>(Consumer<A> answer, Consumer<Expectation> outdated) {}

  private final ControllerParts parts;
  private final QuorumMember me;
  private final DirectoryCheck check;
  private final ClusterCheck cluster;
  private final Consumer<QuorumInput> quorum;

  MemberGate(ControllerParts parts, Consumer<QuorumInput> quorum) {
    this.parts = parts;
    this.me = parts.member();
    this.check = parts.check();
    this.cluster = new ClusterCheck(parts.directory()::clusterId);
    this.quorum = quorum;
  }

  public void asked(
      UUID clusterId, long generation, ReplicaRequest<?> request, Sender<ReplicaResponse> sender) {
    if (!cluster.isForeign(clusterId)) {
      pass(check.asked(generation, request), sender, it -> new QuorumInput.Asked(it, request));
    }
  }

  public void askedToVote(VoteRequest request, Expectation expected, Sender<VoteResponse> sender) {
    pass(check.expected(expected), sender, it -> new QuorumInput.VoteArrived(it, request));
  }

  public void greeted(HelloRequest hello, long generation, Sender<HelloResponse> sender) {
    pass(check.greeted(generation), sender, it -> new QuorumInput.HelloArrived(it, hello));
  }

  public void helloAnswered(HelloResponse from, UUID clusterId) {
    switch (cluster.check(from, clusterId)) {
      case ACCEPT -> quorum.accept(new QuorumInput.HelloAnswered(from));
      case FOREIGN_LEADER -> parts.port().controllerMoved(from.id(), from.address());
      case IGNORE -> {}
    }
  }

  /** Another member has refused a request. */
  public void outdated(Expectation expected) {
    updateDirectory(check.expected(expected));
  }

  private void pass(
      DirectoryCheck.Verdict verdict, Sender<?> sender, LongFunction<QuorumInput> input) {
    if (verdict instanceof DirectoryCheck.Refuse refusal) {
      sender.outdated().accept(refusal.expected());
    } else if (verdict instanceof DirectoryCheck.Accept && !parts.quorum().dropsInputs()) {
      quorum.accept(input.apply(parts.pending().remember(sender.answer())));
    } else {
      updateDirectory(verdict);
    }
  }

  private void updateDirectory(DirectoryCheck.Verdict verdict) {
    if (verdict instanceof DirectoryCheck.Adopt adopt) {
      parts.directory().adopt(adopt.generation());
    } else if (verdict instanceof DirectoryCheck.Renew renew) {
      parts.directory().renew(renew.generation(), renew.reason());
      parts.port().stop("its directory " + renew.reason());
    }
  }

  void send(QuorumEffect.Message effect) {
    ControllerPort.Network network = parts.network();
    if (effect instanceof QuorumEffect.SendVote vote) {
      check
          .expectationOf(vote.request().voterDirectory())
          .ifPresent(it -> to(vote.to(), address -> network.askVote(address, vote.request(), it)));
    } else if (effect instanceof QuorumEffect.SendBegin begin) {
      to(begin.to(), address -> network.begin(address, begin.message()));
    } else if (effect instanceof QuorumEffect.SendEnd end) {
      to(end.to(), address -> network.end(address, end.message()));
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      network.greet(hello.address(), hello.request());
    } else {
      throw new IllegalArgumentException("unknown message " + effect);
    }
  }

  /** A message to a member whose address is unknown is lost. */
  void to(int member, Consumer<String> send) {
    Optional.ofNullable(parts.quorum().addressOf(member)).ifPresent(send);
  }

  /** At the start, so that this member learns of a newer generation before its first election. */
  void greet(List<Voter> voters) {
    Stream.concat(me.voterAddresses().stream(), voters.stream().map(Voter::address))
        .filter(address -> !voters.isEmpty() && !address.equals(me.address()))
        .distinct()
        .forEach(address -> greet(address, false));
  }

  void greetAbsent(long now) {
    check.toGreet(now, me.voterAddresses()).forEach(address -> greet(address, true));
  }

  private void greet(String address, boolean invites) {
    var hello = new HelloRequest(me.self(), me.directoryId(), me.address(), false, invites);
    parts.network().greet(address, hello);
  }
}
