package io.tidemark.internal.replication;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.PartitionView.Peer;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Replicas of one partition with disks, network, controller and clock in the test's hands. Nothing
 * happens by itself: {@link #settle} lets everything run that is not held back.
 */
public final class ReplicaScenario {
  public static final PartitionId PARTITION = new PartitionId(new UUID(7, 7), 0);
  public static final long MS = MILLISECONDS.toNanos(1);
  private static final int SETTLE_MS = 250;
  private static final int MAX_STEPS = 10_000;

  /** A message between replicas. */
  public record Packet(int from, int to, ReplicaInput input) {
    public boolean isRequest(Class<? extends ReplicaRequest<?>> type) {
      return input instanceof ReplicaInput.RequestReceived received
          && type.isInstance(received.request());
    }

    public boolean isResponse(Class<? extends ReplicaResponse> type) {
      return input instanceof ReplicaInput.ResponseReceived response
          && type.isInstance(response.response());
    }

    public FetchRequest fetch() {
      return (FetchRequest) ((ReplicaInput.RequestReceived) input).request();
    }

    public Fetcher.Follower follower() {
      return (Fetcher.Follower) fetch().fetcher();
    }

    /** Of the request that this answers. */
    public long requestId() {
      return ((ReplicaInput.ResponseReceived) input).requestId();
    }
  }

  /** An ISR that a leader wants. */
  public record Proposal(int from, ReplicaEffect.ProposeIsr effect) {
    public List<Integer> isr() {
      return effect.request().isr().stream().map(IsrMember::brokerId).toList();
    }
  }

  private record Requester(int replica, long requestId) {}

  public final Deque<Packet> network = new ArrayDeque<>();
  public final Deque<Proposal> proposals = new ArrayDeque<>();
  public Consumer<Packet> onSend = packet -> {};
  private final Map<Integer, ScenarioReplica> replicas = new LinkedHashMap<>();
  private final Map<Long, Requester> pendingRequests = new HashMap<>();
  private final Map<Long, ReplicaResponse> responses = new HashMap<>();
  private final Map<List<Integer>, Requester> fetchesForPushes = new HashMap<>();
  private final ReplicaSettings settings;
  private PartitionState state;
  private ReplicaTopicConfig topic = ScenarioTopics.keepingAll(1, 1 << 20);
  private boolean controllerPaused;
  private boolean disksPaused;

  /** Whether cleaners wait for {@link #stepCompaction}. */
  public boolean compactionPaused;

  /** Gets each effect first, and returns whether it has carried it out. */
  public BiPredicate<ScenarioReplica, ReplicaEffect> effectInterceptor = (replica, effect) -> false;

  private long nextToken = 1;
  private long now = 1_000 * MS;

  public ReplicaScenario(int... ids) {
    this(ReplicaSettings.DEFAULT, ids);
  }

  /** The epoch of the last unclean election. */
  public int uncleanEpoch;

  /** Whether and from where the replicas restore a backup. */
  public TopicRestoreState restore = TopicRestoreState.NONE;

  public ReplicaScenario(ReplicaSettings settings, int... ids) {
    this.settings = settings;
    List<Integer> assignment = new ArrayList<>();
    for (int id : ids) {
      replicas.put(id, new ScenarioReplica(id));
      assignment.add(id);
    }
    state =
        new PartitionState(
            assignment,
            assignment,
            /* elr= */ List.of(),
            /* leader= */ -1,
            /* leaderEpoch= */ -1,
            /* partitionEpoch= */ 0,
            /* recovering= */ false);
  }

  public ReplicaScenario minInsync(int replicasInSync) {
    topic = ScenarioTopics.keepingAll(replicasInSync, 1 << 20);
    return this;
  }

  public ReplicaScenario withRetention(long bytes, long millis) {
    topic =
        new ReplicaTopicConfig(
            /* minInsyncReplicas= */ 1,
            /* maxBatchBytes= */ 1 << 20,
            bytes,
            millis,
            TimestampRules.withFutureLimit(ReplicaTopicConfig.UNLIMITED),
            /* internal= */ false,
            /* compaction= */ null);
    return this;
  }

  public ReplicaScenario withTopicConfig(ReplicaTopicConfig config) {
    topic = config;
    return this;
  }

  public ScenarioReplica replica(int id) {
    return replicas.get(id);
  }

  public PartitionState state() {
    return state;
  }

  public long now() {
    return now;
  }

  /**
   * The controller (re)writes the leader and the ISR; each running, connected replica learns of it.
   */
  public void elect(int leader, int leaderEpoch, Integer... isr) {
    decide(leader, leaderEpoch, isr);
    sendViews();
  }

  /** Elects a leader as the only in-sync replica. */
  public void electAlone(int leader, int leaderEpoch) {
    elect(leader, leaderEpoch, leader);
  }

  /** Elects a leader as the only in-sync replica, in an election that may be repeated. */
  public void electProvisionally(int leader, int leaderEpoch) {
    List<Integer> others = state.replicas().stream().filter(id -> id != leader).toList();
    state =
        new PartitionState(
                state.replicas(),
                List.of(leader),
                others,
                leader,
                leaderEpoch,
                state.partitionEpoch() + 1,
                /* recovering= */ false)
            .asProvisional();
    sendViews();
  }

  /** Like {@link #elect}, but no replica has learned of it yet. */
  public void decide(int leader, int leaderEpoch, Integer... isr) {
    state =
        new PartitionState(
            state.replicas(),
            List.of(isr),
            List.of(),
            leader,
            leaderEpoch,
            state.partitionEpoch() + 1,
            false);
  }

  /** Its log is the partition's from now on, whatever it lacks. */
  public void electUncleanly(int leader, int leaderEpoch) {
    uncleanEpoch = leaderEpoch;
    state =
        new PartitionState(
            state.replicas(),
            List.of(leader),
            List.of(),
            leader,
            leaderEpoch,
            state.partitionEpoch() + 1,
            true);
    sendViews();
  }

  private PartitionState withUncleanEpoch() {
    return new PartitionState(
        state.replicas(),
        state.isr(),
        state.elr(),
        state.leader(),
        state.leaderEpoch(),
        state.partitionEpoch(),
        state.recovering(),
        state.adding(),
        state.removing(),
        state.offline(),
        uncleanEpoch,
        false,
        state.lastKnownElr(),
        state.provisional());
  }

  /** The replica leaves the ISR for the ELR: it has all that is committed. */
  public void moveToElr(int id) {
    List<Integer> isr = state.isr().stream().filter(member -> member != id).toList();
    state =
        new PartitionState(
            state.replicas(),
            isr,
            List.of(id),
            state.leader(),
            state.leaderEpoch(),
            state.partitionEpoch() + 1,
            false);
    sendViews();
  }

  public void sendViews() {
    replicas.values().stream().filter(r -> r.core == null).forEach(this::start);
    replicas.values().stream().filter(r -> r.up && !r.isolated).forEach(r -> sendViewTo(r.id));
  }

  public void sendViewTo(int id) {
    input(id, new ReplicaInput.ViewChanged(view(id)));
  }

  /** Returns the metadata that the replica would be sent now. */
  public PartitionView view(int id) {
    Map<Integer, Peer> peers = new HashMap<>();
    ScenarioReplica self = replicas.get(id);
    for (ScenarioReplica peer : replicas.values()) {
      if (peer.id != id) {
        peers.put(peer.id, new Peer(peer.brokerEpoch, peer.eligible, peer.rack));
      }
    }
    return new PartitionView(
        PARTITION,
        withUncleanEpoch(),
        self.brokerEpoch,
        self.rack,
        topic,
        peers,
        restore,
        state.awaitsLogOf(id) && !self.eligible);
  }

  private void start(ScenarioReplica replica) {
    replica.newCore(PARTITION, settings);
    input(replica.id, new ReplicaInput.LogRecovered(replica.disk.state()));
  }

  public void crash(int id) {
    ScenarioReplica replica = replicas.get(id);
    replica.up = false;
    replica.disk.crash();
    network.removeIf(packet -> packet.to() == id || packet.from() == id);
  }

  /** A new incarnation on what the disk holds. */
  public void restart(int id) {
    replicas.get(id).brokerEpoch++;
    start(replicas.get(id));
    sendViews();
  }

  public void isolate(int id) {
    replicas.get(id).isolated = true;
  }

  public void heal(int id) {
    replicas.get(id).isolated = false;
    sendViewTo(id);
  }

  public void pauseController() {
    controllerPaused = true;
  }

  public void resumeController() {
    controllerPaused = false;
  }

  public void pauseDisks() {
    disksPaused = true;
  }

  public void resumeDisks() {
    disksPaused = false;
  }

  public void input(int id, ReplicaInput input) {
    ScenarioReplica replica = replicas.get(id);
    if (replica.up) {
      replica.core.on(input, now).forEach(effect -> execute(replica, effect));
    }
  }

  private void execute(ScenarioReplica replica, ReplicaEffect effect) {
    if (effectInterceptor.test(replica, effect)) {
      return;
    }
    if (effect instanceof ReplicaEffect.Persist persist) {
      replica.disk.beginWrite(persist.event());
    } else if (effect instanceof ReplicaEffect.Send send) {
      pendingRequests.put(nextToken, new Requester(replica.id, send.requestId()));
      transmit(replica.id, send.to(), requestInput(nextToken++, send.request(), false));
    } else if (effect instanceof ReplicaEffect.Respond response) {
      respond(replica.id, response.token(), response.response());
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      ByteBuffer records =
          replica.disk.read(read.log(), read.fromOffset(), read.limitOffset(), read.maxBytes());
      respond(replica.id, read.token(), read.responseWith(records));
      if (read.throttled()) {
        input(replica.id, new ReplicaInput.RecordsSent(records.remaining()));
      }
    } else if (effect instanceof ReplicaEffect.SearchAndRespond find) {
      respond(replica.id, find.token(), replica.disk.find(find));
    } else if (effect instanceof ReplicaEffect.KeepFetch fetch) {
      fetchesForPushes.put(
          List.of(replica.id, fetch.follower()), pendingRequests.get(fetch.token()));
    } else if (effect instanceof ReplicaEffect.Push push) {
      long id = fetchesForPushes.get(List.of(replica.id, push.follower())).requestId();
      transmit(replica.id, push.follower(), new ReplicaInput.ResponseReceived(id, push.response()));
    } else if (effect instanceof ReplicaEffect.ProposeIsr propose) {
      proposals.add(new Proposal(replica.id, propose));
    } else if (effect instanceof ReplicaEffect.CheckRetention) {
      input(replica.id, new ReplicaInput.CheckRetention(NANOSECONDS.toMillis(now), false));
    } else if (effect instanceof ReplicaEffect.CheckCompaction) {
      checkCompaction(replica);
    } else if (effect instanceof ReplicaEffect.RunCompactionStep compact) {
      replica.runningCompaction = compact.compactor();
    } else if (effect instanceof ReplicaEffect.Report report) {
      if (report.warning()) {
        replica.warnings.add(report.message());
      }
    }
  }

  private void checkCompaction(ScenarioReplica replica) {
    replica.isWokenForCompaction = false;
    input(
        replica.id,
        new ReplicaInput.CheckCompaction(wallClockMs(), replica.diskSpace, new UUID(1, 2)));
  }

  private static ReplicaInput requestInput(
      long token, ReplicaRequest<?> request, boolean internal) {
    return new ReplicaInput.RequestReceived(token, request, internal, ScenarioBatches.TIMESTAMP);
  }

  public void respond(int from, long token, ReplicaResponse response) {
    Requester caller = pendingRequests.remove(token);
    if (caller == null) {
      responses.put(token, response);
    } else {
      transmit(
          from, caller.replica(), new ReplicaInput.ResponseReceived(caller.requestId(), response));
    }
  }

  private void transmit(int from, int to, ReplicaInput input) {
    if (!replicas.get(from).isolated && !replicas.get(to).isolated) {
      Packet packet = new Packet(from, to, input);
      onSend.accept(packet);
      network.add(packet);
    }
  }

  /** Takes a message off the network, without delivering it. */
  public Packet intercept(Predicate<Packet> which) {
    Packet found = network.stream().filter(which).findFirst().orElseThrow();
    network.remove(found);
    return found;
  }

  public void deliver(Packet packet) {
    input(packet.to(), packet.input());
  }

  /** Everything that can happen without time passing. */
  public void runUntilIdle() {
    boolean busy = true;
    for (int steps = 0; busy; steps++) {
      if (steps > MAX_STEPS) {
        throw new AssertionError("the replicas never come to rest: " + network);
      }
      busy = false;
      for (ScenarioReplica replica : replicas.values()) {
        if (replica.up && replica.disk.isWriting() && !disksPaused) {
          completeWrite(replica.id);
          busy = true;
        }
        if (replica.up && replica.isWokenForCompaction) {
          checkCompaction(replica);
          busy = true;
        }
        if (replica.up && replica.runningCompaction != null && !compactionPaused) {
          stepCompaction(replica.id);
          busy = true;
        }
      }
      if (!network.isEmpty()) {
        deliver(network.poll());
        busy = true;
      }
      if (!proposals.isEmpty() && !controllerPaused) {
        accept(proposals.poll());
        busy = true;
      }
    }
  }

  public void stepCompaction(int id) {
    ScenarioReplica replica = replicas.get(id);
    LogCompactor compactor = replica.runningCompaction;
    replica.runningCompaction = null;
    BatchSource source =
        (from, limit, bytes) -> replica.disk.read(compactor.plan().log(), from, limit, bytes);
    CompactionStepResult progress =
        replica.compactionFailure == null ? compactor.step(source, wallClockMs()) : null;
    input(
        id,
        new ReplicaInput.CompactionStepCompleted(
            progress, replica.compactionFailure, replica.diskSpace));
  }

  public long wallClockMs() {
    return ScenarioBatches.TIMESTAMP + now / MS;
  }

  /** {@link #compactResponse} tells the answer. */
  public long compact(int replica) {
    return sendRequest(replica, new CompactRequest(PARTITION, -1), false);
  }

  /** Null while there is no answer. */
  public CompactResponse compactResponse(long token) {
    return (CompactResponse) responses.get(token);
  }

  public void completeWrite(int id) {
    replicas.get(id).disk.persist(wallClockMs());
    input(id, new ReplicaInput.LogPersisted(replicas.get(id).disk.state()));
  }

  /** A controller's decision by the rules that matter here. */
  public void accept(Proposal proposal) {
    AlterPartition request = proposal.effect().request();
    if (replicas.get(proposal.from()).isolated) {
      return;
    }
    if (request.leaderEpoch() != state.leaderEpoch()) {
      respondToProposal(proposal, ErrorCode.FENCED_LEADER_EPOCH);
    } else if (request.partitionEpoch() != state.partitionEpoch()) {
      respondToProposal(proposal, ErrorCode.INVALID_UPDATE_VERSION);
    } else if (!request.isr().stream().allMatch(this::isCurrent)) {
      respondToProposal(proposal, ErrorCode.INELIGIBLE_REPLICA);
    } else {
      decide(state.leader(), state.leaderEpoch(), proposal.isr().toArray(new Integer[0]));
      respondToProposal(proposal, ErrorCode.NONE);
    }
  }

  private boolean isCurrent(IsrMember member) {
    ScenarioReplica replica = replicas.get(member.brokerId());
    return replica.eligible && replica.brokerEpoch == member.brokerEpoch();
  }

  public void respondToProposal(Proposal proposal, ErrorCode error) {
    PartitionState accepted = error == ErrorCode.NONE ? state : null;
    input(
        proposal.from(),
        new ReplicaInput.IsrResponseReceived(proposal.effect().requestId(), error, accepted));
  }

  public void advanceMs(long millis) {
    now += millis * MS;
    replicas.keySet().forEach(id -> input(id, new ReplicaInput.TimePassed()));
  }

  /** Runs until nothing that was asked for is still on its way. */
  public void settle() {
    for (int waited = 0; waited < SETTLE_MS; waited += 5) {
      runUntilIdle();
      advanceMs(5);
    }
    runUntilIdle();
  }

  public long produce(int leader, Acks acks, String... values) {
    return produce(leader, acks, ScenarioBatches.batch(values));
  }

  public long produce(int leader, Acks acks, ByteBuffer batch) {
    return produce(leader, acks, batch, false);
  }

  /**
   * @param internal whether a coordinator of the leader's broker writes
   */
  public long produce(int leader, Acks acks, ByteBuffer batch, boolean internal) {
    return sendRequest(leader, new ProduceRequest(PARTITION, acks, batch), internal);
  }

  /** Null while there is no answer. */
  public ProduceResponse produceResponse(long token) {
    return (ProduceResponse) responses.get(token);
  }

  /** Returns the response to a request of any kind, or null while there is none. */
  public ReplicaResponse response(long token) {
    return responses.get(token);
  }

  public ErrorCode errorOf(long token) {
    return responses.get(token).error();
  }

  /** A follower's fetch that does not wait, answered at once. */
  public FetchResponse fetchAs(int follower, int leader, long offset, int lastEpoch) {
    return fetch(leader, followerFetchRequest(follower, offset, lastEpoch, 0));
  }

  public FetchRequest followerFetchRequest(
      int follower, long offset, int lastEpoch, int maxWaitMs) {
    long brokerEpoch = replicas.get(follower).brokerEpoch;
    return new FetchRequest(
        new Fetcher.Follower(
            follower,
            brokerEpoch,
            /* directoryId= */ null,
            offset,
            replicas.get(follower).startOffset(),
            /* highWatermark= */ Long.MAX_VALUE,
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ false),
        PARTITION,
        state.leaderEpoch(),
        offset,
        lastEpoch,
        maxWaitMs,
        /* minBytes= */ 1,
        /* maxBytes= */ 1 << 20);
  }

  public FetchResponse fetch(int leader, FetchRequest request) {
    return fetchResponse(sendRequest(leader, request));
  }

  /** Sends a request from outside the node, and returns the token of its response. */
  public long sendRequest(int leader, ReplicaRequest<?> request) {
    return sendRequest(leader, request, false);
  }

  public long sendRequest(int leader, ReplicaRequest<?> request, boolean internal) {
    long token = nextToken++;
    input(leader, requestInput(token, request, internal));
    return token;
  }

  public FetchResponse fetchResponse(long token) {
    return (FetchResponse) responses.get(token);
  }

  public long read(int replica, long offset, int maxWaitMs) {
    return sendRequest(
        replica,
        FetchRequest.forConsumer(
            PARTITION, /* leaderEpoch= */ -1, offset, maxWaitMs, /* maxBytes= */ 1 << 20));
  }

  public long deleteBefore(int leader, long offset) {
    return deleteBefore(leader, offset, false);
  }

  public long deleteBefore(int leader, long offset, boolean internal) {
    return sendRequest(leader, new DeleteRecordsRequest(PARTITION, -1, offset), internal);
  }

  /** Null while there is no answer. */
  public DeleteRecordsResponse deleteRecordsResponse(long token) {
    return (DeleteRecordsResponse) responses.get(token);
  }

  public ListOffsetsResponse latestOffset(int leader) {
    return listOffsets(leader, ListOffsetsRequest.Position.LATEST, -1);
  }

  /** With all that the leader asks of its followers for that. */
  public ListOffsetsResponse listOffsets(
      int leader, ListOffsetsRequest.Position position, long timestamp) {
    long token = requestOffset(leader, position, timestamp);
    if (!responses.containsKey(token)) {
      runUntilIdle();
    }
    return (ListOffsetsResponse) responses.get(token);
  }

  /**
   * Like a leading standby that measures the round trip. {@link #listOffsetsResponse} tells the
   * answer.
   */
  public long probe(int leader, int epoch) {
    return sendRequest(leader, ListOffsetsRequest.probe(PARTITION, epoch), true);
  }

  public long requestOffset(int leader, ListOffsetsRequest.Position position, long timestamp) {
    return sendRequest(leader, new ListOffsetsRequest(PARTITION, -1, position, timestamp), false);
  }

  /** Null while there is no answer. */
  public ListOffsetsResponse listOffsetsResponse(long token) {
    return (ListOffsetsResponse) responses.get(token);
  }

  public BackupResponse pauseCommitsForBackup(int leader, int epoch) {
    var request = new BackupRequest.PauseCommits(PARTITION, epoch, 1_000);
    return (BackupResponse) responses.get(sendRequest(leader, request, true));
  }
}
