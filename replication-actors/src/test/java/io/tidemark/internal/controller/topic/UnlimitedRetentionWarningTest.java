package io.tidemark.internal.controller.topic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UnlimitedRetentionWarningTest {
  private final ControllerFixture controller = new ControllerFixture(ControllerSettings.DEFAULT);

  @BeforeEach
  void startBroker() {
    controller.start(1);
  }

  @Test
  void the_first_topic_with_unlimited_retention_causes_a_warning() {
    create("orders", Map.of());
    create("clicks", Map.of());

    assertEquals(1, controller.warnings.size(), controller.warnings::toString);
    String warning = controller.warnings.get(0);
    assertTrue(warning.startsWith("Topic 'orders' keeps its records forever"), warning);
  }

  @Test
  void a_topic_with_explicit_retention_or_with_compaction_causes_no_warning() {
    create("clicks", Map.of(TopicConfig.RETENTION_TIME, "7 d"));
    create("orders", Map.of(TopicConfig.RETENTION_TIME, "unlimited"));
    create("prices", Map.of(TopicConfig.CLEANUP_POLICY, "compact"));

    assertEquals(List.of(), controller.warnings);
  }

  private void create(String name, Map<String, String> configs) {
    controller.request(new CreateTopic(UUID.randomUUID(), name, 1, 1, configs));
  }
}
