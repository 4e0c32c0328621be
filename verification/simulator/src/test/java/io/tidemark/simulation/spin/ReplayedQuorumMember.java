package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.ReplayedMessage.NOBODY;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioDisk;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.quorum.LoneMember;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Runs a real {@link QuorumCore} in the atomic steps of {@code quorum.pml}. Its writes are durable
 * at once, and its messages are held back until the trace delivers them. Each member has its own
 * clock, which stands still until an action needs a timeout to expire.
 */
final class ReplayedQuorumMember {
  private static final QuorumSettings SETTINGS = QuorumSettings.DEFAULT;
  private static final long ALL_TIMEOUTS_NANOS = MINUTES.toNanos(10);
  private static final String ADDRESS_PREFIX = "member:";

  /** Only fetches need a token, because the replay sends each response to the request's sender. */
  private static final long TOKEN = 0;

  /** Each process numbers its fetches from 1, so the network adds this for each restart. */
  private static final long REQUEST_IDS_PER_PROCESS = 1_000_000;

  private final int id;
  private final List<Voter> initialVoters;
  private final Map<Integer, ReplayedMessage> lastRequests = new HashMap<>();
  private ScenarioDisk disk = new ScenarioDisk();
  private Voter identity;
  private QuorumCore core;
  private long firstRequestId;
  private long nowNanos;

  ReplayedQuorumMember(int id, int members) {
    this.id = id;
    initialVoters = IntStream.range(0, members).mapToObj(each -> voter(each, each)).toList();
    identity = initialVoters.get(id);
    disk.put(new LogEvent.VotersRecorded(initialVoters));
    restart();
  }

  private static Voter voter(int id, int directory) {
    return new Voter(id, LoneMember.directory(directory + 1), ADDRESS_PREFIX + id);
  }

  /** Returns the model's number for a directory. The product reserves the ID of all zeros. */
  private static int numberOf(UUID directory) {
    return (int) directory.getLeastSignificantBits() - 1;
  }

  Voter identity() {
    return identity;
  }

  void restart() {
    List<String> addresses = initialVoters.stream().map(Voter::address).toList();
    var member =
        new QuorumMember(
            id,
            identity.directoryId(),
            identity.address(),
            addresses,
            QuorumMember.Bootstrap.TOGETHER);
    core = new QuorumCore(member, SETTINGS);
    firstRequestId += REQUEST_IDS_PER_PROCESS;
    lastRequests.clear();
    handle(new QuorumInput.LogRecovered(disk.state()));
  }

  /** Restarts a leader with a log that has the start of its epoch, but not its last append. */
  void loseLastAppend() {
    long lastOffset = disk.state().endOffset() - 1;
    disk.put(new LogEvent.LogTruncated(lastOffset));
    disk.put(new LogEvent.LeaderEpochStarted(core.epoch(), lastOffset));
    restart();
  }

  void loseDisk() {
    disk = new ScenarioDisk();
    identity = voter(id, id + initialVoters.size());
    restart();
  }

  /** Lets the current role's timeout expire, and returns the messages that this causes. */
  List<ReplayedMessage> expireTimeout() {
    nowNanos += ALL_TIMEOUTS_NANOS;
    return handle(new QuorumInput.TimePassed());
  }

  void append() {
    handle(new QuorumInput.AppendRequested(core.epoch(), ScenarioBatches.batch("value")));
  }

  void changeVoters(VoterChange change) {
    core.voters().forEach(this::hearFrom);
    if (change instanceof VoterChange.Add add) {
      hearFrom(add.voter());
    }
    handle(new QuorumInput.VoterChangeRequested(TOKEN, change));
  }

  /** Returns the last request to a peer. A leader first repeats the announcement of its epoch. */
  ReplayedMessage requestTo(int peer) {
    if (core.leaderId() == id) {
      // This silence is long enough for an announcement, but too short for a resignation.
      core.voters().forEach(this::hearFrom);
      nowNanos += SETTINGS.fetchTimeoutNanos();
      handle(new QuorumInput.TimePassed());
    }
    if (!lastRequests.containsKey(peer)) {
      throw new IllegalStateException("member %s has sent no request to %s".formatted(id, peer));
    }
    return lastRequests.get(peer);
  }

