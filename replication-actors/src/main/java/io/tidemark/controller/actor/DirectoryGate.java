package io.tidemark.controller.actor;

import akka.actor.typed.ActorRef;
import io.tidemark.log.LogState;
import io.tidemark.log.Voter;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.QuorumMessage;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.wire.ReplicaMessage;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries out the verdicts of the {@link DirectoryCheck}, and spreads the generation. */
final class DirectoryGate {

  private final QuorumMember me;
  private final MemberDirectory directory;
  private final QuorumTransport transport;
  private final DirectoryCheck check;

  DirectoryGate(
      QuorumMember me,
      MemberDirectory directory,
      Supplier<LogState> log,
      Supplier<MetadataImage> image,
      QuorumTransport transport) {
    this.me = me;
    this.directory = directory;
    this.transport = transport;
    this.check = new DirectoryCheck(me.directoryId(), directory::generation, log, image);
  }

  DirectoryCheck check() {
    return check;
  }

  /**
   * @param sender another member; null when it expects no answer
   * @return whether this member must stop
   */
  boolean reject(DirectoryCheck.Verdict verdict, ActorRef<?> sender) {
    if (verdict instanceof DirectoryCheck.Renew renew) {
      directory.renew(renew.generation(), renew.reason());
      return true;
    }
    if (verdict instanceof DirectoryCheck.Adopt adopt) {
      directory.adopt(adopt.generation());
    } else if (verdict instanceof DirectoryCheck.Refuse refusal && sender != null) {
      sender.unsafeUpcast().tell(new ReplicaMessage.Outdated(refusal.expected()));
    }
    return false;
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
    transport.greet(
        address,
        new QuorumMessage.HelloRequest(me.self(), me.directoryId(), me.address(), false, invites));
  }
}
