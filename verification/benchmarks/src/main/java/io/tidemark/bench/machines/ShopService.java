package io.tidemark.bench.machines;

import io.tidemark.bench.callers.Callers;
import io.tidemark.bench.callers.Customer;
import io.tidemark.bench.callers.Order;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineRef;
import io.tidemark.machine.MachineSet;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import io.tidemark.machine.Query;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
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

  private final List<MachineRef<Long>> counters;
  private final List<MachineRef<Customer>> customers;

  public ShopService(Machines machines, MachineSet<?, Long> counters, int partitions) {
    this.counters = refs(counters, Callers.COUNTERS);
    this.customers = refs(machines.init(customers(partitions)), Callers.CUSTOMERS);
  }

  private static <S> List<MachineRef<S>> refs(MachineSet<?, S> set, int count) {
    return IntStream.range(0, count).mapToObj(it -> set.refFor("key-" + it)).toList();
  }

  public static MachineType<Object, Customer> customers(int partitions) {
    return MachineType.<Object, Customer>of("customer", Customer.NEW)
        .onCommand(
            Place.class,
            (customer, place, effect) -> {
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
    for (int from = 0; from < customers.size(); from += counters.size()) {
      calls += sum(customers.subList(from, from + counters.size()), new CountOrders());
    }
    return calls;
  }

  private static <S> long sum(List<MachineRef<S>> machines, Query<S, Long> query) {
    List<CompletionStage<Long>> answers = machines.stream().map(it -> it.ask(query)).toList();
    return answers.stream().mapToLong(it -> it.toCompletableFuture().join()).sum();
  }
}
