package io.tidemark.internal.quorum;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Member 1 of three voters, with the test as the other two and as its disk. */
public final class LoneMember {
  public static final List<Voter> VOTERS =
      List.of(
          new Voter(1, directory(1), "host1:1"),
          new Voter(2, directory(2), "host2:1"),
          new Voter(3, directory(3), "host3:1"));

  public final QuorumCore core;
  public final SimulatedDisk disk = new SimulatedDisk();
  public boolean flushesAtOnce = true;
  private long now;
  private List<QuorumEffect> lastEffects = List.of();

  private LoneMember(UUID ownDirectory) {
    this(ownDirectory, "host1:1");
  }

  private LoneMember(UUID ownDirectory, String address) {
    this(ownDirectory, address, Bootstrap.TOGETHER);
  }

  private LoneMember(UUID ownDirectory, String address, Bootstrap bootstrap) {
    List<String> addresses = VOTERS.stream().map(Voter::address).toList();
    this.core =
        new QuorumCore(
            new QuorumMember(1, ownDirectory, address, addresses, bootstrap),
            QuorumSettings.DEFAULT);
  }

  public static UUID directory(int id) {
    return new UUID(0, id);
  }

  public static LoneMember withEmptyDisk() {
    return withEmptyDisk("host1:1");
  }

  /**
   * @param address as it calls itself
   */
  static LoneMember withEmptyDisk(String address) {
    return withEmptyDisk(address, Bootstrap.TOGETHER);
  }

  static LoneMember withEmptyDisk(String address, Bootstrap bootstrap) {
    LoneMember member = new LoneMember(directory(1), address, bootstrap);
    member.handle(new QuorumInput.LogRecovered(member.disk.state()));
    return member;
  }

  /** One whose disk holds the voters and then these events. */
  public static LoneMember restartedWith(LogEvent... events) {
    return restarted(directory(1), events);
  }

  public static LoneMember restarted(UUID directory, LogEvent... events) {
    LoneMember member = new LoneMember(directory);
    member.writeAndFlush(new VotersRecorded(VOTERS));
    for (LogEvent event : events) {
      member.writeAndFlush(event);
    }
    member.handle(new QuorumInput.LogRecovered(member.disk.state()));
    return member;
  }

  /** Elected in epoch 1 by member 2, with its own first record on its own disk only. */
  public static LoneMember leading() {
    LoneMember member = restartedWith();
    member.advanceMs(1_000);
    member.handle(preVoteGrantedBy(2, /* epoch= */ 0));
    member.handle(voteGrantedBy(2, /* epoch= */ 1));
    return member;
  }

  static LogEvent votedFor(int epoch, int candidate) {
    return new VoteRecorded(
        new QuorumVote(epoch, /* leaderId= */ -1, candidate, directory(candidate)));
  }

  public static LogEvent knewLeader(int epoch, int leader) {
    return new VoteRecorded(
        new QuorumVote(epoch, leader, /* votedFor= */ -1, /* votedDirectory= */ null));
  }

