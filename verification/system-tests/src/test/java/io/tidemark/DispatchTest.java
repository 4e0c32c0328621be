package io.tidemark;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.ForwardedRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.ConstantPool;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Finds the places that do not know a new kind of a sealed type. The compiler does that only for a
 * switch without a default, and not for other switches or for a chain of {@code instanceof} tests.
 */
@Tag("long")
@Tag("source-rules")
class DispatchTest {
  /** A class that checks for this many kinds counts as a dispatch. */
  private static final int MANY = 3;

  /** Each of these counts as one kind of its supertype, because it is passed on as a whole. */
  private static final Set<Class<?>> FAMILIES =
      Set.of(
          ForwardedRequest.class,
          SessionRequest.class,
          SessionResponse.class,
          BackupRequest.class,
          BackupResponse.class,
          TransactionResponse.class,
          ReplicaMessage.FromQuorumMember.class,
          ReplicaEffect.Maintenance.class,
          ReplicaInput.Maintenance.class);

  /**
   * A class that handles only some kinds of a sealed type.
   *
   * @param dispatch the class and the sealed type
   * @param reason what becomes of the other kinds
   * @param ignored those kinds, separated by spaces, so that a new one fails the test
   */
  private record Exemption(String dispatch, String reason, String ignored) {}

  private static final List<Exemption> EXEMPTIONS =
      List.of(
          new Exemption(
              "BrokerLifecycle ControllerResponse",
              "the others are errors, or answer no request of a broker's lifecycle",
              "AclsListed BackupTaskState BackupsDescribed Failed LevelRaised PartitionAltered"
                  + " PartitionsAltered ProducerIdGiven QuorumDescribed SessionConfirmed TopicConfigs"
                  + " TopicCreated TopicCompared TicketIssued TicketExpired"),
          new Exemption(
              "MetadataClient ControllerResponse",
              "the others answer no creation of a topic, or ChangeCall consumes them",
              "AclsListed BackupTaskState BackupsDescribed BrokerRegistered Done HeartbeatAnswered"
                  + " LevelRaised PartitionAltered PartitionsAltered ProducerIdGiven QuorumDescribed"
                  + " SessionConfirmed TicketExpired TicketIssued TopicConfigs"),
          new Exemption(
              "BrokerActor BrokerEffect",
              "LogFileEffectExecutor does the others",
              "DeleteQuarantined EraseLog FetchRange RepairLog QuarantineLog SupplyRange"
                  + " KeepQuarantined"
                  + " TrimQuarantined"),
          new Exemption(
              "ClientPortRequestHandler BrokerMessage",
              "refused: only nodes send the others",
              "DescribeLogEnd FetchRange Local RangeFetched"),
          new Exemption(
              "AuditLog GroupRequest",
              "their permission shows whether they are audited; see AdministrativeRequestsTest",
              "ClassicHeartbeat ConsumerHeartbeat DeleteGroup DeleteOffsets DescribeGroup"
                  + " DescribeProducers FetchOffsets Heartbeat JoinGroup Leave ListGroups"
                  + " PatternMatched ReserveMemberId SyncGroup WithPrincipal"),
          new Exemption(
              "DeletedRecords LogEvent",
              "they hold no records",
              "HighWatermarkCheckpointed LeaderEpochStarted LogRestarted LogStartAdvanced"
                  + " LogTruncated ProducersAged ProducersLearned SnapshotInstalled SnapshotTaken"
                  + " VoteRecorded VotersRecorded"),
          new Exemption(
              "GroupCoordinatorGateway GroupRequest",
              "they neither delete anything nor ask for partitions, and are sent as they are",
              "ClassicHeartbeat CommitInTransaction CommitOffsets DescribeGroup DescribeProducers"
                  + " FetchOffsets Heartbeat Leave ListGroups PatternMatched RemoveMember"
                  + " ReserveMemberId SyncGroup WithPrincipal WriteMarker"),
          new Exemption(
              "PeerInbox FromQuorumMember",
              "they name no actor that waits for a reply",
              "Begin End HelloReply Outdated QuorumReply Rejected VoteReply"),
          new Exemption(
              "PeerInbox ReplicaMessage",
              "they are replies, or never leave their node",
              "Describe Local LogEndDescribed Reply"),
          new Exemption(
              "DiscardedRecords LogEvent",
              "they remove nothing, or only what retention and compaction remove everywhere",
              "BatchesAppended BatchesCompacted CompactionRecorded CompactionStarted CompactionStopped"
                  + " HighWatermarkCheckpointed LeaderEpochStarted"
                  + " LogStartAdvanced ProducersAged ProducersLearned SnapshotTaken"
                  + " VoteRecorded VotersRecorded"),
          new Exemption(
              "LogInvariants LogEvent",
              "the others must change neither the log end offset nor the vote",
              "BatchesCompacted CompactionRecorded CompactionStarted CompactionStopped"
                  + " HighWatermarkCheckpointed LeaderEpochStarted"
                  + " LogStartAdvanced ProducersAged ProducersLearned SnapshotTaken VotersRecorded"),
          new Exemption(
              "PartitionLeaderInvariants LogEvent",
              "the others neither truncate a leader's log nor move its start",
              "BatchesAppended BatchesCompacted CompactionRecorded CompactionStarted"
                  + " CompactionStopped HighWatermarkCheckpointed LeaderEpochStarted"
                  + " ProducersAged ProducersLearned"
                  + " SnapshotInstalled SnapshotTaken VoteRecorded VotersRecorded"),
          new Exemption(
              "ElectionInvariants QuorumInput",
              "the others carry no votes",
              "ResponseReceived AppendRequested RequestReceived BeginEpochReceived ExistingClusterFound CreateRequested"
                  + " DiskHangs HeldOutsideOfCluster EndEpochReceived HelloResponseReceived HelloRequestReceived LogFailed LogPersisted AddressChanged"
                  + " ResignRequested SnapshotCreated VoterSuspected TimePassed VoterChangeRequested"
                  + " LeadershipCheckRequested"),
          new Exemption(
              "MetadataInvariants ControllerRequest",
              "the others must not expand an ISR, and must wait for their commit",
              "TicketedChange ActivateBroker AddVoter AlterAcls AlterPartitionReassignment AlterSettings"
                  + " AlterTopicConfigs BrokerDied"
                  + " ConfirmForeignEpoch ConfirmMetadataOffset ConfirmSession"
                  + " AddClusterMember ClaimRecognition RemoveClusterMembers"
                  + " CreateInternalTopic CreatePartitions CreateTopic DeleteTopic DescribeBackups"
                  + " DescribeQuorum DescribeTopicConfigs DrainBroker ElectLeader FinishRestore"
                  + " HostState InitProducerId ListAcls RaiseLevel RegisterBroker"
                  + " RemoveMachineType RemoveVoter ReportDisk ReportLostLogs ReportReplicas ResignController"
                  + " RevokeLease RunBackupTask StepAside UnpinTopic UnregisterBroker"),
          new Exemption(
              "EntityStream JournalRecord",
              "they name no writer",
              "EventsDeleted LargeValuePart SnapshotPart SnapshotRange"),
          new Exemption(
              "EventReplay JournalRecord",
              "they neither give nor delete events",
              "LargeValuePart SnapshotPart SnapshotRange State"),
          new Exemption("ScannedRecord JournalRecord", "it has no tags", "SnapshotRange"),
          new Exemption(
              "ControllerReplicaCore QuorumEffect",
              "QuorumMessageFilter sends the others",
              "SendBeginEpoch SendEndEpoch SendHello SendVoteRequest"),
          new Exemption(
              "ControllerReplicaCore ReplicaEffect",
              "refused: a quorum does not want them",
              "DiskIsSlow Forward KeepFetch Maintenance ProposeIsr Push ReadStreamAndRespond"
                  + " SearchAndRespond VerifyTransaction"),
          new Exemption(
              "BrokerTickSchedule BrokerInput",
              "all others are news",
              "ControllerMoved ShutdownRequested LogQuarantined RepairProgressed MetadataChanged PeerDied"
                  + " PeerReached RangeFetched RangeRequested ReplicaErased TopicRequested"),
          new Exemption("QuorumMessageFilter Verdict", "it needs nothing", "Drop"),
          new Exemption(
              "LogFileEffectExecutor BrokerEffect",
              "refused: BrokerActor does the others",
              "Respond SendToController ShutdownCompleted RegistrationRejected RemoveReplica Report StopReplica ApplyView"),
          new Exemption(
              "QuorumFollower LogEvent",
              "no others take records away from a quorum's log",
              "BatchesAppended BatchesCompacted CompactionRecorded CompactionStarted CompactionStopped"
                  + " HighWatermarkCheckpointed LeaderEpochStarted LogStartAdvanced"
                  + " SnapshotTaken VoteRecorded VotersRecorded"
                  + " ProducersAged ProducersLearned"),
          new Exemption(
              "MemberRecordReader GroupRecord",
              "they change no members; GroupCoordinator loads them",
              "CoordinatorStarted GroupIdle GroupOwned OffsetsCommitted OffsetsDeleted OffsetsPending"),
          new Exemption(
              "QuorumLeader ReplicaRequest",
              "refused with INVALID_REQUEST",
              "BackupRequest CompactRequest"
                  + " DeleteRecordsRequest DescribeProducersRequest ForwardedRequest"
                  + " ListOffsetsRequest ProduceRequest ReadStreamRequest WriteMarkerRequest"
                  + " ConfirmEpochRequest FetchProducersRequest PushHighWatermarkRequest WakeFollowerRequest"),
          new Exemption(
              "LogAccess LogEvent",
              "no others change what the cache holds",
              "BatchesCompacted CompactionRecorded CompactionStarted CompactionStopped"
                  + " HighWatermarkCheckpointed LeaderEpochStarted LogStartAdvanced SnapshotTaken"
                  + " VoteRecorded VotersRecorded ProducersAged ProducersLearned"),
          new Exemption(
              "DamagedLogRepairer RepairProgress",
              "LogRepairAttempts handles the steps, and the last branch the end",
              "Advanced Finished NeedsRecords Rejected"),
          new Exemption(
              "LogRepairAttempts RepairProgress",
              "they end the attempt",
              "Failed Finished Impossible"),
          new Exemption(
              "RepairProgress RepairProgress",
              "they end the attempt",
              "Failed Finished Impossible NeedsStop"),
          new Exemption(
              "ModelNode CoordinatorRuntimeEffect",
              "refused: a standby does not cause it",
              "SendToController"),
          new Exemption(
              "ModelNode ReplicaRequest",
              "refused: only its network or nobody sends them",
              "BackupRequest CompactRequest DeleteRecordsRequest DescribeProducersRequest FetchSnapshotRequest"
                  + " ForwardedRequest ListOffsetsRequest OffsetsForLeaderEpochRequest WriteMarkerRequest"
                  + " ConfirmEpochRequest FetchProducersRequest PushHighWatermarkRequest WakeFollowerRequest"),
          new Exemption(
              "PartitionFollowerRole ReplicaResponse",
              "a follower does not request them",
              "BackupResponse CompactResponse DeleteRecordsResponse DescribeProducersResponse FetchSnapshotResponse"
                  + " ListOffsetsResponse ProduceResponse PushHighWatermarkResponse ReadStreamResponse SessionResponse"
                  + " TransactionResponse ConfirmEpochResponse WakeFollowerResponse"),
          new Exemption(
              "ReplicaRole ReplicaResponse",
              "no role requests them",
              "BackupResponse CompactResponse DeleteRecordsResponse DescribeProducersResponse FetchSnapshotResponse"
                  + " ListOffsetsResponse ProduceResponse PushHighWatermarkResponse ReadStreamResponse SessionResponse"),
          new Exemption(
              "PartitionLog LogEvent",
              "no others free space on the disk",
              "CompactionRecorded CompactionStarted LeaderEpochStarted LogTruncated ProducersAged ProducersLearned VoteRecorded VotersRecorded"),
          new Exemption(
              "ControllerReplicaCore ControllerRequest",
              "the controller decides the others",
              "AlterAcls AlterPartition AlterPartitions AlterPartitionReassignment AlterTopicConfigs"
                  + " BrokerDied ConfirmForeignEpoch ConfirmSession CreateInternalTopic CreatePartitions CreateTopic"
                  + " DeleteTopic DescribeTopicConfigs DrainBroker ElectLeader Heartbeat"
                  + " InitProducerId ListAcls ReportReplicas RevokeLease"
                  + " AddClusterMember ClaimRecognition RemoveClusterMembers"
                  + " DescribeBackups FinishRestore RaiseLevel ActivateBroker AlterSettings ReportDisk ReportLostLogs StepAside UnpinTopic HostState RemoveMachineType"),
          new Exemption(
              "StateTopicGuard ControllerRequest",
              "the others are no topic requests, or concern only replicas",
              "ActivateBroker AddVoter AlterAcls AlterPartition AlterPartitionReassignment"
                  + " AlterPartitions AlterSettings BrokerDied ConfirmForeignEpoch ConfirmMetadataOffset ConfirmSession CreateInternalTopic"
                  + " DescribeBackups DescribeQuorum DescribeTopicConfigs DrainBroker ElectLeader"
                  + " FinishRestore Heartbeat HostState InitProducerId ListAcls RaiseLevel"
                  + " RegisterBroker RemoveMachineType RemoveVoter ReportDisk ReportLostLogs ReportReplicas"
                  + " ResignController RevokeLease RunBackupTask StepAside UnpinTopic"
                  + " AddClusterMember ClaimRecognition RemoveClusterMembers"
                  + " TicketedChange UnregisterBroker"),
          new Exemption(
              "QuorumMessageFilter QuorumEffect",
              "ControllerReplicaCore does the others",
              "RespondToHello RespondToVote RespondToVoterChange BecameLeader Fatal HighWatermarkMoved"
                  + " LeaderChanged LostLeadership RecordsRead RecoverLog Replicate SnapshotLoaded"
                  + " SnapshotRead TakeSnapshot"
                  + " VotersAppended LeadershipChecked"),
          new Exemption(
              "ReaderActor Command",
              "they are no calls; each has its own handler",
              "Close EpochChecked FetchMayBeLost MetadataReceived ResponseReceived Tick"),
          new Exemption(
              "ReaderCore ReplicaResponse",
              "refused: readers do not ask for them",
              "BackupResponse CompactResponse DescribeProducersResponse FetchSnapshotResponse TransactionResponse"
                  + " OffsetsForLeaderEpochResponse ProduceResponse ReadStreamResponse SessionResponse"
                  + " ConfirmEpochResponse FetchProducersResponse PushHighWatermarkResponse WakeFollowerResponse"),
          new Exemption(
              "ReplicaCore ReplicaRequest",
              "the leader gets the others, and all other roles refuse them",
              "BackupRequest DeleteRecordsRequest DescribeProducersRequest FetchSnapshotRequest ForwardedRequest"
                  + " ListOffsetsRequest OffsetsForLeaderEpochRequest WriteMarkerRequest"
                  + " FetchProducersRequest PushHighWatermarkRequest"),
          new Exemption(
              "ReplicaCore ReplicaRole", "it compares the idle roles by identity", "Idle"),
          new Exemption(
              "ReplicaMaintenance ReplicaRole", "an idle replica has no background work", "Idle"),
          new Exemption(
              "RequestGate GroupRequest",
              "the others name no topics",
              "ClassicHeartbeat DeleteGroup DescribeGroup FetchOffsets Leave ListGroups WithPrincipal"
                  + " DescribeProducers RemoveMember ReserveMemberId SyncGroup WriteMarker"),
          new Exemption(
              "ReplicaRequestThrottle SessionRequest",
              "they carry no data of the application, so no byte quota delays them",
              "OpenSession QueryPeer ReportVersion"),
          new Exemption(
              "Standby SessionRequest",
              "StandbyLeader gets the others",
              "OpenSession ReportVersion"),
          new Exemption(
              "StandbyLeader CoordinatorEffect",
              "refused: its state machine does not cause them",
              "SendRequest DeleteBefore Warn"),
          new Exemption(
              "TransactionActor TransactionEffect",
              "all results go to the caller",
              "Aborted Begun Committed Unknown"),
          new Exemption(
              "TransactionRules TransactionRequest",
              "refused: the others change nothing",
              "DescribeTransaction ListTransactions"),
          new Exemption(
              "TransactionRunner TransactionEffect",
              "refused: it gets only results",
              "RequestMetadata SendGroupRequest SendTransactionRequest"));

  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(
              location ->
                  !location.contains("/test-classes/")
                      && !location.contains("-tests.jar")
                      // The classes of Kafka's clients have dependencies that nobody needs.
                      && !location.contains("/kafka/shaded/"))
          .importPackages("io.tidemark");

