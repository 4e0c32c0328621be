package io.tidemark.internal.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.ReportVersion;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RequestGateTest {
  private static final PartitionId ORDERS = new PartitionId(new UUID(1, 1), 0);
  private static final Caller CLIENT = new Caller(Caller.Kind.CLIENT, "alice", "10.0.0.1");

  private final List<Response> responses = new ArrayList<>();
  private final List<RequiredPermission> checkedPermissions = new ArrayList<>();
  private final RequestGate gate = gate(true);

  private RequestGate gate(boolean allowed) {
    return new RequestGate(
        (caller, access) -> {
          checkedPermissions.add(access);
          return allowed;
        },
        partition -> partition.equals(ORDERS) ? "orders" : "");
  }

  private static FetchRequest fetch() {
    return FetchRequest.forConsumer(
        ORDERS, /* leaderEpoch= */ 1, /* offset= */ 0, /* maxWaitMs= */ 0, /* maxBytes= */ 100);
  }

  @Test
  void a_request_is_authorized_once_and_counted_when_it_is_answered() {
    List<Consumer<FetchResponse>> open = new ArrayList<>();
    gate.handleRequest(CLIENT, fetch(), responses::add, open::add);

    assertEquals(List.of(RequiredPermission.topic(Operation.READ, "orders")), checkedPermissions);
    assertEquals(0, counts().get("Fetch").responseCount());

    open.get(0)
        .accept(
            FetchResponse.of(
                /* highWatermark= */ 0,
                /* logStartOffset= */ 0,
                /* leaderId= */ 1,
                /* leaderEpoch= */ 1));
    gate.handleRequest(
        CLIENT,
        fetch(),
        responses::add,
        respond -> respond.accept(FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 1, 1)));

    RequestStatistics count = counts().get("Fetch");
    assertEquals(2, responses.size());
    assertEquals(2, count.responseCount());
    assertEquals(1, count.errors());
    assertThat(count.times().sumNanos()).isGreaterThan(0);
  }

  @Test
  void a_waiting_fetch_is_rejected_if_its_client_has_lost_the_permission_meanwhile() {
    AtomicBoolean isAllowed = new AtomicBoolean(true);
    RequestGate changing = new RequestGate((_, _) -> isAllowed.get(), _ -> "orders");
    FetchRequest parked =
        FetchRequest.forConsumer(
            ORDERS, /* leaderEpoch= */ 1, /* offset= */ 0, /* maxWaitMs= */ 10_000, 100);
    FetchResponse fetched =
        FetchResponse.of(
            /* highWatermark= */ 1,
            /* logStartOffset= */ 0,
            /* leaderId= */ 1,
            /* leaderEpoch= */ 1);
    List<Consumer<FetchResponse>> waiting = new ArrayList<>();
    changing.handleRequest(CLIENT, parked, responses::add, waiting::add);
    changing.handleRequest(CLIENT, parked, responses::add, waiting::add);

    waiting.getFirst().accept(fetched);
    isAllowed.set(false);
    waiting.getLast().accept(fetched);

    assertThat(responses)
        .map(Response::error)
        .containsExactly(ErrorCode.NONE, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }

  @Test
  void a_rule_that_denies_access_cannot_be_created_but_deleted_while_authorization_is_off() {
    RequestGate open =
        new RequestGate(
            new Authorizer() {
              @Override
              public boolean allows(Caller caller, RequiredPermission permission) {
                return true;
              }

              @Override
              public boolean enforcesAcls() {
                return false;
              }
            },
            partition -> "");
    List<Acl> deny = List.of(Acl.deny("User:bob", Operation.ALL, Acl.Resource.TOPIC, "*"));
    List<Acl> allow = List.of(Acl.allow("User:bob", Operation.ALL, Acl.Resource.TOPIC, "*"));
    var denial = new ControllerRequest.AlterAcls(deny, List.of());

    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(open, denial));
    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(open, withTicket(denial)));
    assertEquals(ErrorCode.NONE, errorOf(open, new ControllerRequest.AlterAcls(allow, deny)));
    assertEquals(ErrorCode.NONE, errorOf(gate, denial));
  }

  @Test
  void lengthening_a_retention_needs_the_permissions_to_create_and_to_configure_the_topic() {
    var topic = new ControllerRequest.CreateTopic(ORDERS.topicId(), "orders", 1, 1, Map.of());

    errorOf(gate, withTicket(topic.onlyLengtheningRetention()));

    assertThat(checkedPermissions)
        .containsExactly(
            RequiredPermission.topic(Operation.CREATE, "orders"),
            RequiredPermission.topic(Operation.ALTER_CONFIGS, "orders"));
    assertThat(counts()).containsOnlyKeys("Controller.CreateTopic");
  }

  private static ControllerRequest withTicket(ControllerRequest.Change change) {
    return new ControllerRequest.TicketedChange(
        new UUID(2, 2), new ChangeTicket(1, 0, 0), -1, change);
  }

  private ErrorCode errorOf(RequestGate target, ControllerRequest request) {
    target.handleRequest(
        CLIENT,
        request,
        responses::add,
        respond -> respond.accept(new ControllerResponse.Done(ErrorCode.NONE)));
    return responses.getLast().error();
  }

  private Map<String, RequestStatistics> counts() {
    return gate.statistics().stream()
        .collect(Collectors.toMap(RequestStatistics::request, it -> it));
  }

  @Test
  void an_unauthorized_request_is_not_forwarded_and_the_error_names_the_denied_operation() {
    RequestGate closed = gate(false);
    ListOffsetsRequest list = new ListOffsetsRequest(ORDERS, 1, Position.LATEST, -1);

    closed.<ListOffsetsResponse>handleRequest(CLIENT, list, responses::add, this::neverCalled);
    closed.handleRequest(CLIENT, new FetchOffsets("billing"), responses::add, this::neverCalled);
    closed.handleRequest(CLIENT, new AddVoter(4), responses::add, this::neverCalled);

    assertEquals(
        List.of(
            ErrorCode.TOPIC_AUTHORIZATION_FAILED,
            ErrorCode.GROUP_AUTHORIZATION_FAILED,
            ErrorCode.CLUSTER_AUTHORIZATION_FAILED),
        responses.stream().map(Response::error).toList());
    assertTrue(responses.get(1).toString().contains("alice"), responses::toString);
    assertTrue(
        responses.get(1).toString().contains("DESCRIBE GROUP 'billing'"), responses::toString);
    assertEquals(3, closed.statistics().stream().mapToLong(RequestStatistics::errors).sum());
  }

  private static ProduceRequest produce(long producerId) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 100);
    batch
        .setProducer(producerId, /* producerEpoch= */ (short) 0, /* baseSequence= */ 0)
        .append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    return new ProduceRequest(ORDERS, Acks.ALL, batch.build(0, -1));
  }

  @Test
  void a_client_writes_only_with_a_producer_id_of_its_own_principal() {
    Caller other = new Caller(Caller.Kind.CLIENT, "mallory", "10.0.0.1");
    gate.handleRequest(
        CLIENT,
        new InitProducerId(),
        responses::add,
        respond -> respond.accept(new ProducerIdGiven(ErrorCode.NONE, 7)));
    long id = ((ProducerIdGiven) responses.remove(0)).producerId();
    List<Object> passed = new ArrayList<>();

    gate.<ProduceResponse>handleRequest(CLIENT, produce(id), responses::add, passed::add);
    gate.<ProduceResponse>handleRequest(other, produce(-1), responses::add, passed::add);
    gate.<ProduceResponse>handleRequest(other, produce(id), responses::add, this::neverCalled);
    gate.<ProduceResponse>handleRequest(other, produce(8), responses::add, this::neverCalled);

    assertEquals(2, passed.size());
    assertEquals(
        List.of(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, ErrorCode.CLUSTER_AUTHORIZATION_FAILED),
        responses.stream().map(Response::error).toList());
  }

  private void neverCalled(Object respond) {
    throw new AssertionError("a refused request was carried out");
  }

  @Test
  void a_request_with_a_null_field_is_rejected_unless_the_field_is_optional() {
    List<Object> passed = new ArrayList<>();

    gate.handleRequest(
        Caller.APPLICATION,
        new ControllerRequest.DeleteTopic(null, ORDERS.topicId()),
        responses::add,
        passed::add);
    gate.handleRequest(
        CLIENT,
        GroupRequest.CommitOffsets.ofKafka(
            "g",
            "",
            0,
            List.of(
                new CommittedOffset(/* partition= */ null, /* offset= */ 0, /* leaderEpoch= */ 0))),
        responses::add,
        passed::add);
    gate.handleRequest(CLIENT, new ControllerRequest.ListAcls(null), responses::add, passed::add);

    assertEquals(
        List.of(ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST),
        responses.stream().map(Response::error).toList());
    assertEquals(1, passed.size());
  }

  @Test
  void only_nodes_may_write_to_a_journal() {
    long any = 0;
    var commands =
        new RunCommands(
            ORDERS, any, any, any, any, CommandTimeouts.UNLIMITED, LengthPrefixedList.EMPTY);
    for (SessionRequest write : List.of(new OpenSession(ORDERS, any), commands)) {
      assertEquals(RequiredPermission.CLUSTER_ACTION, write.requiredPermission("__journal"));
      assertEquals(RequiredPermission.CLUSTER_ACTION, write.requiredPermission("__journal.second"));
    }
  }

  @Test
  void reporting_a_replicas_code_version_requires_the_cluster_action_permission() {
    var report = new ReportVersion(ORDERS, /* brokerId= */ 2, /* version= */ 3);
    new RequestGate(
            (caller, access) -> !access.equals(RequiredPermission.CLUSTER_ACTION),
            it -> "__machines.orders")
        .handleRequest(CLIENT, report, responses::add, this::neverCalled);

    assertEquals(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, responses.get(0).error());
  }
}
