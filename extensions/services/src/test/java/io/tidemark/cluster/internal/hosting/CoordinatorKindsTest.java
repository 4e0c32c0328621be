package io.tidemark.cluster.internal.hosting;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.protocol.TopicName;
import org.junit.jupiter.api.Test;

class CoordinatorKindsTest {
  /** Brokers would not create any other topic, and clients could write to it. */
  @Test
  void the_topics_of_the_coordinators_are_exactly_the_internal_topics() {
    assertEquals(
        TopicName.INTERNAL,
        Services.coordinatorKinds(GroupSettings.DEFAULT).stream()
            .map(CoordinatorKind::topic)
            .collect(toSet()));
  }
}
