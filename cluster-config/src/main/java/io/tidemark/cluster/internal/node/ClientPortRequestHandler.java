package io.tidemark.cluster.internal.node;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.channel.ClientRequestHandler;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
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
import java.util.stream.Collectors;

/**
 * Passes the requests of Tidemark clients outside of the Akka cluster to this node's broker, which
 * serves requests such as produce and fetch. Because these clients are not trusted, it caps fetch
 * sizes, wait times, and the size and number of requests to the controller.
 */
final class ClientPortRequestHandler implements ClientRequestHandler {
  /**
   * The maximum size of a controller request, which is forwarded and must therefore fit into
   * Artery's default frame.
   */
  private static final int MAX_CONTROLLER_BYTES = 200 << 10;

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
  private final ClientQuotas quotas;
  private final int maxFetchBytes;
  private final Semaphore controllerRequests = new Semaphore(MAX_CONTROLLER_REQUESTS);

  ClientPortRequestHandler(int brokerId, BrokerApi broker, ClientQuotas quotas, int maxFetchBytes) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.quotas = quotas;
    this.maxFetchBytes = maxFetchBytes;
  }

  @Override
  public PrincipalQuota quotaOf(Caller caller) {
    return quotas.of(caller.user());
  }

  @Override
  public void ask(Caller caller, ReplicaRequest<?> request, Consumer<ReplicaResponse> answer) {
    if (request instanceof ProduceRequest produce) {
      broker.produce(caller, produce, answer::accept);
    } else if (request instanceof FetchRequest fetch
        && fetch.fetcher() instanceof Fetcher.Consumer consumer) {
      broker.ask(caller, limited(fetch, consumer), answer::accept);
    } else {
      broker.ask(caller, request, answer::accept);
    }
  }

  /** Returns a copy of a consumer's fetch whose wait time and size are within this port's limits, and which may be served with zero-copy transfers. */
  private FetchRequest limited(FetchRequest fetch, Fetcher.Consumer consumer) {
    return FetchRequest.of(
            consumer.withZeroCopy(),
            fetch.partition(),
            fetch.leaderEpoch(),
            fetch.fetchOffset(),
            Math.min(fetch.maxWaitMs(), MAX_WAIT_MS),
            Math.max(1, Math.min(fetch.maxBytes(), maxFetchBytes)))
        .after(fetch.lastFetchedEpoch());
  }

  @Override
  public void ask(Caller caller, BrokerMessage request, int bytes, Consumer<Object> answer) {
    if (request instanceof DescribeTopic describe) {
      broker.describeTopic(
          caller, describe.topic(), found -> answer.accept(withClientPorts(found)));
    } else if (request instanceof ListTopics list) {

      // Describe no topic, just for the error code, which says whether the broker's metadata is
      // current.
      broker.describeTopic(
          caller,
          null,
          found ->
              answer.accept(
                  new TopicsListed(
                      broker.image().backups().isClosed() ? ErrorCode.RESTORING : found.error(),
                      topics(caller, list.after()))));
    } else if (request instanceof DescribeReplica describe) {
      describe(caller, describe.partition(), answer);
    } else if (request instanceof AskController ask) {
      control(
          caller,
          ask.request(),
          bytes,
          response -> answer.accept(new ControllerAnswered(ask.requestId(), response)));
    } else if (request instanceof AskGroup ask) {

      CompletableFuture<GroupResponse> once = new CompletableFuture<>();
      once.thenAccept(
          response ->
              answer.accept(new GroupAnswered(ask.requestId(), response.forNativeClient())));
      broker.group(caller, ask.request(), once::complete);
      once.completeOnTimeout(NO_COORDINATOR, MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } else {
      throw new IllegalArgumentException("clients cannot send " + request);
    }
  }

  /** Returns a copy of the description in which each broker has the address of its client port instead of its Akka address. */
  private TopicDescribed withClientPorts(TopicDescribed found) {
    Map<Integer, String> addresses = new HashMap<>();
    broker
        .image()
        .brokers()
        .forEach((id, it) -> addresses.put(id, it.host() + ":" + it.clientPort()));
    addresses.keySet().retainAll(found.brokers().keySet());
    return new TopicDescribed(
        found.error(),
        found.topic(),
        found.topicId(),
        found.maxBatchBytes(),
        found.partitions(),
        addresses,
        found.unfenced(),
        found.controllerId());
  }

  /** Returns one page of the topics that the caller may describe, as IDs by name. The page begins after the given name, in alphabetical order. */
  private Map<String, UUID> topics(Caller caller, String after) {
    return broker.image().topicsByName().values().stream()
        .filter(topic -> topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(TopicImage::name))
        .filter(
            topic ->
                broker.allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topic.name())))
        .limit(TopicsListed.MAX_TOPICS)
        .collect(Collectors.toMap(TopicImage::name, TopicImage::id));
  }

  /** Responds with the state of this broker's replica of a partition. A partition that is not assigned to this broker is reported as offline, because Cluster Sharding would otherwise start an actor for any partition that a client names. */
  private void describe(Caller caller, PartitionId partition, Consumer<Object> answer) {
    Described none =
        Described.offline(
            partition,
            brokerId,
            "no such replica answers here, or the client may not describe its topic");
    PartitionState state = broker.image().partition(partition);
    if (state == null || !state.replicas().contains(brokerId)) {
      answer.accept(none);
    } else {
      broker.describeReplica(caller, partition, found -> answer.accept(found.orElse(none)));
    }
  }

  /** Forwards a client's request to the controller, or rejects it if it is too large or too many requests are pending. */
  private void control(
      Caller caller, ControllerRequest request, int bytes, Consumer<ControllerResponse> answer) {
    if (bytes > MAX_CONTROLLER_BYTES) {
      answer.accept(
          request.refused(
              ErrorCode.INVALID_REQUEST,
              "the request has %s bytes; allowed: %s".formatted(bytes, MAX_CONTROLLER_BYTES)));
    } else if (controllerRequests.tryAcquire()) {
      broker.control(
          caller,
          request,
          response -> {
            controllerRequests.release();
            answer.accept(response);
          });
    } else {
      answer.accept(
          request.refused(
              ErrorCode.REQUEST_TIMED_OUT,
              "too many clients wait for the controller; nothing was done, try again"));
    }
  }
}
