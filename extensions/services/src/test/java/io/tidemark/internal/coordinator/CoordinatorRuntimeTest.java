package io.tidemark.internal.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect.Send;
import io.tidemark.internal.coordinator.CounterKind.Add;
import io.tidemark.internal.coordinator.CounterKind.Sum;
import io.tidemark.internal.coordinator.group.GroupCoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.coordinator.transaction.TransactionCoordinatorKind;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.UnexpectedServerError;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The runtime with a third kind beside those of a broker. */
class CoordinatorRuntimeTest {
  private static final int SELF = MemoryReplica.SELF;
  private static final int OTHER = SELF + 1;
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  private final MemoryReplica replica = new MemoryReplica();
  private final Deque<CoordinatorRuntimeEffect> effects = new ArrayDeque<>();
  private final List<Response> responses = new ArrayList<>();
  private final CoordinatorRuntime runtime =
      new CoordinatorRuntime(SELF, kinds(), 0, MemoryBudget.unlimited());
  private MetadataImage image =
      MetadataImage.EMPTY.apply(
          0, new MetadataRecord.TopicCreated(CounterKind.TOPIC, PARTITION.topicId(), Map.of()));

  private static List<CoordinatorKind<?, ?, ?>> kinds() {
    return List.of(
        new GroupCoordinatorKind(GroupSettings.DEFAULT),
        new TransactionCoordinatorKind(GroupSettings.DEFAULT.log()),
        new CounterKind());
  }

  private void elect(int leader, int epoch) {
    List<Integer> all = List.of(SELF, OTHER);
    PartitionState state = new PartitionState(all, all, List.of(), leader, epoch, epoch, false);
    image = image.apply(image.nextOffset(), new MetadataRecord.PartitionChanged(PARTITION, state));
    replica.setLeaderEpoch(epoch);
    effects.addAll(runtime.handleMetadataChange(image));
  }

  private void submit(Request<?> request) {
    effects.addAll(runtime.handleRequest(request, responses::add));
  }

  private void runReplica() {
    while (!effects.isEmpty()) {
      if (effects.poll() instanceof Send send) {
        effects.addAll(runtime.handleResponse(send.requestId(), replica.handle(send.request())));
      }
    }
  }

  private void lead(int epoch) {
    elect(SELF, epoch);
    runReplica();
  }

  private void add(long amount) {
    submit(new Add(amount));
    runReplica();
  }

  private List<ErrorCode> errors() {
    return responses.stream().map(Response::error).toList();
  }

  @Test
  void a_response_is_sent_only_after_its_record_is_committed() {
    lead(1);

    submit(new Add(5));
    assertEquals(List.of(), responses);
    runReplica();

    assertEquals(List.of(new Sum(ErrorCode.NONE, 5)), responses);
  }

  @Test
  void the_coordinator_of_a_new_leader_epoch_loads_the_state_from_the_log() {
    lead(1);
    add(5);

    lead(2);
    add(2);

    assertEquals(new Sum(ErrorCode.NONE, 7), responses.get(1));
  }

  @Test
  void a_coordinator_rejects_requests_while_it_loads_its_log() {
    elect(SELF, 1);

    submit(new Add(5));

    assertEquals(List.of(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS), errors());
  }

  @Test
  void a_deposed_coordinator_rejects_pending_and_new_requests_with_not_coordinator() {
    lead(1);
    submit(new Add(5));

    elect(OTHER, 2);
    add(1);

    assertEquals(List.of(ErrorCode.NOT_COORDINATOR, ErrorCode.NOT_COORDINATOR), errors());
    assertTrue(runtime.isIdle());
  }

  @Test
  void a_write_that_timed_out_but_was_stored_is_applied_when_the_coordinator_reloads() {
    lead(1);
    replica.failNextWrites(ErrorCode.REQUEST_TIMED_OUT);
    add(5);

    effects.addAll(runtime.handleTimePassed());
    runReplica();
    add(2);

    assertEquals(
        List.of(new Sum(ErrorCode.NOT_COORDINATOR, -1), new Sum(ErrorCode.NONE, 7)), responses);
  }

