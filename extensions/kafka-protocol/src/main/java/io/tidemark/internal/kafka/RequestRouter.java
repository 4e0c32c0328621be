package io.tidemark.internal.kafka;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.ResponseDispatchingBroker;
import io.tidemark.internal.kafka.admin.AclRequests;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.common.MetadataCatchUp;
import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.kafka.group.ClassicMembershipRequests;
import io.tidemark.internal.kafka.group.ConsumerHeartbeatRequests;
import io.tidemark.internal.kafka.group.FindCoordinatorRequests;
import io.tidemark.internal.kafka.group.GroupOffsetRequests;
import io.tidemark.internal.kafka.group.TxnOffsetCommitRequests;
import io.tidemark.internal.kafka.partition.FetchRequests;
import io.tidemark.internal.kafka.partition.ListOffsetsRequests;
import io.tidemark.internal.kafka.partition.MetadataRequests;
import io.tidemark.internal.kafka.partition.OffsetsForLeaderEpochRequests;
import io.tidemark.internal.kafka.partition.ProduceRequests;
import io.tidemark.internal.kafka.transaction.HangingTransactionRequests;
import io.tidemark.internal.kafka.transaction.InitProducerIdRequests;
import io.tidemark.internal.kafka.transaction.TransactionListingRequests;
import io.tidemark.internal.kafka.transaction.TransactionRequests;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.network.Send;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Parses the requests that {@link KafkaConnectionLoop} receives from Kafka clients, dispatches each
 * to the handler of its API, and encodes the response. It creates all handlers, and responds to
 * ApiVersions itself from the list of registered APIs.
 */
final class RequestRouter {

  /** The memory on which the handlers draw. */
  record Memory(ClientMemoryLimiter clients, MemoryAccount fetchSessions) {}

