package io.tidemark.cluster.internal.node;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.actor.HeldRequests;
import io.tidemark.internal.channel.ClientRequestHandler;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.ListTopics;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.internal.wire.ReplicaMessage.Described;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;

/**
 * Passes the requests of Tidemark clients outside of the Akka cluster to this node's broker, which
 * serves requests such as produce and fetch. Because these clients are not trusted, it caps fetch
 * sizes, wait times, and the size and number of requests to the controller.
 */
final class ClientPortRequestHandler implements ClientRequestHandler {
  /**
   * The maximum size of a controller request, which is forwarded on the connection for votes and
   * heartbeats.
   */
  private static final int MAX_CONTROLLER_REQUEST_BYTES = 200 << 10;

  /**
   * Limits clients' pending controller requests, so that they cannot crowd out the brokers'
   * requests in the same queues.
   */
  private static final int MAX_CONTROLLER_REQUESTS = 1_000;

  private static final int MAX_WAIT_MS = 30_000;
  private static final GroupResponse NO_COORDINATOR =
      new GroupResponse.Failed(ErrorCode.NOT_COORDINATOR, "the coordinator does not answer");

  private final int brokerId;
  private final BrokerApi broker;
  private final HeldRequests heldRequests;
  private final ClientQuotas quotas;
  private final int maxFetchBytes;
  private final Semaphore controllerRequestPermits = new Semaphore(MAX_CONTROLLER_REQUESTS);

