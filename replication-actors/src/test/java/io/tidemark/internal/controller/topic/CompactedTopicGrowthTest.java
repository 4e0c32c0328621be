package io.tidemark.internal.controller.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CompactedTopicGrowthTest {
  private static final ControllerRequest GROWTH =
      new ControllerRequest.CreatePartitions("customers", 3, List.of(), /* validateOnly= */ false);

  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);

  private static ControllerRequest setPolicy(String policy) {
    return new ControllerRequest.AlterTopicConfigs(
        "customers", Map.of("cleanup-policy", policy), List.of(), /* validateOnly= */ false);
  }

  private void createTopic(String policy, long records) {
    cluster.createTopic("customers", 1, Map.of("cleanup-policy", policy));
    cluster.setLogEnd(1, /* lastEpoch= */ 0, records);
  }

  /** Sends a request that waits for the leaders, and returns the response to its retry. */
  private ControllerResponse afterPoll(ControllerRequest request) {
    assertThat(cluster.request(request).invitesRetry()).isTrue();
    return cluster.request(request);
  }

  @ParameterizedTest
  @ValueSource(strings = {"compact", "compact,delete"})
  void a_compacted_topic_with_records_gets_no_partitions_and_the_error_names_the_safe_way(
      String policy) {
    createTopic(policy, 1);

    var rejection = (ControllerResponse.Failed) afterPoll(GROWTH);

    assertThat(rejection.error()).isEqualTo(ErrorCode.INVALID_PARTITIONS);
    assertThat(rejection.message()).contains("Create a new topic with 3 partitions");
    assertThat(cluster.image.partitionsOf("customers")).hasSize(1);
  }

  @Test
  void an_empty_compacted_topic_grows() {
    createTopic("compact", 0);

    assertThat(afterPoll(GROWTH).error()).isEqualTo(ErrorCode.NONE);
    assertThat(cluster.image.partitionsOf("customers")).hasSize(3);
  }

  @Test
  void a_compacted_topic_without_a_leader_does_not_count_as_empty() {
    createTopic("compact", 0);
    cluster.reportCrash(1);

    assertThat(afterPoll(GROWTH).error()).isEqualTo(ErrorCode.LEADER_NOT_AVAILABLE);
  }

  @Test
  void a_topic_that_has_grown_without_compaction_is_not_compacted_again_even_after_a_snapshot() {
    createTopic("compact", 1);
    cluster.request(setPolicy("delete"));
    assertThat(cluster.errorOf(GROWTH)).isEqualTo(ErrorCode.NONE);
    cluster.request(setPolicy(""));
    cluster.image =
        MetadataSnapshotCodec.load(
            MetadataSnapshotCodec.encode(cluster.image), cluster.image.nextOffset());
    cluster.failOver();

    assertThat(afterPoll(setPolicy("compact")).error()).isEqualTo(ErrorCode.INVALID_CONFIG);
  }

  @Test
  void a_grown_topic_can_be_compacted_while_it_is_empty() {
    createTopic("delete", 0);
    cluster.request(GROWTH);

    assertThat(afterPoll(setPolicy("compact")).error()).isEqualTo(ErrorCode.NONE);
    assertThat(cluster.image.requireTopic("customers").hasGrown()).isFalse();
  }
}
