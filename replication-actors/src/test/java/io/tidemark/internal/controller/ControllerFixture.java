package io.tidemark.internal.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Append;
import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.controller.decision.ControllerEffect.RequestLogEnd;
import io.tidemark.internal.controller.decision.ControllerEffect.Warn;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ControllerInput.Committed;
import io.tidemark.internal.controller.decision.ControllerInput.LogEndReported;
import io.tidemark.internal.controller.decision.ControllerInput.RequestReceived;
import io.tidemark.internal.controller.decision.ControllerInput.Tick;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TwoFeatureLevels;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicCreated;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd.EpochStart;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevelTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/** A controller with its log; everything commits at once unless {@link #holdCommits} was called. */
public final class ControllerFixture {
  public static final long SECOND = Duration.ofSeconds(1).toNanos();

  /** A voter without which the quorum would have no working majority; −1 for none. */
  public int rejectsRemovalOf = -1;

  public final Map<Long, ControllerResponse> responses = new HashMap<>();
  public final List<List<MetadataRecord>> batches = new ArrayList<>();
  public final List<RequestLogEnd> logEndRequests = new ArrayList<>();
  public final List<String> warnings = new ArrayList<>();
  public final List<Voter> voters = new ArrayList<>();
  public final List<String> lateVoters = new ArrayList<>();
  private final Map<Integer, Log> logEnds = new HashMap<>();
  public final ControllerCore core;
  public Function<MetadataImage, ReassignmentPlan> planner = ReassignmentPlanner::plan;
  public Consumer<RuntimeException> onFault =
      cause -> {
        throw cause;
      };
  private long topics;
  public MetadataImage image;
  public long now = 100 * SECOND;
  private long lastRunNanos = now;
  private final Map<Integer, Long> epochs = new HashMap<>();
  private boolean commitsAtOnce = true;
  private long token;

  ControllerFixture() {
    this(withRetention());
  }

  /** Without a warning of topics that keep their records for ever. */
  private static ControllerSettings withRetention() {
    ControllerSettings settings = ControllerSettings.DEFAULT;
    return new ControllerSettings(
        settings.sessionTimeout(),
        settings.maxPendingReplies(),
        settings.maxBatchRecords(),
        settings.leaderBalanceInterval(),
        Map.of(TopicConfig.RETENTION_TIME, "36500 d"),
        HealingSettings.DEFAULT,
        /* raiseFeatureLevelAfter= */ ControllerSettings.NEVER);
  }

  public ControllerFixture(ControllerSettings settings) {
    this(
        settings, BuildVersion.CURRENT, FeatureLevelTable.CURRENT, BuildVersion.CURRENT.maxLevel());
  }

  /**
   * Creates a controller that knows {@link TwoFeatureLevels}.
   *
   * @param level of the cluster; 0 for a new one
   */
  public ControllerFixture(ControllerSettings settings, BuildVersion own, int level) {
    this(settings, own, TwoFeatureLevels.TABLE, level);
  }

  private ControllerFixture(
      ControllerSettings settings, BuildVersion own, FeatureLevelTable table, int level) {
    image =
        MetadataImage.EMPTY.apply(
            0,
            level == 0
                ? new LeaderStarted(1, 1)
                : new MetadataRecord.FeatureLevelSet(table.levels().get(level)));
    core = new ControllerCore(settings, own, table, it -> planner.apply(it));
    send(new Activated(1, image, image.nextOffset(), /* wallClockMs= */ 0));
  }

  /** Registered and unfenced brokers with these ids. */
  public static ControllerFixture withBrokers(int... ids) {
    ControllerFixture fixture = new ControllerFixture();
    for (int id : ids) {
      fixture.start(id);
    }
    return fixture;
  }

  /**
   * Makes the first broker form the recognized Akka cluster, and the others join it, so that they
   * can get leases.
   */
  public ControllerFixture withAkkaClusterOf(int id, int... joining) {
    long uid = image.brokers().get(id).uid();
    long epoch = image.nodes().recognizedCluster().epoch();
    request(
        new ControllerRequest.ClaimRecognition(
            uid,
            epoch,
            /* hasJoined= */ false,
            /* refusingConnections= */ List.of(),
            /* downingTimeMs= */ 30_000,
            /* hasFastFailover= */ true));
    for (int other : joining) {
      request(new ControllerRequest.AddClusterMember(image.brokers().get(other).uid(), uid));
    }
    return this;
  }

  public void holdCommits() {
    commitsAtOnce = false;
  }

  void commitAll() {
    commitsAtOnce = true;
    send(new Committed(image.nextOffset()));
  }

  /** The controller's process stands still for so long. */
  public void pause(long nanos) {
    now += nanos;
    lastRunNanos = now;
  }

