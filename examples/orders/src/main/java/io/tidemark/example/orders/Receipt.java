package io.tidemark.example.orders;

/**
 * The receipt for one order. The partition and offset identify the order, so that readers can
 * recognize a duplicate receipt.
 *
 * @param totalCents the sum of the customer's orders up to and including this order
 */
public record Receipt(int partition, long offset, String customer, long totalCents) {}
