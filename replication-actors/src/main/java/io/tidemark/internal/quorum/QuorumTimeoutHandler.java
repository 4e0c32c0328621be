package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.quorum.leader.QuorumLeader;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a member of the controller quorum does when the timeout of its current role expires.
 * A voter without a leader asks the other voters whether they would elect it (a pre-vote). A leader
 * that no longer hears from a majority resigns. A member that cannot be elected, such as a node
 * that is not a voter, sends Hello requests, which ask the other members for the current voters and
 * leader.
 */
final class QuorumTimeoutHandler {
  private final QuorumMember member;
  private final QuorumSettings settings;
  private final RoleTransitions roles;
  private final ElectionStallReporter stallReporter;
  private boolean isShuttingDown;

  /** The number of members that have not responded to the last Hello request. */
  private int awaitedHellos;

  /**
   * The address of the last node that invited this member to its cluster, or null. It receives
   * Hello requests in addition to the voters.
   */
  private @Nullable String inviterAddress;

  QuorumTimeoutHandler(QuorumMember member, QuorumSettings settings, RoleTransitions roles) {
    this.member = member;
    this.settings = settings;
    this.roles = roles;
    this.stallReporter = new ElectionStallReporter(member);
  }

  /**
   * Resigns if this member leads, and keeps it from standing for election again, because the node
   * is about to shut down.
   */
  void prepareForShutdown(QuorumStep step) {
    isShuttingDown = true;
    if (roles.leaderRole() != null) {
      roles.resign(ResignationCause.SHUTDOWN, step);
    }
  }

  /**
   * Schedules forming the quorum on an operator's command, after a delay in which the other voters
   * can report an existing quorum.
   */
  void createQuorum(QuorumStep step) {
    if (roles.bootstrap() != null
        && member.bootstrap() == Bootstrap.MANUAL
        && member.isConfiguredVoter()) {
      roles.bootstrap().formAloneAt(step.now() + 2 * settings.helloIntervalNanos());
    }
  }

  void handleTimePassed(QuorumStep step) {
    if (roles.leaderId() != RoleTransitions.NO_NODE) {
      stallReporter.reset();
    }
    switch (roles.state()) {
      case LEADER -> pollLeader(roles.requireLeaderRole(), step);
      case FOLLOWER -> pollFollower(roles.requireFollowerRole(), step);
      case RECOVERING, FAILED, STOPPED -> {}
      default -> {
        if (step.now() >= roles.deadlineNanos()) {
          handleLeaderlessTimeout(step);
        }
      }
    }
  }

  /** Handles the timeout of a member that neither leads nor follows. */
  private void handleLeaderlessTimeout(QuorumStep step) {
    switch (roles.state()) {
      case FORMING -> {
        QuorumBootstrap bootstrap = roles.requireBootstrap();
        stallReporter.reportStalledBootstrap(bootstrap, step);
        sendHello(/* blank= */ true, step);
        roles.scheduleNextHello(step);
        roles.maybeFormQuorum(bootstrap.soleVoterIfDue(step.now()), step);
      }
      case UNATTACHED -> {
        if (mayBecomeCandidate()) {
          roles.becomeProspective(step);
        } else {
          if (!isShuttingDown) {
            stallReporter.reportStalledLeaderSearch(roles.voters(), step);
          }
          sendHello(/* blank= */ false, step);
          roles.scheduleNextHello(step);
        }
      }
      case RESIGNED -> roles.leaveResignedEpoch(step);
      default -> {
        // The election has timed out. Ask for the leader before standing again, because a new voter
        // may be leading whose address only other members know.
        sendHello(/* blank= */ false, step);
        if (mayBecomeCandidate()) {
          stallReporter.reportStalledElection(roles.requireTally(), step);
          roles.becomeProspective(step);
        } else {
          roles.withdrawFromElection(step);
        }
      }
    }
  }

  private void pollLeader(QuorumLeader leader, QuorumStep step) {
    leader.handleTimePassed(step);
    if (leader.hasLostMajority(step.now())) {
      roles.resignWithoutMajority(step);
    }
  }

  /**
   * Starts a pre-vote when the fetch timeout expires. A member that cannot be elected asks for the
   * new leader instead, and keeps trying the known leader too.
   */
  private void pollFollower(QuorumFollower follower, QuorumStep step) {
    boolean fetchTimedOut = follower.isFetchTimedOut(step.now());
    if (fetchTimedOut && mayBecomeCandidate()) {
      roles.electionReasons.recordLeaderLost(follower.fetchTimeoutReason(step.now()));
      roles.becomeProspective(step);
      return;
    }
    if (fetchTimedOut) {
      sendHello(/* blank= */ false, step);
      follower.resetFetchTimeout(step.now() + settings.helloIntervalNanos());
    }
    follower.handleTimePassed(step);
  }

  private boolean mayBecomeCandidate() {
    return roles.mayBeElected() && !isShuttingDown;
  }

  /**
   * Cancels forming a quorum alone, because the node at this address belongs to an existing cluster
   * that lists this node as its voter. The local directory is therefore empty because it was lost,
   * and this node must not form a second cluster.
   */
  void handleExistingCluster(String address) {
    if (roles.bootstrap() != null) {
      roles.bootstrap().cancelFormingAlone();
      recordInvitation(address);
    }
  }

  /**
   * Remembers a node that has invited this member to its cluster, so that it also receives the
   * Hello requests.
   */
  void recordInvitation(String address) {
    inviterAddress = address;
  }

  /**
   * Sends a Hello request to all known voters, including those that have responded before, because
   * they may know a leader by now.
   *
   * @param blank whether this directory has never been part of a quorum
   */
  void sendHello(boolean blank, QuorumStep step) {
    HelloRequest hello = roles.helloRequest(blank);
    Set<String> addresses = new LinkedHashSet<>(member.voterAddresses());
    roles.voters().list().stream().map(Voter::address).forEach(addresses::add);
    if (inviterAddress != null) {
      addresses.add(inviterAddress);
    }
    addresses.remove(member.address());
    awaitedHellos = addresses.size();
    addresses.forEach(address -> step.add(new QuorumEffect.SendHello(address, hello)));
  }

  /** Counts a response to a Hello request, and returns whether a response was still expected. */
  boolean acceptHelloResponse() {
    if (awaitedHellos == 0) {
      return false;
    }
    awaitedHellos--;
    return true;
  }

  long nextDeadline(long nowNanos) {
    if (roles.leaderRole() != null) {
      return roles.leaderRole().nextDeadline(nowNanos);
    }
    QuorumFollower follower = roles.followerRole();
    return follower != null ? follower.nextDeadline() : roles.deadlineNanos();
  }
}
