package io.tidemark.benchmark.jraft;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tidemark.bench.callers.Callers;
import io.tidemark.bench.callers.Callers.Request;
import io.tidemark.bench.callers.Customer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Implements the online shop of the {@code orders} benchmark on JRaft, for comparison with the same
 * application on Tidemark's state machines.
 *
 * <p>JRaft has no idempotency keys or durable timers, so this class keeps both on the heap of each
 * replica, as an application would. Commands are JSON. A command without an order means that a
 * timer has fired, and releases the items that the customer had reserved.
 */
final class Customers {
  private static final ObjectReader READER = new ObjectMapper().readerFor(Request.class);
  private static final ObjectWriter WRITER = new ObjectMapper().writerFor(Request.class);

  private final Customer[] customers = new Customer[Callers.CUSTOMERS];
  private final Map<String, Long> replies = new HashMap<>();

  /**
   * Due times by customer, from {@code nanoTime}. All delays are equal, so the oldest is due first.
   */
  private final Map<Integer, Long> timers = new LinkedHashMap<>();

  Customers() {
    Arrays.fill(customers, Customer.NEW);
  }

  static byte[] encode(Request request) {
    try {
      return WRITER.writeValueAsBytes(request);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  synchronized long apply(ByteBuffer commands, int length) {
    byte[] json = new byte[length];
    commands.get(json);
    try {
      Request request = READER.readValue(json);
      String key = request.idempotencyKey();
      return key.isEmpty() ? run(request) : replies.computeIfAbsent(key, it -> run(request));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long run(Request request) {
    int id = request.customer();
    customers[id] =
        request.order() == null ? customers[id].released() : customers[id].after(request.order());
    if (request.expires()) {
      timers.remove(id);
      timers.put(id, System.nanoTime() + Customer.RESERVED_FOR.toNanos());
    }
    return customers[id].orders();
  }

  /** Returns the commands of the timers that are due. */
  synchronized List<Request> takeDue() {
    List<Request> due = new ArrayList<>();
    for (var each = timers.entrySet().iterator(); each.hasNext(); each.remove()) {
      Map.Entry<Integer, Long> timer = each.next();
      if (timer.getValue() > System.nanoTime()) {
        break;
      }
      due.add(new Request(timer.getKey(), "", null, false));
    }
    return due;
  }

  synchronized Object snapshot() {
    return List.of(customers.clone(), new HashMap<>(replies), new LinkedHashMap<>(timers));
  }

  synchronized long read(int machine) {
    return customers[machine].orders();
  }
}