  @Test
  void stopping_the_runtime_rejects_pending_requests_with_not_coordinator() {
    lead(1);
    submit(new Add(5));

    runtime.stop();

    assertEquals(List.of(ErrorCode.NOT_COORDINATOR), errors());
  }

  @Test
  void a_group_request_is_not_routed_to_a_coordinator_of_another_type() {
    lead(1);

    submit(new GroupRequest.DescribeGroup("readers"));

    assertInstanceOf(GroupResponse.class, responses.get(0));
    assertEquals(List.of(ErrorCode.NOT_COORDINATOR), errors());
  }

  @Test
  void a_request_for_a_remote_coordinator_is_sent_to_the_leader_of_its_partition() {
    elect(OTHER, 1);

    submit(new CounterKind.Ping());

    Send send = assertInstanceOf(Send.class, effects.poll());
    assertEquals(OTHER, send.broker());
    assertEquals(PARTITION, send.request().partition());
  }

  @Test
  void a_request_for_a_missing_topic_times_out() {
    submit(new CounterKind.Ping());

    runtime.handleTimePassed();

    assertEquals(List.of(ErrorCode.REQUEST_TIMED_OUT), errors());
  }

  @Test
  void an_unanswered_request_to_a_remote_coordinator_is_retried_until_it_times_out() {
    elect(OTHER, 1);
    submit(new CounterKind.Ping());
    CoordinatorRuntimeEffect first = effects.poll();

    assertTrue(
        runtime.atTime(24_000_000_000L, AgreedTime.exactly(0)).handleTimePassed().contains(first));
    assertEquals(List.of(), errors());
    runtime.atTime(25_000_000_000L, AgreedTime.exactly(0)).handleTimePassed();
    assertEquals(List.of(ErrorCode.REQUEST_TIMED_OUT), errors());
  }

  @Test
  void records_that_do_not_fit_into_one_batch_are_written_in_several() {
    Map<String, String> small = Map.of(TopicConfig.MAX_MESSAGE_BYTES, "200");
    image =
        image.apply(
            image.nextOffset(), new MetadataRecord.TopicConfigured(PARTITION.topicId(), small));
    lead(1);

    IntStream.range(0, 50).forEach(i -> submit(new Add(1)));
    runReplica();
    lead(2);
    add(1);

    assertEquals(new Sum(ErrorCode.NONE, 51), responses.get(50));
    assertThat(replica.largestBatch())
        .as(replica.largestBatch() + " bytes")
        .isLessThanOrEqualTo(200);
  }

  @Test
  void a_request_that_no_coordinator_type_handles_throws_an_exception() {
    assertThrows(
        IllegalArgumentException.class, () -> submit(new ControllerRequest.DescribeQuorum()));
  }

  @Test
  void two_coordinator_types_with_the_same_topic_are_rejected() {
    assertThrows(
        IllegalArgumentException.class,
        () ->
            new CoordinatorRuntime(
                SELF, List.of(new CounterKind(), new CounterKind()), 0, MemoryBudget.unlimited()));
  }

  @ParameterizedTest
  @ValueSource(longs = {CounterKind.THROWS, CounterKind.UNLOADABLE})
  void a_request_that_throws_or_creates_an_unloadable_record_fails_and_leaves_nothing_in_the_log(
      long amount) {
    List<ErrorCode> ofBad = new ArrayList<>();
    lead(1);
    submit(new Add(5));
    submit(new Add(0));

    effects.addAll(runtime.handleRequest(new Add(amount), it -> ofBad.add(it.error())));
    runReplica();
    effects.addAll(runtime.handleTimePassed());
    runReplica();
    add(2);

    assertEquals(List.of(UnexpectedServerError.ERROR), ofBad);
    assertEquals(
        List.of(new Sum(ErrorCode.NOT_COORDINATOR, -1), new Sum(ErrorCode.NONE, 7)),
        responses.subList(1, 3));
  }
}
