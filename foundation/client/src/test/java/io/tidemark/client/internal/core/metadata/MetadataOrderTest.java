package io.tidemark.client.internal.core.metadata;

import static io.tidemark.client.internal.core.metadata.MetadataOrder.CONFIRM_AFTER_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataOrderTest {
  private static final UUID TOPIC = new UUID(7, 7);

  private final MetadataOrder order = new MetadataOrder();
  private long now;

  private boolean accepts(long offset) {
    return order.accept(offset, TOPIC, now);
  }

  @Test
  void a_change_of_a_topic_outdates_only_that_topics_metadata_until_a_restore_takes_it_back() {
    order.recordChange(10);
    order.recordTopicChange("changed");

    assertThat(order.hasChangedSince("changed", 9)).isTrue();
    assertThat(order.hasChangedSince("changed", 10)).isFalse();
    assertThat(order.hasChangedSince("other", 9)).isFalse();

    order.handleConfirmation(10, 5);
    assertThat(order.hasChangedSince("changed", 5)).isFalse();
  }

  @Test
  void a_change_of_a_topic_still_counts_after_thousands_of_other_topics_were_changed() {
    for (int i = 1; i <= 2_000; i++) {
      order.recordChange(i);
      order.recordTopicChange("topic-" + i);
    }

    assertThat(order.hasChangedSince("topic-1", 0)).isTrue();
  }

  @Test
  void metadata_is_rejected_only_if_it_is_older_than_accepted_metadata() {
    assertThat(accepts(10)).isTrue();

    assertThat(accepts(9)).isFalse();
    assertThat(accepts(10)).isTrue();
  }

  @Test
  void metadata_without_the_clients_own_change_is_rejected() {
    order.recordChange(12);
    order.recordChange(5);

    assertThat(accepts(11)).isFalse();
    assertThat(accepts(12)).isTrue();
  }

  @Test
  void the_quorum_is_asked_at_intervals_and_only_while_all_metadata_is_too_old() {
    accepts(10);
    accepts(9);
    assertThat(order.pollOffsetToConfirm(CONFIRM_AFTER_NANOS - 1)).isEmpty();
    assertThat(order.pollOffsetToConfirm(CONFIRM_AFTER_NANOS)).hasValue(10);
    assertThat(order.pollOffsetToConfirm(CONFIRM_AFTER_NANOS + 1)).isEmpty();

    accepts(10);

    assertThat(order.pollOffsetToConfirm(9 * CONFIRM_AFTER_NANOS)).isEmpty();
  }

  @Test
  void older_metadata_is_accepted_only_after_the_quorum_has_confirmed_a_shorter_log() {
    accepts(1_000);
    order.handleConfirmation(1_000, /* committedOffset= */ 1_005);
    assertThat(accepts(20)).isFalse();

    order.handleConfirmation(1_000, /* committedOffset= */ 20);

    assertThat(accepts(19)).isFalse();
    assertThat(accepts(20)).isTrue();
  }

  @Test
  void a_late_confirmation_does_not_undo_newer_metadata() {
    accepts(10);
    accepts(15);

    order.handleConfirmation(10, /* committedOffset= */ 12);

    assertThat(accepts(12)).isFalse();
  }

  @Test
  void a_topic_counts_as_deleted_until_newer_metadata_has_it_again() {
    order.recordChange(10);
    order.recordDeletion(TOPIC);

    accepts(9);
    assertThat(order.isDeleted(TOPIC)).isTrue();

    accepts(11);
    assertThat(order.isDeleted(TOPIC)).isFalse();
  }
}