  private static final ListenerName LISTENER =
      ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT);

  /** Limits the combined memory of the connections' buffers and of fetches in progress. */
  final ClientMemoryLimiter clientMemory;

  private final int brokerId;
  private final BrokerApi broker;
  private final ApiHandlers handlers;
  private final RateLimitedLogger warnings =
      new RateLimitedLogger(EscapingLogger.of(RequestRouter.class));
  private final Executor networkThread;
  private final ProduceRequests produceRequests;
  private final PendingLeaderships pendingLeaderships;
  private final MetadataCatchUp catchUp;
  private final ApiVersionCollection supportedVersions = new ApiVersionCollection();

  /**
   * Creates and registers the handlers of all supported APIs.
   *
   * @param brokerId this node's broker ID
   * @param networkThread runs a task on the thread that serves the connections
   */
  RequestRouter(
      int brokerId,
      BrokerApi localBroker,
      KafkaSettings settings,
      Memory memory,
      Executor networkThread) {
    this.brokerId = brokerId;
    this.broker = new ResponseDispatchingBroker(networkThread::execute, localBroker);
    this.networkThread = networkThread;
    this.clientMemory = memory.clients();
    this.pendingLeaderships = new PendingLeaderships(brokerId, broker);
    this.catchUp = new MetadataCatchUp(broker);
    this.handlers = new ApiHandlers(broker);
    this.produceRequests = new ProduceRequests(broker);
    handlers.register(ApiKeys.API_VERSIONS, this::handleApiVersions);
    handlers.register(
        ApiKeys.METADATA,
        new MetadataRequests(brokerId, broker, settings.newTopics())::handleMetadata);
    handlers.registerWithClientId(ApiKeys.PRODUCE, produceRequests::handleProduce);
    handlers.register(
        ApiKeys.FETCH,
        new FetchRequests(broker, clientMemory, memory.fetchSessions())::handleFetch);
    handlers.register(ApiKeys.LIST_OFFSETS, new ListOffsetsRequests(broker)::handleListOffsets);
    handlers.registerWithClientId(
        ApiKeys.INIT_PRODUCER_ID, new InitProducerIdRequests(broker)::handleInitProducerId);
    handlers.register(
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        new OffsetsForLeaderEpochRequests(broker)::handleOffsetForLeaderEpoch);
    registerGroupApis();
    registerTransactionApis();
    AclRequests acls = new AclRequests(broker);
    handlers.registerAsync(ApiKeys.DESCRIBE_ACLS, acls::handleDescribeAcls);
    handlers.registerAsync(ApiKeys.CREATE_ACLS, acls::handleCreateAcls);
    handlers.registerAsync(ApiKeys.DELETE_ACLS, acls::handleDeleteAcls);
    AdminApis.registerTopicApis(handlers, brokerId, broker, settings);
    AdminApis.registerClusterApis(handlers, brokerId, broker, settings);
    if (settings.security().usesSasl()) {
      // Kafka's channel handles these requests itself during authentication, so any that reach the
      // router are out of sequence.
      handlers.register(ApiKeys.SASL_HANDSHAKE, RequestRouter::rejectSaslRequest);
      handlers.register(ApiKeys.SASL_AUTHENTICATE, RequestRouter::rejectSaslRequest);
    }
    handlers.supportedApis().forEach(api -> supportedVersions.add(AdvertisedVersions.of(api)));
  }

  private static void rejectSaslRequest(
      AbstractRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    respond.accept(request.getErrorResponse(Errors.ILLEGAL_SASL_STATE.exception()));
  }

  private void registerGroupApis() {
    ClassicMembershipRequests memberships = new ClassicMembershipRequests(broker);
    GroupOffsetRequests offsets = new GroupOffsetRequests(broker);
    handlers.register(
        ApiKeys.FIND_COORDINATOR, new FindCoordinatorRequests(broker)::handleFindCoordinator);
    handlers.registerWithClientId(ApiKeys.JOIN_GROUP, memberships::handleJoinGroup);
    handlers.register(ApiKeys.SYNC_GROUP, memberships::handleSyncGroup);
    handlers.register(ApiKeys.HEARTBEAT, memberships::handleHeartbeat);
    handlers.registerAsync(ApiKeys.LEAVE_GROUP, memberships::handleLeaveGroup);
    handlers.registerWithClientId(
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        new ConsumerHeartbeatRequests(broker)::handleConsumerGroupHeartbeat);
    handlers.register(ApiKeys.OFFSET_COMMIT, offsets::handleOffsetCommit);
    handlers.register(ApiKeys.OFFSET_FETCH, offsets::handleOffsetFetch);
    AdminApis.registerGroupApis(handlers, brokerId, broker);
    handlers.registerWithClientId(
        ApiKeys.TXN_OFFSET_COMMIT, new TxnOffsetCommitRequests(broker)::handleTxnOffsetCommit);
  }

  private void registerTransactionApis() {
    var transactions = new TransactionRequests(broker);
    var listings = new TransactionListingRequests(brokerId, broker);
    var hanging = new HangingTransactionRequests(broker);
    handlers.registerWithClientId(
        ApiKeys.ADD_PARTITIONS_TO_TXN, transactions::handleAddPartitionsToTxn);
    handlers.registerWithClientId(ApiKeys.ADD_OFFSETS_TO_TXN, transactions::handleAddOffsetsToTxn);
    handlers.registerWithClientId(ApiKeys.END_TXN, transactions::handleEndTxn);
    handlers.register(ApiKeys.LIST_TRANSACTIONS, listings::handleListTransactions);
    handlers.register(ApiKeys.DESCRIBE_TRANSACTIONS, listings::handleDescribeTransactions);
    handlers.register(ApiKeys.DESCRIBE_PRODUCERS, hanging::handleDescribeProducers);
    handlers.register(ApiKeys.WRITE_TXN_MARKERS, hanging::handleWriteTxnMarkers);
  }

  /**
   * Parses the header and the body of a request that has arrived on the given channel.
   *
   * @throws RuntimeException if the request is malformed or its API is not supported. The caller
   *     must close the connection, because there is no response that the client could parse
   */
  BoundedRequestParser.ParsedRequest parse(
      ByteBuffer payload, KafkaChannel channel, InetAddress clientAddress) {
    RequestHeader header = BoundedRequestParser.parseHeader(payload);
    if (!handlers.supports(header.apiKey())) {
      throw new InvalidRequestException(header.apiKey() + " is not supported");
    }
    RequestContext context =
        new RequestContext(
            header,
            channel.id(),
            clientAddress,
            channel.principal(),
            LISTENER,
            SecurityProtocol.PLAINTEXT,
            ClientInformation.EMPTY,
            false);
    return BoundedRequestParser.parseBody(context, payload);
  }

  /**
   * Prepares the call of a request's handler, and determines the starting partition leaders for
   * which that call must wait. The handler does not run yet.
   */
  RequestsAwaitingLeadership.Request route(
      BoundedRequestParser.ParsedRequest parsed,
      KafkaConnection connection,
      RequestExchange exchange) {
    RequestContext context = parsed.context();
    AbstractRequest request = parsed.request();
    AdminRequestTimeout timeout =
        AdminRequestTimeout.start(
            request,
            broker,
            response ->
                networkThread.execute(() -> sendResponse(response, context, connection, exchange)));
    Caller caller =
        new Caller(
            Caller.Kind.CLIENT,
            context.principal().getName(),
            context.clientAddress.getHostAddress(),
            () -> exchange.isConnectionOpen() && !timeout.hasExpired());
    if (request instanceof ProduceRequest produce && produce.acks() == 0) {
      // The port retries this write if the leader is overloaded, and later writes must not overtake
      // the retry.
      exchange.blockLaterRequests();
    }
    var client =
        new KafkaClientIdentity(
            caller, context.header.clientId(), connection.number().assignTo(request));

    return new RequestsAwaitingLeadership.Request(
        pendingLeaderships.waitConditionsFor(request),
        System.nanoTime(),
        () ->
            catchUp.runWhenCaughtUp(
                request,
                () -> dispatch(request, context.header, client, exchange, timeout::respond)));
  }

  /**
   * Calls the handler of the request's API. If the handler throws unexpectedly, closes the
   * connection.
   */
  private void dispatch(
      AbstractRequest request,
      RequestHeader header,
      KafkaClientIdentity client,
      RequestExchange exchange,
      Consumer<AbstractResponse> respond) {
    try {
      if (request instanceof ProduceRequest produce && produce.acks() == 0) {
        produceRequests.handleProduceWithoutAcks(produce, client, exchange);
      } else {
        handlers.handlerFor(header.apiKey()).handle(request, client, respond);
      }
    } catch (InvalidRegularExpression e) {
      respond.accept(request.getErrorResponse(e));
    } catch (RuntimeException e) {
      warnings.warn(() -> "Cannot answer a Kafka client: %s: %s".formatted(e, header));
      exchange.closeConnection();
    }
  }

  /**
   * Encodes a response, and completes the exchange with it. If encoding fails, closes the
   * connection.
   */
  private void sendResponse(
      AbstractResponse response,
      RequestContext context,
      KafkaConnection connection,
      RequestExchange exchange) {
    try {
      connection.throttle().handleResponse(response, System.nanoTime());
      Send send = context.buildResponseSend(response);
      exchange.completeWithResponse(
          response instanceof FetchResponse ? new FetchResponseSend(send) : send);
    } catch (RuntimeException e) {
      warnings.warn(
          () -> "Cannot encode the answer to a Kafka client: %s: %s".formatted(e, context.header));
      exchange.closeConnection();
    }
  }

  private void handleApiVersions(
      ApiVersionsRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    if (request.hasUnsupportedRequestVersion()) {
      respond.accept(request.getErrorResponse(0, Errors.UNSUPPORTED_VERSION.exception()));
    } else if (!request.isValid()) {
      respond.accept(request.getErrorResponse(0, Errors.INVALID_REQUEST.exception()));
    } else if (expectsAnotherNode(request.data())) {
      respond.accept(request.getErrorResponse(0, Errors.REBOOTSTRAP_REQUIRED.exception()));
    } else {
      respond.accept(apiVersionsResponse(request.version()));
    }
  }

  /** Returns whether the client knows this address as another node's or cluster's (KIP-1242). */
  private boolean expectsAnotherNode(ApiVersionsRequestData request) {
    if (request.clusterId() == null) {
      return false;
    }
    // A node that has just started may not know its cluster yet.
    var clusterId = broker.image().clusterId();
    boolean isOtherCluster = clusterId != null && !request.clusterId().equals(clusterId.toString());
    return isOtherCluster || request.nodeId() != brokerId;
  }

  /**
   * Returns the supported APIs with their versions.
   *
   * @param requestVersion the version of the ApiVersions request, which does not affect the result
   */
  ApiVersionsResponse apiVersionsResponse(short requestVersion) {
    var response =
        new ApiVersionsResponseData()
            .setApiKeys(supportedVersions.duplicate())
            .setFinalizedFeaturesEpoch(0);
    // This feature level makes producers use the newer transaction protocol of KIP-890.
    addFeature(response, "transaction.version", (short) 2);
    // Admin UIs infer the broker's Kafka release from this feature. Level 25 means Kafka 4.0.
    addFeature(response, "metadata.version", (short) 25);
    return new ApiVersionsResponse(response);
  }

  private static void addFeature(ApiVersionsResponseData response, String feature, short level) {
    response
        .supportedFeatures()
        .add(new SupportedFeatureKey().setName(feature).setMinVersion(level).setMaxVersion(level));
    response
        .finalizedFeatures()
        .add(
            new FinalizedFeatureKey()
                .setName(feature)
                .setMinVersionLevel(level)
                .setMaxVersionLevel(level));
  }
}
