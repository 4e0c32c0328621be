package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.QuorumState.CANDIDATE;
import static io.tidemark.internal.quorum.QuorumState.FOLLOWER;
import static io.tidemark.internal.quorum.QuorumState.FORMING;
import static io.tidemark.internal.quorum.QuorumState.LEADER;
import static io.tidemark.internal.quorum.QuorumState.PROSPECTIVE;
import static io.tidemark.internal.quorum.QuorumState.RESIGNED;
import static io.tidemark.internal.quorum.QuorumState.STOPPED;
import static io.tidemark.internal.quorum.QuorumState.UNATTACHED;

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

/**
 * Holds the current Raft role of a controller quorum member, such as follower, candidate or leader,
 * and carries out changes of that role.
 *
 * <p>A member that forgot its vote in a crash could vote twice in one epoch. Each change therefore
 * ends the old role, writes the epoch, vote and leader to disk if they have changed, and starts the
 * new role only when that write is durable.
 */
class RoleTransitions {
  static final int NO_NODE = -1;
  private static final long MAX_SLOW_VOTERS_NANOS = 15_000_000_000L;

  private final QuorumMember me;
  private final QuorumSettings settings;
  final VoteStore voteStore = new VoteStore();
  final ElectionReasonTracker reasons = new ElectionReasonTracker();
  QuorumState state = QuorumState.RECOVERING;
  VoterSet voters = VoterSet.UNKNOWN;
  QuorumBootstrap bootstrap;
  VoteTally ballot;
  QuorumLeader leading;
  QuorumFollower following;

  /** When the current state must act. Leaders and followers have their own deadlines. */
  long deadline = Long.MAX_VALUE;

  /**
   * Extra time that a candidate waits for votes, and a leader for fetches. It grows with each late
   * vote, because other voters may be slower than this member.
   */
  private long slowVotersNanos;

  private long highWatermark;
  private final RequestIdGenerator ids = new RequestIdGenerator(1);

  /**
   * The last epoch that was logged as impossible, so that repeated messages cause only one warning.
   */
  private int rejectedEpoch;

  RoleTransitions(QuorumMember me, QuorumSettings settings) {
    this.me = me;
    this.settings = settings;
  }

  int epoch() {
    return voteStore.vote().epoch();
  }

  boolean isVoter() {
    return voters.contains(me.self(), me.directoryId());
  }

  /**
   * Returns whether this member may be elected. A removed voter may still be elected until its
   * removal is committed, because no other log may be complete enough to win. The latest voter set
   * in its log decides who can vote, so its own vote does not count then (Raft thesis §4.2.2).
   */
  boolean mayBeElected() {
    LogState log = voteStore.writer().log();
    VoterSet committed = new VoterSet(log.quorum().voterSets().below(highWatermark()));
    boolean votes = isVoter() || committed.contains(me.self(), me.directoryId());
    return votes && !EpochLimits.isDamaged(log) && epoch() < Integer.MAX_VALUE;
  }

  /** Returns whether elections can have reached the epoch in a message; reports it if not. */
  boolean isReachable(int named, QuorumStep step) {
    boolean reachable = EpochLimits.isReachable(epoch(), named);
    if (!reachable && named != rejectedEpoch) {
      rejectedEpoch = named;
      warn(
          "rejected a message with epoch %s: elections cannot have reached it from epoch %s"
              .formatted(named, epoch()),
          step);
    }
    return reachable;
  }

  private static void warn(String message, QuorumStep step) {
    step.replicate(out -> out.add(new ReplicaEffect.Report(true, message)));
  }

  /**
   * The leader to which this member refers others; −1 unless this member is leading or following.
   */
  int leaderId() {
    return switch (state) {
      case LEADER -> me.self();
      case FOLLOWER -> voteStore.vote().leaderId();
      default -> NO_NODE;
    };
  }

  /**
   * The high watermark. It never decreases, although a new leader may know a lower one at first.
   */
  long highWatermark() {
    if (leading != null) {
      highWatermark = Math.max(highWatermark, leading.highWatermark());
    } else if (following != null) {
      highWatermark = Math.max(highWatermark, following.highWatermark());
    } else if (voteStore.writer() != null) {
      // A follower's last write may finish after its role has ended. Publish that write's high
      // watermark too, because no vote is requested until the metadata is applied that far.
      highWatermark = Math.max(highWatermark, voteStore.writer().log().highWatermark());
    }
    return highWatermark;
  }

  void recovered(LogState log, QuorumStep step) {
    if (state == QuorumState.FAILED) {
      become(QuorumState.RECOVERING, step);
    }
    voteStore.recovered(log);
    highWatermark = Math.max(log.highWatermark(), Math.min(highWatermark, log.endOffset()));
    if (log.voters().isEmpty()) {
      become(FORMING, step);
      bootstrap = new QuorumBootstrap(me);
      deadline = step.now();
      if (me.bootstrapsAlone()) {
        bootstrap.formAloneAt(step.now() + settings.singleNodeBootstrapDelayNanos());
      }
      form(bootstrap.ifAloneAndDue(step.now()), step);
    } else {
      resume(step);
    }
  }

