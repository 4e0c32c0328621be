package io.tidemark.internal.partition.model;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static io.tidemark.internal.partition.ScenarioBatches.batchWithTimestamp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.replication.ReplicaScenario;
import org.junit.jupiter.api.Test;

/** What a leader accepts depends on its topic. */
class ReplicaTopicConfigTest {
  private static final int A = 1;
  private static final long HOUR_MS = 3_600_000;

  private final ReplicaScenario scenario = new ReplicaScenario(A);
  private final ScenarioReplica a = scenario.replica(A);

  private void lead(long timestampAfterMaxMs, boolean internal) {
    long all = ReplicaTopicConfig.UNLIMITED;
    scenario.withTopicConfig(
        new ReplicaTopicConfig(
            /* minInsyncReplicas= */ 1,
            /* maxBatchBytes= */ 1 << 20,
            all,
            all,
            TimestampRules.withFutureLimit(timestampAfterMaxMs),
            internal,
            /* compaction= */ null));
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.settle();
  }

  private ErrorCode write(long timestamp) {
    long token = scenario.produce(A, Acks.ALL, batchWithTimestamp(timestamp));
    scenario.settle();
    return scenario.errorOf(token);
  }

  @Test
  void a_record_from_the_future_is_rejected_beyond_the_topics_limit() {
    lead(HOUR_MS, false);

    assertEquals(ErrorCode.NONE, write(TIMESTAMP + HOUR_MS));
    assertEquals(ErrorCode.INVALID_TIMESTAMP, write(TIMESTAMP + HOUR_MS + 1));
    assertEquals(ErrorCode.INVALID_TIMESTAMP, write(TIMESTAMP * 1_000));
    assertEquals(ErrorCode.NONE, write(0));
    assertEquals(2, a.endOffset());
  }

  @Test
  void a_topic_without_a_limit_accepts_any_timestamp() {
    lead(ReplicaTopicConfig.UNLIMITED, false);

    assertEquals(ErrorCode.NONE, write(Long.MAX_VALUE));
  }

  @Test
  void only_internal_requests_may_produce_to_an_internal_topic() {
    lead(HOUR_MS, true);

    long foreign = scenario.produce(A, Acks.ALL, batch("forged"), false);
    long own = scenario.produce(A, Acks.ALL, batch("group"), true);
    scenario.settle();

    assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, scenario.errorOf(foreign));
    assertThat(scenario.produceResponse(foreign).message()).contains("internal topic");
    assertEquals(ErrorCode.NONE, scenario.errorOf(own));
    assertEquals(1, a.endOffset());
  }

  @Test
  void only_internal_requests_may_delete_records_of_an_internal_topic() {
    lead(HOUR_MS, true);
    scenario.produce(A, Acks.ALL, batch("group"), true);
    scenario.settle();

    long foreign = scenario.deleteBefore(A, 1, false);
    scenario.settle();
    assertEquals(
        ErrorCode.INVALID_TOPIC_EXCEPTION, scenario.deleteRecordsResponse(foreign).error());
    assertEquals(0, a.startOffset());
    long own = scenario.deleteBefore(A, 1, true);
    scenario.settle();

    assertEquals(ErrorCode.NONE, scenario.deleteRecordsResponse(own).error());
    assertEquals(1, a.startOffset());
  }
}
