package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.QuorumState.CANDIDATE;
import static io.tidemark.internal.quorum.QuorumState.FOLLOWER;
import static io.tidemark.internal.quorum.QuorumState.FORMING;
import static io.tidemark.internal.quorum.QuorumState.LEADER;
import static io.tidemark.internal.quorum.QuorumState.PROSPECTIVE;
import static io.tidemark.internal.quorum.QuorumState.RESIGNED;
import static io.tidemark.internal.quorum.QuorumState.STOPPED;
import static io.tidemark.internal.quorum.QuorumState.UNATTACHED;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.quorum.leader.MajorityCommitRule;
import io.tidemark.internal.quorum.leader.QuorumLeader;
import io.tidemark.internal.quorum.leader.VoterLivenessTracker;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoteStore;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.replication.leader.CommitRule;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current Raft role of a controller quorum member, such as follower, candidate or leader,
 * and carries out changes of that role.
 *
 * <p>A member that forgot its vote in a crash could vote twice in one epoch. Each change therefore
 * ends the old role, writes the epoch, vote and leader to disk if they have changed, and starts the
 * new role only when that write is durable.
 */
final class RoleTransitions {
  static final int NO_NODE = -1;
  private static final long MAX_SLOW_VOTERS_NANOS = SECONDS.toNanos(15);

  private final QuorumMember member;
  private final QuorumSettings settings;
  final VoteStore voteStore = new VoteStore();
  final ElectionReasonTracker electionReasons = new ElectionReasonTracker();
  private QuorumState state = QuorumState.RECOVERING;
  private VoterSet voters = VoterSet.UNKNOWN;

  // At most one of these four is set, depending on the state. All are null while a new role waits
  // for its epoch and vote to be written.
  private @Nullable QuorumBootstrap bootstrap;
  private @Nullable VoteTally tally;
  private @Nullable QuorumLeader leaderRole;
  private @Nullable QuorumFollower followerRole;

  /** When the current state times out. Leaders and followers have their own deadlines. */
  private long deadlineNanos = NEVER;

  /**
   * Extra time that a candidate waits for votes, and a leader for fetches. It grows with each late
   * vote, because other voters may be slower than this member.
   */
  private long slowVotersNanos;

  private long highWatermark;
  private final RequestIdGenerator requestIds = new RequestIdGenerator(1);

  /**
   * The last epoch that was logged as impossible, so that repeated messages cause only one warning.
   */
  private int rejectedEpoch;

  RoleTransitions(QuorumMember member, QuorumSettings settings) {
    this.member = member;
    this.settings = settings;
  }

  QuorumState state() {
    return state;
  }

  VoterSet voters() {
    return voters;
  }

  /** Returns the durable state of the metadata log, which must have been recovered. */
  LogState log() {
    return voteStore.writer().log();
  }

  /** Returns the running leader role, or null if this member does not lead. */
  @Nullable QuorumLeader leaderRole() {
    return leaderRole;
  }

  /** Returns the running follower role, or null if this member does not follow. */
  @Nullable QuorumFollower followerRole() {
    return followerRole;
  }

  /** Returns the search for the initial voters, or null unless the quorum is being formed. */
  @Nullable QuorumBootstrap bootstrap() {
    return bootstrap;
  }

  QuorumLeader requireLeaderRole() {
    return requireStarted(leaderRole, "leader role");
  }

  QuorumFollower requireFollowerRole() {
    return requireStarted(followerRole, "follower role");
  }

  QuorumBootstrap requireBootstrap() {
    return requireStarted(bootstrap, "bootstrap");
  }

  VoteTally requireTally() {
    return requireStarted(tally, "election");
  }

  /**
   * Returns the role that belongs to the current state, or throws if it is missing. A caller that
   * has checked the state can rely on the role, because inputs are queued until it has started.
   */
  private <T> T requireStarted(@Nullable T role, String name) {
    if (role == null) {
      throw new IllegalStateException("a quorum member in state " + state + " has no " + name);
    }
    return role;
  }