  public void send(ControllerInput input) {
    // Inputs without an effect, so that the controller does not take the time for its own pause.
    for (; lastRunNanos + SECOND / 10 < now; lastRunNanos += SECOND / 10) {
      core.on(new Committed(0), lastRunNanos + SECOND / 10);
    }
    lastRunNanos = now;
    for (ControllerEffect effect : core.on(input, now)) {
      if (effect instanceof Append append) {
        assertEquals(image.nextOffset(), append.baseOffset());
        batches.add(append.records());
        append.records().forEach(r -> image = image.apply(image.nextOffset(), r));
      } else if (effect instanceof Reply reply) {
        assertEquals(null, responses.put(reply.token(), reply.response()), "answered twice");
      } else if (effect instanceof RequestLogEnd request) {
        logEndRequests.add(request);
        respondToLogEndRequest(request);
      } else if (effect instanceof ControllerEffect.ChangeVoters change) {
        if (change.change() instanceof VoterChange.Add add) {
          voters.add(add.voter());
        } else if (change.change() instanceof VoterChange.Remove remove) {
          voters.removeIf(it -> it.id() == remove.id() && it.id() != rejectsRemovalOf);
        }
      } else if (effect instanceof Warn warning) {
        warnings.add(warning.message());
      } else if (effect instanceof ControllerEffect.Fault fault) {
        onFault.accept(fault.cause());
      }
    }
    if (commitsAtOnce && !(input instanceof Committed)) {
      send(new Committed(image.nextOffset()));
    } else if (commitsAtOnce && core.isReadyToContinue()) {
      send(new Tick());
    }
  }

  private record Log(long endOffset, List<EpochStart> epochs) {}

  private void respondToLogEndRequest(RequestLogEnd request) {
    if (logEnds.containsKey(request.broker().id())) {
      core.on(logEndReport(request.partition(), request.broker().id()), now);
    }
  }

  /** Returns what the broker's replica would report now. */
  public LogEndReported logEndReport(PartitionId partition, int broker) {
    Log log = logEnds.get(broker);
    long brokerEpoch = image.brokers().get(broker).epoch();
    return new LogEndReported(
        new ReplicaLogEnd(
            partition,
            broker,
            brokerEpoch,
            state(partition).partitionEpoch(),
            /* startOffset= */ 0,
            log.endOffset(),
            log.epochs()));
  }

  /**
   * Lets the broker's replicas report a log with this single epoch, or without an epoch for −1.
   * Until then, they do not respond.
   */
  public void setLogEnd(int broker, int lastEpoch, long endOffset) {
    logEnds.put(
        broker,
        new Log(endOffset, lastEpoch < 0 ? List.of() : List.of(new EpochStart(lastEpoch, 0))));
  }

  /** Lets the broker's replicas report that they have led this epoch without writing a record. */
  public void startEpoch(int broker, int epoch) {
    Log log = logEnds.get(broker);
    List<EpochStart> epochs = new ArrayList<>(log.epochs());
    epochs.add(new EpochStart(epoch, log.endOffset()));
    logEnds.put(broker, new Log(log.endOffset(), epochs));
  }

  /** Lets time pass with the controller's usual ticks, while these brokers send heartbeats. */
  public void run(long nanos, int... running) {
    for (long end = now + nanos; now < end; ) {
      Arrays.stream(running).forEach(this::heartbeat);
      tickAt(Math.min(end, now + SECOND / 20));
    }
  }

  /** Lets these brokers report equal logs, and runs the elections that need no further reports. */
  public void compareEqualLogs(int... brokers) {
    Arrays.stream(brokers).forEach(id -> setLogEnd(id, /* lastEpoch= */ 0, /* endOffset= */ 10));
    tick();
  }

  /** Replaces the controller with one that knows only the metadata log. */
  public void failOver() {
    send(new Activated(2, image, image.nextOffset(), /* wallClockMs= */ 0));
  }

  /** Two ticks: the answers to what the first one asks are there at the second. */
  public void tick() {
    send(new Tick());
    send(new Tick());
  }

  /** The registered brokers with these ids vote with their present directories. */
  public void addVoters(int... ids) {
    for (int id : ids) {
      RegisteredBroker broker = image.brokers().get(id);
      voters.add(new Voter(id, broker.directoryId(), broker.address()));
    }
  }

  /** One step of healing. The quorum makes each change of the voters at once. */
  public void heal() {
    var quorum = new QuorumDescription(1, 1, image.nextOffset(), List.of(), List.of());
    send(new ControllerInput.Heal(List.copyOf(voters), quorum, lateVoters));
  }

  long submit(ControllerRequest request) {
    long sent = ++token;
    send(new RequestReceived(sent, request));
    return sent;
  }

  public ControllerResponse request(ControllerRequest request) {
    return responses.get(submit(request));
  }

  public void decide(MetadataDecision decision) {
    send(new ControllerInput.LocalDecision(++token, decision));
  }

  public ErrorCode errorOf(ControllerRequest request) {
    return request(request).error();
  }

  public String errorMessageOf(ControllerRequest request) {
    return ((Failed) request(request)).message();
  }

  public void tickAt(long nanos) {
    now = nanos;
    send(new Tick());
  }

  /** Registers an incarnation; the same number is the same incarnation. */
  public ControllerResponse register(int id, int incarnation, boolean clean) {
    return register(id, incarnation, clean, id);
  }

  public ControllerResponse register(int id, int incarnation, boolean clean, int directory) {
    return register(registration(id, incarnation, clean, directory));
  }

