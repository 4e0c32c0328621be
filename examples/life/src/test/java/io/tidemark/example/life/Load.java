package io.tidemark.example.life;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Writes at a steady rate, however slowly the bank answers, and enters each outcome in the ledger.
 */
final class Load implements AutoCloseable {
  private static final int WRITES_A_SECOND = 3;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Client client;
  private final Ledger ledger;
  private volatile int factor = 1;

  Load(Client client, Ledger ledger) {
    this.client = client;
    this.ledger = ledger;
    threads.submit(this::run);
  }

  void multiply(int times) {
    factor = times;
  }

  private Void run() throws InterruptedException {
    while (true) {
      for (WriteKind kind : WriteKind.values()) {
        threads.submit(() -> write(kind));
        Thread.sleep(1000 / (WRITES_A_SECOND * factor));
      }
    }
  }

  /** After an exception, the outcome stays unknown. */
  private Void write(WriteKind kind) throws IOException, InterruptedException {
    long id = ledger.begin(kind);
    HttpResponse<String> response = client.call(kind.name(), id);
    if (response.statusCode() == 200) {
      ledger.acknowledge(id, response.body());
    } else if (response.statusCode() == 409) {
      ledger.refuse(id);
    }
    return null;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