  /** Returns when the current state times out, unless this member leads or follows. */
  long deadlineNanos() {
    return deadlineNanos;
  }

  /** Sets the current state's deadline to the time at which the Hello requests are repeated. */
  void scheduleNextHello(QuorumStep step) {
    deadlineNanos = step.now() + settings.helloIntervalNanos();
  }

  int epoch() {
    return voteStore.vote().epoch();
  }

  boolean isVoter() {
    return voters.contains(member.brokerId(), member.directoryId());
  }

  /**
   * Returns whether this member may be elected. A removed voter may still be elected until its
   * removal is committed, because no other log may be complete enough to win. The latest voter set
   * in its log decides who can vote, so its own vote does not count then (Raft thesis §4.2.2).
   */
  boolean mayBeElected() {
    LogState log = log();
    VoterSet committedVoters = new VoterSet(log.quorum().voterSets().votersBefore(highWatermark()));
    boolean isOrWasVoter =
        isVoter() || committedVoters.contains(member.brokerId(), member.directoryId());
    return isOrWasVoter && !EpochLimits.isDamaged(log) && epoch() < Integer.MAX_VALUE;
  }

  /**
   * Returns whether elections can have reached the epoch that a message names. If not, the message
   * is corrupt, and a warning is logged.
   */
  boolean checkEpochPlausible(int messageEpoch, QuorumStep step) {
    boolean isPlausible = EpochLimits.isPlausible(epoch(), messageEpoch);
    if (!isPlausible && messageEpoch != rejectedEpoch) {
      rejectedEpoch = messageEpoch;
      warn(
          "rejected a message with epoch %s: elections cannot have reached it from epoch %s"
              .formatted(messageEpoch, epoch()),
          step);
    }
    return isPlausible;
  }

  private static void warn(String message, QuorumStep step) {
    step.replicate(out -> out.add(ReplicaEffect.Report.warning(message)));
  }

  /** Returns the current leader's broker ID, or −1 unless this member is leading or following. */
  int leaderId() {
    return switch (state) {
      case LEADER -> member.brokerId();
      case FOLLOWER -> voteStore.vote().leaderId();
      default -> NO_NODE;
    };
  }

  /**
   * Returns the highest high watermark that this member has known in any role. It does not decrease
   * when a new leader knows a lower one at first.
   */
  long highWatermark() {
    if (leaderRole != null) {
      highWatermark = Math.max(highWatermark, leaderRole.highWatermark());
    } else if (followerRole != null) {
      highWatermark = Math.max(highWatermark, followerRole.highWatermark());
    } else if (voteStore.isRecovered()) {
      // A follower's last write may finish after its role has ended. Publish that write's high
      // watermark too, because no vote is requested until the metadata is applied that far.
      highWatermark = Math.max(highWatermark, log().highWatermark());
    }
    return highWatermark;
  }

  /** Resumes from the recovered log, or starts to look for the voters if the log names none. */
  void handleLogRecovered(LogState log, QuorumStep step) {
    if (state == QuorumState.FAILED) {
      transitionTo(QuorumState.RECOVERING, step);
    }
    voteStore.handleLogRecovered(log);
    highWatermark = Math.max(log.highWatermark(), Math.min(highWatermark, log.endOffset()));
    if (log.voters().isEmpty()) {
      transitionTo(FORMING, step);
      bootstrap = new QuorumBootstrap(member);
      deadlineNanos = step.now();
      if (member.bootstrapsAlone()) {
        bootstrap.formAloneAt(step.now() + settings.singleNodeBootstrapDelayNanos());
      }
      maybeFormQuorum(bootstrap.soleVoterIfDue(step.now()), step);
    } else {
      resume(step);
    }
  }

  /**
   * Updates the voters from the log. A voter set is valid while its record is in the log; on the
   * leader, from the append on.
   */
  void refreshVoters(LogState log, QuorumStep step) {
    setVoters(leaderRole == null ? new VoterSet(log.voters()) : leaderRole.voters(), step);
  }