  public static LogEvent records(int epoch, long from, int count, long highWatermark) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    for (int i = 0; i < count; i++) {
      builder.append(0, null, ByteBuffer.wrap(new byte[] {(byte) i}), List.of());
    }
    return new BatchesAppended(builder.build(from, epoch), highWatermark);
  }

  public static QuorumInput preVoteGrantedBy(int voter, int epoch) {
    return voteResponse(voter, epoch, /* granted= */ true, /* preVote= */ true);
  }

  public static QuorumInput voteGrantedBy(int voter, int epoch) {
    return voteResponse(voter, epoch, /* granted= */ true, /* preVote= */ false);
  }

  static QuorumInput voteRejectedBy(int voter, int epoch) {
    return voteResponse(voter, epoch, /* granted= */ false, /* preVote= */ false);
  }

  private static QuorumInput voteResponse(int voter, int epoch, boolean granted, boolean preVote) {
    return new QuorumInput.VoteResponseReceived(
        new VoteResponse(ErrorCode.NONE, voter, epoch, /* leaderId= */ -1, granted, preVote));
  }

  /** Returns the fetch request of a member that still has its original directory. */
  public static FetchRequest fetchBy(int id, int epoch, long offset, int lastEpoch) {
    return fetch(id, directory(id), epoch, offset, lastEpoch);
  }

  public static FetchRequest fetch(int id, UUID directory, int epoch, long offset, int lastEpoch) {
    return new FetchRequest(
        new Fetcher.Follower(
            id,
            /* brokerEpoch= */ -1,
            directory,
            offset,
            /* logStartOffset= */ 0,
            offset,
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ false),
        PartitionId.METADATA,
        epoch,
        offset,
        lastEpoch,
        /* maxWaitMs= */ 500,
        /* minBytes= */ 1,
        /* maxBytes= */ 1 << 20);
  }

  private void writeAndFlush(LogEvent event) {
    disk.write(event);
    disk.flush();
  }

  public LoneMember handle(QuorumInput input) {
    lastEffects = new ArrayList<>();
    step(input);
    return this;
  }

  private void step(QuorumInput input) {
    List<QuorumEffect> effects = core.on(input, now, 42);
    lastEffects.addAll(effects);
    for (QuorumEffect effect : effects) {
      if (effect instanceof QuorumEffect.Replicate replicate
          && replicate.effect() instanceof ReplicaEffect.Persist persist) {
        disk.write(persist.event());
        if (flushesAtOnce) {
          disk.flush();
          step(new QuorumInput.LogPersisted(disk.state()));
        }
      }
    }
  }

  LoneMember flush() {
    disk.flush();
    return handle(new QuorumInput.LogPersisted(disk.state()));
  }

  /** Lets the member's process stand still, and tells the member so before its next input. */
  LoneMember pauseMs(long ms) {
    now += ms * 1_000_000;
    core.handleProcessPause(ms * 1_000_000, now);
    return this;
  }

  public LoneMember advanceMs(long ms) {
    now += ms * 1_000_000;
    return handle(new QuorumInput.TimePassed());
  }

  public VoteResponse requestVote(VoteRequest request) {
    handle(new QuorumInput.VoteRequestReceived(7, request));
    return onlyEffect(QuorumEffect.RespondToVote.class).response();
  }

  /** What the last input brought about. */
  public <E extends QuorumEffect> List<E> effects(Class<E> type) {
    return lastEffects.stream().filter(type::isInstance).map(type::cast).toList();
  }

  public <E extends QuorumEffect> E onlyEffect(Class<E> type) {
    List<E> found = effects(type);
    if (found.size() != 1) {
      throw new AssertionError("expected one " + type.getSimpleName() + " in " + lastEffects);
    }
    return found.get(0);
  }

  public <E extends ReplicaEffect> List<E> replicaEffects(Class<E> type) {
    return effects(QuorumEffect.Replicate.class).stream()
        .map(QuorumEffect.Replicate::effect)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** What the last input made it ask other members of that kind. */
  public List<ReplicaEffect.Send> sentRequests(Class<? extends ReplicaRequest<?>> type) {
    return replicaEffects(ReplicaEffect.Send.class).stream()
        .filter(send -> type.isInstance(send.request()))
        .toList();
  }

  /** The one request of that kind. */
  <Q extends ReplicaRequest<?>> Q onlySentRequest(Class<Q> type) {
    List<ReplicaEffect.Send> found = sentRequests(type);
    if (found.size() != 1) {
      throw new AssertionError("expected one " + type.getSimpleName() + " in " + lastEffects);
    }
    return type.cast(found.get(0).request());
  }

  /** What it answered of that kind. */
  <A extends ReplicaResponse> List<A> responses(Class<A> type) {
    return replicaEffects(ReplicaEffect.Respond.class).stream()
        .map(ReplicaEffect.Respond::response)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }
}
