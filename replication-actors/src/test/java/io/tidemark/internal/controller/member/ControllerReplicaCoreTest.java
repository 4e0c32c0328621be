package io.tidemark.internal.controller.member;

import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.config.FeatureLevelChanges;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.partition.ScenarioDisk;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.ClaimRecognition;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.DescribeQuorum;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnregisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.quorum.LoneMember;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The only voter of its settings, with an empty directory. */
class ControllerReplicaCoreTest {
  private final ScenarioDisk disk = new ScenarioDisk();
  private final Deque<LogEvent> writes = new ArrayDeque<>();
  private final Deque<ByteBuffer> reads = new ArrayDeque<>();
  private final List<Object> announced = new ArrayList<>();
  private final List<Object> greeted = new ArrayList<>();
  private final PendingRequests pending = new PendingRequests();
  private final List<ReplicaEffect.Send> sent = new ArrayList<>();
  private QuorumCore quorum;
  private ControllerReplicaCore core;
  private long now;
  private long generation;
  private boolean hasGivenUp;

  private interface Surroundings
      extends ControllerPort, ControllerPort.Network, QuorumMemberDirectory {}

  ControllerReplicaCoreTest() {
    startWith("host1:1");
  }

  private void startWith(String... voters) {
    Class<?>[] types = {Surroundings.class};
    var all =
        (Surroundings)
            Proxy.newProxyInstance(
                types[0].getClassLoader(),
                types,
                (it, method, with) -> called(method.getName(), with));
    var me =
        new QuorumMember(
            1, new UUID(1, 0), "host1:1", List.of(voters), QuorumMember.Bootstrap.TOGETHER);
    quorum = new QuorumCore(me, QuorumSettings.DEFAULT);
    var controller = new ControllerCore(ControllerSettings.DEFAULT);
    var check =
        new StaleDirectoryCheck(
            me.directoryId(), () -> generation, quorum::log, () -> MetadataImage.EMPTY);
    var parts =
        new ControllerReplicaComponents(me, quorum, controller, check, pending, all, all, all);
    core = new ControllerReplicaCore(parts, MetadataImage.EMPTY);
    core.handleQuorumInput(new QuorumInput.LogRecovered(disk.state()));
    flush();
  }

  /** If it is elected then, it waits for a read of its log. */
  private void waitForOthers() {
    now += QuorumSettings.DEFAULT.singleNodeBootstrapDelayMs() * 1_000_000L;
    core.handleTimer();
    flush();
    core.handleTimer();
    flush();
  }

  private static NodeIdentity peer(long generation, String address, String... voters) {
    return new NodeIdentity(
        new UUID(7, 7),
        generation,
        /* restoredFrom= */ null,
        /* id= */ 2,
        new UUID(2, 0),
        address,
        NodeIdentity.hashesOf(List.of(voters)),
        /* endOffset= */ 9,
        /* registered= */ null);
  }

  private void hearFromClusterWith(String... voters) {
    hearFrom(peer(0, "host2:1", voters), false);
  }

  private void hearFrom(NodeIdentity peer, boolean invites) {
    core.messageFilter()
        .handleHello(
            new HelloRequest(2, peer.directory(), peer.address(), false, invites),
            new QuorumMessageFilter.Sender<>(peer, response -> {}, outdated -> {}, reason -> {}));
  }

  private Object called(String method, Object[] with) {
    switch (method) {
      case "persist" -> writes.add((LogEvent) with[0]);
      case "read" -> reads.add(disk.read(disk.state(), (long) with[0], (long) with[1], 1 << 20));
      case "announceController" -> announced.add(with[0]);
      case "clusterId" -> {}
      case "reportRejectedByVoters" -> hasGivenUp = true;
      case "sendHello" -> greeted.add(with[0]);
      case "sendReplicaRequest" -> sent.add((ReplicaEffect.Send) with[1]);
      case "generation" -> {
        return generation;
      }
      case "now" -> {
        return now;
      }
      default -> {
        return method.equals("decode") ? MetadataRecordCodec.decode((byte[]) with[0]) : 0L;
      }
    }
    return null;
  }

