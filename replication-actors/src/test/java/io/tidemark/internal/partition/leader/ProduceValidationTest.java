package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static io.tidemark.internal.partition.leader.LeaderFixture.BATCH_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Which batches pass the checks that need only the topic's settings. */
class ProduceValidationTest {
  private static final ReplicaTopicConfig TOPIC =
      ScenarioTopics.keepingAll(/* minInsyncReplicas= */ 1, BATCH_BYTES);

  @Test
  void a_batch_above_the_size_limit_of_the_topic_is_rejected_as_too_large() {
    assertEquals(ErrorCode.NONE, ProduceValidation.of(batch("m"), TOPIC).error());
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, ProduceValidation.of(batch("larger"), TOPIC).error());
  }

  @Test
  void a_batch_with_a_wrong_checksum_is_rejected_as_corrupt() {
    ByteBuffer damaged = ByteBuffer.allocate(BATCH_BYTES).put(batch("m")).flip();
    damaged.put(BATCH_BYTES - 1, (byte) 1);

    assertEquals(ErrorCode.CORRUPT_MESSAGE, ProduceValidation.of(damaged, TOPIC).error());
  }
}
