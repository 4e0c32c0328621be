package io.tidemark.internal.cli.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class DemoLedgerTest {
  private static final long MILLI = 1_000_000;

  private final DemoLedger ledger = new DemoLedger(10, 2);

  @Test
  void records_are_assigned_to_partitions_round_robin() {
    int first = ledger.recordSend(bytes(1), 0);
    int second = ledger.recordSend(bytes(2), 0);
    int third = ledger.recordSend(bytes(3), 0);

    assertEquals(0, ledger.partitionOf(first));
    assertEquals(1, ledger.partitionOf(second));
    assertEquals(0, ledger.partitionOf(third));
    assertEquals(3, ledger.sentCount());
  }

  @Test
  void a_record_matches_only_with_its_own_number_partition_and_content() {
    int record = ledger.recordSend(bytes(1), 0);

    assertTrue(ledger.wasSent(record, 0, bytes(1)));
    assertFalse(ledger.wasSent(record, 1, bytes(1)));
    assertFalse(ledger.wasSent(record, 0, bytes(2)));
    assertFalse(ledger.wasSent(-1, 1, bytes(1)));
    assertFalse(ledger.wasSent(1, 1, bytes(1)));
    assertFalse(ledger.wasSent(1L << 32, 0, bytes(1)));
  }

  @Test
  void acknowledged_records_are_tracked_per_partition() {
    for (int i = 0; i < 4; i++) {
      ledger.recordSend(bytes(i), 0);
    }
    ledger.recordAcknowledgement(0, 1);
    ledger.recordAcknowledgement(3, 1);
    ledger.recordFailure(2, "refused", 1);

    assertEquals(bits(0), ledger.acknowledgedIn(0));
    assertEquals(bits(3), ledger.acknowledgedIn(1));
    assertEquals(2, ledger.ackedCount());
  }

  @Test
  void all_send_failures_are_counted_and_the_first_error_message_is_kept() {
    ledger.recordSend(bytes(1), 0);
    ledger.recordSend(bytes(2), 0);
    assertNull(ledger.firstFailure());

    ledger.recordFailure(0, "first", 1);
    ledger.recordFailure(1, "second", 2);

    assertEquals(2, ledger.failedCount());
    assertEquals("first", ledger.firstFailure());
  }

  @Test
  void the_longest_stall_counts_only_time_with_unacknowledged_records() {
    ledger.recordSend(bytes(0), 0);
    ledger.recordAcknowledgement(0, 5 * MILLI);
    ledger.recordSend(bytes(1), 1_000 * MILLI);
    ledger.recordSend(bytes(2), 1_000 * MILLI);
    ledger.recordAcknowledgement(1, 1_030 * MILLI);
    ledger.recordAcknowledgement(2, 1_010 * MILLI);

    assertEquals(30, ledger.longestStallMillis());
    assertEquals(
        "partition 1, from 1,000 ms after the first record", ledger.describeLongestStall());
  }

  @Test
  void after_a_node_is_killed_the_longest_stall_is_measured_from_the_kill() {
    ledger.recordSend(bytes(0), 0);
    ledger.recordSend(bytes(1), 0);
    ledger.recordAcknowledgement(0, 900 * MILLI);
    ledger.recordKill(1_000 * MILLI);
    assertEquals("no record waited", ledger.describeLongestStall());

    ledger.recordAcknowledgement(1, 1_200 * MILLI);

    assertEquals(200, ledger.longestStallMillis());
    assertEquals("partition 1, from 0 ms after the kill", ledger.describeLongestStall());
  }

  @Test
  void throughput_is_measured_from_the_first_send_to_the_last_acknowledgement() {
    assertEquals(0, ledger.recordsPerSecond());
    ledger.recordSend(bytes(0), 0);
    ledger.recordSend(bytes(1), 400 * MILLI);
    ledger.recordAcknowledgement(0, 300 * MILLI);
    ledger.recordAcknowledgement(1, 500 * MILLI);

    assertEquals(4, ledger.recordsPerSecond());
  }

  private static byte[] bytes(int value) {
    return new byte[] {(byte) value};
  }

  private static BitSet bits(int bit) {
    BitSet bits = new BitSet();
    bits.set(bit);
    return bits;
  }
}
