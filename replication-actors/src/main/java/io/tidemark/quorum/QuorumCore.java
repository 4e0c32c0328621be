package io.tidemark.quorum;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.QuorumDescription;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogEvent.QuorumVote;
import io.tidemark.log.LogState;
import io.tidemark.log.Voter;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.FetchSnapshotResponse;
import io.tidemark.protocol.OffsetsForLeaderEpochResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.QuorumMessage.HelloRequest;
import io.tidemark.protocol.QuorumMessage.HelloResponse;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.quorum.QuorumMember.Bootstrap;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;

/**
 * A member of the controller quorum, either a voter or an observer. It implements pull-based Raft
 * (KIP-595, KIP-853, KIP-996) as a function from inputs to effects. {@link QuorumState} lists its
 * states.
 *
 * <p>Invariant: while a promise (epoch, leader, vote, voters) is being written to disk, all other
 * inputs wait in order. They are handled after the promise is durable.
 */
public final class QuorumCore {
  /** Maximum number of waiting inputs; further ones are dropped, as a network would. */
  private static final int MAX_WAITING = 10_000;

  private final QuorumMember me;
  private final Roles roles;
  private final Elections elections;
  private final Timeouts timeouts;
  private final Snapshots snapshots;
  private final Deque<QuorumInput> waiting = new ArrayDeque<>();
  private final Addresses addresses;
  private boolean led;
  private int reportedLeader = Roles.NO_NODE;
  private int reportedEpoch = -1;
  private String reportedAddress;
  private long reportedHighWatermark;

  public QuorumCore(QuorumMember me, QuorumSettings settings) {
    this(me, settings, new Roles(me, settings));
  }

  QuorumCore(QuorumMember me, QuorumSettings settings, Roles roles) {
    this.me = me;
    this.roles = roles;
    this.addresses = new Addresses(() -> roles.voters);
    this.elections = new Elections(me, settings, roles);
    this.timeouts = new Timeouts(me, settings, roles);
    this.snapshots = new Snapshots(settings.snapshotIntervalBytes(), roles);
  }

  /**
   * @param nowNanos monotonic clock, not negative
   * @param entropy a different random number for each call, used for timeouts
   */
  public List<QuorumEffect> on(QuorumInput input, long nowNanos, long entropy) {
    if (roles.state == QuorumState.STOPPED) {
      return List.of();
    }
    QuorumStep step = new QuorumStep(nowNanos, entropy);
    if (input instanceof QuorumInput.LogRecovered recovered) {
      roles.recovered(recovered.log(), step);
    } else if (input instanceof QuorumInput.LogPersisted persisted) {
      persisted(persisted.log(), step);
    } else if (input instanceof QuorumInput.LogFailed) {
      roles.stop(step);
    } else {
      waiting.add(input);
    }
    processWaiting(step);
    if (roles.leading != null && roles.leading.isRemoved(step)) {
      roles.resign(step);
    }
    publishChanges(step);
    return step.effects();
  }

  private void processWaiting(QuorumStep step) {
    while (isListening() && !waiting.isEmpty()) {
      process(waiting.poll(), step);
      if (roles.following != null && roles.following.broken() != null) {
        step.add(new QuorumEffect.Fatal(roles.following.broken()));
        roles.stop(step);
      }
    }
    if (roles.state == QuorumState.STOPPED) {
      waiting.clear();
    }
    while (waiting.size() > MAX_WAITING) {
      waiting.removeLast();
    }
  }

  private boolean isListening() {
    return !roles.voteStore.isPending() && roles.state != QuorumState.STOPPED;
  }