  private void flush() {
    while (!writes.isEmpty()) {
      disk.put(writes.remove());
      core.handleQuorumInput(new QuorumInput.LogPersisted(disk.state()));
    }
  }

  private ErrorCode errorOf(ControllerRequest request) {
    List<ControllerResponse> responses = new ArrayList<>();
    core.handleRequest(request, responses::add);
    return responses.get(0).error();
  }

  @Test
  void a_leader_announces_itself_and_changes_voters_only_after_it_has_applied_its_log() {
    waitForOthers();
    assertFalse(announced.contains(1));
    assertEquals(ErrorCode.NONE, errorOf(new DescribeQuorum()));
    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(new AddVoter(2)));
    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(new RemoveVoter(1)));

    core.handleReadCompleted(reads.remove());

    assertEquals(1, Collections.frequency(announced, 1));
    assertEquals(ErrorCode.BROKER_ID_NOT_REGISTERED, errorOf(new AddVoter(2)));
    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(new RemoveVoter(1)), "the last voter");
  }

  @Test
  void a_lease_is_granted_only_after_a_voter_has_confirmed_the_leadership_from_its_own_directory() {
    List<ControllerResponse> responses = requestLeaseAsLeaderOfThreeVoters();
    var confirmation =
        new QuorumInput.ResponseReceived(
            sent.get(0).requestId(), new ConfirmEpochResponse(ErrorCode.NONE, 2, quorum.epoch()));
    assertEquals(List.of(), responses, "a controller that was replaced must not grant a lease");

    core.messageFilter().handleResponse(voter2With(new UUID(2, 99)), confirmation);
    assertEquals(List.of(), responses, "a new directory has forgotten the voter's votes");

    core.messageFilter().handleResponse(voter2With(new UUID(2, 0)), confirmation);
    assertEquals(List.of(new SessionConfirmed(ErrorCode.NONE, 2_000)), responses);
  }

  @Test
  void the_metadata_offset_is_confirmed_only_while_the_voters_confirm_the_leadership() {
    requestLeaseAsLeaderOfThreeVoters();
    List<ControllerResponse> responses = new ArrayList<>();

    core.handleRequest(new ControllerRequest.ConfirmMetadataOffset(), responses::add);
    assertEquals(List.of(), responses, "a controller that was replaced has too low an offset");

    core.handleQuorumInput(new QuorumInput.ResignRequested());
    assertEquals(ErrorCode.NOT_CONTROLLER, responses.get(0).error());
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "2, 2"})
  void a_late_copy_of_a_completed_change_has_no_effect_at_either_feature_level(
      int level, int recordedIds) {
    startAloneAt(level, BuildVersion.CURRENT);
    ChangeCall pause = beginCall(ControllerRequest.AlterSettings.pauseMoves(true));
    respondAlone(pause.request());
    respondAlone(beginCall(ControllerRequest.AlterSettings.pauseMoves(false)).request());
    long endOffset = disk.state().endOffset();

    assertEquals(ErrorCode.NONE, respondAlone(pause.request()).error());

    assertEquals(endOffset, disk.state().endOffset());
    assertFalse(committedImage().settings().areMovesPaused());
    assertEquals(recordedIds, committedImage().completedChanges().offsets().size());
  }

  @Test
  void no_ticket_is_issued_while_a_registered_node_runs_a_release_without_tickets() {
    startAloneAt(1, new BuildVersion("0.1.0", /* minLevel= */ 1, /* maxLevel= */ 1));

    assertFalse(beginCall(new ControllerRequest.DrainBroker(1)).hasTicket());
  }

  private void startAloneAt(int level, BuildVersion registered) {
    waitForOthers();
    core.handleReadCompleted(reads.remove());
    core.submitDecision(
        changes -> {
          changes.add(new MetadataRecord.FeatureLevelSet(FeatureLevel.of(level)));
          return new ControllerResponse.Done(ErrorCode.NONE);
        },
        response -> {});
    respondAlone(
        BrokerFixtures.withBuild(
            registered, BrokerFixtures.registration(1, new UUID(1, 1), new UUID(1, 0), "host1:1")));
  }

  private ChangeCall beginCall(ControllerRequest.Change change) {
    ChangeCall call = new ChangeCall(new UUID(9, disk.state().endOffset()), change);
    call.handleResponse(call.request(), respondAlone(call.request()));
    return call;
  }

  /** Returns the response of the only voter, after its disk has done all that was pending. */
  private ControllerResponse respondAlone(ControllerRequest request) {
    List<ControllerResponse> responses = new ArrayList<>();
    core.handleRequest(request, responses::add);
    flush();
    while (!reads.isEmpty()) {
      core.handleReadCompleted(reads.remove());
    }
    return responses.getFirst();
  }

  private MetadataImage committedImage() {
    long end = disk.state().endOffset();
    return MetadataBatchCodec.applyBatches(
            MetadataImage.EMPTY, disk.read(disk.state(), 0, end, 1 << 20), end)
        .after();
  }

  @Test
  void a_lease_is_refused_if_the_controller_resigns_before_the_voters_have_confirmed_it() {
    List<ControllerResponse> responses = requestLeaseAsLeaderOfThreeVoters();

    core.handleQuorumInput(new QuorumInput.ResignRequested());

    assertEquals(ErrorCode.NOT_CONTROLLER, responses.get(0).error());
  }

  private NodeIdentity voter2With(UUID directory) {
    NodeIdentity self = core.messageFilter().self();
    return new NodeIdentity(
        self.cluster(),
        /* generation= */ 0,
        /* restoredFrom= */ null,
        /* id= */ 2,
        directory,
        "host2:1",
        self.voters(),
        self.endOffset(),
        /* registered= */ null);
  }

  /** Returns the list that receives the response. */
  private List<ControllerResponse> requestLeaseAsLeaderOfThreeVoters() {
    disk.put(
        new LogEvent.VotersRecorded(
            IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new Voter(id, new UUID(id, 0), "host" + id + ":1"))
                .toList()));
    startWith("host1:1", "host2:1", "host3:1");
    waitForOthers();
    core.handleQuorumInput(LoneMember.preVoteGrantedBy(2, /* epoch= */ 0));
    flush();
    core.handleQuorumInput(LoneMember.voteGrantedBy(2, /* epoch= */ 1));
    commitWithVoter2();
    now += FeatureLevelChanges.FIRST_REGISTRATIONS_TIMEOUT_NANOS;
    UUID incarnation = new UUID(1, 1);
    var registered =
        (ControllerResponse.BrokerRegistered)
            committed(BrokerFixtures.registration(1, incarnation, new UUID(1, 0), "host1:1"));
    long offset = disk.state().endOffset();
    committed(
        new Heartbeat(
            1,
            registered.brokerEpoch(),
            offset,
            /* wantFence= */ false,
            /* wantShutdown= */ false,
            List.of(),
            ClockReading.NONE));
    committed(new ClaimRecognition(1, 0, false, List.of(), 30_000, true));
    List<ControllerResponse> responses = new ArrayList<>();
    core.handleRequest(new ConfirmSession(1, incarnation), responses::add);
    commitWithVoter2();
    return responses;
  }

  private ControllerResponse committed(ControllerRequest request) {
    List<ControllerResponse> responses = new ArrayList<>();
    core.handleRequest(request, responses::add);
    commitWithVoter2();
    assertEquals(ErrorCode.NONE, responses.get(0).error(), responses::toString);
    return responses.get(0);
  }

  private void commitWithVoter2() {
    flush();
    commitWithVoter2UpTo(disk.state().endOffset());
  }

  private void commitWithVoter2UpTo(long end) {
    core.messageFilter()
        .handleReplicaRequest(
            LoneMember.fetch(2, new UUID(2, 0), quorum.epoch(), end, quorum.epoch()),
            new QuorumMessageFilter.Sender<>(
                voter2With(new UUID(2, 0)), response -> {}, outdated -> {}, reason -> {}));
    while (!reads.isEmpty()) {
      core.handleReadCompleted(reads.remove());
    }
  }

  @Test
  void a_leader_whose_log_fails_neither_becomes_the_active_controller_nor_describes_the_quorum() {
    waitForOthers();
    core.handleQuorumInput(new QuorumInput.LogFailed());
    core.handleReadCompleted(reads.remove());

    assertFalse(core.isActive());
    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(new DescribeQuorum()));
  }

  @Test
  void only_a_broker_that_is_not_a_voter_can_be_unregistered() {
    waitForOthers();
    core.handleReadCompleted(reads.remove());

    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(new UnregisterBroker(1)));
    assertEquals(ErrorCode.NONE, errorOf(new UnregisterBroker(2)));
  }

  @Test
  void
      a_wiped_first_node_does_not_bootstrap_a_second_cluster_after_hearing_from_the_existing_cluster() {
    hearFromClusterWith("host1:1");
    waitForOthers();

    assertEquals(List.of(), disk.state().voters());
    assertEquals(List.of("host2:1"), greeted);
  }

  @Test
  void a_single_voter_bootstraps_despite_a_hello_from_a_cluster_with_a_different_voters_setting() {
    hearFromClusterWith("host1:1", "host2:1", "host3:1");
    waitForOthers();

    assertEquals(1, disk.state().voters().size());
    assertEquals(List.of(), greeted);
  }

  @Test
  void begin_quorum_epoch_updates_the_address_of_a_leader_that_has_moved() {
    var begin = new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(1, 2, new UUID(1, 0)));
    core.messageFilter()
        .handleResponse(peer(0, "host2:1", "host1:1"), new QuorumInput.TimePassed());
    core.messageFilter().handleMessage(peer(0, "host2:9", "host1:1"), begin);

    assertEquals("host2:9", quorum.addressOf(2));
  }

  @Test
  void a_wiped_first_node_does_not_bootstrap_when_invited_by_a_node_that_lists_more_voters() {
    hearFrom(peer(0, "host2:1", "host1:1", "host2:1", "host3:1"), true);
    waitForOthers();

    assertEquals(List.of(), disk.state().voters());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "at its old address, host1:1, host4:1, true",
    "moved and named, old:1, host1:1, true",
    "a copy of a voter, old:1, old:1, false",
    "a copy of another node, old:1, host4:1, false"
  })
  void
      after_a_forced_recovery_a_node_at_a_new_address_sends_hellos_only_if_its_settings_list_that_address(
          String who, String recorded, String listed, boolean greets) {
    generation = 7;
    disk.put(new LogEvent.VotersRecorded(List.of(new Voter(1, new UUID(1, 0), recorded))));
    startWith(listed, "host2:1", "host3:1");
    waitForOthers();
    core.messageFilter().sendHelloToAbsentNodes(now);

    assertEquals(greets, !greeted.isEmpty());
  }

  @Test
  void a_single_voter_bootstraps_despite_an_invitation_from_a_force_recovered_foreign_cluster() {
    hearFrom(peer(7, "host2:1", "host1:1", "host2:1", "host3:1"), true);
    waitForOthers();

    assertEquals(1, disk.state().voters().size());
  }

  @Test
  void
      a_new_node_joins_a_cluster_with_different_settings_only_if_most_configured_voters_belong_to_it() {
    startWith("host1:1", "host2:1", "host3:1");
    hearFromClusterWith("host2:1");
    waitForOthers();
    hearFromClusterWith("host2:1");
    assertNull(core.messageFilter().self().cluster());

    hearFrom(peer(0, "host3:1", "host2:1"), false);
    assertEquals(new UUID(7, 7), core.messageFilter().self().cluster());
  }

  @ParameterizedTest
  @CsvSource({"host1:1, host2:1, false", "host1:1, successor:1, false", "other:1, other:2, true"})
  void
      a_rejection_by_the_only_configured_voter_is_not_fatal_if_the_recorded_quorum_can_outvote_that_voter(
          String own, String recorded, boolean givesUp) {
    disk.put(
        new LogEvent.VotersRecorded(
            List.of(
                new Voter(1, new UUID(1, 0), own),
                new Voter(2, new UUID(2, 1), recorded),
                new Voter(3, new UUID(3, 0), "host3:1"))));
    startWith("host2:1");

    core.messageFilter()
        .handleRejection(peer(0, "host2:1", "host2:1"), "belongs to another cluster");

    assertEquals(givesUp, hasGivenUp);
  }

  private static ControllerRequest.RegisterBroker registrationOf(int id) {
    UUID unique = new UUID(id, 0);
    return BrokerFixtures.registration(id, unique, unique, "host" + id + ":1");
  }

  private List<ErrorCode> errorsOnceActive(ControllerRequest request) {
    waitForOthers();
    core.handleReadCompleted(reads.remove());
    core.handleRequest(registrationOf(1), response -> {});
    List<ErrorCode> errors = new ArrayList<>();
    core.handleRequest(request, response -> errors.add(response.error()));
    flush();
    while (!reads.isEmpty()) {
      core.handleReadCompleted(reads.remove());
      flush();
    }
    return errors;
  }

  @Test
  void a_second_broker_is_rejected_while_the_first_node_lists_only_itself_as_a_voter() {
    assertEquals(List.of(ErrorCode.INCONSISTENT_VOTER_SET), errorsOnceActive(registrationOf(2)));
  }

  @Test
  void a_second_broker_is_accepted_once_the_first_node_lists_other_voters() {
    disk.put(new LogEvent.VotersRecorded(List.of(new Voter(1, new UUID(1, 0), "host1:1"))));
    startWith("host1:1", "host2:1", "host3:1");

    assertEquals(List.of(ErrorCode.NONE), errorsOnceActive(registrationOf(2)));
  }

  @Test
  void a_node_without_storage_is_accepted_while_the_first_node_lists_only_itself_as_a_voter() {
    assertEquals(
        List.of(ErrorCode.NONE),
        errorsOnceActive(BrokerFixtures.withoutStorage(registrationOf(2))));
  }

  private void startAsOneOfThreeVoters(LogEvent... events) {
    disk.put(
        new LogEvent.VotersRecorded(
            List.of(
                new Voter(1, new UUID(1, 0), "host1:1"),
                new Voter(2, new UUID(2, 0), "host2:1"),
                new Voter(3, new UUID(3, 0), "host3:1"))));
    List.of(events).forEach(disk::put);
    startWith("host1:1", "host2:1", "host3:1");
  }

  /** Lets time pass in steps, each of which ends with the member's timer. */
  private void pass(int steps, long stepMs) {
    for (int step = 0; step < steps; step++) {
      now += stepMs * 1_000_000;
      core.handleTimer();
      flush();
    }
  }

  @Test
  void a_follower_does_not_count_its_own_process_pause_towards_the_fetch_timeout() {
    startAsOneOfThreeVoters(LoneMember.knewLeader(5, 3));

    pass(1, 3_000);
    assertEquals(3, quorum.leaderId());

    pass(13, 50);
    assertEquals(-1, quorum.leaderId(), "the leader is really silent");
  }

  @Test
  void a_follower_whose_timers_are_all_late_still_times_out_an_unresponsive_leader() {
    startAsOneOfThreeVoters(LoneMember.knewLeader(5, 3));

    pass(3, 3_000);

    assertEquals(-1, quorum.leaderId());
  }

  @Test
  void a_leader_does_not_count_its_own_pause_as_the_loss_of_its_majority() {
    startAsOneOfThreeVoters();
    pass(20, 50);
    core.handleQuorumInput(preVoteGrantedBy(2, /* epoch= */ 0));
    flush();
    core.handleQuorumInput(voteGrantedBy(2, /* epoch= */ 1));
    flush();

    pass(1, 3_000);
    assertEquals(1, quorum.leaderId());

    pass(30, 50);
    assertEquals(-1, quorum.leaderId(), "the voters are really silent");
  }

  /** Lets voter 2 fetch until it has the whole log, and lets this node apply that log. */
  private void replicateToVoter2() {
    flush();
    long endOffset = disk.state().endOffset();
    core.handleQuorumInput(
        new QuorumInput.RequestReceived(
            pending.register(response -> {}),
            LoneMember.fetch(2, new UUID(2, 0), /* epoch= */ 1, endOffset, /* lastEpoch= */ 1)));
    while (!reads.isEmpty()) {
      core.handleReadCompleted(reads.remove());
    }
  }

  @Test
  void a_controller_outside_the_akka_cluster_resigns_only_for_a_member_that_has_its_whole_log() {
    startAsOneOfThreeVoters();
    pass(20, 50);
    core.handleQuorumInput(preVoteGrantedBy(2, /* epoch= */ 0));
    flush();
    core.handleQuorumInput(voteGrantedBy(2, /* epoch= */ 1));
    replicateToVoter2();
    // A new cluster accepts its first registration when all voters have sent theirs.
    List.of(1, 3, 2).forEach(id -> core.handleRequest(registrationOf(id), response -> {}));
    replicateToVoter2();

    core.handOverToClusterMember();
    assertTrue(core.isActive(), "there is no Akka cluster yet, which needs this controller");

    core.handleRequest(
        new ControllerRequest.ClaimRecognition(
            registrationOf(2).incarnation().getLeastSignificantBits(),
            /* knownEpoch= */ 0,
            /* hasJoined= */ false,
            /* refusingConnections= */ List.of(),
            /* downingTimeMs= */ 30_000,
            /* hasFastFailover= */ false),
        response -> {});
    core.handOverToClusterMember();
    assertTrue(core.isActive(), "the member lacks a record, and would lose the election");

    replicateToVoter2();
    core.handOverToClusterMember();
    assertFalse(core.isActive());
  }

  @Test
  void a_request_gets_no_response_when_only_the_records_before_its_own_are_committed() {
    requestLeaseAsLeaderOfThreeVoters();
    List<ControllerResponse> responses = new ArrayList<>();
    core.handleRequest(registrationOf(2), responses::add);
    flush();
    long endOfFirstRequest = disk.state().endOffset();
    core.handleRequest(registrationOf(3), responses::add);
    flush();

    commitWithVoter2UpTo(endOfFirstRequest);

    assertEquals(1, responses.size());
  }

  @Test
  void a_snapshot_ends_at_the_applied_metadata_while_committed_records_are_still_being_read() {
    waitForOthers();
    core.handleReadCompleted(reads.remove());
    long applied = quorum.highWatermark();
    core.handleRequest(registrationOf(1), response -> {});
    flush();
    assertTrue(quorum.highWatermark() > applied);

    core.executeQuorumEffect(new QuorumEffect.TakeSnapshot());
    flush();

    assertEquals(applied, disk.state().snapshot().endOffset());
  }

  @Test
  void the_voters_cannot_be_changed_while_the_controller_postpones_its_decisions() {
    requestLeaseAsLeaderOfThreeVoters();
    for (int id : List.of(2, 3)) {
      var registered = (ControllerResponse.BrokerRegistered) committed(registrationOf(id));
      committed(
          new Heartbeat(
              id,
              registered.brokerEpoch(),
              disk.state().endOffset(),
              /* wantFence= */ false,
              /* wantShutdown= */ false,
              List.of(),
              ClockReading.NONE));
    }
    committed(new ControllerRequest.CreateTopic(new UUID(9, 9), "large", 1_000, 3, Map.of()));
    core.handleRequest(registrationOfNextProcess(3), response -> {});

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(new RemoveVoter(3)));
    assertEquals(3, quorum.voters().size());
  }

  private static ControllerRequest registrationOfNextProcess(int id) {
    return BrokerFixtures.registration(id, new UUID(id, 1), new UUID(id, 0), "host" + id + ":1");
  }
}
