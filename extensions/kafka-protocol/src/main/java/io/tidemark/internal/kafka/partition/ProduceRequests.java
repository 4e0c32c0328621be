package io.tidemark.internal.kafka.partition;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.text.EscapingLogger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Handles the Produce requests of Kafka clients. It passes each record batch, without copying it,
 * to the partition's leader on this node, and combines the results into one response. The leader
 * validates the batches just as it does for Tidemark's own producers.
 *
 * <p>With {@code acks=0}, the client never sees an error. This class therefore retries when the
 * leader is overloaded, and closes the connection after other errors, which makes the client
 * refresh its metadata.
 */
public final class ProduceRequests {
  private static final Logger LOG = EscapingLogger.of(ProduceRequests.class);

  /** The first Produce version whose errors name the current leader (KIP-951). */
  private static final int FIRST_VERSION_WITH_CURRENT_LEADER = 10;

  /**
   * The first Produce version in which the leader adds its partition to the transaction (KIP-890).
   */
  private static final int FIRST_VERSION_WITH_TRANSACTIONS_V2 = 12;

  /**
   * Protects against decompression bombs: a request may expand to this size plus {@link
   * #MAX_COMPRESSION_RATIO} times the size of its batches.
   */
  private static final long BASE_DECOMPRESSION_BYTES = 4 << 20;

  private static final long MAX_COMPRESSION_RATIO = 64;

  /**
   * With acks=0, a batch of at least this size stays in flight until it is written, so that one
   * producer cannot fill the leader's queue.
   */
  private static final int BACKPRESSURE_BATCH_BYTES = 256 << 10;

  private static final long INITIAL_BACKOFF_MS = 10;
  private static final long MAX_BACKOFF_MS = 500;

  private static final int BATCH_HEADER_BYTES = 61;
  private static final int ATTRIBUTES_POSITION = 21;
  private static final int PRODUCER_ID_POSITION = 43;
  private static final int PRODUCER_EPOCH_POSITION = 51;
  private static final int TRANSACTIONAL_FLAG = 0x10;

  private final BrokerApi broker;

  public ProduceRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void handleProduce(
      ProduceRequest request, KafkaClientIdentity client, Consumer<AbstractResponse> respond) {
    ProduceResponseData response = new ProduceResponseData();
    produce(
        request,
        client,
        response,
        () -> {
          addLeaderEndpoints(response);
          respond.accept(new org.apache.kafka.common.requests.ProduceResponse(response));
        });
  }

  /**
   * Adds the addresses of the current leaders that the partition errors name, so that the client
   * can switch to them without a Metadata request (KIP-951).
   */
  private void addLeaderEndpoints(ProduceResponseData response) {
    var leaderIds =
        response.responses().stream()
            .flatMap(topic -> topic.partitionResponses().stream())
            .map(it -> it.currentLeader().leaderId());
    for (RegisteredBroker leader : TopicResolver.reachableBrokers(broker.image(), leaderIds)) {
      var address =
          new ProduceResponseData.NodeEndpoint()
              .setNodeId(leader.id())
              .setRack(TopicResolver.rackOf(leader));
      response
          .nodeEndpoints()
          .add(address.setHost(TopicResolver.hostOf(leader)).setPort(TopicResolver.portOf(leader)));
    }
  }

  /**
   * Handles a request with acks=0, which gets no response. An error closes the connection, so that
   * the client refreshes its metadata.
   */
  public void handleProduceWithoutAcks(
      ProduceRequest request, KafkaClientIdentity client, RequestExchange exchange) {
    ProduceResponseData response = new ProduceResponseData();
    produce(
        request,
        client,
        response,
        () -> {
          Set<Errors> errors = EnumSet.noneOf(Errors.class);
          for (var topic : response.responses()) {
            for (var partition : topic.partitionResponses()) {
              errors.add(Errors.forCode(partition.errorCode()));
            }
          }
          errors.remove(Errors.NONE);
          if (errors.isEmpty()) {
            exchange.completeWithoutResponse();
          } else {
            LOG.info("Records of a Kafka client with acks=0 were not written: {}", errors);
            exchange.closeConnection();
          }
        });
  }

  /**
   * One partition's batch, and the entry for its result in the response.
   *
   * @param partition the partition, or null if it does not exist
   * @param error the reason to reject the batch without sending it to the leader, or NONE
   */
  private record PartitionWrite(
      @Nullable PartitionId partition,
      ByteBuffer batch,
      Errors error,
      PartitionProduceResponse response) {}

