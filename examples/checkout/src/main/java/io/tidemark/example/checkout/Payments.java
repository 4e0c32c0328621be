package io.tidemark.example.checkout;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import io.tidemark.machine.ExternalCall;
import io.tidemark.machine.ExternalCalls;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** Stands for a payment API. It declines the card "bad", and charges "mute" without an answer. */
final class Payments {
  record Charge(String order, String card) implements ExternalCall<Boolean> {}

  record Annul(String order) implements ExternalCall<Done> {}

  final Map<String, Boolean> charged = new ConcurrentHashMap<>();

  ExternalCalls calls() {
    return ExternalCalls.on(Charge.class, this::charge).on(Annul.class, this::annul);
  }

  /** The order's ID is the idempotency key: only the first attempt decides. */
  CompletionStage<Boolean> charge(Charge it) {
    boolean paid = charged.computeIfAbsent(it.order, order -> !it.card.equals("bad"));
    return it.card.equals("mute") ? new CompletableFuture<>() : completedFuture(paid);
  }

  /** Undoes the charge, and also declines one that arrives later. */
  CompletionStage<Done> annul(Annul it) {
    charged.put(it.order, false);
    return completedFuture(Done.done());
  }
}
