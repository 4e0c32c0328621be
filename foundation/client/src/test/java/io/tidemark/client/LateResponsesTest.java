package io.tidemark.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import akka.actor.testkit.typed.javadsl.TestInbox;
import akka.actor.typed.ActorRef;
import io.tidemark.client.internal.transport.BrokerTransport;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Brokers respond to a request only after the client has begun its next attempt. */
class LateResponsesTest implements BrokerTransport {

  private static final TopicDescribed TOPIC =
      new TopicDescribed(
          ErrorCode.NONE,
          "orders",
          /* topicId= */ null,
          /* maxBatchBytes= */ 0,
          List.of(ClientFixtures.ONLY_ON_BROKER_1),
          Map.of(1, "a:1"),
          /* unfenced= */ List.of(1),
          /* controllerId= */ 1,
          /* metadataOffset= */ 1);

  private final BlockingQueue<CompletableFuture<Object>> pendingRequests =
      new LinkedBlockingQueue<>();
  private final ClusterNodes nodes = new ClusterNodes(this, List.of("a:1", "b:1"));

  @Test
  @Tag("long")
  void a_topic_description_that_arrives_after_the_request_was_retried_is_accepted()
      throws Exception {
    TestInbox<TopicDescribed> reader = TestInbox.create();
    nodes.describe("orders", reader.getRef());
    var first = awaitRequest();
    assertNotNull(awaitRequest());

    first.complete(TOPIC);

    assertEquals(List.of(TOPIC), reader.getAllReceived());
  }

  @Test
  @Tag("long")
  void a_late_response_completes_an_offset_commit_and_the_retry_sends_no_second_commit()
      throws Exception {
    var retrier = new RequestRetrier(nodes, Duration.ofMinutes(1));
    var commit = new GroupCoordinatorClient(nodes, retrier).commit("billing", List.of());
    awaitRequest().complete(TOPIC);
    awaitRequest()
        .complete(new GroupAnswered(0, new GroupResponse.TicketIssued(ErrorCode.NONE, 0, 0)));
    awaitRequest().complete(TOPIC);
    var firstCommit = awaitRequest();
    var secondLookup = awaitRequest();

    firstCommit.complete(new GroupAnswered(0, new GroupResponse.Done(ErrorCode.NONE)));
    commit.toCompletableFuture().get(10, SECONDS);
    secondLookup.complete(TOPIC);

    assertNull(pendingRequests.poll());
  }

  @Test
  @Tag("long")
  void a_request_is_retried_beyond_its_timeout_while_the_cluster_is_restoring_a_backup()
      throws Exception {
    var restoring = TopicDescribed.failed(ErrorCode.RESTORING, "orders");
    var attempts = new AtomicInteger();
    var call =
        new RequestRetrier(nodes, Duration.ofSeconds(1))
            .retryUntilFinal(
                left -> {
                  var response =
                      nodes.askAny(
                          TopicDescribed.class,
                          it -> new BrokerMessage.DescribeTopic("orders", it),
                          Duration.ofMinutes(1));
                  pendingRequests
                      .remove()
                      .complete(attempts.incrementAndGet() < 25 ? restoring : TOPIC);
                  return response;
                },
                Duration.ofSeconds(1),
                response -> true);

    assertEquals(TOPIC, call.toCompletableFuture().get(30, SECONDS));
  }

  private CompletableFuture<Object> awaitRequest() throws InterruptedException {
    return pendingRequests.poll(30, SECONDS);
  }

  @Override
  public <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    var response = new CompletableFuture<>().orTimeout(timeout.toNanos(), NANOSECONDS);
    pendingRequests.add(response);
    return response;
  }

  @Override
  public void tell(String address, BrokerMessage message) {}

  @Override
  public void tellReplica(String address, ReplicaMessage.Ask request) {}
}
