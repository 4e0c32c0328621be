package io.tidemark.bench.callers;

import java.time.Duration;
import java.util.List;

/**
 * The replicated state of one shop customer in the {@code orders} benchmark: the number of orders,
 * their total price, and the reserved items.
 *
 * @param reserved the items of the last order, until a timer releases them
 */
public record Customer(long orders, long cents, List<Order.Line> reserved) {
  public static final Customer NEW = new Customer(0, 0, List.of());
  public static final Duration RESERVED_FOR = Duration.ofSeconds(1);

  public Customer after(Order order) {
    long sum = cents;
    for (Order.Line line : order.lines()) {
      sum += line.pieces() * line.cents();
    }
    return new Customer(orders + 1, sum, order.lines());
  }

  public Customer released() {
    return new Customer(orders, cents, List.of());
  }
}
