package io.tidemark.client;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * A broker in the client's own actor system that knows one topic of one partition, tells offsets,
 * and answers whatever else as a test says.
 */
final class ScriptedBroker {
  static final String TOPIC = "orders";
  static final int ID = 1;

  private final String address;
  private volatile Consumer<BrokerMessage> script = message -> {};

  /** What it knows of its partition. */
  volatile int leaderEpoch = 1;

  /** How many questions find it not ready, as a broker is that has just started. */
  final AtomicInteger notReadyResponsesLeft = new AtomicInteger();

  volatile ToLongFunction<ListOffsetsRequest.Position> offsets =
      it -> it == ListOffsetsRequest.Position.EARLIEST ? 3 : 8;

  /** The offset of the first fetch. */
  final CompletableFuture<Long> firstFetchOffset = new CompletableFuture<>();

  /** Returns the response to a fetch, or nothing to leave it unanswered. */
  volatile Function<FetchRequest, Optional<FetchResponse>> fetches = request -> Optional.empty();

  ScriptedBroker(ActorSystem<?> system) {
    this.address = "127.0.0.1:" + system.address().getPort().orElseThrow();
    PeerConnections.get(system).listen(this::handleReplicaRequest);
    system.systemActorOf(
        Behaviors.<Void>setup(
            context -> {
              context.spawn(
                  Behaviors.<BrokerMessage>receiveMessage(
                      message -> {
                        handleMessage(message);
                        return Behaviors.same();
                      }),
                  "broker");
              return Behaviors.empty();
            }),
        "tidemark",
        Props.empty());
  }

  String address() {
    return address;
  }

  /** For all but the topic's description and its replica. */
  void respondWith(Consumer<BrokerMessage> newScript) {
    script = newScript;
  }

  private void handleMessage(BrokerMessage message) {
    if (message instanceof DescribeTopic request) {
      request.replyTo().tell(description(request.topic()));

    } else {
      script.accept(message);
    }
  }

  private TopicDescribed description(String topic) {
    if (notReadyResponsesLeft.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      return TopicDescribed.notReady(topic);
    }
    boolean isKnown = topic != null && !topic.equals("missing");
    List<Integer> all = List.of(ID);
    PartitionState state = ClientFixtures.allInSync(all, ID, leaderEpoch);
    return new TopicDescribed(
        ErrorCode.NONE,
        topic,
        isKnown ? new UUID(7, 7) : null,
        isKnown ? 4_000 : 0,
        isKnown ? List.of(state) : List.of(),
        Map.of(ID, address),
        all,
        ID,
        /* metadataOffset= */ leaderEpoch);
  }

  private void handleReplicaRequest(Ask envelope) {
    if (envelope.request() instanceof FetchRequest fetch) {
      firstFetchOffset.complete(fetch.fetchOffset());
      fetches
          .apply(fetch)
          .ifPresent(it -> envelope.replyTo().tell(new Reply(envelope.requestId(), it)));
    }
    if (!(envelope.request() instanceof ListOffsetsRequest request)) {
      return;
    }
    long offset = offsets.applyAsLong(request.position());
    envelope
        .replyTo()
        .tell(
            new Reply(
                envelope.requestId(), ListOffsetsResponse.of(offset, new CurrentLeader(ID, 1))));
  }
}