  @Test
  void every_dispatch_on_a_sealed_type_covers_all_subtypes_that_are_not_exempt() {
    Set<Class<?>> sealed =
        classes.stream()
            .filter(JavaClass::isInterface)
            .map(JavaClass::reflect)
            .filter(Class::isSealed)
            // Nothing dispatches on this marker, whose kinds count as those of ControllerRequest.
            .filter(type -> type != ControllerRequest.Change.class)
            .collect(toSet());
    assertThat(sealed.size()).as(() -> "found only " + sealed).isGreaterThan(20);

    Map<JavaClass, Set<String>> checkedTypes =
        classes.stream().collect(toMap(origin -> origin, DispatchTest::typesCheckedBy));
    Set<String> ignored =
        sealed.stream()
            .flatMap(
                type ->
                    classes.stream()
                        .flatMap(origin -> missing(origin, checkedTypes.get(origin), type)))
            .collect(toCollection(TreeSet::new));
    Set<String> exempt =
        EXEMPTIONS.stream()
            .flatMap(
                it -> Stream.of(it.ignored().split(" ")).map(kind -> it.dispatch() + " " + kind))
            .collect(toCollection(TreeSet::new));

    assertEquals(
        List.of(),
        ignored.stream().filter(not(exempt::contains)).toList(),
        "handle these kinds, or name them in an exemption");
    assertEquals(
        List.of(),
        exempt.stream().filter(not(ignored::contains)).toList(),
        "remove these exemptions");
  }

