package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Decides what a member of the controller quorum does when the timeout of its current role expires.
 * A voter without a leader asks the other voters whether they would elect it (a pre-vote). A leader
 * that no longer hears from a majority resigns. A member that cannot be elected, such as a node
 * that is not a voter, sends Hello requests, which ask the other members for the current voters and
 * leader.
 */
final class QuorumTimeoutHandler {
  private final QuorumMember me;
  private final QuorumSettings settings;
  private final RoleTransitions roles;
  private final ElectionStallReporter stallReporter;
  private boolean retiring;

  /** Number of members that have not answered the last Hello. */
  private int awaitedHellos;

  /**
   * The address of the last node that invited this member to its cluster, or null. It receives
   * Hello requests in addition to the voters.
   */
  private String inviter;

  QuorumTimeoutHandler(QuorumMember me, QuorumSettings settings, RoleTransitions roles) {
    this.me = me;
    this.settings = settings;
    this.roles = roles;
    this.stallReporter = new ElectionStallReporter(me);
  }

  /** This member is about to stop: it hands over the leadership and does not stand again. */
  void retire(QuorumStep step) {
    retiring = true;
    if (roles.leading != null) {
      roles.resign(ResignationCause.SHUTDOWN, step);
    }
  }

  /**
   * Schedules forming the quorum on an operator's command, after a delay in which the other voters
   * can report an existing quorum.
   */
  void createQuorum(QuorumStep step) {
    if (roles.bootstrap != null && me.bootstrap() == Bootstrap.MANUAL && me.isAmongFirstVoters()) {
      roles.bootstrap.formAloneAt(step.now() + 2 * settings.helloIntervalNanos());
    }
  }

  void timePassed(QuorumStep step) {
    if (roles.leaderId() != RoleTransitions.NO_NODE) {
      stallReporter.ends();
    }
    switch (roles.state) {
      case LEADER -> leaderTime(step);
      case FOLLOWER -> followerTime(step);
      case RECOVERING, FAILED, STOPPED -> {}
      default -> {
        if (step.now() >= roles.deadline) {
          deadlineExpired(step);
        }
      }
    }
  }

  private void deadlineExpired(QuorumStep step) {
    switch (roles.state) {
      case FORMING -> {
        stallReporter.bootstrapStalled(roles.bootstrap, step);
        sendHello(true, step);
        roles.deadline = step.now() + settings.helloIntervalNanos();
        roles.form(roles.bootstrap.ifAloneAndDue(step.now()), step);
      }
      case UNATTACHED -> {
        if (mayBecomeCandidate()) {
          roles.prospective(step);
        } else {
          if (!retiring) {
            stallReporter.leaderSearchStalled(roles.voters, step);
          }
          sendHello(false, step);
          roles.deadline = step.now() + settings.helloIntervalNanos();
        }
      }
      case RESIGNED -> roles.afterResigning(step);
      default -> {
        // The election has timed out. Ask for the leader before standing again, because a new voter
        // may be leading whose address only other members know.
        sendHello(false, step);
        if (mayBecomeCandidate()) {
          stallReporter.electionStalled(roles.ballot, step);
          roles.prospective(step);
        } else {
          roles.withdrawFromElection(step);
        }
      }
    }
  }

  private void leaderTime(QuorumStep step) {
    roles.leading.timePassed(step);
    if (roles.leading.hasLostMajority(step.now())) {
      roles.resignWithoutMajority(step);
    }
  }

  /**
   * Starts a pre-vote when the fetch timeout expires. A member that cannot be elected asks for the
   * new leader instead, and keeps trying the known leader too.
   */
  private void followerTime(QuorumStep step) {
    boolean fetchTimedOut = roles.following.isFetchTimedOut(step.now());
    if (fetchTimedOut && mayBecomeCandidate()) {
      roles.reasons.leaderLost(roles.following.silence(step.now()));
      roles.prospective(step);
      return;
    }
    if (fetchTimedOut) {
      sendHello(false, step);
      roles.following.resetFetchTimeout(step.now() + settings.helloIntervalNanos());
    }
    roles.following.timePassed(step);
  }

  private boolean mayBecomeCandidate() {
    return roles.mayBeElected() && !retiring;
  }

  /**
   * An existing cluster lists this node as its voter. The directory is therefore empty because it
   * was lost, and the node must not form a second cluster.
   */
  void claimedBy(String address) {
    if (roles.bootstrap != null) {
      roles.bootstrap.neverFormAlone();
      invitedBy(address);
    }
  }

  void invitedBy(String address) {
    inviter = address;
  }

  /**
   * Sends a Hello to all known voters, including those that answered before, because they may know
   * a leader by now.
   */
  void sendHello(boolean blank, QuorumStep step) {
    HelloRequest hello = roles.hello(blank);
    Set<String> addresses = new LinkedHashSet<>(me.voterAddresses());
    roles.voters.list().stream().map(Voter::address).forEach(addresses::add);
    if (inviter != null) {
      addresses.add(inviter);
    }
    addresses.remove(me.address());
    awaitedHellos = addresses.size();
    addresses.forEach(address -> step.add(new QuorumEffect.SendHello(address, hello)));
  }

  /** Returns whether an answer to a Hello was still expected. */
  boolean helloAnswered() {
    boolean awaited = awaitedHellos > 0;
    awaitedHellos -= awaited ? 1 : 0;
    return awaited;
  }

  long nextDeadline(long now) {
    if (roles.leading != null) {
      return roles.leading.nextDeadline(now);
    }
    return roles.following != null ? roles.following.nextDeadline() : roles.deadline;
  }
}
