package io.tidemark.client;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmMetadataOffset;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A broker without a log in the client's own actor system. It leads every partition of every topic
 * whose name does not begin with "missing-", and holds its answers back on request.
 */
final class FakeBroker {
  static final int MAX_BATCH_BYTES = 4_000;
  private static final int ID = 1;

  private final String address;
  private final List<Ask> withheldRequests = new ArrayList<>();
  private final List<Record> written = new ArrayList<>();
  private final Map<Integer, Long> nextOffset = new HashMap<>();

  /** What it says that its topics take. */
  volatile int maxBatchBytes = MAX_BATCH_BYTES;

  /** Whether it answers a request for a producer ID only when the next one arrives. */
  volatile boolean delaysProducerIds;

  volatile boolean hasController = true;

  /** The partition whose requests it never answers, or −1. */
  volatile int frozenPartition = -1;

  private final List<AskController> idRequests = new ArrayList<>();
  private boolean withholdsResponses;
  private int pendingRecords;
  private int maxPendingRecords;
  private long nextProducerId;
  private int partitions;
  private long metadataOffset = 1;

  /** What an actor system needs for it, before anything else. */
  static Config config(String more) {
    return ConfigFactory.parseString(
            """
            akka.actor.provider = remote
            akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.log-dead-letters = off
            tidemark.producer { linger = 0 ms, request-timeout = 60 s }
            """
                + more)
        .withFallback(ConfigFactory.load());
  }

  FakeBroker(ActorSystem<?> system, int partitions) {
    this.partitions = partitions;
    this.address = "127.0.0.1:" + system.address().getPort().orElseThrow();
    PeerConnections.get(system)
        .listen(system.systemActorOf(replica(), "replica", Props.empty())::tell);
    system.systemActorOf(
        Behaviors.<Void>setup(
            context -> {
              context.spawn(broker(), "broker");
              return Behaviors.empty();
            }),
        "tidemark",
        Props.empty());
  }

  String address() {
    return address;
  }

  TidemarkClient client(ActorSystem<?> system) {
    return TidemarkClient.connectByRemoting(system, List.of(address));
  }

  private Behavior<BrokerMessage> broker() {
    return Behaviors.receive(BrokerMessage.class)
        .onMessage(
            DescribeTopic.class,
            request -> {
              request.replyTo().tell(description(request.topic()));
              return Behaviors.same();
            })
        .onMessage(
            AskController.class,
            request -> {
              if (request.request() instanceof ConfirmMetadataOffset) {
                confirmChange(request, metadataOffset);
                return Behaviors.same();
              }
              if (request.request() instanceof CreatePartitions) {
                addPartition(request);
                return Behaviors.same();
              }
              if (request.request() instanceof AlterTopicConfigs) {
                // The controller commits the change, but this broker never hears of it.
                confirmChange(request, metadataOffset + 1);
                return Behaviors.same();
              }
              idRequests.add(request);
              while (hasController && idRequests.size() > (delaysProducerIds ? 1 : 0)) {
                AskController oldest = idRequests.remove(0);
                ProducerIdGiven given = new ProducerIdGiven(ErrorCode.NONE, nextProducerId++);
                oldest.replyTo().tell(new ControllerAnswered(oldest.requestId(), given));
              }
              return Behaviors.same();
            })
        .build();
  }

  private void addPartition(AskController request) {
    partitions++;
    metadataOffset++;
    confirmChange(request, metadataOffset);
  }

  private static void confirmChange(AskController request, long committedOffset) {
    var done = new ControllerResponse.Done(ErrorCode.NONE);
    request.replyTo().tell(new ControllerAnswered(request.requestId(), done, committedOffset));
  }

  private TopicDescribed description(String topic) {
    boolean isMissing = topic.startsWith("missing-");
    List<Integer> all = List.of(ID);
    PartitionState state = ClientFixtures.allInSync(all, ID, /* epoch= */ 1);
    return new TopicDescribed(
        ErrorCode.NONE,
        topic,
        isMissing ? null : UUID.nameUUIDFromBytes(topic.getBytes(StandardCharsets.UTF_8)),
        maxBatchBytes,
        Collections.nCopies(isMissing ? 0 : partitions, state),
        Map.of(ID, address),
        all,
        ID,
        metadataOffset);
  }

  private Behavior<ReplicaMessage> replica() {
    return Behaviors.receive(ReplicaMessage.class)
        .onMessage(
            Ask.class,
            produce -> {
              handleProduce(produce);
              return Behaviors.same();
            })
        .build();
  }

  private synchronized void handleProduce(Ask produce) {
    if (produce.request().partition().partition() == frozenPartition) {
      return;
    }
    pendingRecords += batchOf(produce).recordCount();
    maxPendingRecords = Math.max(maxPendingRecords, pendingRecords);
    if (withholdsResponses) {
      withheldRequests.add(produce);
    } else {
      acknowledge(produce);
    }
  }

  private static RecordBatch batchOf(Ask produce) {
    return RecordBatch.at(((ProduceRequest) produce.request()).batches(), 0);
  }

  private void acknowledge(Ask produce) {
    RecordBatch batch = batchOf(produce);
    pendingRecords -= batch.recordCount();
    batch.records().forEach(written::add);
    int partition = produce.request().partition().partition();
    long offset = nextOffset.merge(partition, (long) batch.recordCount(), Long::sum);
    produce
        .replyTo()
        .tell(
            new Reply(
                produce.requestId(),
                new ProduceResponse(
                    ErrorCode.NONE,
                    offset - batch.recordCount(),
                    0,
                    new CurrentLeader(ID, 1),
                    "")));
  }

  /** From now on requests are kept. */
  synchronized void withholdResponses() {
    withholdsResponses = true;
  }

  synchronized void releaseResponses() {
    withholdsResponses = false;
    withheldRequests.forEach(this::acknowledge);
    withheldRequests.clear();
  }

  synchronized int pendingRecords() {
    return pendingRecords;
  }

  /** The most records that were here without an answer at one time. */
  synchronized int maxPendingRecords() {
    return maxPendingRecords;
  }

  /** In the order in which they were acknowledged. */
  synchronized List<Record> written() {
    return List.copyOf(written);
  }

  synchronized List<String> values() {
    return written.stream()
        .map(record -> StandardCharsets.UTF_8.decode(record.value()).toString())
        .toList();
  }
}
