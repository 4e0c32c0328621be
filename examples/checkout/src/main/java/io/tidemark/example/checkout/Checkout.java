package io.tidemark.example.checkout;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.Outbox;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Serializer;
import java.util.List;

/**
 * Starts the checkout example's state machine types (orders, stock and wallets) on a node, together
 * with an outbox that publishes each order's outcome to a topic. Call {@link #start} on every node.
 */
record Checkout(
    MachineSet<Order.Event, Order> orders,
    MachineSet<Stock.Adjusted, Stock> stock,
    MachineSet<Wallet.Booked, Wallet> wallets) {
  static final String ENDED_TOPIC = "orders-ended";

  static Checkout start(ActorSystem<?> system, PaymentGateway gateway) {
    Machines machines = Machines.get(system);
    MachineSet<Order.Event, Order> orders = machines.init(Order.TYPE, Order.calls(gateway));
    var client = Tidemark.get(system).client();
    var producerSettings =
        ProducerSettings.create(client, Serializer.string(), Serializer.string());
    Outbox.start(orders, "ended", producerSettings, Checkout::toRecords);
    return new Checkout(orders, machines.init(Stock.TYPE), machines.init(Wallet.TYPE));
  }

  private static List<ProducerRecord<String, String>> toRecords(String orderId, Order.Event event) {
    if (event instanceof Order.Ended ended) {
      return List.of(new ProducerRecord<>(ENDED_TOPIC, orderId, orderId + " " + ended.status()));
    }
    return List.of();
  }
}
