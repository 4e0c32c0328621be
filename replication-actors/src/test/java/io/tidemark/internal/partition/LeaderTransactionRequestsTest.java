package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.DescribeProducersRequest;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a partition's leader replicates transactional batches and markers, and responds to
 * each of them.
 */
class LeaderTransactionRequestsTest {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int COORDINATOR_EPOCH = 3;
  private static final long VERIFICATION_TIMEOUT_MS = 30_000;
  private static final TransactionalProducer PRODUCER =
      new TransactionalProducer(
          "orders", /* producerId= */ 7, /* epoch= */ (short) 0, /* legacy= */ false);
  private static final WriteMarkerRequest COMMIT =
      new WriteMarkerRequest(
          PARTITION,
          new TransactionMarker(
              PRODUCER.producerId(),
              /* producerEpoch= */ (short) 1,
              /* commit= */ true,
              COORDINATOR_EPOCH),
          /* legacy= */ false);

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER, FOLLOWER);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);

  @BeforeEach
  void electLeader() {
    scenario.elect(LEADER, /* leaderEpoch= */ 1, LEADER, FOLLOWER);
    scenario.settle();
  }

  @Test
  void a_verified_batch_is_sent_to_the_follower_while_the_leader_is_still_writing_it() {
    long write = produceFirstBatch();
    assertThat(scenario.network).isEmpty();

    confirmTransaction();

    assertThat(scenario.network).anyMatch(packet -> packet.isResponse(FetchResponse.class));
    scenario.runUntilIdle();
    assertThat(scenario.errorOf(write)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_marker_is_sent_to_the_follower_while_the_leader_is_still_writing_it() {
    openTransaction();

    long marker = scenario.sendRequest(LEADER, COMMIT);

    assertThat(scenario.network).anyMatch(packet -> packet.isResponse(FetchResponse.class));
    scenario.runUntilIdle();
    assertThat(scenario.errorOf(marker)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_marker_for_an_internal_topic_is_forwarded_to_the_coordinator_instead_of_being_appended() {
    scenario.withTopicConfig(ScenarioTopics.INTERNAL).sendViews();

    long marker = scenario.sendRequest(LEADER, COMMIT);

    assertThat(effects.all(ReplicaEffect.Forward.class))
        .containsExactly(new ReplicaEffect.Forward(marker, COMMIT));
    assertThat(scenario.replica(LEADER).disk.isWriting()).isFalse();
  }

  @Test
  void describing_the_producers_shows_where_an_open_transaction_begins() {
    openTransaction();

    long token = scenario.sendRequest(LEADER, new DescribeProducersRequest(PARTITION));

    assertThat(((DescribeProducersResponse) effects.responseTo(token)).producers())
        .extracting(DescribeProducersResponse.ActiveProducer::openFrom)
        .containsExactly(0L);
  }

  @Test
  void a_batch_times_out_if_the_coordinator_does_not_verify_its_transaction() {
    long write = produceFirstBatch();

    scenario.advanceMs(VERIFICATION_TIMEOUT_MS);

    assertThat(scenario.errorOf(write)).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
  }

  @Test
  void a_batch_that_awaits_verification_fails_when_the_leadership_moves() {
    long write = produceFirstBatch();

    scenario.electAlone(FOLLOWER, /* leaderEpoch= */ 2);

    assertThat(scenario.errorOf(write)).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  private void openTransaction() {
    produceFirstBatch();
    confirmTransaction();
    scenario.settle();
  }

  private long produceFirstBatch() {
    var builder = new RecordBatchBuilder(Compression.NONE, /* initialBytes= */ 64);
    builder.setProducer(PRODUCER.producerId(), PRODUCER.epoch(), /* baseSequence= */ 0);
    builder.append(ScenarioBatches.TIMESTAMP, /* key= */ null, ByteBuffer.allocate(1), List.of());
    return scenario.sendRequest(
        LEADER,
        new ProduceRequest(
            PARTITION, /* leaderEpoch= */ -1, Acks.ALL, builder.buildTransactional(), PRODUCER));
  }

  private void confirmTransaction() {
    long requestId = effects.last(ReplicaEffect.VerifyTransaction.class).requestId();
    var accepted =
        new TransactionResponse.Accepted(
            ErrorCode.NONE,
            PRODUCER.producerId(),
            PRODUCER.epoch(),
            COORDINATOR_EPOCH,
            /* transaction= */ 1,
            /* mayHaveAborted= */ false);
    scenario.input(LEADER, new ReplicaInput.ResponseReceived(requestId, accepted));
  }
}