  private void process(QuorumInput input, QuorumStep step) {
    if (input instanceof QuorumInput.Asked ask) {
      asked(ask.token(), ask.request(), step);
    } else if (input instanceof QuorumInput.Answered answer) {
      answered(answer.requestId(), answer.response(), step);
    } else if (input instanceof QuorumInput.SnapshotMade made) {
      snapshots.made(made, step);
    } else if (input instanceof QuorumInput.VoteArrived vote) {
      elections.voteArrived(vote.token(), vote.request(), step);
    } else if (input instanceof QuorumInput.VoteAnswered answer) {
      elections.voteAnswered(answer.response(), step);
    } else if (input instanceof QuorumInput.BeginArrived begin) {
      elections.beginArrived(begin.message(), step);
    } else if (input instanceof QuorumInput.EndArrived end) {
      elections.endArrived(end.message(), step);
    } else if (input instanceof QuorumInput.HelloArrived hello) {
      helloArrived(hello.token(), hello.request(), step);
    } else if (input instanceof QuorumInput.HelloAnswered answer) {
      helloAnswered(answer.response(), step);
    } else if (input instanceof QuorumInput.AppendRequested append) {
      if (roles.leading != null && roles.leading.epoch() == append.epoch()) {
        roles.leading.append(append.batches(), step);
      }
    } else if (input instanceof QuorumInput.VoterChangeRequested request) {
      voterChangeRequested(request.token(), request.change(), step);
    } else if (input instanceof QuorumInput.CreateRequested) {
      timeouts.createQuorum(step);
    } else if (input instanceof QuorumInput.Suspected suspected) {
      elections.suspected(suspected.voterId(), step);
    } else if (input instanceof QuorumInput.ResignRequested) {
      timeouts.retire(step);
    } else if (input instanceof QuorumInput.TimePassed) {
      timeouts.timePassed(step);
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
  }

  private void voterChangeRequested(long token, VoterChange change, QuorumStep step) {
    if (roles.leading == null) {
      step.add(
          new QuorumEffect.AnswerVoterChange(
              token,
              ErrorCode.NOT_CONTROLLER,
              "this member does not lead the quorum, so it changed nothing; ask its leader"));
      return;
    }
    roles.leading.changeVoters(token, change, step);
    roles.votersAreIn(log(), step);
  }

  private void persisted(LogState log, QuorumStep step) {
    roles.votersAreIn(log, step);
    LogEvent event = roles.voteStore.persisted(log, step);
    if (event != null && roles.leading != null) {
      roles.leading.persisted(event, step);
    } else if (event != null && roles.following != null) {
      roles.following.persisted(event, step);
    }
  }

  private void asked(long token, ReplicaRequest<?> request, QuorumStep step) {
    if (roles.leading != null) {
      roles.leading.asked(token, request, step);
      return;
    }
    ErrorCode error = checkAsNonLeader(request.partition(), request.leaderEpoch());
    step.answer(
        token,
        request.refused(
            error, new CurrentLeader(leaderId(), epoch()), "this member does not lead the quorum"));
  }

  private void answered(long requestId, ReplicaResponse response, QuorumStep step) {
    if (response instanceof FetchResponse fetched) {
      fetchAnswered(requestId, fetched, step);
    } else if (response instanceof FetchSnapshotResponse piece) {
      fetchSnapshotAnswered(requestId, piece, step);
    } else if (response instanceof OffsetsForLeaderEpochResponse end) {
      if (roles.following != null) {
        roles.following.offsetsForLeaderEpochAnswered(requestId, end, step);
      }
    } else {
      throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  private void fetchAnswered(long requestId, FetchResponse response, QuorumStep step) {
    if (roles.following != null
        && roles.following.awaitsFetch(requestId)
        && !moved(response.currentLeader(), step)) {
      roles.following.fetchAnswered(requestId, response, step);
    }
  }

  /**
   * Follows a newer epoch that an answer names, which is more important than the answer itself. If
   * elections cannot have reached that epoch, the answer is damaged, and this member asks again.
   * Otherwise a follower would wait forever for that epoch.
   */
  private boolean moved(CurrentLeader current, QuorumStep step) {
    return current.leaderEpoch() > epoch()
        && (!roles.isReachable(current.leaderEpoch(), step)
            || elections.observeEpoch(current.leaderEpoch(), current.leaderId(), step));
  }

  private void fetchSnapshotAnswered(
      long requestId, FetchSnapshotResponse response, QuorumStep step) {
    if (roles.following != null
        && roles.following.awaitsSnapshot(requestId)
        && !moved(response.currentLeader(), step)) {
      roles.following.snapshotAnswered(response, step);
    }
  }

  /** Checks the epoch before the role, as described in part 1 of docs/protocol.md. */
  private ErrorCode checkAsNonLeader(PartitionId asked, int requestEpoch) {
    if (!asked.equals(PartitionId.METADATA)) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    if (requestEpoch >= 0 && requestEpoch < epoch()) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    return requestEpoch > epoch()
        ? ErrorCode.UNKNOWN_LEADER_EPOCH
        : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  private void helloArrived(long token, HelloRequest request, QuorumStep step) {
    addresses.advertisedBy(request.id(), request.directoryId(), request.address());
    if (request.invites()) {
      timeouts.invitedBy(request.address());
    }
    boolean blank =
        me.bootstrap() == Bootstrap.TOGETHER
            && voters().isEmpty()
            && roles.voteStore.vote().equals(QuorumVote.NONE);
    step.add(
        new QuorumEffect.AnswerHello(
            token,
            new HelloResponse(
                me.self(),
                me.directoryId(),
                me.address(),
                blank,
                addresses.ofVoters(),
                leaderId(),
                epoch())));
  }

  private void helloAnswered(HelloResponse response, QuorumStep step) {
    if (!timeouts.helloAnswered()) {
      return;
    }
    addresses.advertisedBy(response.id(), response.directoryId(), response.address());
    response.voters().forEach(addresses::learnFromPeer);
    if (roles.bootstrap != null) {
      roles.form(roles.bootstrap.answered(response), step);
    } else {
      elections.observeEpoch(response.epoch(), response.leaderId(), step);
      elections.endOlderEpoch(response, step);
    }
  }

  /** Adds effects for changes that matter to the log's users. */
  private void publishChanges(QuorumStep step) {
    if (roles.voteStore.isPending()) {
      return;
    }
    String address = addressOf(leaderId());
    boolean moved = !Objects.equals(reportedAddress, address);
    if (reportedLeader != leaderId() || reportedEpoch != epoch() || moved) {
      reportedLeader = leaderId();
      reportedEpoch = epoch();
      reportedAddress = address;
      if (reportedLeader != Roles.NO_NODE && address == null) {
        // This leader became a voter in a record that this log does not have yet. Other members
        // know its address.
        timeouts.sendHello(false, step);
      }
      step.add(new QuorumEffect.LeaderKnown(reportedLeader, reportedEpoch));
    }
    LogState log = log();
    if (log.snapshot().endOffset() > reportedHighWatermark) {
      reportedHighWatermark = log.snapshot().endOffset();
      step.add(new QuorumEffect.SnapshotLoaded(log.snapshot()));
    }
    if (roles.highWatermark() > reportedHighWatermark) {
      reportedHighWatermark = roles.highWatermark();
      step.add(new QuorumEffect.HighWatermarkMoved(reportedHighWatermark));
    }
    snapshots.askWhenDue(step);
    boolean usable = roles.leading != null && roles.leading.isUsable();
    if (usable && !led) {
      step.add(new QuorumEffect.BecameLeader(roles.leading.epoch(), roles.leading.endOffset()));
    }
    led = usable;
  }

  /** When {@link QuorumInput.TimePassed} is due, on the clock of {@code now}. */
  public long nextDeadline(long now) {
    if (!isListening()) {
      return Long.MAX_VALUE;
    }
    return timeouts.nextDeadline(now);
  }

  /** The known leader; −1 for none. */
  public int leaderId() {
    return roles.leaderId();
  }

  public int epoch() {
    return roles.epoch();
  }

  /** Returns whether this member leads, and a record of its epoch is committed. */
  public boolean isLeader() {
    return roles.leading != null && roles.leading.isUsable();
  }

  /** The state of all members; only while {@link #isLeader}. */
  public QuorumDescription describe(long now) {
    return roles.leading.describe(now);
  }

  /** The durable log; null until it is recovered. */
  public LogState log() {
    return roles.voteStore.writer() == null ? null : roles.voteStore.writer().log();
  }

  public long highWatermark() {
    return roles.highWatermark();
  }

  /** The voters; empty until this member knows that the quorum has formed. */
  public List<Voter> voters() {
    return roles.voters.list();
  }

  /** A member's address: the latest that it sent, or the recorded one; null when unknown. */
  public String addressOf(int id) {
    return addresses.of(id);
  }
}
