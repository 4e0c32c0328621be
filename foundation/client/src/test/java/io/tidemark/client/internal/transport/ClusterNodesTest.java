package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestInbox;
import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Two brokers, of which one has applied less of the metadata log than the other. */
class ClusterNodesTest implements BrokerTransport {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Map<String, Long> offsets = new ConcurrentHashMap<>(Map.of("a:1", 10L, "b:1", 20L));
  private final ClusterNodes nodes = new ClusterNodes(this, List.of("a:1", "b:1"));
  private List<String> blockedDataPorts = List.of();

  private long lookUp() throws Exception {
    return new RequestRetrier(nodes, TIMEOUT)
        .askAnyBroker(
            TopicDescribed.class, it -> new DescribeTopic("orders", it), TIMEOUT, it -> true)
        .toCompletableFuture()
        .get(TIMEOUT.toSeconds(), SECONDS)
        .metadataOffset();
  }

  @Test
  void lookups_that_rotate_through_the_brokers_never_return_to_older_metadata() throws Exception {
    assertThat(List.of(lookUp(), lookUp(), lookUp())).containsExactly(10L, 20L, 20L);
  }

  @Test
  void a_lookup_includes_the_clients_own_change() throws Exception {
    var change = new ControllerRequest.UnpinTopic("orders");
    nodes.ask("a:1", ControllerAnswered.class, it -> new AskController(0, change, it), TIMEOUT);

    assertThat(lookUp()).isEqualTo(20);
  }

  @Test
  void a_client_follows_a_restored_cluster_whose_metadata_log_is_shorter() throws Exception {
    lookUp();

    offsets.replaceAll((address, offset) -> 3L);

    assertThat(lookUp()).isEqualTo(3);
  }

  @Test
  void a_request_for_a_topic_that_the_client_has_deleted_is_rejected_with_a_retriable_error() {
    PartitionId partition = new PartitionId(new UUID(7, 7), 0);
    TestInbox<ReplicaMessage.Reply> sender = TestInbox.create();
    nodes.metadata().recordDeletion(partition.topicId());

    nodes.tellReplica(
        "a:1",
        new ReplicaMessage.Ask(1, new DeleteRecordsRequest(partition, 1, 5), sender.getRef()));

    assertThat(sender.receiveMessage().response().error().isRetriable()).isTrue();
  }

  @Test
  void the_reason_for_a_timeout_names_a_blocked_data_port() {
    blockedDataPorts = List.of("a:2");

    assertThat(nodes.explain(ErrorCode.REQUEST_TIMED_OUT, "no answer"))
        .contains("no answer", "[a:2]", "tidemark.ports.data");
  }

  @Override
  public List<String> blockedDataPorts() {
    return blockedDataPorts;
  }

  @Override
  public <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    if (createRequest.apply(null) instanceof AskController) {
      var done = new ControllerResponse.Done(ErrorCode.NONE);
      return CompletableFuture.completedFuture(new ControllerAnswered(0, done, offsets.get("b:1")));
    }
    return CompletableFuture.completedFuture(
        TopicDescribed.failed(ErrorCode.NONE, "orders", offsets.get(address)));
  }

  @Override
  public void tell(String address, BrokerMessage message) {}

  @Override
  public void tellReplica(String address, ReplicaMessage.Ask request) {
    throw new AssertionError("sent to " + address);
  }
}