  private void setVoters(VoterSet newVoters, QuorumStep step) {
    boolean hadLostVote = isVoterWithOtherDirectory();
    voters = newVoters;
    if (isVoterWithOtherDirectory() && !hadLostVote) {
      String message =
          "broker %s was a voter with another directory. It cannot vote until it has caught up; the"
              + " controller then makes it a voter again";
      warn(message.formatted(member.brokerId()), step);
    }
  }

  /**
   * Returns whether this broker is listed as a voter with another directory, and so cannot vote
   * (KIP-853).
   */
  private boolean isVoterWithOtherDirectory() {
    return voters.contains(member.brokerId()) && !isVoter();
  }

  /**
   * Stores the initial voters, and then starts to take part in the quorum. An empty list means that
   * the voters are not decided yet, and has no effect.
   */
  void maybeFormQuorum(List<Voter> initialVoters, QuorumStep step) {
    if (!initialVoters.isEmpty()) {
      voteStore.persist(new VotersRecorded(initialVoters), step, this::resume);
    }
  }

  /** Continues with the recorded voters after a restart or after the quorum has formed. */
  private void resume(QuorumStep step) {
    LogState log = log();
    setVoters(new VoterSet(log.voters()), step);
    QuorumVote vote = voteStore.vote();
    if (EpochLimits.isDamaged(log)) {
      String message =
          "the stored quorum epoch %s is damaged, because the log ends in epoch %s; broker %s does not"
              + " take part in the controller quorum. Stop it and run 'tidemark quorum repair' on its"
              + " directory";
      warn(message.formatted(vote.epoch(), log.lastEpoch(), member.brokerId()), step);
    }
    if (log.lastEpoch() > vote.epoch()) {
      becomeUnattached(
          noVoteInEpoch(log.lastEpoch()), electionDeadline(step), step, durableStep -> {});
    } else if (vote.leaderId() == member.brokerId()) {
      // This member may have confirmed a record that its disk has lost, so it must not continue
      // to lead that epoch.
      transitionTo(RESIGNED, step);
      deadlineNanos = electionDeadline(step);
    } else if (vote.leaderId() != NO_NODE) {
      becomeFollower(vote.epoch(), vote.leaderId(), step);
    } else {
      becomeUnattached(vote, electionDeadline(step), step, durableStep -> {});
    }
  }

  /**
   * Returns the election state of a member that has not voted in this epoch and knows no leader.
   */
  static QuorumVote noVoteInEpoch(int epoch) {
    return new QuorumVote(epoch, NO_NODE, NO_NODE, null);
  }

  /**
   * Returns when to start an election: after a random time between one and two election timeouts
   * (Raft §5.2), plus an allowance for slow disks. A sole voter or an observer cannot split the
   * vote, so it acts at once.
   */
  long electionDeadline(QuorumStep step) {
    long timeoutNanos = settings.electionTimeoutNanos();
    boolean cannotSplitVote = !mayBeElected() || (isVoter() && voters.list().size() == 1);
    return cannotSplitVote
        ? step.now()
        : step.now() + timeoutNanos + voteStore.slowDiskNanos() + step.random(timeoutNanos);
  }

  /**
   * Stores the vote and waits for a leader. The wait until {@code electionDeadlineNanos} starts
   * only when the vote is durable and can be sent. Otherwise a slow disk would use up the time that
   * the candidate needs to win.
   */
  void becomeUnattached(
      QuorumVote vote,
      long electionDeadlineNanos,
      QuorumStep step,
      Consumer<QuorumStep> whenDurable) {
    transitionTo(UNATTACHED, step);
    long waitNanos = electionDeadlineNanos - step.now();
    voteStore.persistVote(
        vote,
        step,
        durableStep -> {
          deadlineNanos = durableStep.now() + waitNanos;
          whenDurable.accept(durableStep);
        });
  }

