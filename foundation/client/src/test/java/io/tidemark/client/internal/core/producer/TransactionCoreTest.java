package io.tidemark.client.internal.core.producer;

import static io.tidemark.client.ClientFixtures.ONLY_ON_BROKER_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The simulator tests the other rules of this core, together with the coordinators. */
class TransactionCoreTest {
  private static final long SECOND = 1_000_000_000;

  private final TransactionCore core =
      new TransactionCore(
          new InitProducer(
              new TransactionalProducer(
                  "a", /* producerId= */ -1, /* epoch= */ (short) -1, /* legacy= */ false),
              60_000,
              new UUID(1, 1),
              ""),
          new ProducerCoreSettings(
              Acks.ALL,
              1,
              Duration.ZERO,
              Compression.NONE,
              Duration.ofMinutes(2),
              Duration.ofSeconds(3),
              Duration.ofMillis(50)));

  private static long requestIn(List<TransactionEffect> effects) {
    return assertInstanceOf(
            TransactionEffect.SendTransactionRequest.class, effects.get(effects.size() - 1))
        .requestId();
  }

  @Test
  void an_init_producer_response_that_arrives_after_the_request_was_retried_is_accepted() {
    core.begin(0);

    long first =
        requestIn(
            core.handleMetadata(
                TopicName.TRANSACTIONS, new UUID(2, 2), List.of(ONLY_ON_BROKER_1), 0));
    requestIn(core.handleTimePassed(4 * SECOND));

    var accepted =
        new TransactionResponse.Accepted(
            ErrorCode.NONE,
            /* producerId= */ 7,
            /* producerEpoch= */ (short) 0,
            /* coordinatorEpoch= */ 0,
            /* transaction= */ 0,
            /* mayHaveAborted= */ false);

    assertEquals(
        List.of(
            new TransactionEffect.Begun(
                new TransactionalProducer(
                    "a", /* producerId= */ 7, /* epoch= */ (short) 0, /* legacy= */ false))),
        core.handleResponse(first, accepted, 5 * SECOND));
  }
}
