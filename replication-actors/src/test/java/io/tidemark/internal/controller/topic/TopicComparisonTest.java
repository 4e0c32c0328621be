package io.tidemark.internal.controller.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicCompared;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicComparisonTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private final UUID topicId =
      cluster
          .createTopic("orders", 3, Map.of("retention-time", "7 d", "retention-bytes", "1000"))
          .topicId();

  private CreateTopic declaration(Map<String, String> configs) {
    return new CreateTopic(cluster.newTopicId(), "orders", 1, 3, configs).orCompare();
  }

  private TopicCompared compare(CreateTopic request) {
    return (TopicCompared) cluster.request(request);
  }

  private Map<String, String> configs() {
    return cluster.image.requireTopic("orders").configs();
  }

  @Test
  void equal_settings_in_other_units_are_no_difference() {
    assertThat(compare(declaration(Map.of("retention-time", "168 h", "retention-bytes", "1000"))))
        .isEqualTo(new TopicCompared(ErrorCode.TOPIC_ALREADY_EXISTS, topicId, false, List.of()));
  }

  @Test
  void each_longer_limit_is_applied_and_each_shorter_one_is_only_reported() {
    CreateTopic request =
        declaration(Map.of("retention-time", "1 d", "retention-bytes", "unlimited"));

    assertThat(compare(request).needsLongerRetention()).isTrue();
    assertThat(compare(request).differences())
        .containsExactly("retention-time = 7 d instead of 1 d");
    assertThat(configs()).containsEntry("retention-bytes", "1000");

    cluster.request(request.onlyLengtheningRetention());
    assertThat(configs())
        .isEqualTo(Map.of("retention-time", "7 d", "retention-bytes", "unlimited"));
  }

  @Test
  void of_two_concurrent_calls_the_longer_retention_stays() {
    CreateTopic month = declaration(Map.of("retention-time", "30 d"));
    CreateTopic year = declaration(Map.of("retention-time", "365 d"));
    assertThat(compare(month).needsLongerRetention()).isTrue();

    cluster.request(year.onlyLengtheningRetention());
    cluster.request(month.onlyLengtheningRetention());

    assertThat(configs()).containsEntry("retention-time", "365 d");
  }

  @Test
  void partitions_replicas_and_omitted_limits_are_reported_and_kept() {
    var request =
        new CreateTopic(cluster.newTopicId(), "orders", 12, 5, Map.of("min-insync-replicas", "3"));

    TopicCompared compared = compare(request.orCompare());

    assertThat(compared.needsLongerRetention()).isFalse();
    assertThat(compared.differences())
        .containsExactly(
            "1 partitions instead of 12",
            "3 replicas instead of 5",
            "min-insync-replicas = its default instead of 3",
            "retention-bytes = 1000 instead of unlimited",
            "retention-time = 7 d instead of 36500 d");
  }

  @Test
  void another_cleanup_policy_is_rejected_before_a_retention_is_lengthened() {
    CreateTopic request =
        declaration(Map.of("cleanup-policy", "compact,delete", "retention-time", "30 d"));

    assertThat(cluster.errorMessageOf(request)).contains("exists with cleanup-policy = 'delete'");
    assertThat(cluster.errorOf(request.onlyLengtheningRetention()))
        .isEqualTo(ErrorCode.INVALID_CONFIG);
    assertThat(configs()).containsEntry("retention-time", "7 d");
  }

  @Test
  void an_invalid_request_is_rejected_although_the_topic_exists() {
    assertThat(cluster.errorOf(declaration(Map.of("nonsense", "1"))))
        .isEqualTo(ErrorCode.INVALID_CONFIG);
    assertThat(cluster.errorOf(declaration(Map.of()).withReplicas(11, 0)))
        .isEqualTo(ErrorCode.INVALID_REPLICATION_FACTOR);
    assertThat(
            cluster.errorOf(
                new CreateTopic(cluster.newTopicId(), "orders", 0, 3, Map.of()).orCompare()))
        .isEqualTo(ErrorCode.INVALID_PARTITIONS);
  }

  @Test
  void lengthening_does_not_create_a_topic_that_was_deleted_after_the_comparison() {
    cluster.request(new ControllerRequest.DeleteTopic("orders", topicId));

    assertThat(cluster.errorOf(declaration(Map.of()).onlyLengtheningRetention()))
        .isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }
}