  /**
   * Requests pre-votes in the current epoch (KIP-996). A sole voter becomes a candidate at once.
   */
  void becomeProspective(QuorumStep step) {
    transitionTo(PROSPECTIVE, step);
    startVoteTally(step);
    if (requireTally().isWon()) {
      becomeCandidate(step);
    } else {
      requestVotes(/* preVote= */ true, step);
    }
  }

  /**
   * Starts the next epoch, votes for this member, and requests the other votes once that is
   * durable.
   */
  void becomeCandidate(QuorumStep step) {
    transitionTo(CANDIDATE, step);
    QuorumVote ownVote =
        new QuorumVote(epoch() + 1, NO_NODE, member.brokerId(), member.directoryId());
    voteStore.persistVote(
        ownVote,
        step,
        durableStep -> {
          startVoteTally(durableStep);
          if (requireTally().isWon()) {
            becomeLeader(durableStep);
          } else {
            requestVotes(/* preVote= */ false, durableStep);
          }
        });
  }

  private void startVoteTally(QuorumStep step) {
    tally = new VoteTally(voters);
    if (isVoter()) {
      tally.recordGrantedVote(member.brokerId());
    }
    deadlineNanos = electionDeadline(step) + (state == CANDIDATE ? slowVotersNanos : 0);
  }

  /**
   * Extends future election timeouts, because a vote was granted after its election had timed out.
   */
  void recordLateVote() {
    long doubled = Math.max(2 * slowVotersNanos, 2 * settings.electionTimeoutNanos());
    slowVotersNanos = Math.min(doubled, MAX_SLOW_VOTERS_NANOS);
  }

  private void requestVotes(boolean preVote, QuorumStep step) {
    LogState log = log();
    for (Voter voter : voters.without(member.brokerId())) {
      VoteRequest request =
          new VoteRequest(
              epoch(),
              member.brokerId(),
              member.directoryId(),
              voter.id(),
              voter.directoryId(),
              log.lastEpoch(),
              log.endOffset(),
              preVote);
      step.add(new QuorumEffect.SendVoteRequest(voter.id(), request));
    }
  }

  /**
   * Stores that this member has won the election, and starts the leader role once that is durable.
   */
  void becomeLeader(QuorumStep step) {
    transitionTo(LEADER, step);
    voteStore.persistVote(
        new QuorumVote(epoch(), member.brokerId(), member.brokerId(), member.directoryId()),
        step,
        durableStep -> {
          QuorumLeader.InitialState initial =
              new QuorumLeader.InitialState(
                  voteStore,
                  commitRule(),
                  highWatermark,
                  new VoterLivenessTracker(member.brokerId(), settings, durableStep.now()),
                  helloRequest(/* blank= */ false),
                  slowVotersNanos);
          leaderRole = new QuorumLeader(member.brokerId(), epoch(), voters, settings, initial);
          leaderRole.start(durableStep);
        });
  }

  /**
   * Creates a Hello request, which announces this member's identity and address.
   *
   * @param blank whether this directory has never been part of a quorum
   */
  HelloRequest helloRequest(boolean blank) {
    return new HelloRequest(member.brokerId(), member.directoryId(), member.address(), blank);
  }

  /** Creates the commit rule for a leader whose epoch begins at the current log end offset. */
  private CommitRule commitRule() {
    return new MajorityCommitRule(member.brokerId(), () -> voters, log().endOffset());
  }

  /** Follows a leader. If the epoch is the same, this member keeps its vote. */
  void becomeFollower(int epoch, int leader, QuorumStep step) {
    transitionTo(FOLLOWER, step);
    slowVotersNanos = 0;
    if (epoch != epoch() || leader != voteStore.vote().leaderId()) {
      electionReasons.recordLeaderFound();
    }
    QuorumVote vote = epoch == epoch() ? voteStore.vote() : noVoteInEpoch(epoch);
    boolean sawElection = epoch == epoch() && vote.leaderId() == NO_NODE && isVoter();
    voteStore.persistVote(
        new QuorumVote(epoch, leader, vote.votedFor(), vote.votedDirectory()),
        step,
        durableStep -> {
          FollowerIdentity identity =
              new FollowerIdentity(
                  PartitionId.METADATA, member.brokerId(), -1, member.directoryId(), leader, epoch);
          QuorumFollower.InitialState initial =
              new QuorumFollower.InitialState(voteStore.writer(), highWatermark, requestIds);
          followerRole = new QuorumFollower(identity, voters, settings, initial);
          followerRole.start(sawElection, durableStep);
        });
  }

