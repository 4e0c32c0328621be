package io.tidemark.simulation.spin;

import io.tidemark.internal.quorum.LoneMember;
import io.tidemark.internal.quorum.model.QuorumInput.EndEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.VoteRequestReceived;
import io.tidemark.internal.quorum.model.VoterChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Performs the actions of {@code quorum.pml} on real members of the quorum. This class plays the
 * network, which carries the messages that the real cores have sent.
 */
final class QuorumReplay implements TraceReplay.Cores {
  private final List<ReplayedQuorumMember> members;

  /** The model's slots for late messages, which it fills in turn. */
  private final List<Optional<ReplayedMessage>> lateMessages;

  private int nextLateSlot;

  /** The messages of the current action, which the trace shows before the members' states. */
  private final List<ReplayedMessage> shownMessages = new ArrayList<>();

  QuorumReplay(QuorumBounds bounds) {
    members =
        IntStream.range(0, bounds.members())
            .mapToObj(id -> new ReplayedQuorumMember(id, bounds.members()))
            .toList();
    lateMessages = new ArrayList<>(Collections.nCopies(bounds.lateMessages(), Optional.empty()));
  }

  @Override
  public void perform(String action, int process, int peer) {
    shownMessages.clear();
    switch (action) {
      case "LATE_EXCHANGE" -> deliver(lateMessage(process)).ifPresent(this::deliver);
      case "LATE_REQUEST", "LATE_RESPONSE" -> deliver(lateMessage(process));
      default -> perform(action, members.get(process), peer);
    }
  }

  private void perform(String action, ReplayedQuorumMember member, int peer) {
    switch (action) {
      case "TIME_OUT", "RESIGN", "LEAVE_EPOCH" -> member.expireTimeout();
      case "CAMPAIGN" -> member.expireTimeout().forEach(this::grantIfPreVote);
      case "APPEND" -> member.append();
      case "RESTART" -> member.restart();
      case "LOSE_APPEND" -> member.loseLastAppend();
      case "LOSE_DISK" -> member.loseDisk();
      case "EXCHANGE" -> deliver(requestOf(member, peer)).ifPresent(this::deliver);
      case "LOSE_RESPONSE" -> deliver(requestOf(member, peer));
      case "DELAY_RESPONSE" -> delay(deliver(requestOf(member, peer)));
      case "DELAY_REQUEST" -> delay(Optional.of(requestOf(member, peer)));
      case "HELLO" -> sayHello(member, peer);
      case "REMOVE_SELF", "REMOVE_VOTER" -> member.changeVoters(new VoterChange.Remove(peer));
      case "ADD_VOTER" -> member.changeVoters(new VoterChange.Add(members.get(peer).identity()));
      default -> throw new IllegalArgumentException("unknown action " + action);
    }
  }

  private ReplayedMessage requestOf(ReplayedQuorumMember member, int peer) {
    return show(member.requestTo(peer));
  }

  private ReplayedMessage lateMessage(int slot) {
    return show(lateMessages.get(slot).orElseThrow());
  }

  private ReplayedMessage show(ReplayedMessage message) {
    shownMessages.add(message);
    return message;
  }

  /** Delivers a message, and returns the response to it. */
  private Optional<ReplayedMessage> deliver(ReplayedMessage message) {
    return members.get(message.receiver()).receive(message).stream()
        .filter(sent -> sent.isResponse() && !sent.isRetriableError())
        .findFirst()
        .map(this::show);
  }

  private void delay(Optional<ReplayedMessage> message) {
    lateMessages.set(nextLateSlot, message);
    nextLateSlot = (nextLateSlot + 1) % lateMessages.size();
  }

  /** Grants a pre-vote in the name of its receiver, who is not asked. */
  private void grantIfPreVote(ReplayedMessage message) {
    if (message.input() instanceof VoteRequestReceived received && received.request().preVote()) {
      var grant = LoneMember.preVoteGrantedBy(message.receiver(), received.request().epoch());
      deliver(new ReplayedMessage(message.receiver(), message.sender(), grant));
    }
  }

  /** Exchanges a Hello, and delivers the member's demand to end an outdated epoch, if any. */
  private void sayHello(ReplayedQuorumMember member, int peer) {
    ReplayedMessage hello =
        member.expireTimeout().stream()
            .filter(message -> message.isHelloRequest() && message.receiver() == peer)
            .findFirst()
            .orElseThrow();
    member.receive(deliver(hello).orElseThrow()).stream()
        .filter(message -> message.input() instanceof EndEpochReceived)
        .map(this::show)
        .forEach(this::deliver);
  }

  @Override
  public String describe() {
    return shownMessages.stream().map(ReplayedMessage::describe).collect(Collectors.joining())
        + members.stream().map(member -> "| " + member.describe()).collect(Collectors.joining(" "));
  }
}
