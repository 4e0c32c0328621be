package io.tidemark.internal.quorum;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.quorum.leader.QuorumLeader;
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

  /** The number of members that have not responded to the last Hello request. */
  private int awaitedHellos;

  /**
   * The address of the last node that invited this member to its cluster, or null. It receives
   * Hello requests in addition to the voters.
   */
  private @Nullable String inviter;

  QuorumTimeoutHandler(QuorumMember me, QuorumSettings settings, RoleTransitions roles) {
    this.me = me;
    this.settings = settings;
    this.roles = roles;
    this.stallReporter = new ElectionStallReporter(me);
  }

  /** Resigns if this member leads, and keeps it from standing for election again, because the node is about to shut down. */
  void retire(QuorumStep step) {
    retiring = true;
    if (roles.leaderRole() != null) {
      roles.resign(ResignationCause.SHUTDOWN, step);
    }
  }

  /**
   * Schedules forming the quorum on an operator's command, after a delay in which the other voters
   * can report an existing quorum.
   */
  void createQuorum(QuorumStep step) {
    if (roles.bootstrap() != null && me.bootstrap() == Bootstrap.MANUAL && me.isAmongFirstVoters()) {
      roles.bootstrap().formAloneAt(step.now() + 2 * settings.helloIntervalNanos());
    }
  }

  void timePassed(QuorumStep step) {
    if (roles.leaderId() != RoleTransitions.NO_NODE) {
      stallReporter.ends();
    }
    switch (roles.state()) {
      case LEADER -> leaderTime(roles.requireLeaderRole(), step);
      case FOLLOWER -> followerTime(roles.requireFollowerRole(), step);
      case RECOVERING, FAILED, STOPPED -> {}
      default -> {
        if (step.now() >= roles.deadlineNanos()) {
          deadlineExpired(step);
        }
      }
    }
  }

  /** Handles the timeout of a member that neither leads nor follows. */
  private void deadlineExpired(QuorumStep step) {
    switch (roles.state()) {
      case FORMING -> {
        QuorumBootstrap bootstrap = roles.requireBootstrap();
        stallReporter.bootstrapStalled(bootstrap, step);
        sendHello(/* blank= */ true, step);
        roles.scheduleNextHello(step);
        roles.form(bootstrap.ifAloneAndDue(step.now()), step);
      }
      case UNATTACHED -> {
        if (mayBecomeCandidate()) {
          roles.prospective(step);
        } else {
          if (!retiring) {
            stallReporter.leaderSearchStalled(roles.voters(), step);
          }
          sendHello(/* blank= */ false, step);
          roles.scheduleNextHello(step);
        }
      }
      case RESIGNED -> roles.afterResigning(step);
      default -> {
        // The election has timed out. Ask for the leader before standing again, because a new voter
        // may be leading whose address only other members know.
        sendHello(/* blank= */ false, step);
        if (mayBecomeCandidate()) {
          stallReporter.electionStalled(roles.requireTally(), step);
          roles.prospective(step);
        } else {
          roles.withdrawFromElection(step);
        }
      }
    }
  }

  private void leaderTime(QuorumLeader leader, QuorumStep step) {
    leader.timePassed(step);
    if (leader.hasLostMajority(step.now())) {
      roles.resignWithoutMajority(step);
    }
  }

  /**
   * Starts a pre-vote when the fetch timeout expires. A member that cannot be elected asks for the
   * new leader instead, and keeps trying the known leader too.
   */
  private void followerTime(QuorumFollower follower,QuorumStep step) {
    boolean fetchTimedOut = follower.isFetchTimedOut(step.now());
    if (fetchTimedOut && mayBecomeCandidate()) {
      roles.reasons.leaderLost(follower.silence(step.now()));
      roles.prospective(step);
      return;
    }
    if (fetchTimedOut) {
      sendHello(/* blank= */ false, step);
      follower.resetFetchTimeout(step.now() + settings.helloIntervalNanos());
    }
    follower.timePassed(step);
  }

  private boolean mayBecomeCandidate() {
    return roles.mayBeElected() && !retiring;
  }

  /** Cancels forming a quorum alone, because the node at this address belongs to an existing cluster that lists this node as its voter. The local directory is therefore empty because it was lost, and this node must not form a second cluster. */
  void claimedBy(String address) {
    if (roles.bootstrap() != null) {
      roles.bootstrap().neverFormAlone();
      invitedBy(address);
    }
  }

  /** Remembers a node that has invited this member to its cluster, so that it also receives the Hello requests. */
  void invitedBy(String address) {
    inviter = address;
  }

  /**
   * Sends a Hello request to all known voters, including those that have responded before, because they may know a leader by now.
   *
   * @param blank whether this directory has never been part of a quorum
   */
  void sendHello(boolean blank, QuorumStep step) {
    HelloRequest hello = roles.hello(blank);
    Set<String> addresses = new LinkedHashSet<>(me.voterAddresses());
    roles.voters().list().stream().map(Voter::address).forEach(addresses::add);
    if (inviter != null) {
      addresses.add(inviter);
    }
    addresses.remove(me.address());
    awaitedHellos = addresses.size();
    addresses.forEach(address -> step.add(new QuorumEffect.SendHello(address, hello)));
  }

  /** Counts a response to a Hello request, and returns whether a response was still expected. */
  boolean helloAnswered() {
    if (awaitedHellos == 0) {
      return false;
    }
    awaitedHellos--;
    return true;
  }

  long nextDeadline(long now) {
    if (roles.leaderRole() != null) {
      return roles.leaderRole().nextDeadline(now);
    }
    QuorumFollower follower = roles.followerRole();
    return follower != null ? follower.nextDeadline() : roles.deadlineNanos();
  }
}
