package io.tidemark.backups;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TransactionResult;
import io.tidemark.machines.MachineRef;
import io.tidemark.serialization.Serializer;
import java.util.concurrent.FutureTask;

/**
 * Makes each transfer twice: first in its machine, then in a transaction over two partitions. So at
 * each instant, its machine is at most one transfer ahead of its committed transactions.
 */
final class Teller {
  static final String TOPIC = "bookings";

  private final String name;
  private final MachineRef<Bank.Accounts> machine;
  private final Producer<String, String> producer;
  private final FutureTask<Void> thread = new FutureTask<>(this::run, null);
  private volatile long done;
  private volatile boolean stopped;

  Teller(String name, MachineRef<Bank.Accounts> machine, TidemarkClient client) {
    this.name = name;
    this.machine = machine;
    this.producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.string())
                .withTransactionalId(name));
    Thread runner = new Thread(thread, name);
    runner.setDaemon(true);
    runner.start();
  }

  private void run() {
    while (!stopped) {
      Bank.Transfer transfer = new Bank.Transfer(done + 1);
      Long booked = machine.ask(transfer).exceptionally(e -> null).toCompletableFuture().join();
      if (booked != null && transact(transfer) instanceof TransactionResult.Committed) {
        done = transfer.number();
      }
    }
  }

  /** After an unknown result the transfer is repeated, so the topic may have all of it twice. */
  private TransactionResult transact(Bank.Transfer transfer) {
    return producer
        .transact(
            transaction -> {
              for (Bank.Booked it : transfer.bookings()) {
                String value = name + " " + it.number() + " " + it.amount();
                transaction.send(new ProducerRecord<>(TOPIC, it.account(), null, value));
              }
            })
        .toCompletableFuture()
        .join();
  }

  String name() {
    return name;
  }

  /** The last transfer that was acknowledged in both ways. */
  long done() {
    return done;
  }

  void cancel() {
    stopped = true;
  }

  /** Returns when its last transfer has ended. */
  void stop() throws Exception {
    cancel();
    thread.get();
  }
}