  /** The kinds that a dispatch does not name, each as "class, sealed type, kind". */
  private static Stream<String> missing(JavaClass origin, Set<String> checked, Class<?> sealed) {
    Set<Class<?>> kinds =
        Stream.of(sealed.getPermittedSubclasses()).flatMap(DispatchTest::kindsOf).collect(toSet());
    List<Class<?>> others = kinds.stream().filter(it -> !checked.contains(it.getName())).toList();
    String dispatch = origin.getSimpleName() + " " + sealed.getSimpleName();
    return kinds.size() - others.size() >= MANY
        ? others.stream().map(kind -> dispatch + " " + kind.getSimpleName())
        : Stream.empty();
  }

  /** The names of the types in a class's {@code instanceof} tests and switches. */
  private static Set<String> typesCheckedBy(JavaClass origin) {
    return Stream.concat(
            origin.getInstanceofChecks().stream().map(check -> check.getRawType().getName()),
            caseLabelsOf(origin))
        .collect(toSet());
  }

  /** A switch over types is compiled to a bootstrap method that has them as its arguments. */
  private static Stream<String> caseLabelsOf(JavaClass origin) {
    try (InputStream in = origin.getSource().orElseThrow().getUri().toURL().openStream()) {
      ConstantPool pool = ClassFile.of().parse(in.readAllBytes()).constantPool();
      return IntStream.range(0, pool.bootstrapMethodCount())
          .mapToObj(pool::bootstrapMethodEntry)
          .filter(it -> it.bootstrapMethod().reference().name().equalsString("typeSwitch"))
          .flatMap(it -> it.arguments().stream())
          .filter(ClassEntry.class::isInstance)
          .map(label -> ((ClassEntry) label).asInternalName().replace('/', '.'));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Stream<Class<?>> kindsOf(Class<?> type) {
    return type.isSealed() && !FAMILIES.contains(type)
        ? Stream.of(type.getPermittedSubclasses()).flatMap(DispatchTest::kindsOf)
        : Stream.of(type);
  }
}