  ClientPortRequestHandler(
      int brokerId,
      BrokerApi broker,
      HeldRequests heldRequests,
      ClientQuotas quotas,
      int maxFetchBytes) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.heldRequests = heldRequests;
    this.quotas = quotas;
    this.maxFetchBytes = maxFetchBytes;
  }

  @Override
  public PrincipalQuota quotaOf(Caller caller) {
    return quotas.quotaOf(caller.user());
  }

  @Override
  public void handleRequest(
      Caller caller, ReplicaRequest<?> request, Consumer<ReplicaResponse> respond) {
    if (request instanceof ProduceRequest produce) {
      // A held batch is validated by its replica, because it does not return to this thread.
      Runnable passOn = () -> broker.sendToReplica(caller, produce, respond::accept);
      if (!heldRequests.tryHold(produce, passOn)) {
        broker.produce(caller, produce, respond::accept);
      }
    } else if (request instanceof FetchRequest fetch
        && fetch.fetcher() instanceof Fetcher.Consumer consumer) {
      broker.sendToReplica(caller, applyFetchLimits(fetch, consumer), respond::accept);
    } else {
      broker.sendToReplica(caller, request, respond::accept);
    }
  }

  /**
   * Returns a copy of a consumer's fetch whose wait time and size are within this port's limits,
   * and which may be served with zero-copy transfers.
   */
  private FetchRequest applyFetchLimits(FetchRequest fetch, Fetcher.Consumer consumer) {
    return FetchRequest.of(
            consumer.withZeroCopy(),
            fetch.partition(),
            fetch.leaderEpoch(),
            fetch.fetchOffset(),
            Math.min(fetch.maxWaitMs(), MAX_WAIT_MS),
            Math.max(1, Math.min(fetch.maxBytes(), maxFetchBytes)))
        .withLastFetchedEpoch(fetch.lastFetchedEpoch());
  }

  @Override
  public void handleRequest(
      Caller caller, BrokerMessage request, int requestBytes, Consumer<Object> respond) {
    if (request instanceof DescribeTopic describe) {
      broker.describeTopic(
          caller, describe.topic(), description -> respond.accept(withClientPorts(description)));
    } else if (request instanceof ListTopics list) {

      // Describe no topic, just for the error code, which says whether the broker's metadata is
      // current.
      broker.describeTopic(
          caller,
          null,
          description -> respond.accept(listTopics(caller, list.after(), description.error())));
    } else if (request instanceof DescribeReplica describe) {
      describeReplica(caller, describe.partition(), respond);
    } else if (request instanceof AskController envelope) {
      forwardToController(
          caller,
          envelope.request(),
          requestBytes,
          (response, offset) ->
              respond.accept(new ControllerAnswered(envelope.requestId(), response, offset)));
    } else if (request instanceof AskGroup envelope) {

      CompletableFuture<GroupResponse> firstResponse = new CompletableFuture<>();
      firstResponse.thenAccept(
          response ->
              respond.accept(new GroupAnswered(envelope.requestId(), response.forNativeClient())));
      broker.sendToGroupCoordinator(caller, envelope.request(), firstResponse::complete);
      firstResponse.completeOnTimeout(NO_COORDINATOR, MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } else {
      throw new IllegalArgumentException("clients cannot send " + request);
    }
  }

  /**
   * Returns a copy of the description in which each broker has the address of its client port
   * instead of its Akka address.
   */
  private TopicDescribed withClientPorts(TopicDescribed description) {
    Map<Integer, String> addresses = new HashMap<>();
    broker
        .image()
        .brokers()
        .forEach((id, it) -> addresses.put(id, it.host() + ":" + it.clientPort()));
    addresses.keySet().retainAll(description.brokers().keySet());
    return new TopicDescribed(
        description.error(),
        description.topic(),
        description.topicId(),
        description.maxBatchBytes(),
        description.partitions(),
        addresses,
        description.unfenced(),
        description.controllerId(),
        description.metadataOffset(),
        description.pausesSideEffects());
  }

  /**
   * Returns one page of the topics that the caller may describe, as IDs by name. The page begins
   * after the given name, in alphabetical order.
   */
  private TopicsListed listTopics(Caller caller, String afterName, ErrorCode readinessError) {
    MetadataImage image = broker.image();
    ErrorCode error = image.backups().isClosedForRestore() ? ErrorCode.RESTORING : readinessError;
    if (error != ErrorCode.NONE) {
      return TopicsListed.failed(error);
    }
    Map<String, UUID> topics =
        image.topicsByName().values().stream()
            .filter(topic -> topic.name().compareTo(afterName) > 0)
            .sorted(Comparator.comparing(TopicImage::name))
            .filter(
                topic ->
                    broker.allows(
                        caller, RequiredPermission.topic(Operation.DESCRIBE, topic.name())))
            .limit(TopicsListed.MAX_TOPICS)
            .collect(Collectors.toMap(TopicImage::name, TopicImage::id));
    return new TopicsListed(ErrorCode.NONE, topics, image.nextOffset());
  }

  /** Responds with the state of this broker's replica of a partition. */
  private void describeReplica(Caller caller, PartitionId partition, Consumer<Object> respond) {
    Described offline =
        Described.offline(
            partition,
            brokerId,
            "no such replica answers here, or the client may not describe its topic");
    broker.describeReplica(
        caller, partition, description -> respond.accept(description.orElse(offline)));
  }

  /**
   * Forwards a client's request to the controller, or rejects it if it is too large or too many
   * requests are pending.
   */
  private void forwardToController(
      Caller caller,
      ControllerRequest request,
      int requestBytes,
      ObjLongConsumer<ControllerResponse> respond) {
    if (requestBytes > MAX_CONTROLLER_REQUEST_BYTES) {
      respond.accept(
          request.errorResponse(
              ErrorCode.INVALID_REQUEST,
              "the request has %s bytes; allowed: %s"
                  .formatted(requestBytes, MAX_CONTROLLER_REQUEST_BYTES)),
          MetadataOffsets.NONE);
    } else if (controllerRequestPermits.tryAcquire()) {
      broker.sendToControllerWithOffset(
          caller.waitingAsNativeClient(request),
          request,
          (response, offset) -> {
            controllerRequestPermits.release();
            respond.accept(response, offset);
          });
    } else {
      respond.accept(
          request.errorResponse(
              ErrorCode.REQUEST_TIMED_OUT,
              "too many clients wait for the controller; nothing was done, try again"),
          MetadataOffsets.NONE);
    }
  }
}
