package io.tidemark.internal.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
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
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RequestGateTest {
  private static final PartitionId ORDERS = new PartitionId(new UUID(1, 1), 0);
  private static final Caller CLIENT = new Caller(Caller.Kind.CLIENT, "alice", "10.0.0.1");

  private final List<Response> answers = new ArrayList<>();
  private final List<RequiredPermission> asked = new ArrayList<>();
  private final RequestGate gate = gate(true);

  private RequestGate gate(boolean allowed) {
    return new RequestGate(
        (caller, access) -> {
          asked.add(access);
          return allowed;
        },
        partition -> partition.equals(ORDERS) ? "orders" : "");
  }

  private static FetchRequest fetch() {
    return FetchRequest.reader(ORDERS, /* leaderEpoch= */ 1, /* offset= */ 0, /* maxWaitMs= */ 0, /* maxBytes= */ 100);
  }

  @Test
  void a_request_is_authorized_once_and_counted_when_it_is_answered() {
    List<java.util.function.Consumer<FetchResponse>> open = new ArrayList<>();
    gate.pass(CLIENT, fetch(), answers::add, open::add);

    assertEquals(List.of(RequiredPermission.topic(Operation.READ, "orders")), asked);
    assertEquals(0, counts().get("Fetch").answered());

    open.get(0).accept(FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, /* leaderId= */ 1, /* leaderEpoch= */ 1));
    gate.pass(
        CLIENT,
        fetch(),
        answers::add,
        answer -> answer.accept(FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 1, 1)));

    RequestStatistics count = counts().get("Fetch");
    assertEquals(2, answers.size());
    assertEquals(2, count.answered());
    assertEquals(1, count.errors());
    assertThat(count.times().sumNanos()).isGreaterThan(0);
  }

  private Map<String, RequestStatistics> counts() {
    return gate.counts().stream().collect(Collectors.toMap(RequestStatistics::request, it -> it));
  }

  @Test
  void an_unauthorized_request_is_not_forwarded_and_the_error_names_the_denied_operation() {
    RequestGate closed = gate(false);
    ListOffsetsRequest list = new ListOffsetsRequest(ORDERS, 1, Position.LATEST, -1);

    closed.<ListOffsetsResponse>pass(CLIENT, list, answers::add, this::neverCalled);
    closed.pass(CLIENT, new FetchOffsets("billing"), answers::add, this::neverCalled);
    closed.pass(CLIENT, new AddVoter(4), answers::add, this::neverCalled);

    assertEquals(
        List.of(
            ErrorCode.TOPIC_AUTHORIZATION_FAILED,
            ErrorCode.GROUP_AUTHORIZATION_FAILED,
            ErrorCode.CLUSTER_AUTHORIZATION_FAILED),
        answers.stream().map(Response::error).toList());
    assertTrue(answers.get(1).toString().contains("alice"), answers::toString);
    assertTrue(answers.get(1).toString().contains("DESCRIBE GROUP 'billing'"), answers::toString);
    assertEquals(3, closed.counts().stream().mapToLong(RequestStatistics::errors).sum());
  }

  private static ProduceRequest produce(long producerId) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 100);
    batch.producer(producerId, /* producerEpoch= */ (short) 0, /* baseSequence= */ 0).append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    return new ProduceRequest(ORDERS, Acks.ALL, batch.build(0, -1));
  }

  @Test
  void a_client_writes_only_with_a_producer_id_of_its_own_principal() {
    Caller other = new Caller(Caller.Kind.CLIENT, "mallory", "10.0.0.1");
    gate.pass(
        CLIENT,
        new InitProducerId(),
        answers::add,
        answer -> answer.accept(new ProducerIdGiven(ErrorCode.NONE, 7)));
    long id = ((ProducerIdGiven) answers.remove(0)).producerId();
    List<Object> passed = new ArrayList<>();

    gate.<ProduceResponse>pass(CLIENT, produce(id), answers::add, passed::add);
    gate.<ProduceResponse>pass(other, produce(-1), answers::add, passed::add);
    gate.<ProduceResponse>pass(other, produce(id), answers::add, this::neverCalled);
    gate.<ProduceResponse>pass(other, produce(8), answers::add, this::neverCalled);

    assertEquals(2, passed.size());
    assertEquals(
        List.of(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, ErrorCode.CLUSTER_AUTHORIZATION_FAILED),
        answers.stream().map(Response::error).toList());
  }

  private void neverCalled(Object answer) {
    throw new AssertionError("a refused request was carried out");
  }

  @Test
  void a_request_with_a_null_field_is_rejected_unless_the_field_is_optional() {
    List<Object> passed = new ArrayList<>();

    gate.pass(
        Caller.APPLICATION,
        new ControllerRequest.DeleteTopic(null, ORDERS.topicId()),
        answers::add,
        passed::add);
    gate.pass(
        CLIENT,
        GroupRequest.CommitOffsets.ofKafka("g", "", 0, List.of(new CommittedOffset(/* partition= */ null, /* offset= */ 0, /* leaderEpoch= */ 0))),
        answers::add,
        passed::add);
    gate.pass(CLIENT, new ControllerRequest.ListAcls(null), answers::add, passed::add);

    assertEquals(
        List.of(ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST),
        answers.stream().map(Response::error).toList());
    assertEquals(1, passed.size());
  }

  @Test
  void only_nodes_may_write_to_a_journal() {
    long any = 0;
    var commands =
        new RunCommands(
            ORDERS, any, any, any, any, CommandTimeouts.UNLIMITED, LengthPrefixedList.NONE);
    for (SessionRequest write : List.of(new OpenSession(ORDERS, any), commands)) {
      assertEquals(RequiredPermission.CLUSTER_ACTION, write.access("__journal"));
      assertEquals(RequiredPermission.CLUSTER_ACTION, write.access("__journal.second"));
    }
  }

  @Test
  void delivering_state_machine_messages_requires_the_cluster_action_permission() {
    var delivery = new DeliverMessages(ORDERS, LengthPrefixedList.NONE);
    new RequestGate(
            (caller, access) -> !access.equals(RequiredPermission.CLUSTER_ACTION),
            it -> "__machines.orders")
        .pass(CLIENT, delivery, answers::add, this::neverCalled);

    assertEquals(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, answers.get(0).error());
  }
}
