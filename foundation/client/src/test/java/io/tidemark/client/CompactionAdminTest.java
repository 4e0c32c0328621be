package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicConfigs;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.internal.wire.ReplicaMessage.Described;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import io.tidemark.internal.wire.ReplicationDetails;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a requested compaction needs no topic lookup for each partition or replica. The
 * broker withholds the high watermarks until all partitions have asked, and answers no lookup
 * afterwards, so a client that depends on further lookups never finishes.
 */
class CompactionAdminTest {
  private static final int BROKER = 1;
  private static final long HIGH_WATERMARK = 8;
  private static final CurrentLeader LEADER = new CurrentLeader(BROKER, 0);

  private final ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(""));
  private final String address = "127.0.0.1:" + kit.system().address().getPort().orElseThrow();
  private final Map<PartitionId, Ask> offsetRequests = new HashMap<>();
  private final AtomicInteger laggingResponsesLeft = new AtomicInteger();
  private volatile int partitions;
  private volatile boolean answersLookups = true;

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 130})
  void all_partitions_are_looked_up_together_and_their_replicas_need_no_further_lookup(int count)
      throws Exception {
    CompactionResult result = compactTopicOf(count);

    assertThat(result.skipped()).isEmpty();
    assertThat(result.replicas()).hasSize(count);
  }

  @Test
  void a_replica_that_lacks_the_high_watermark_is_checked_again_without_a_lookup()
      throws Exception {
    laggingResponsesLeft.set(3);

    CompactionResult result = compactTopicOf(1);

    assertThat(result.skipped()).isEmpty();
    assertThat(laggingResponsesLeft).as("it must catch up before it compacts").hasNegativeValue();
  }

  private CompactionResult compactTopicOf(int count) throws Exception {
    partitions = count;
    PeerConnections.get(kit.system()).listen(this::handleReplicaRequest);
    Behavior<Void> node =
        Behaviors.setup(
            context -> {
              context.spawn(Behaviors.receiveMessage(this::handleBrokerMessage), "broker");
              return Behaviors.empty();
            });
    kit.system().systemActorOf(node, "tidemark", Props.empty());
    return TidemarkClient.connectByRemoting(kit.system(), List.of(address))
        .admin()
        .compact("prices")
        .toCompletableFuture()
        .get(1, TimeUnit.MINUTES);
  }

  private Behavior<BrokerMessage> handleBrokerMessage(BrokerMessage message) {
    switch (message) {
      case AskController ask -> {
        var configs = new TopicConfigs(ErrorCode.NONE, Map.of("cleanup-policy", "compact"));
        ask.replyTo().tell(new ControllerAnswered(ask.requestId(), configs));
      }
      case DescribeTopic lookup when answersLookups -> lookup.replyTo().tell(topic(lookup.topic()));
      case DescribeReplica check -> check.replyTo().tell(replica(check.partition()));
      default -> {}
    }
    return Behaviors.same();
  }

  private synchronized void handleReplicaRequest(Ask ask) {
    if (!(ask.request() instanceof ListOffsetsRequest request)) {
      var compacted = new CompactResponse(ErrorCode.NONE, "", 1, 1, LEADER);
      ask.replyTo().tell(new Reply(ask.requestId(), compacted));
      return;
    }
    offsetRequests.put(request.partition(), ask);
    if (offsetRequests.size() == partitions) {
      answersLookups = false;
      var offset = ListOffsetsResponse.of(HIGH_WATERMARK, LEADER);
      offsetRequests.values().forEach(it -> it.replyTo().tell(new Reply(it.requestId(), offset)));
    }
  }

  private TopicDescribed topic(String name) {
    return new TopicDescribed(
        ErrorCode.NONE,
        name,
        new UUID(7, 7),
        /* maxBatchBytes= */ 4_000,
        Collections.nCopies(partitions, ClientFixtures.ONLY_ON_BROKER_1),
        Map.of(BROKER, address),
        /* unfenced= */ List.of(BROKER),
        /* controllerId= */ BROKER,
        /* metadataOffset= */ 1);
  }

  private Described replica(PartitionId partition) {
    boolean lags = laggingResponsesLeft.getAndDecrement() > 0;
    return new Described(
        partition,
        BROKER,
        /* leader= */ true,
        /* leaderEpoch= */ 0,
        /* lastEpoch= */ 0,
        /* startOffset= */ 0,
        /* endOffset= */ HIGH_WATERMARK,
        lags ? HIGH_WATERMARK - 1 : HIGH_WATERMARK,
        /* truncatedRecords= */ 0,
        /* refusedBatches= */ 0,
        /* failure= */ null,
        /* bytes= */ 1,
        ReplicationDetails.NONE);
  }
}
