package io.tidemark.internal.kafka.transaction;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.ResponseCountdown;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.kafka.common.UntrustedRegex;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.TransactionRequest.DescribeTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.ListTransactions;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse.Described;
import io.tidemark.internal.protocol.replica.TransactionResponse.Description;
import io.tidemark.internal.security.Caller;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.ListTransactionsRequest;
import org.apache.kafka.common.requests.ListTransactionsResponse;

/**
 * Handles Kafka's ListTransactions and DescribeTransactions admin requests (KIP-664) by querying
 * the transaction coordinators on this node. The results include only the transactional IDs and
 * topics for which the client has the DESCRIBE permission.
 */
public final class TransactionListingRequests {
  private final int brokerId;
  private final BrokerApi broker;
  private final TransactionCoordinatorGateway coordinators;

  /**
   * Filters the listed transactions outside the network thread. It has one daemon thread, which
   * exits when it is idle, so the pool needs no shutdown.
   */
  private final ForkJoinPool filterExecutor = new ForkJoinPool(1);

  public TransactionListingRequests(int brokerId, BrokerApi broker) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.coordinators = new TransactionCoordinatorGateway(broker);
  }

  public void handleDescribeTransactions(
      DescribeTransactionsRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    var response = new DescribeTransactionsResponseData();
    List<String> ids = request.data().transactionalIds();
    ResponseCountdown countdown =
        new ResponseCountdown(
            ids.size(), () -> respond.accept(new DescribeTransactionsResponse(response)));
    for (String id : ids) {
      var result = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
      response.transactionStates().add(result);
      coordinators.send(
          caller,
          new DescribeTransaction(id),
          coordinatorResponse -> {
            result.setErrorCode(KafkaErrors.codeOf(coordinatorResponse.error(), request));
            if (coordinatorResponse instanceof Described described) {
              result.setErrorCode(Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
              described.transactions().forEach(it -> addToResponse(it, caller, result));
            }
            countdown.countDown();
          });
    }
  }

  /**
   * Fills in a transaction's entry in the response, omitting the topics that the client may not
   * describe.
   */
  private void addToResponse(
      Description description,
      Caller caller,
      DescribeTransactionsResponseData.TransactionState result) {
    result
        .setErrorCode(Errors.NONE.code())
        .setTransactionState(kafkaStateNameOf(description))
        .setProducerId(description.producerId())
        .setProducerEpoch(description.producerEpoch())
        .setTransactionTimeoutMs(description.timeoutMs())
        .setTransactionStartTimeMs(description.startedMs());
    for (PartitionId partition : description.partitions()) {
      TopicImage topic = broker.image().topicsById().get(partition.topicId());
      if (topic != null
          && broker.allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topic.name()))) {
        if (result.topics().find(topic.name()) == null) {
          result.topics().add(new TopicData().setTopic(topic.name()));
        }
        result.topics().find(topic.name()).partitions().add(partition.partition());
      }
    }
  }

  public void handleListTransactions(
      ListTransactionsRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    Predicate<Description> predicate;
    try {
      Predicate<Description> visible =
          transaction ->
              broker.allows(
                  caller,
                  RequiredPermission.transactionalId(
                      Operation.DESCRIBE, transaction.transactionalId()));
      predicate = visible.and(filterOf(request.data()));
    } catch (InvalidRegularExpression e) {
      respond.accept(request.getErrorResponse(e));
      return;
    }
    var response =
        new ListTransactionsResponseData()
            .setUnknownStateFilters(
                request.data().stateFilters().stream()
                    .filter(it -> TransactionState.parse(it) == TransactionState.UNKNOWN)
                    .toList());
    int[] ledPartitions = ledPartitions();
    ResponseCountdown countdown =
        new ResponseCountdown(
            ledPartitions.length, () -> respond.accept(new ListTransactionsResponse(response)));
    for (int partition : ledPartitions) {
      coordinators.send(
          Caller.APPLICATION,
          new ListTransactions(partition),
          // Matching a pattern against many IDs can be slow, and must not block the network thread.
          coordinatorResponse ->
              filterExecutor.execute(
                  () -> {
                    synchronized (response) {
                      addToResponse(coordinatorResponse, predicate, response);
                    }
                    countdown.countDown();
                  }));
    }
  }

  /**
   * Adds one coordinator's matching transactions to the response. If that coordinator has returned
   * an error, tells the client to retry.
   */
  private static void addToResponse(
      TransactionResponse description,
      Predicate<Description> predicate,
      ListTransactionsResponseData response) {
    if (description instanceof Described described) {
      described.transactions().stream()
          .filter(predicate)
          .map(
              transaction ->
                  new ListTransactionsResponseData.TransactionState()
                      .setTransactionalId(transaction.transactionalId())
                      .setProducerId(transaction.producerId())
                      .setTransactionState(kafkaStateNameOf(transaction)))
          .forEach(response.transactionStates()::add);
    } else {
      response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    }
  }

  /** Returns the partitions of the internal transaction topic that this node leads. */
  private int[] ledPartitions() {
    MetadataImage image = broker.image();
    return image.partitionsOf(TopicName.TRANSACTIONS).stream()
        .filter(it -> image.requirePartition(it).leader() == brokerId)
        .mapToInt(PartitionId::partition)
        .toArray();
  }

  private static Predicate<Description> filterOf(ListTransactionsRequestData request) {
    Set<String> states = new HashSet<>(request.stateFilters());
    Set<Long> producers = new HashSet<>(request.producerIdFilters());
    long startedBeforeMs =
        request.durationFilter() < 0
            ? Long.MAX_VALUE
            : System.currentTimeMillis() - request.durationFilter();
    String pattern = request.transactionalIdPattern();
    Predicate<String> idFilter =
        pattern == null || pattern.isEmpty() ? id -> true : UntrustedRegex.compile(pattern);
    return transaction ->
        (states.isEmpty() || states.contains(kafkaStateNameOf(transaction)))
            && (producers.isEmpty() || producers.contains(transaction.producerId()))
            && transaction.startedMs() < startedBeforeMs
            && idFilter.test(transaction.transactionalId());
  }

  private static String kafkaStateNameOf(Description description) {
    return TransactionState.valueOf(description.state().name()).toString();
  }
}
