package io.tidemark.internal.security;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Acl.Resource;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The guest has wildcard rules for everything but the cluster. The operator has all rights. */
class AdministrativeRequestsTest {
  private static final Caller GUEST = new Caller(Caller.Kind.CLIENT, "guest", "10.0.0.1");
  private static final Caller OPERATOR = new Caller(Caller.Kind.CLIENT, "operator", "10.0.0.2");
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  private final Logger audit = (Logger) LoggerFactory.getLogger("io.tidemark.audit");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final RequestGate gate =
      new RequestGate(
          (caller, access) ->
              caller.kind() != Caller.Kind.CLIENT
                  || (access.operation() != Operation.CLUSTER_ACTION
                      && (caller.equals(OPERATOR) || access.resource() != Resource.CLUSTER)),
          partition -> TopicName.MACHINES + "order");

  @BeforeEach
  void listen() {
    lines.start();
    audit.setLevel(Level.INFO);
    audit.addAppender(lines);
  }

  @AfterEach
  void stopListening() {
    audit.detachAppender(lines);
    audit.setLevel(null);
  }

  @Test
  void every_client_request_is_audited_unless_it_is_listed_as_non_administrative() {
    Stream<String> unaudited =
        Stream.of(
                ControllerRequest.class,
                GroupRequest.class,
                ReplicaRequest.class,
                TransactionRequest.class)
            .flatMap(AdministrativeRequestsTest::recordsOf)
            // These only wrap other requests.
            .filter(type -> type != CoordinatorRequest.class)
            .filter(type -> type != ControllerRequest.TicketedChange.class)
            .filter(type -> isUnaudited((Request<?>) sample(type)))
            .map(Class::getSimpleName);

    assertThat(unaudited)
        .as("Audit a new request in AuditLog.isAudited, or list it here if it administers nothing")
        .containsExactlyInAnyOrder(
            // These only read.
            "DescribeTopicConfigs",
            "ConfirmForeignEpoch",
            "ConfirmMetadataOffset",
            "DescribeQuorum",
            "ListAcls",
            "DescribeBackups",
            "DescribeProducers",
            "FetchOffsets",
            "ListGroups",
            "DescribeGroup",
            "DescribeTransaction",
            "OffsetsForLeaderEpochRequest",
            "FetchRequest",
            "ListOffsetsRequest",
            "ReadStreamRequest",
            "RunQueries",
            "WatchQuery",
            "DescribeProducersRequest",
            // These are the daily work of producers and group members.
            "InitProducerId",
            "OpenSession",
            "ProduceRequest",
            "EndTransaction",
            "Heartbeat",
            "Leave",
            "JoinGroup",
            "SyncGroup",
            "ClassicHeartbeat",
            "ReserveMemberId",
            "ConsumerHeartbeat",
            "PatternMatched",
            // These are audited depending on their content, as the tests below show.
            "CommitOffsets",
            "CommitInTransaction",
            "RunCommands");
  }

  @Test
  void
      a_discard_timer_command_is_audited_even_after_ordinary_and_malformed_commands_in_its_batch() {
    assertThat(
            isAllowed(
                GUEST,
                command(MachineOperation.HANDLE),
                ByteBuffer.allocate(1),
                command(MachineOperation.DISCARD_TIMER)))
        .isTrue();

    assertThat(lines.list)
        .singleElement()
        .asString()
        .contains("User:guest", "DISCARD_TIMER 'key' of state machine 'id'");
  }

  @Test
  void audit_lines_for_offset_resets_are_rate_limited() {
    for (int i = 0; i < 12; i++) {
      isAllowed(GUEST, reset("billing"));
    }

    assertThat(lines.list).filteredOn(it -> it.toString().contains("guest")).hasSize(10);
  }

  @Test
  void every_offset_commit_that_needs_no_group_membership_is_audited() {
    var producer = new TransactionalProducer("transfers", 1, (short) 0, false);
    var commits =
        List.of(
            GroupRequest.CommitOffsets.ofKafka("anonymous", "", -1, List.of()),
            GroupRequest.CommitOffsets.ofKafka("invented", "nobody", -1, List.of()),
            GroupRequest.CommitOffsets.ofInitialOffsets("initial", List.of()),
            GroupRequest.CommitOffsets.ofKafka("ordinary", "member", 1, List.of()));

    for (var commit : commits) {
      isAllowed(GUEST, commit);
      isAllowed(GUEST, new GroupRequest.CommitInTransaction(commit, producer));
    }

    assertThat(lines.list).hasSize(6).noneMatch(it -> it.toString().contains("ordinary"));
  }

