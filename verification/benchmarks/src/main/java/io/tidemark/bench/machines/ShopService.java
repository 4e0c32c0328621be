package io.tidemark.bench.machines;

import io.tidemark.bench.callers.CallerLoad;
import io.tidemark.bench.callers.Callers;
import io.tidemark.bench.callers.Customer;
import io.tidemark.bench.callers.Order;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Implements the benchmark application on Tidemark, for the load generators that run inside the
 * nodes ({@link Callers}). It offers simple counters, and a shop with one state machine per
 * customer, whose orders use timers and idempotency keys. The SOFAJRaft benchmark implements the
 * same interface for comparison.
 */
public final class ShopService implements Callers.Service {
  public record Place(Order order, boolean expires) implements Command<Customer, Long> {}

  public record Release() implements Command<Customer, Long> {}

  public record CountOrders() implements Query<Customer, Long> {}

  public record Released() {}

  private static final int QUERIES_AT_ONCE = 1_000;

  private final List<String> topics = new ArrayList<>();
  private final List<MachineRef<Long>> counters;
  private final List<MachineRef<Customer>> customers;

  private ShopService(Machines machines, CallerLoad load) {
    if (load.orders()) {
      counters = List.of();
      customers =
          startTypes(
              machines,
              load,
              (name, partitions) -> customers(name, partitions, load.computeMicros()),
              Callers.CUSTOMERS);
    } else {
      counters = startTypes(machines, load, BenchMachinesExtension::counters, Callers.COUNTERS);
      customers = List.of();
    }
  }

  /**
   * Returns a factory that starts the state machine types of a load when they are first needed.
   * Loads that differ only in their intensity share a service. The factory is not thread-safe.
   */
  public static Function<CallerLoad, ShopService> factory(Machines machines) {
    Map<String, ShopService> started = new HashMap<>();
    return load -> started.computeIfAbsent(nameOf(load), name -> new ShopService(machines, load));
  }

  private static String nameOf(CallerLoad load) {
    return "%s-%sx%s-%s"
        .formatted(
            load.orders() ? "customer" : "counter",
            load.types(),
            load.partitions(),
            load.computeMicros());
  }

  /** Starts the load's types, and spreads the given number of state machines evenly over them. */
  private <S> List<MachineRef<S>> startTypes(
      Machines machines,
      CallerLoad load,
      BiFunction<String, Integer, MachineType<?, S>> define,
      int count) {
    List<MachineSet<?, S>> sets = new ArrayList<>();
    for (int i = 0; i < load.types(); i++) {
      MachineType<?, S> type = define.apply(nameOf(load) + "-" + i, load.partitions());
      topics.add(type.topic());
      sets.add(machines.init(type));
    }
    return IntStream.range(0, count)
        .mapToObj(key -> sets.get(key % sets.size()).refFor("key-" + key))
        .toList();
  }

  public List<String> topics() {
    return List.copyOf(topics);
  }

  private static MachineType<Object, Customer> customers(
      String name, int partitions, int computeMicros) {
    return MachineType.<Object, Customer>of(name, Customer.NEW)
        .onCommand(
            Place.class,
            (customer, place, effect) -> {
              compute(computeMicros);
              var placed = effect.persist(place.order());
              return (place.expires()
                      ? placed.startTimer("release", new Release(), Customer.RESERVED_FOR)
                      : placed)
                  .thenReply(Customer::orders);
            })
        .onCommand(
            Release.class,
            (customer, release, effect) ->
                effect.persist(new Released()).thenReply(Customer::orders))
        .onQuery(CountOrders.class, (customer, count) -> customer.orders())
        .onEvent(Order.class, Customer::after)
        .onEvent(Released.class, (customer, released) -> customer.released())
        .withPartitions(partitions);
  }

  /** Uses CPU time. Waiting for the clock would not do, because a thread also waits for a core. */
  private static void compute(int micros) {
    if (micros > 0) {
      ThreadMXBean threads = ManagementFactory.getThreadMXBean();
      long endNanos = threads.getCurrentThreadCpuTime() + TimeUnit.MICROSECONDS.toNanos(micros);
      while (threads.getCurrentThreadCpuTime() < endNanos) {
        Thread.onSpinWait();
      }
    }
  }

  @Override
  public void add(int counter, Consumer<Throwable> done) {
    counters
        .get(counter)
        .ask(new BenchMachinesExtension.Add(1))
        .whenComplete((sum, failure) -> done.accept(failure));
  }

  @Override
  public void place(Callers.Request request, Consumer<Throwable> done) {
    MachineRef<Customer> customer = customers.get(request.customer());
    Place place = new Place(request.order(), request.expires());
    String key = request.idempotencyKey();
    (key.isEmpty() ? customer.ask(place) : customer.ask(place, key))
        .whenComplete((orders, failure) -> done.accept(failure));
  }

  /** Asks the machines how many calls have run. */
  public long countCalls() {
    long calls = sum(counters, new BenchMachinesExtension.Get());
    for (int from = 0; from < customers.size(); from += QUERIES_AT_ONCE) {
      calls += sum(customers.subList(from, from + QUERIES_AT_ONCE), new CountOrders());
    }
    return calls;
  }

  private static <S> long sum(List<MachineRef<S>> machines, Query<S, Long> query) {
    List<CompletionStage<Long>> replies = machines.stream().map(it -> it.ask(query)).toList();
    return replies.stream().mapToLong(it -> it.toCompletableFuture().join()).sum();
  }
}