  /** Logs a warning about this member's disk, and resigns. */
  void resignForDisk(String problem, QuorumStep step) {
    warn(
        "broker %s resigns as the controller, and another voter takes over: its disk %s"
            .formatted(member.brokerId(), problem),
        step);
    resign(ResignationCause.SLOW_DISK, step);
  }

  /**
   * Resigns and logs the reason, because the other voters may not hear of this resignation. The
   * line is not a warning, because the last voter of a cluster that is being shut down resigns in
   * this way too. {@link ElectionStallReporter} warns if the quorum stays without a leader.
   */
  void resignWithoutMajority(QuorumStep step) {
    String message =
        "broker %s resigns as the controller, because no majority of the voters has fetched from it for %s ms. The voters elect a controller when a majority of them is connected again";
    String line =
        message.formatted(member.brokerId(), requireLeaderRole().majoritySilenceMs(step.now()));
    step.replicate(out -> out.add(ReplicaEffect.Report.info(line)));
    resign(ResignationCause.LOST_MAJORITY, step);
  }

  /**
   * Gives up the leadership, and tells the other voters, so that they elect a successor at once.
   */
  void resign(ResignationCause cause, QuorumStep step) {
    electionReasons.recordResignation(member.brokerId(), cause);
    requireLeaderRole().sendEndQuorumEpoch(cause, step);
    transitionTo(RESIGNED, step);
    deadlineNanos = electionDeadline(step);
  }

  /**
   * Leaves the election to the other members, because this one is shutting down or may no longer be
   * elected.
   */
  void withdrawFromElection(QuorumStep step) {
    becomeUnattached(voteStore.vote(), electionDeadline(step), step, durableStep -> {});
  }

  /**
   * Handles a failure of the log. A leader first announces its resignation, so that the other
   * voters need not wait for a timeout.
   */
  void handleLogFailure(QuorumStep step) {
    if (leaderRole != null) {
      electionReasons.recordResignation(member.brokerId(), ResignationCause.FAILED_LOG);
      leaderRole.sendEndQuorumEpoch(ResignationCause.FAILED_LOG, step);
    }
    transitionTo(QuorumState.FAILED, step);
    voteStore.cancelPendingAction();
  }

  /** Stops taking part in the quorum permanently. */
  void stop(QuorumStep step) {
    transitionTo(STOPPED, step);
    voteStore.cancelPendingAction();
  }

  /**
   * Moves on to the next epoch, because a former leader must neither lead nor vote again in its
   * own.
   */
  void leaveResignedEpoch(QuorumStep step) {
    if (epoch() == Integer.MAX_VALUE) {
      deadlineNanos = NEVER;
      return;
    }
    becomeUnattached(noVoteInEpoch(epoch() + 1), electionDeadline(step), step, durableStep -> {});
  }

  /**
   * Ends the current role, discards its queued writes, and enters the next state. The caller starts
   * the new role.
   */
  private void transitionTo(QuorumState next, QuorumStep step) {
    state = state.transitionTo(next);
    highWatermark = highWatermark();
    if (leaderRole != null) {
      leaderRole.stopLeading(step);
    }
    leaderRole = null;
    followerRole = null;
    tally = null;
    bootstrap = null;
    deadlineNanos = NEVER;
    voteStore.dropQueuedWrites();
    if (voteStore.isRecovered()) {
      refreshVoters(log(), step);
    }
  }
}
