package io.tidemark.chaos.workload;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PartitionHistoryTest {
  private final ViolationLog findings = new ViolationLog();
  private final PartitionHistory history = new PartitionHistory("orders-0", findings);

  @BeforeEach
  void sendThreeRecords() {
    IntStream.range(0, 3).forEach(it -> history.nextSequenceNumber());
  }

  @Test
  void redelivered_records_and_missing_unacknowledged_records_are_not_violations() {
    history.recordAcknowledgement(0, 0);
    history.recordDelivery(0, 0);
    storeAndDeliver(0, 2);

    assertEquals(Set.of(), failedChecks());
  }

  @Test
  void an_acknowledged_record_that_is_not_in_the_log_is_reported_as_lost() {
    history.recordAcknowledgement(1, 1);
    storeAndDeliver(0, 2);

    assertEquals(Set.of(ViolationKind.LOST), failedChecks());
  }

  @Test
  void a_record_stored_twice_is_reported_as_a_duplicate() {
    storeAndDeliver(0, 1);
    history.recordStored(1, 2);

    assertEquals(Set.of(ViolationKind.DUPLICATES), failedChecks());
  }

  @Test
  void records_stored_out_of_send_order_are_reported_as_reordered() {
    storeAndDeliver(1, 0);

    assertEquals(Set.of(ViolationKind.REORDERED), failedChecks());
  }

  @Test
  void redelivery_to_a_consumer_that_never_restarts_is_reported_as_reordered() {
    storeAndDeliver(0);
    history.recordOrderedDelivery(0, 0);
    assertEquals(Set.of(), failedChecks());

    history.recordOrderedDelivery(0, 0);

    assertEquals(Set.of(ViolationKind.REORDERED), failedChecks());
  }

  @Test
  void a_consumed_record_that_was_truncated_is_reported_as_unexpected() {
    history.recordDelivery(1, 1);
    storeAndDeliver(0, 2);

    assertEquals(Set.of(ViolationKind.UNEXPECTED), failedChecks());
  }

  @Test
  void a_record_stored_at_a_different_offset_than_acknowledged_is_reported_as_unexpected() {
    history.recordAcknowledgement(0, 5);
    storeAndDeliver(0);

    assertEquals(Set.of(ViolationKind.UNEXPECTED), failedChecks());
  }

  @Test
  void a_visible_record_of_an_aborted_transaction_is_reported_as_unexpected() {
    history.recordAbort(0);
    storeAndDeliver(0);

    assertEquals(Set.of(ViolationKind.UNEXPECTED), failedChecks());
  }

  @Test
  void a_stored_record_that_was_never_sent_is_reported_as_unexpected() {
    storeAndDeliver(3);

    assertEquals(Set.of(ViolationKind.UNEXPECTED), failedChecks());
  }

  @Test
  void a_stored_record_that_was_never_consumed_is_reported_as_missed() {
    history.recordStored(0, 0);

    assertEquals(Set.of(ViolationKind.MISSED), failedChecks());
  }

  private void storeAndDeliver(int... numbers) {
    for (int offset = 0; offset < numbers.length; offset++) {
      history.recordDelivery(numbers[offset], offset);
      history.recordStored(numbers[offset], offset);
    }
  }

  private Set<ViolationKind> failedChecks() {
    history.check();
    return Arrays.stream(ViolationKind.values())
        .filter(it -> findings.count(it) > 0)
        .collect(toSet());
  }
}