  public ControllerResponse register(RegisterBroker request) {
    int id = request.brokerId();
    ControllerResponse response = request(request);
    if (response instanceof BrokerRegistered registered) {
      epochs.put(id, registered.brokerEpoch());
    }
    return response;
  }

  public static RegisterBroker registration(int id, int incarnation, boolean clean, int directory) {
    return registration(id, incarnation, clean, directory, null);
  }

  static RegisterBroker registration(
      int id, int incarnation, boolean clean, int directory, UUID clusterId) {
    return registration(id, incarnation, clean, directory, clusterId, List.of());
  }

  private static RegisterBroker registration(
      int id,
      int incarnation,
      boolean clean,
      int directory,
      UUID clusterId,
      List<PartitionId> lost) {
    return BrokerFixtures.registration(
        id,
        new UUID(id, incarnation),
        new UUID(directory, 0),
        clusterId,
        "host" + id + ":1",
        /* livenessPort= */ 0,
        /* rack= */ "",
        /* maxMessageBytes= */ 1 << 20,
        clean,
        lost);
  }

  public void start(int id) {
    restartCleanly(id, /* incarnation= */ 1);
  }

  /** Starts a new process of a broker whose logs have all acknowledged writes. */
  public void restartCleanly(int id, int incarnation) {
    restart(id, incarnation, /* clean= */ true);
  }

  /** Starts a new process of a broker that may have lost unflushed writes. */
  public void restartUncleanly(int id, int incarnation) {
    restart(id, incarnation, /* clean= */ false);
  }

  public void restart(int id, int incarnation, boolean clean) {
    register(id, incarnation, clean);
    heartbeat(id);
  }

  /** The logs of these partitions were removed from its directory meanwhile. */
  public void restartWithoutLogs(int id, int incarnation, List<PartitionId> lost) {
    register(registration(id, incarnation, true, id, null, lost));
    heartbeat(id);
  }

  public long brokerEpoch(int id) {
    return epochs.getOrDefault(id, -1L);
  }

  public HeartbeatAnswered heartbeat(int id) {
    return (HeartbeatAnswered)
        request(
            new Heartbeat(
                id,
                brokerEpoch(id),
                image.nextOffset(),
                /* wantFence= */ false,
                /* wantShutdown= */ false,
                /* loaded= */ List.of(),
                ClockReading.NONE));
  }

  public HeartbeatAnswered requestShutdown(int id) {
    return (HeartbeatAnswered)
        request(
            new Heartbeat(
                id,
                brokerEpoch(id),
                image.nextOffset(),
                /* wantFence= */ false,
                /* wantShutdown= */ true,
                /* loaded= */ List.of(),
                ClockReading.NONE));
  }

  public void reportCrash(int id) {
    request(new BrokerDied(id, image.brokers().get(id).incarnation()));
  }

  /** Lets the sessions of the fenced brokers expire, which frees their IDs for new directories. */
  public void expireFencedBrokers() {
    for (int second = 0; second < 3; second++) {
      image.brokers().values().stream()
          .filter(it -> !it.fenced())
          .forEach(it -> heartbeat(it.id()));
      tickAt(now + SECOND);
    }
  }

  public PartitionId createTopic(String name, int replicationFactor, Map<String, String> configs) {
    TopicCreated created =
        (TopicCreated) request(new CreateTopic(newTopicId(), name, 1, replicationFactor, configs));
    return new PartitionId(created.topicId(), 0);
  }

  /** Another one each time. */
  public UUID newTopicId() {
    topics++;
    return new UUID(topics, topics);
  }

  public PartitionState state(PartitionId partition) {
    return image.partition(partition);
  }

  /** What the leader would propose now. */
  public AlterPartition isrProposal(PartitionId partition, List<Integer> isr) {
    PartitionState state = state(partition);
    return new AlterPartition(
        partition,
        state.leader(),
        brokerEpoch(state.leader()),
        state.leaderEpoch(),
        state.partitionEpoch(),
        isr.stream().map(id -> new IsrMember(id, brokerEpoch(id))).toList(),
        /* recovering= */ false);
  }

  public ErrorCode proposeIsr(PartitionId partition, List<Integer> isr) {
    return errorOf(isrProposal(partition, isr));
  }

  /** Lets the unfenced brokers confirm that they run, so that unneeded replicas are removed. */
  public void confirmRemovals() {
    if (image.partitions().values().stream().anyMatch(it -> !it.removing().isEmpty())) {
      image.brokers().values().stream()
          .filter(it -> !it.fenced())
          .forEach(it -> heartbeat(it.id()));
      tick();
    }
  }

  /** All running replicas catch up, and the reassignments that waited for them complete. */
  public void catchUp() {
    image
        .partitions()
        .forEach(
            (id, state) -> {
              List<Integer> running =
                  state.replicas().stream()
                      .filter(it -> image.brokers().get(it).isEligible())
                      .toList();
              if (state.leader() >= 0 && !state.isr().containsAll(running)) {
                assertEquals(ErrorCode.NONE, proposeIsr(id, running));
              }
            });
    confirmRemovals();
  }
}
