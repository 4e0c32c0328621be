package io.tidemark.example.orders;

import io.tidemark.client.ConsumerRecord;
import java.util.HashMap;
import java.util.Map;

/**
 * The sum of each customer's orders so far, for one partition of the orders topic. The sums depend
 * only on the partition's records, so any node can rebuild them by reading the log.
 */
final class Totals {
  private final Map<String, Long> centsByCustomer = new HashMap<>();
  private long lastOffset = -1;

  /** Returns whether exactly the orders before this offset have been counted. */
  boolean areBefore(long offset) {
    return lastOffset == offset - 1;
  }

  /** Adds the partition's next order to its customer's total, and returns the order's receipt. */
  Receipt add(ConsumerRecord<String, Order> record) {
    Order order = record.value();
    lastOffset = record.offset();
    long total = centsByCustomer.merge(order.customer(), order.cents(), Long::sum);
    return new Receipt(record.partition(), record.offset(), order.customer(), total);
  }
}