  @Test
  void only_operators_may_change_internal_topics() {
    for (String topic :
        List.of(TopicName.GROUPS, TopicName.TRANSACTIONS, TopicName.LOCKS, "__journal.second")) {
      assertThat(gate.allows(GUEST, RequiredPermission.topic(Operation.READ, topic))).isTrue();
      for (Operation change : List.of(Operation.DELETE, Operation.ALTER, Operation.ALTER_CONFIGS)) {
        assertThat(gate.allows(GUEST, RequiredPermission.topic(change, topic))).isFalse();
        assertThat(gate.allows(OPERATOR, RequiredPermission.topic(change, topic))).isTrue();
      }
    }
  }

  private static GroupRequest reset(String group) {
    return GroupRequest.CommitOffsets.ofKafka(group, "", -1, List.of());
  }

  private boolean isAllowed(Caller caller, GroupRequest request) {
    List<ErrorCode> errors = new ArrayList<>();
    gate.handleRequest(
        caller,
        request,
        it -> errors.add(it.error()),
        respond -> respond.accept(request.errorResponse(ErrorCode.REQUEST_TIMED_OUT, "")));
    return errors.contains(ErrorCode.REQUEST_TIMED_OUT);
  }

  private boolean isAllowed(Caller caller, ByteBuffer... commands) {
    List<Object> passed = new ArrayList<>();
    ByteBuffer batch = LengthPrefixedList.join(List.of(commands));
    gate.handleRequest(
        caller,
        ((RunCommands) sample(RunCommands.class)).withPayload(batch),
        rejection -> {},
        passed::add);
    return !passed.isEmpty();
  }

  private static ByteBuffer command(MachineOperation operation) {
    return operation
        .writeTo(new FieldWriter())
        .writeString("id")
        .writeString("key")
        .writeString("")
        .toBuffer();
  }

  private static boolean isUnaudited(Request<?> request) {
    RequiredPermission access;
    if (request instanceof TransactionRequest it) {
      return isUnaudited(new CoordinatorRequest(PARTITION, it));
    } else if (request instanceof ControllerRequest it) {
      access = it.requiredPermission();
    } else if (request instanceof GroupRequest it) {
      access = it.requiredPermission();
    } else {
      access = ((ReplicaRequest<?>) request).requiredPermission("orders");
    }
    return access.operation() != Operation.CLUSTER_ACTION
        && !AuditLog.isAudited(GUEST, access, request);
  }

  private static Stream<Class<?>> recordsOf(Class<?> type) {
    return type.isRecord()
        ? Stream.of(type)
        : Arrays.stream(type.getPermittedSubclasses())
            .flatMap(AdministrativeRequestsTest::recordsOf);
  }

  /** Builds a value in which every string is the name of a group. */
  private static Object sample(Class<?> type) {
    if (type.isEnum()) {
      return type.getEnumConstants()[0];
    } else if (type.isPrimitive()) {
      return Array.get(Array.newInstance(type, 1), 0);
    } else if (type == GroupRequest.class) {
      return reset("billing");
    } else if (!type.isRecord()) {
      return Stream.of(
              "billing", new UUID(1, 1), List.of(), Set.of(), Map.of(), ByteBuffer.allocate(0))
          .filter(type::isInstance)
          .findFirst()
          .orElse(null);
    }
    Class<?>[] fields =
        Arrays.stream(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    try {
      return type.getConstructor(fields)
          .newInstance(Arrays.stream(fields).map(AdministrativeRequestsTest::sample).toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot build a sample of " + type, e);
    }
  }

  @Test
  void backup_requests_and_requests_between_standbys_are_reserved_for_nodes() {
    Stream<String> openToClients =
        Stream.of(SessionRequest.class, BackupRequest.class)
            .flatMap(AdministrativeRequestsTest::recordsOf)
            .filter(
                type ->
                    gate.allows(
                        OPERATOR,
                        ((ReplicaRequest<?>) sample(type)).requiredPermission("__machines.order")))
            .map(Class::getSimpleName);

    assertThat(openToClients)
        .containsExactlyInAnyOrder("OpenSession", "RunCommands", "RunQueries", "WatchQuery");
  }
}
