package io.tidemark.kafka;

import io.tidemark.broker.BrokerApi;
import io.tidemark.request.Caller;
import io.tidemark.security.RareLog;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeProducersRequest;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListTransactionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.LoggerFactory;

/** Reads each request, and gives it to who answers that API. */
final class RequestRouter {

  private static final ListenerName LISTENER =
      ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT);

  /** Answers the requests of one API. */
  private interface Handler<T extends AbstractRequest> {
    void handle(T request, Caller caller, Consumer<AbstractResponse> answer);
  }

  private final Map<ApiKeys, Handler<AbstractRequest>> handlers = new EnumMap<>(ApiKeys.class);
  private final RareLog faults = new RareLog(LoggerFactory.getLogger(RequestRouter.class));
  private final ProduceRequests produces;
  private final ApiVersionCollection versions = new ApiVersionCollection();

  /**
   * @param brokerId this node's
   */
  RequestRouter(int brokerId, BrokerApi broker, KafkaSettings settings) {
    this.produces = new ProduceRequests(broker);
    add(ApiKeys.API_VERSIONS, ApiVersionsRequest.class, this::apiVersions);
    add(
        ApiKeys.METADATA,
        MetadataRequest.class,
        new MetadataRequests(brokerId, broker, settings.autoCreateTopics())::answer);
    add(ApiKeys.PRODUCE, ProduceRequest.class, produces::answer);
    add(ApiKeys.FETCH, FetchRequest.class, new FetchRequests(broker)::answer);
    add(ApiKeys.LIST_OFFSETS, ListOffsetsRequest.class, new ListOffsetsRequests(broker)::answer);
    add(
        ApiKeys.INIT_PRODUCER_ID,
        InitProducerIdRequest.class,
        new InitProducerIdRequests(broker)::answer);
    add(
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        OffsetsForLeaderEpochRequest.class,
        new EpochRequests(broker)::answer);
    addGroups(broker);
    addTransactions(brokerId, broker);
    AclRequests acls = new AclRequests(broker);
    add(ApiKeys.DESCRIBE_ACLS, DescribeAclsRequest.class, acls::describe);
    add(ApiKeys.CREATE_ACLS, CreateAclsRequest.class, acls::create);
    add(ApiKeys.DELETE_ACLS, DeleteAclsRequest.class, acls::delete);
    handlers.keySet().forEach(api -> versions.add(versionsOf(api)));
    if (!settings.security().users().isEmpty()) {
      // The connection itself answers them, before any request comes here.
      versions.add(versionsOf(ApiKeys.SASL_HANDSHAKE));
      versions.add(versionsOf(ApiKeys.SASL_AUTHENTICATE));
    }
  }

  private void addGroups(BrokerApi broker) {
    Members members = new Members();
    MembershipRequests memberships = new MembershipRequests(broker, members);
    OffsetRequests offsets = new OffsetRequests(broker, members);
    add(
        ApiKeys.FIND_COORDINATOR,
        FindCoordinatorRequest.class,
        new CoordinatorRequests(broker)::answer);
    add(ApiKeys.JOIN_GROUP, JoinGroupRequest.class, memberships::join);
    add(ApiKeys.SYNC_GROUP, SyncGroupRequest.class, memberships::sync);
    add(ApiKeys.HEARTBEAT, HeartbeatRequest.class, memberships::heartbeat);
    add(ApiKeys.LEAVE_GROUP, LeaveGroupRequest.class, memberships::leave);
    add(
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        ConsumerGroupHeartbeatRequest.class,
        new ConsumerHeartbeats(broker, members)::answer);
    add(ApiKeys.OFFSET_COMMIT, OffsetCommitRequest.class, offsets::commit);
    add(ApiKeys.OFFSET_FETCH, OffsetFetchRequest.class, offsets::fetch);
    add(
        ApiKeys.TXN_OFFSET_COMMIT,
        TxnOffsetCommitRequest.class,
        new TxnOffsetCommits(broker, members)::answer);
  }

  private void addTransactions(int brokerId, BrokerApi broker) {
    var transactions = new TransactionRequests(broker);
    var listings = new TransactionListings(brokerId, broker);
    var hanging = new HangingTransactions(broker);
    add(
        ApiKeys.ADD_PARTITIONS_TO_TXN,
        AddPartitionsToTxnRequest.class,
        transactions::addPartitions);
    add(ApiKeys.ADD_OFFSETS_TO_TXN, AddOffsetsToTxnRequest.class, transactions::addOffsets);
    add(ApiKeys.END_TXN, EndTxnRequest.class, transactions::end);
    add(ApiKeys.LIST_TRANSACTIONS, ListTransactionsRequest.class, listings::list);
    add(ApiKeys.DESCRIBE_TRANSACTIONS, DescribeTransactionsRequest.class, listings::describe);
    add(ApiKeys.DESCRIBE_PRODUCERS, DescribeProducersRequest.class, hanging::describeProducers);
    add(ApiKeys.WRITE_TXN_MARKERS, WriteTxnMarkersRequest.class, hanging::abort);
  }

  private <T extends AbstractRequest> void add(ApiKeys api, Class<T> type, Handler<T> handler) {
    handlers.put(
        api, (request, caller, answer) -> handler.handle(type.cast(request), caller, answer));
  }

  private static ApiVersion versionsOf(ApiKeys api) {
    // Without the first versions, old releases of librdkafka do not compress.
    short oldest = api == ApiKeys.PRODUCE ? 0 : api.oldestVersion();
    return new ApiVersion()
        .setApiKey(api.id)
        .setMinVersion(oldest)
        .setMaxVersion(
            api == ApiKeys.ADD_PARTITIONS_TO_TXN
                ? TransactionRequests.LAST_CLIENT_VERSION
                : api.latestVersion(false));
  }

  /**
   * @throws RuntimeException when it is no request, or one that was not offered: there is no answer
   *     that the client could read
   */
  void handle(ByteBuffer payload, KafkaChannel connection, InetAddress client, Exchange exchange) {
    RequestHeader header = RequestHeader.parse(payload);
    Handler<AbstractRequest> handler = handlers.get(header.apiKey());
    if (handler == null) {
      throw new InvalidRequestException(header.apiKey() + " is not supported");
    }
    RequestContext context =
        new RequestContext(
            header,
            connection.id(),
            client,
            connection.principal(),
            LISTENER,
            SecurityProtocol.PLAINTEXT,
            ClientInformation.EMPTY,
            false);
    AbstractRequest request = context.parseRequest(payload).request;
    Caller caller =
        new Caller(Caller.Kind.CLIENT, context.principal().getName(), client.getHostAddress());
    Consumer<AbstractResponse> answer =
        response -> {
          try {
            exchange.answer(context.buildResponseSend(response));
          } catch (RuntimeException e) {
            faults.warn(
                () -> "Cannot encode the answer to a Kafka client: %s: %s".formatted(e, header));
            exchange.closeConnection();
          }
        };
    try {
      if (request instanceof ProduceRequest produce && produce.acks() == 0) {
        produces.write(produce, caller, exchange);
      } else {
        handler.handle(request, caller, answer);
      }
    } catch (RuntimeException e) {
      faults.warn(() -> "Cannot answer a Kafka client: %s: %s".formatted(e, header));
      exchange.closeConnection();
    }
  }

  private void apiVersions(
      ApiVersionsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    if (request.hasUnsupportedRequestVersion()) {
      answer.accept(request.getErrorResponse(0, Errors.UNSUPPORTED_VERSION.exception()));
    } else if (!request.isValid()) {
      answer.accept(request.getErrorResponse(0, Errors.INVALID_REQUEST.exception()));
    } else {
      answer.accept(versions(request.version()));
    }
  }

  /**
   * The supported APIs with their versions.
   *
   * @param asked the same for all versions of the question
   */
  ApiVersionsResponse versions(short asked) {
    var response =
        new ApiVersionsResponseData().setApiKeys(versions.duplicate()).setFinalizedFeaturesEpoch(0);
    // With this feature, producers use the protocol of KIP-890.
    String feature = "transaction.version";
    short level = 2;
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
    return new ApiVersionsResponse(response);
  }
}
