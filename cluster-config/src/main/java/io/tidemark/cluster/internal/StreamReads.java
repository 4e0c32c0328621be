package io.tidemark.cluster.internal;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.broker.BrokerApi;
import io.tidemark.client.internal.ActorTransport;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReadStreamRequest;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.protocol.TopicName;
import io.tidemark.security.Caller;
import io.tidemark.stream.StreamWalk;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Reads pages of the journal: from this node's replica if it has one, and else from the others in
 * turn. So a slow or damaged disk delays a recovery, but does not fail it. Thread-safe.
 */
final class StreamReads {
  /** For a call to the journal with all its attempts. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final long ATTEMPT_MS = 2_000;
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final ActorSystem<?> system;
  private final int self;
  private final BrokerApi broker;
  private final ActorTransport transport;
  private final ActorRef<ReplicaMessage.Reply> replies;
  private final Map<Long, CompletableFuture<ReadStreamResponse>> unanswered =
      new ConcurrentHashMap<>();
  private final AtomicLong requestIds = new AtomicLong();

  StreamReads(ActorSystem<?> system, int self, BrokerApi broker) {
    this.system = system;
    this.self = self;
    this.broker = broker;
    this.transport = new ActorTransport(system);
    this.replies =
        system.systemActorOf(
            Behaviors.receiveMessage(this::replied), "tidemark-journal-reads", Props.empty());
  }

  private Behavior<ReplicaMessage.Reply> replied(ReplicaMessage.Reply reply) {
    CompletableFuture<ReadStreamResponse> answer = unanswered.get(reply.requestId());
    if (answer != null && reply.response() instanceof ReadStreamResponse page) {
      answer.complete(page);
    }
    return Behaviors.same();
  }

  /** Completes on Akka's default dispatcher, because the caller deserializes the records. */
  CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk) {
    CompletableFuture<ReadStreamResponse> result = new CompletableFuture<>();
    attempt(new Read(partition, walk, System.nanoTime() + TIMEOUT.toNanos(), result), 0);
    return result;
  }

  static List<PartitionId> partitionsIn(MetadataImage image) {
    return image.topicsByName().containsKey(TopicName.JOURNAL)
        ? image.partitionsOf(TopicName.JOURNAL)
        : List.of();
  }

  private record Read(
      int partition,
      StreamWalk walk,
      long deadline,
      CompletableFuture<ReadStreamResponse> result) {}

  private void attempt(Read read, int attempt) {
    MetadataImage image = broker.image();
    List<PartitionId> all = partitionsIn(image);
    List<Integer> order = all.isEmpty() ? List.of() : orderOf(image, all.get(read.partition()));
    CompletableFuture<ReadStreamResponse> answer = new CompletableFuture<>();
    if (order.isEmpty()) {
      answer.complete(ReadStreamResponse.failed(ErrorCode.LEADER_NOT_AVAILABLE));
    } else {
      var request = new ReadStreamRequest(all.get(read.partition()), read.walk());
      send(order.get(attempt % order.size()), image, request, answer);
    }
    boolean hasAskedAll = attempt + 1 >= order.size();
    answer
        .completeOnTimeout(
            ReadStreamResponse.failed(ErrorCode.REQUEST_TIMED_OUT),
            ATTEMPT_MS,
            TimeUnit.MILLISECONDS)
        .thenAcceptAsync(
            response -> {
              if (response.error() == ErrorCode.NONE
                  || response.error() == ErrorCode.OFFSET_OUT_OF_RANGE && hasAskedAll
                  || System.nanoTime() - read.deadline() > 0) {
                read.result().complete(response);
              } else if (hasAskedAll) {
                system
                    .scheduler()
                    .scheduleOnce(
                        PAUSE, () -> attempt(read, attempt + 1), system.executionContext());
              } else {
                attempt(read, attempt + 1);
              }
            },
            system.executionContext());
  }

  /** The in-sync replicas that run: the own one, the leader, and the others. */
  private List<Integer> orderOf(MetadataImage image, PartitionId id) {
    PartitionState state = image.partition(id);
    return Stream.concat(Stream.of(self, state.leader()), state.isr().stream())
        .filter(it -> it == state.leader() || state.isr().contains(it))
        .filter(it -> image.brokers().containsKey(it))
        .distinct()
        .toList();
  }

  private void send(
      int to,
      MetadataImage image,
      ReadStreamRequest request,
      CompletableFuture<ReadStreamResponse> answer) {
    if (to == self) {
      broker.ask(Caller.APPLICATION, request, answer::complete);
      return;
    }
    long id = requestIds.incrementAndGet();
    unanswered.put(id, answer);
    answer.whenComplete((response, failure) -> unanswered.remove(id));
    transport.tellReplica(
        image.brokers().get(to).address(), new ReplicaMessage.Ask(id, request, replies));
  }
}