  /**
   * Updates the voters from the log. A voter set is valid while its record is in the log; on the
   * leader, from the append on.
   */
  void votersAreIn(LogState log, QuorumStep step) {
    votersAre(leading == null ? new VoterSet(log.voters()) : leading.voters(), step);
  }

  private void votersAre(VoterSet newer, QuorumStep step) {
    boolean hadLostVote = hasLostVote();
    voters = newer;
    if (hasLostVote() && !hadLostVote) {
      String message =
          "broker %s was a voter with another directory. It cannot vote until it has caught up; the"
              + " controller then makes it a voter again";
      warn(message.formatted(me.self()), step);
    }
  }

  /**
   * Returns whether this broker is listed as a voter with another directory, and so cannot vote
   * (KIP-853).
   */
  private boolean hasLostVote() {
    return voters.contains(me.self()) && !isVoter();
  }

  void form(List<Voter> agreed, QuorumStep step) {
    if (!agreed.isEmpty()) {
      voteStore.record(new VotersRecorded(agreed), step, this::resume);
    }
  }

  /** Continues with the recorded voters after a restart or after the quorum has formed. */
  private void resume(QuorumStep step) {
    LogState log = voteStore.writer().log();
    votersAre(new VoterSet(log.voters()), step);
    QuorumVote vote = voteStore.vote();
    if (EpochLimits.isDamaged(log)) {
      String message =
          "the stored quorum epoch %s is damaged, because the log ends in epoch %s; broker %s does not"
              + " take part in the controller quorum. Stop it and run 'tidemark quorum repair' on its"
              + " directory";
      warn(message.formatted(vote.epoch(), log.lastEpoch(), me.self()), step);
    }
    if (log.lastEpoch() > vote.epoch()) {
      unattached(inEpoch(log.lastEpoch()), electionDeadline(step), step, then -> {});
    } else if (vote.leaderId() == me.self()) {
      // This member may have confirmed a record that its disk has lost, so it must not continue
      // to lead that epoch.
      become(RESIGNED, step);
      deadline = electionDeadline(step);
    } else if (vote.leaderId() != NO_NODE) {
      follow(vote.epoch(), vote.leaderId(), step);
    } else {
      unattached(vote, electionDeadline(step), step, then -> {});
    }
  }

  static QuorumVote inEpoch(int epoch) {
    return new QuorumVote(epoch, NO_NODE, NO_NODE, null);
  }

  /**
   * Returns when to start an election: after a random time between one and two election timeouts
   * (Raft §5.2), plus an allowance for slow disks. A sole voter or an observer cannot split the
   * vote, so it acts at once.
   */
  long electionDeadline(QuorumStep step) {
    long timeout = settings.electionTimeoutNanos();
    boolean alone = !mayBeElected() || (isVoter() && voters.list().size() == 1);
    return alone
        ? step.now()
        : step.now() + timeout + voteStore.slowDiskNanos() + step.random(timeout);
  }

  /**
   * Stores the vote and waits for a leader. The wait until {@code standAt} starts only when the
   * vote is durable and can be sent. Otherwise a slow disk would use up the time that the candidate
   * needs to win.
   */
  void unattached(QuorumVote vote, long standAt, QuorumStep step, Consumer<QuorumStep> then) {
    become(UNATTACHED, step);
    long wait = standAt - step.now();
    voteStore.keep(
        vote,
        step,
        durable -> {
          deadline = durable.now() + wait;
          then.accept(durable);
        });
  }

  /** Asks for pre-votes in the current epoch (KIP-996). */
  void prospective(QuorumStep step) {
    become(PROSPECTIVE, step);
    startVoteTally(step);
    if (ballot.isWon()) {
      candidate(step);
    } else {
      requestVotes(true, step);
    }
  }

  void candidate(QuorumStep step) {
    become(CANDIDATE, step);
    QuorumVote own = new QuorumVote(epoch() + 1, NO_NODE, me.self(), me.directoryId());
    voteStore.keep(
        own,
        step,
        then -> {
          startVoteTally(then);
          if (ballot.isWon()) {
            lead(then);
          } else {
            requestVotes(false, then);
          }
        });
  }

  private void startVoteTally(QuorumStep step) {
    ballot = new VoteTally(voters);
    if (isVoter()) {
      ballot.grant(me.self());
    }
    deadline = electionDeadline(step) + (state == CANDIDATE ? slowVotersNanos : 0);
  }

  /**
   * Extends future election timeouts, because a vote was granted after its election had timed out.
   */
  void voteWasLate() {
    long doubled = Math.max(2 * slowVotersNanos, 2 * settings.electionTimeoutNanos());
    slowVotersNanos = Math.min(doubled, MAX_SLOW_VOTERS_NANOS);
  }

