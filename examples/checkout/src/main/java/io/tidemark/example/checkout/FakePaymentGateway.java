package io.tidemark.example.checkout;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * An in-memory payment gateway for the checkout example. As in a payment provider's sandbox, the
 * card token selects whether a charge succeeds, is declined, fails or never gets a response.
 */
class FakePaymentGateway implements PaymentGateway {
  static final String VALID_CARD = "valid";
  static final String DECLINED_CARD = "declined";

  /** The card is charged, but every response is an error. */
  static final String FAILING_CARD = "failing";

  /** The card is charged, but no response arrives. */
  static final String HANGING_CARD = "hanging";

  static final List<String> CARDS = List.of(VALID_CARD, DECLINED_CARD, FAILING_CARD, HANGING_CARD);

  final Map<String, ChargeResult> resultsByOrder = new ConcurrentHashMap<>();

  @Override
  public CompletionStage<ChargeResult> charge(Charge request) {
    ChargeResult decision =
        request.cardToken().equals(DECLINED_CARD) ? ChargeResult.DECLINED : ChargeResult.CHARGED;
    ChargeResult result = resultsByOrder.computeIfAbsent(request.orderId(), orderId -> decision);
    return switch (request.cardToken()) {
      case FAILING_CARD -> CompletableFuture.failedFuture(new IOException("502 Bad Gateway"));
      case HANGING_CARD -> new CompletableFuture<>();
      default -> completedFuture(result);
    };
  }

  @Override
  public CompletionStage<Done> cancelCharge(CancelCharge request) {
    resultsByOrder.put(request.orderId(), ChargeResult.DECLINED);
    return completedFuture(Done.done());
  }

  Set<String> chargedOrders() {
    return resultsByOrder.keySet().stream()
        .filter(orderId -> resultsByOrder.get(orderId) == ChargeResult.CHARGED)
        .collect(Collectors.toSet());
  }
}