  /**
   * Sends each valid batch to its partition's leader, fills in the response, and runs the callback
   * when all results have arrived.
   */
  private void produce(
      ProduceRequest request,
      KafkaClientIdentity client,
      ProduceResponseData response,
      Runnable onComplete) {
    MetadataImage image = broker.image();
    TopicResolver topics = new TopicResolver(image);
    List<PartitionWrite> writes = new ArrayList<>();
    for (TopicProduceData topic : request.data().topicData()) {
      TopicProduceResponse topicResponse =
          new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
      response.responses().add(topicResponse);
      for (PartitionProduceData partitionRequest : topic.partitionData()) {
        PartitionProduceResponse partition =
            new PartitionProduceResponse().setIndex(partitionRequest.index());
        topicResponse.partitionResponses().add(partition);
        PartitionId id =
            topics.findPartition(topic.name(), topic.topicId(), partitionRequest.index());
        ByteBuffer batch = ((MemoryRecords) partitionRequest.records()).buffer();
        Errors error =
            id == null ? TopicResolver.unknownPartitionError(topic.name()) : validate(request);
        writes.add(new PartitionWrite(id, batch, error, partition));
      }
    }

    var deadline =
        new ProduceDeadline(writes.stream().map(PartitionWrite::response).toList(), onComplete);
    long allowanceBytes =
        BASE_DECOMPRESSION_BYTES
            + writes.stream().mapToLong(it -> MAX_COMPRESSION_RATIO * it.batch().remaining()).sum();
    for (PartitionWrite write : writes) {
      PartitionId partitionId = write.partition();
      if (partitionId == null || write.error() != Errors.NONE || allowanceBytes <= 0) {
        // Batches beyond the decompression allowance get a timeout, so that the client retries them
        // in a request with fewer batches.
        Errors error = write.error() == Errors.NONE ? Errors.REQUEST_TIMED_OUT : write.error();
        deadline.complete(
            write.response(), () -> write.response().setErrorCode(error.code()).setBaseOffset(-1));
        continue;
      }
      allowanceBytes -=
          sendToLeader(
              client.caller(),
              request.acks() == 0 ? INITIAL_BACKOFF_MS : 0,
              new io.tidemark.internal.protocol.replica.ProduceRequest(
                  partitionId,
                  -1,
                  acksOf(request, write.batch()),
                  write.batch(),
                  transactionOf(request, write.batch(), client.connection())),
              result ->
                  deadline.complete(
                      write.response(),
                      () -> {
                        fillPartitionResponse(result, request.version(), write.response());
                        if (result.error() == ErrorCode.INVALID_RECORD) {
                          describeInvalidRecords(write, partitionId, result.message(), image);
                        }
                      }));
    }
    // As in Kafka, the timeout limits only the wait for the other replicas.
    if (request.acks() == -1 && request.timeout() > 0) {
      deadline.expireAfter(Duration.ofMillis(request.timeout()), broker);
    }
  }

  private static void describeInvalidRecords(
      PartitionWrite write, PartitionId partition, String reason, MetadataImage image) {
    // Name the partition, because Kafka's producers show only this message.
    write
        .response()
        .setErrorMessage(image.nameOf(partition) + ": " + reason)
        .setRecordErrors(
            RecordErrors.of(write.batch(), image.requireTopic(partition.topicId()).config()));
  }

  /**
   * Sends a batch to its leader. With acks=0, it retries with backoff while the leader is
   * overloaded, at most until this node loses the leadership.
   *
   * @param backoffMs the backoff before the next attempt, or 0 to disable retries
   * @return the number of bytes that were decompressed
   */
  private int sendToLeader(
      Caller caller,
      long backoffMs,
      io.tidemark.internal.protocol.replica.ProduceRequest write,
      Consumer<ProduceResponse> onResponse) {
    return broker.produce(
        caller,
        write,
        result -> {
          if (backoffMs > 0
              && result.error() == ErrorCode.REQUEST_TIMED_OUT
              && write.transaction() == null) {
            broker.schedule(
                Duration.ofMillis(backoffMs),
                () ->
                    sendToLeader(
                        caller, Math.min(2 * backoffMs, MAX_BACKOFF_MS), write, onResponse));
          } else {
            onResponse.accept(result);
          }
        });
  }

  /**
   * Checks the request's acks and transactional ID, and returns the error for all its partitions,
   * or NONE.
   */
  private static Errors validate(ProduceRequest request) {
    if (request.acks() < -1 || request.acks() > 1) {
      return Errors.INVALID_REQUIRED_ACKS;
    }
    String transactionalId = request.transactionalId();
    boolean isValidId =
        transactionalId == null
            || transactionalId.isEmpty()
            || TransactionCoordinatorGateway.isValidTransactionalId(transactionalId);
    return isValidId ? Errors.NONE : Errors.INVALID_REQUEST;
  }

  /**
   * Returns the batch's transactional producer, or null if the batch is not part of a transaction.
   * This method only reads the header, and leaves validation to the leader.
   */
  private static @Nullable TransactionalProducer transactionOf(
      ProduceRequest request, ByteBuffer batch, long connection) {
    String transactionalId = request.transactionalId();
    int batchStart = batch.position();
    if (transactionalId == null
        || transactionalId.isEmpty()
        || batch.remaining() < BATCH_HEADER_BYTES
        || (batch.getShort(batchStart + ATTRIBUTES_POSITION) & TRANSACTIONAL_FLAG) == 0) {
      return null;
    }
    return new TransactionalProducer(
            transactionalId,
            batch.getLong(batchStart + PRODUCER_ID_POSITION),
            batch.getShort(batchStart + PRODUCER_EPOCH_POSITION),
            request.version() < FIRST_VERSION_WITH_TRANSACTIONS_V2)
        .onConnection(connection);
  }

  private static Acks acksOf(ProduceRequest request, ByteBuffer batch) {
    return switch (request.acks()) {
      case 0 -> batch.remaining() < BACKPRESSURE_BATCH_BYTES ? Acks.NONE : Acks.LEADER;
      case 1 -> Acks.LEADER;
      default -> Acks.ALL;
    };
  }

  private static void fillPartitionResponse(
      ProduceResponse result, short version, PartitionProduceResponse response) {
    response
        .setErrorCode(KafkaErrors.translate(result.error(), ApiKeys.PRODUCE, version).code())
        .setBaseOffset(result.baseOffset())
        .setLogAppendTimeMs(result.logAppendTimeMs())
        .setLogStartOffset(result.logStartOffset());
    if (result.error() != ErrorCode.NONE) {
      response.setErrorMessage(result.message());
    }
    if (result.error() != ErrorCode.NONE && version >= FIRST_VERSION_WITH_CURRENT_LEADER) {
      CurrentLeader leader = result.currentLeader();
      response.setCurrentLeader(
          new LeaderIdAndEpoch()
              .setLeaderId(leader.leaderId())
              .setLeaderEpoch(leader.leaderEpoch()));
    }
  }
}