  private void requestVotes(boolean preVote, QuorumStep step) {
    LogState log = voteStore.writer().log();
    for (Voter voter : voters.without(me.self())) {
      VoteRequest request =
          new VoteRequest(
              epoch(),
              me.self(),
              me.directoryId(),
              voter.id(),
              voter.directoryId(),
              log.lastEpoch(),
              log.endOffset(),
              preVote);
      step.add(new QuorumEffect.SendVote(voter.id(), request));
    }
  }

  void lead(QuorumStep step) {
    become(LEADER, step);
    voteStore.keep(
        new QuorumVote(epoch(), me.self(), me.self(), me.directoryId()),
        step,
        then -> {
          QuorumLeader.Start from =
              new QuorumLeader.Start(
                  voteStore,
                  commitRule(),
                  highWatermark,
                  contact(then.now()),
                  hello(false),
                  slowVotersNanos);
          leading = new QuorumLeader(me.self(), epoch(), voters, settings, from);
          leading.start(then);
        });
  }

  /**
   * @param blank whether this directory has never been part of a quorum
   */
  HelloRequest hello(boolean blank) {
    return new HelloRequest(me.self(), me.directoryId(), me.address(), blank);
  }

  /** The commit rule for a leadership that begins at the log's end. */
  CommitRule commitRule() {
    return new MajorityCommitRule(me.self(), () -> voters, voteStore.writer().log().endOffset());
  }

  /**
   * Creates the tracker with which a new leader detects that it has lost contact with the majority.
   */
  VoterLivenessTracker contact(long now) {
    return new VoterLivenessTracker(me.self(), settings, now);
  }

  /** Follows a leader. If the epoch is the same, this member keeps its vote. */
  void follow(int epoch, int leader, QuorumStep step) {
    become(FOLLOWER, step);
    slowVotersNanos = 0;
    if (epoch != epoch() || leader != voteStore.vote().leaderId()) {
      reasons.leaderFound();
    }
    QuorumVote vote = epoch == epoch() ? voteStore.vote() : inEpoch(epoch);
    boolean sawElection = epoch == epoch() && vote.leaderId() == NO_NODE && isVoter();
    voteStore.keep(
        new QuorumVote(epoch, leader, vote.votedFor(), vote.votedDirectory()),
        step,
        then -> {
          FollowerIdentity who =
              new FollowerIdentity(
                  PartitionId.METADATA, me.self(), -1, me.directoryId(), leader, epoch);
          QuorumFollower.Start from =
              new QuorumFollower.Start(voteStore.writer(), highWatermark, ids);
          following = new QuorumFollower(who, voters, settings, from);
          following.start(sawElection, then);
        });
  }

  /** Logs a warning about this member's disk, and resigns. */
  void resignForDisk(String problem, QuorumStep step) {
    warn(
        "broker %s resigns as the controller, and another voter takes over: its disk %s"
            .formatted(me.self(), problem),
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
    String line = message.formatted(me.self(), leading.majoritySilenceMs(step.now()));
    step.replicate(out -> out.add(new ReplicaEffect.Report(false, line)));
    resign(ResignationCause.LOST_MAJORITY, step);
  }

  void resign(ResignationCause cause, QuorumStep step) {
    reasons.leaderResigned(me.self(), cause);
    leading.sendEnd(cause, step);
    become(RESIGNED, step);
    deadline = electionDeadline(step);
  }

  /** Leaves the election to the other members, because this one is about to stop. */
  void withdrawFromElection(QuorumStep step) {
    unattached(voteStore.vote(), electionDeadline(step), step, then -> {});
  }

  /**
   * Handles a failure of the log. A leader first announces its resignation, so that the other
   * voters need not wait for a timeout.
   */
  void fail(QuorumStep step) {
    if (leading != null) {
      reasons.leaderResigned(me.self(), ResignationCause.FAILED_LOG);
      leading.sendEnd(ResignationCause.FAILED_LOG, step);
    }
    become(QuorumState.FAILED, step);
    voteStore.abandon();
  }

  void stop(QuorumStep step) {
    become(STOPPED, step);
    voteStore.abandon();
  }

  /**
   * Moves on to the next epoch, because a former leader must neither lead nor vote again in its
   * own.
   */
  void afterResigning(QuorumStep step) {
    if (epoch() == Integer.MAX_VALUE) {
      deadline = Long.MAX_VALUE;
      return;
    }
    unattached(inEpoch(epoch() + 1), electionDeadline(step), step, then -> {});
  }

  private void become(QuorumState next, QuorumStep step) {
    state = state.to(next);
    highWatermark = highWatermark();
    if (leading != null) {
      leading.end(step);
    }
    leading = null;
    following = null;
    ballot = null;
    bootstrap = null;
    deadline = Long.MAX_VALUE;
    voteStore.dropQueued();
    if (voteStore.writer() != null) {
      votersAreIn(voteStore.writer().log(), step);
    }
  }
}