  /**
   * Shows a leader that another member is alive, which the model always assumes. The fetch diverges
   * from every log, and so acknowledges nothing.
   */
  private void hearFrom(Voter other) {
    if (other.id() != id) {
      int epoch = core.epoch();
      var fetch = LoneMember.fetch(other.id(), other.directoryId(), epoch, Long.MAX_VALUE, epoch);
      handle(new QuorumInput.RequestReceived(TOKEN, fetch));
    }
  }

  /**
   * Handles a message, and returns the messages that this causes. A fetch response is lost if it is
   * addressed to the process from before a restart.
   */
  List<ReplayedMessage> receive(ReplayedMessage message) {
    if (message.input() instanceof QuorumInput.ResponseReceived received) {
      long requestId = received.requestId() - firstRequestId;
      return requestId < 0
          ? List.of()
          : handle(new QuorumInput.ResponseReceived(requestId, received.response()));
    }
    return handle(message.input(), message.sender());
  }

  private List<ReplayedMessage> handle(QuorumInput input) {
    return handle(input, /* sender= */ id);
  }

  private List<ReplayedMessage> handle(QuorumInput input, int sender) {
    List<ReplayedMessage> sent = new ArrayList<>();
    for (QuorumEffect effect : core.on(input, nowNanos, /* entropy= */ 0)) {
      execute(effect, sender, (to, message) -> sent.add(new ReplayedMessage(id, to, message)));
    }
    sent.stream()
        .filter(message -> !message.isResponse() && !message.isHelloRequest())
        .forEach(request -> lastRequests.put(request.receiver(), request));
    if (disk.isWriting()) {
      disk.persist();
      sent.addAll(handle(new QuorumInput.LogPersisted(disk.state()), sender));
    }
    return sent;
  }

  private interface Network {
    void send(int receiver, QuorumInput message);
  }

  /** Executes the writes and sends the messages. Notifications of the node are ignored. */
  private void execute(QuorumEffect effect, int requester, Network network) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      execute(replicate.effect(), requester, network);
    } else if (effect instanceof QuorumEffect.SendVoteRequest send) {
      network.send(send.to(), new QuorumInput.VoteRequestReceived(TOKEN, send.request()));
    } else if (effect instanceof QuorumEffect.RespondToVote respond) {
      network.send(requester, new QuorumInput.VoteResponseReceived(respond.response()));
    } else if (effect instanceof QuorumEffect.SendBeginEpoch send) {
      network.send(send.to(), new QuorumInput.BeginEpochReceived(send.message()));
    } else if (effect instanceof QuorumEffect.SendEndEpoch send) {
      network.send(send.to(), new QuorumInput.EndEpochReceived(send.message()));
    } else if (effect instanceof QuorumEffect.SendHello send) {
      int receiver = Integer.parseInt(send.address().substring(ADDRESS_PREFIX.length()));
      network.send(receiver, new QuorumInput.HelloRequestReceived(TOKEN, send.request()));
    } else if (effect instanceof QuorumEffect.RespondToHello respond) {
      network.send(requester, new QuorumInput.HelloResponseReceived(respond.response()));
    } else if (effect instanceof QuorumEffect.Fatal fatal) {
      throw new IllegalStateException(fatal.message());
    }
  }

  private void execute(ReplicaEffect effect, int requester, Network network) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      disk.beginWrite(persist.event());
    } else if (effect instanceof ReplicaEffect.Send send) {
      FetchRequest fetch = ReplayedReplica.withoutWait((FetchRequest) send.request());
      long token = firstRequestId + send.requestId();
      network.send(send.to(), new QuorumInput.RequestReceived(token, fetch));
    } else if (effect instanceof ReplicaEffect.Respond respond) {
      network.send(
          requester, new QuorumInput.ResponseReceived(respond.token(), respond.response()));
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      ByteBuffer records = ReplayedReplica.readOneRecord(disk, read);
      network.send(
          requester, new QuorumInput.ResponseReceived(read.token(), read.responseWith(records)));
    }
  }

  /** Describes the member as the model does. The epoch, the vote and the log come from the disk. */
  String describe() {
    LogState log = disk.state();
    UUID votedFor = log.vote().votedDirectory();
    return "epoch=%s voted=%s leader=%s %s voters=%s%s"
        .formatted(
            log.vote().epoch(),
            votedFor == null ? NOBODY : numberOf(votedFor),
            ReplayedMessage.idOrNobody(core.leaderId()),
            ReplayedReplica.describe(log, core.highWatermark()),
            core.voters().stream().mapToInt(voter -> 1 << numberOf(voter.directoryId())).sum(),
            core.isLeader() ? " active" : "");
  }
}
