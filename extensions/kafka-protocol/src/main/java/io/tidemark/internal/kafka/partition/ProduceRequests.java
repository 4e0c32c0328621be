package io.tidemark.internal.kafka.partition;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.kafka.common.ResponseCountdown;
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
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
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
  private static final int LEADER_VERSION = 10;

  /** The first Produce version that supports the error TRANSACTION_ABORTABLE (KIP-890). */
  private static final int ABORTABLE_VERSION = 11;

  /**
   * The first Produce version in which the leader adds its partition to the transaction (KIP-890).
   */
  private static final int BROKER_ADDS_VERSION = 12;

  /**
   * Protects against decompression bombs: a request may expand to this size plus {@link #MAX_RATIO}
   * times the size of its batches.
   */
  private static final long DECOMPRESSED_BYTES = 4 << 20;

  private static final long MAX_RATIO = 64;

  /**
   * With acks=0, a batch of at least this size stays in flight until it is written, so that one
   * producer cannot fill the leader's queue.
   */
  private static final int PACED_BYTES = 256 << 10;

  private static final long FIRST_PAUSE_MS = 10;
  private static final long LONGEST_PAUSE_MS = 500;

  private static final int HEADER_BYTES = 61;
  private static final int ATTRIBUTES_POSITION = 21;
  private static final int PRODUCER_ID_POSITION = 43;
  private static final int PRODUCER_EPOCH_POSITION = 51;
  private static final int TRANSACTIONAL = 0x10;

  private final BrokerApi broker;

  public ProduceRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void answer(ProduceRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    ProduceResponseData response = new ProduceResponseData();
    produce(
        request,
        caller,
        response,
        () -> {
          addLeaders(response);
          answer.accept(new org.apache.kafka.common.requests.ProduceResponse(response));
        });
  }

  /**
   * Adds the addresses of the current leaders that the partition errors name, so that the client
   * can switch to them without a Metadata request (KIP-951).
   */
  private void addLeaders(ProduceResponseData response) {
    var ids =
        response.responses().stream()
            .flatMap(topic -> topic.partitionResponses().stream())
            .map(it -> it.currentLeader().leaderId());
    for (RegisteredBroker leader : TopicResolver.reachable(broker.image(), ids)) {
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
  public void write(ProduceRequest request, Caller caller, RequestExchange exchange) {
    ProduceResponseData response = new ProduceResponseData();
    produce(
        request,
        caller,
        response,
        () -> {
          Set<Errors> errors = EnumSet.noneOf(Errors.class);
          response
              .responses()
              .forEach(
                  topic ->
                      topic
                          .partitionResponses()
                          .forEach(each -> errors.add(Errors.forCode(each.errorCode()))));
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
  private record Write(
      @Nullable PartitionId partition, ByteBuffer batch, Errors error, PartitionProduceResponse response) {}

  /** Sends each valid batch to its partition's leader, fills in the response, and runs the callback when all results have arrived. */
  private void produce(
      ProduceRequest request, Caller caller, ProduceResponseData response, Runnable done) {
    MetadataImage image = broker.image();
    TopicResolver topics = new TopicResolver(image);
    List<Write> writes = new ArrayList<>();
    for (TopicProduceData topic : request.data().topicData()) {
      TopicProduceResponse topicResponse =
          new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
      response.responses().add(topicResponse);
      for (PartitionProduceData each : topic.partitionData()) {
        PartitionProduceResponse partition = new PartitionProduceResponse().setIndex(each.index());
        topicResponse.partitionResponses().add(partition);
        PartitionId id = topics.partition(topic.name(), topic.topicId(), each.index());
        ByteBuffer batch = ((MemoryRecords) each.records()).buffer();
        Errors error = id == null ? TopicResolver.unknown(topic.name()) : refusal(request);
        writes.add(new Write(id, batch, error, partition));
      }
    }

    ResponseCountdown answers = new ResponseCountdown(writes.size(), done);
    long allowance =
        DECOMPRESSED_BYTES
            + writes.stream().mapToLong(it -> MAX_RATIO * it.batch().remaining()).sum();
    for (Write write : writes) {
      PartitionId partitionId = write.partition();
if (partitionId == null || write.error() != Errors.NONE || allowance <= 0) {
        // Batches beyond the decompression allowance get a timeout, so that the client retries them
        // in a request with fewer batches.
        Errors error = write.error() == Errors.NONE ? Errors.REQUEST_TIMED_OUT : write.error();
        write.response().setErrorCode(error.code()).setBaseOffset(-1);
        answers.answered();
        continue;
      }
      allowance -=
          send(
              caller,
              request.acks() == 0 ? FIRST_PAUSE_MS : 0,
              new io.tidemark.internal.protocol.replica.ProduceRequest(
                  partitionId,
                  -1,
                  acksOf(request, write.batch()),
                  write.batch(),
                  transactionOf(request, write.batch())),
              written -> {
                put(written, request.version(), write.response());
                if (written.error() == ErrorCode.INVALID_RECORD) {
                  // Name the partition, because Kafka's producers show only this message.
                  write
                      .response()
                      .setErrorMessage(image.nameOf(partitionId) + ": " + written.message())
                      .setRecordErrors(
                          RecordErrors.of(
                              write.batch(),
                              image.requireTopic(partitionId.topicId()).config()));
                }
                answers.answered();
              });
    }
  }

  /**
   * Sends a batch to its leader. With acks=0, it retries with backoff while the leader is
   * overloaded, at most until this node loses the leadership.
   *
   * @param pauseMs the backoff before the next attempt, or 0 to disable retries
   * @return the number of bytes that were decompressed
   */
  private int send(
      Caller caller,
      long pauseMs,
      io.tidemark.internal.protocol.replica.ProduceRequest write,
      Consumer<ProduceResponse> answer) {
    return broker.produce(
        caller,
        write,
        written -> {
          if (pauseMs > 0
              && written.error() == ErrorCode.REQUEST_TIMED_OUT
              && write.transaction() == null) {
            // A wait for no partitions serves as a timer.
broker.await(
                Map.of(),
                IsolationLevel.READ_UNCOMMITTED,
                Duration.ofMillis(pauseMs),
                over -> send(caller, Math.min(2 * pauseMs, LONGEST_PAUSE_MS), write, answer));
          } else {
            answer.accept(written);
          }
        });
  }

  /** Checks the request's acks and transactional ID, and returns the error for all its partitions, or NONE. */
  private static Errors refusal(ProduceRequest request) {
    if (request.acks() < -1 || request.acks() > 1) {
      return Errors.INVALID_REQUIRED_ACKS;
    }
    String id = request.transactionalId();
    boolean isValidId = id == null || id.isEmpty() || TransactionCoordinatorGateway.isValid(id);
return isValidId ? Errors.NONE : Errors.INVALID_REQUEST;
  }

  /**
   * Returns the batch's transactional producer, or null if the batch is not part of a transaction.
   * This method only reads the header, and leaves validation to the leader.
   */
  private static @Nullable TransactionalProducer transactionOf(ProduceRequest request, ByteBuffer batch) {
    String id = request.transactionalId();
    int at = batch.position();
    if (id == null
        || id.isEmpty()
        || batch.remaining() < HEADER_BYTES
        || (batch.getShort(at + ATTRIBUTES_POSITION) & TRANSACTIONAL) == 0) {
      return null;
    }
    return new TransactionalProducer(
        id,
        batch.getLong(at + PRODUCER_ID_POSITION),
        batch.getShort(at + PRODUCER_EPOCH_POSITION),
        request.version() < BROKER_ADDS_VERSION);
  }

  private static Acks acksOf(ProduceRequest request, ByteBuffer batch) {
    return switch (request.acks()) {
      case 0 -> batch.remaining() < PACED_BYTES ? Acks.NONE : Acks.LEADER;
      case 1 -> Acks.LEADER;
      default -> Acks.ALL;
    };
  }

  private static void put(
      ProduceResponse written, short version, PartitionProduceResponse response) {
    response
        .setErrorCode(
            TransactionCoordinatorGateway.codeOfWrite(
                written.error(), version >= ABORTABLE_VERSION))
        .setBaseOffset(written.baseOffset())
        .setLogAppendTimeMs(written.logAppendTimeMs())
        .setLogStartOffset(written.logStartOffset());
    if (written.error() != ErrorCode.NONE) {
      response.setErrorMessage(written.message());
    }
    if (written.error() != ErrorCode.NONE && version >= LEADER_VERSION) {
      CurrentLeader leader = written.currentLeader();
      response.setCurrentLeader(
          new LeaderIdAndEpoch()
              .setLeaderId(leader.leaderId())
              .setLeaderEpoch(leader.leaderEpoch()));
    }
  }
}
