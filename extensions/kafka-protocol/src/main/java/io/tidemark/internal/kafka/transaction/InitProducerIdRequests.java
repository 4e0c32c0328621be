package io.tidemark.internal.kafka.transaction;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse.Accepted;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.InitProducerIdResponse;

/**
 * Handles Kafka's InitProducerId request, which a producer sends at startup to obtain its producer
 * ID and epoch. An idempotent producer gets a new ID from the controller. A transactional producer
 * is passed to its transaction coordinator, which also fences earlier producers with the same
 * transactional ID.
 */
public final class InitProducerIdRequests {

  private final BrokerApi broker;

  public InitProducerIdRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void handleInitProducerId(
      InitProducerIdRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    if (request.data().transactionalId() != null) {
      initTransactionalProducer(request, client, respond);
      return;
    }
    InitProducerIdResponseData response = new InitProducerIdResponseData();
    broker.sendToController(
        client.caller(),
        new ControllerRequest.InitProducerId(),
        result -> {
          if (result instanceof ProducerIdGiven id) {
            response.setProducerId(id.producerId()).setProducerEpoch((short) 0);
          } else {
            response.setErrorCode(KafkaErrors.codeOf(result.error(), request));
          }
          respond.accept(new InitProducerIdResponse(response));
        });
  }

  private void initTransactionalProducer(
      InitProducerIdRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    InitProducerIdRequestData data = request.data();
    if (!TransactionCoordinatorGateway.isValidTransactionalId(data.transactionalId())
        || data.enable2Pc()
        || data.keepPreparedTxn()) {
      respond.accept(request.getErrorResponse(Errors.INVALID_REQUEST.exception()));
      return;
    }
    var producer =
        new TransactionalProducer(
            data.transactionalId(),
            data.producerId(),
            data.producerEpoch(),
            /* legacy= */ false,
            client.connection());
    // Kafka's request does not identify the producer instance, so a retry counts as a new instance
    // and fences the previous attempt.
    var init =
        new InitProducer(
            producer,
            data.transactionTimeoutMs(),
            UUID.randomUUID(),
            "a Kafka client at " + client.caller().host());
    new TransactionCoordinatorGateway(broker)
        .send(
            client.caller(),
            init,
            result -> {
              var response =
                  new InitProducerIdResponseData()
                      .setErrorCode(KafkaErrors.codeOf(result.error(), request));
              if (result instanceof Accepted id) {
                response.setProducerId(id.producerId()).setProducerEpoch(id.producerEpoch());
              }
              respond.accept(new InitProducerIdResponse(response));
            });
  }
}
