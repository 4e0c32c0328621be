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
import java.util.stream.IntStream;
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

  /** Filters the listed transactions outside the network thread. It has one daemon thread, which exits when it is idle, so the pool needs no shutdown. */
  private final ForkJoinPool filtering = new ForkJoinPool(1);

  public TransactionListingRequests(int brokerId, BrokerApi broker) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.coordinators = new TransactionCoordinatorGateway(broker);
  }

  public void describe(
      DescribeTransactionsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    var response = new DescribeTransactionsResponseData();
    List<String> ids = request.data().transactionalIds();
    ResponseCountdown answers =
        new ResponseCountdown(
            ids.size(), () -> answer.accept(new DescribeTransactionsResponse(response)));
    for (String id : ids) {
      var result = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
      response.transactionStates().add(result);
      coordinators.ask(
          caller,
          new DescribeTransaction(id),
          found -> {
            result.setErrorCode(KafkaErrors.codeOf(found.error()));
            if (found instanceof Described described) {
              result.setErrorCode(Errors.TRANSACTIONAL_ID_NOT_FOUND.code());
              described.transactions().forEach(it -> put(it, caller, result));
            }
            answers.answered();
          });
    }
  }

  /** Fills in a transaction's entry in the response, omitting the topics that the client may not describe. */
  private void put(
      Description found, Caller caller, DescribeTransactionsResponseData.TransactionState result) {
    result
        .setErrorCode(Errors.NONE.code())
        .setTransactionState(stateOf(found))
        .setProducerId(found.producerId())
        .setProducerEpoch(found.producerEpoch())
        .setTransactionTimeoutMs(found.timeoutMs())
        .setTransactionStartTimeMs(found.startedMs());
    for (PartitionId partition : found.partitions()) {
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

  public void list(
      ListTransactionsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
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
      answer.accept(request.getErrorResponse(e));
      return;
    }
    var response =
        new ListTransactionsResponseData()
            .setUnknownStateFilters(
                request.data().stateFilters().stream()
                    .filter(it -> TransactionState.parse(it) == TransactionState.UNKNOWN)
                    .toList());
    int[] led = ledPartitions();
    ResponseCountdown answers =
        new ResponseCountdown(
            led.length, () -> answer.accept(new ListTransactionsResponse(response)));
    for (int partition : led) {
      coordinators.ask(
          Caller.APPLICATION,
          new ListTransactions(partition),
          // Matching a pattern against many IDs can be slow, and must not block the network thread.
          found ->
              filtering.execute(
                  () -> {
                    synchronized (response) {
                      put(found, predicate, response);
                    }
                    answers.answered();
                  }));
    }
  }

  /** Adds one coordinator's matching transactions to the response. If that coordinator has returned an error, tells the client to retry. */
  private static void put(
      TransactionResponse found,
      Predicate<Description> predicate,
      ListTransactionsResponseData response) {
    if (found instanceof Described described) {
      described.transactions().stream()
          .filter(predicate)
          .map(
              transaction ->
                  new ListTransactionsResponseData.TransactionState()
                      .setTransactionalId(transaction.transactionalId())
                      .setProducerId(transaction.producerId())
                      .setTransactionState(stateOf(transaction)))
          .forEach(response.transactionStates()::add);
    } else {
      response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    }
  }

  /** Returns the partitions of the internal transaction topic that this node leads. */
  private int[] ledPartitions() {
    MetadataImage image = broker.image();
    TopicImage topic = image.topicsByName().get(TopicName.TRANSACTIONS);
    if (topic == null) { return new int[0]; } return IntStream.range(0, topic.partitions())
        .filter(it -> image.requirePartition(new PartitionId(topic.id(), it)).leader() == brokerId)
        .toArray();
  }

  private static Predicate<Description> filterOf(ListTransactionsRequestData asked) {
    Set<String> states = new HashSet<>(asked.stateFilters());
    Set<Long> producers = new HashSet<>(asked.producerIdFilters());
    long before =
        asked.durationFilter() < 0
            ? Long.MAX_VALUE
            : System.currentTimeMillis() - asked.durationFilter();
    String pattern = asked.transactionalIdPattern();
    Predicate<String> ids =
        pattern == null || pattern.isEmpty() ? id -> true : UntrustedRegex.compile(pattern);
    return transaction ->
        (states.isEmpty() || states.contains(stateOf(transaction)))
            && (producers.isEmpty() || producers.contains(transaction.producerId()))
            && transaction.startedMs() < before
            && ids.test(transaction.transactionalId());
  }

  private static String stateOf(Description found) {
    return TransactionState.valueOf(found.state().name()).toString();
  }
}
