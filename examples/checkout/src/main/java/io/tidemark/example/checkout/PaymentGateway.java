package io.tidemark.example.checkout;

import akka.Done;
import io.tidemark.machines.ExternalCall;
import java.util.concurrent.CompletionStage;

/**
 * The external API that charges an order's flat postage to a card.
 *
 * <p>Tidemark repeats a call after a failure or a failover, so both methods must be idempotent. The
 * order's ID is the idempotency key because, unlike the ID that Tidemark gives each external call,
 * it stays the same when an order runs again after a restore from a backup.
 */
interface PaymentGateway {
  enum ChargeResult {
    CHARGED,
    DECLINED
  }

  record Charge(String orderId, String cardToken) implements ExternalCall<ChargeResult> {}

  record CancelCharge(String orderId) implements ExternalCall<Done> {}

  /**
   * Charges the card. A declined card is a result rather than an exception, so it is not retried.
   */
  CompletionStage<ChargeResult> charge(Charge request);

  /**
   * Refunds the order's charge, if there is one. The gateway must also decline later charges for
   * this order, because a delayed attempt can arrive after the cancellation.
   */
  CompletionStage<Done> cancelCharge(CancelCharge request);
}
