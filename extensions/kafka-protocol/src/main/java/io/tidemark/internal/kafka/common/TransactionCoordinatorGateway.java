package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.security.Caller;
import java.util.function.Consumer;

/**
 * Sends requests from the Kafka API handlers to a transaction coordinator on this node. Each
 * partition of the internal transaction topic has its own coordinator, so this class selects the
 * partition for the request.
 */
public final class TransactionCoordinatorGateway {
  private final BrokerApi broker;

  public TransactionCoordinatorGateway(BrokerApi broker) {
    this.broker = broker;
  }

  public static boolean isValidTransactionalId(String transactionalId) {
    return !transactionalId.isEmpty()
        && transactionalId.length() <= TransactionalProducer.MAX_ID_LENGTH;
  }

  /**
   * Sends a request to this node's replica of the responsible partition of the transaction topic.
   * If that topic does not exist yet, the response is NOT_COORDINATOR.
   */
  public void send(
      Caller caller, TransactionRequest request, Consumer<TransactionResponse> onResponse) {
    TopicImage topic = broker.image().topicsByName().get(TopicName.TRANSACTIONS);
    if (topic == null) {
      onResponse.accept(
          request.errorResponse(ErrorCode.NOT_COORDINATOR, "there is no coordinator yet"));
    } else {
      PartitionId partition =
          new PartitionId(topic.id(), request.coordinatorPartition(topic.partitions()));
      broker.sendToReplica(caller, new CoordinatorRequest(partition, request), onResponse);
    }
  }
}
