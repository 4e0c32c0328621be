package io.tidemark.example.checkout;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.Outbox;
import io.tidemark.machine.MachineSet;
import io.tidemark.machine.Machines;
import io.tidemark.serialization.Serializer;
import java.util.List;

/** Each node starts the three types, and an outbox that publishes the ended orders. */
record Checkout(
    MachineSet<Order.Event, Order> orders,
    MachineSet<Stock.Moved, Integer> stock,
    MachineSet<Wallet.Booked, Long> wallets) {
  static final String ENDED = "orders-ended";

  static Checkout start(ActorSystem<?> system, Payments payments) {
    Machines machines = Machines.get(system);
    MachineSet<Order.Event, Order> orders = machines.init(Order.TYPE, payments.calls());
    var client = Tidemark.get(system).client();
    var texts = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    Outbox.start(orders, "ended", texts, Checkout::records);
    return new Checkout(orders, machines.init(Stock.TYPE), machines.init(Wallet.TYPE));
  }

  private static List<ProducerRecord<String, String>> records(String id, Order.Event event) {
    return event instanceof Order.Ended it
        ? List.of(new ProducerRecord<>(ENDED, id, id + " " + it.status()))
        : List.of();
  }
}
