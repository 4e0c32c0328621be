package io.tidemark.internal.kafka.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.NewTopicDefaults;
import io.tidemark.internal.kafka.group.DescribeGroupsRequests;
import io.tidemark.internal.kafka.group.GroupOffsetRequests;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ResponseHeader;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Old versions have fewer fields, and the codecs throw at one that they cannot write. */
class ResponseVersionsTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final Uuid TOPIC_ID = new Uuid(3, 4);
  private static final Caller CALLER = new Caller(Caller.Kind.CLIENT, "", "");

  /** A broker that does not lead the partition any more. */
  private static final class Deposed implements BrokerApi {
    private ReplicaRequest<?> lastRequest;

    @Override
    public void status(Consumer<BrokerStatus> respond) {
      throw new UnsupportedOperationException();
    }

    @Override
    public MetadataImage image() {
      List<Integer> both = List.of(1, 2);
      return MetadataImage.EMPTY
          .apply(
              0,
              new BrokerRegistered(
                  /* brokerId= */ 1,
                  /* incarnation= */ TOPIC,
                  /* directoryId= */ TOPIC,
                  "a:1",
                  /* livenessPort= */ 0,
                  "rack",
                  /* maxMessageBytes= */ 1 << 20,
                  /* kafkaAddress= */ "a:9092",
                  /* clientPort= */ 0,
                  /* version= */ "",
                  /* minLevel= */ 0,
                  /* maxLevel= */ 0))
          .apply(1, new TopicCreated("orders", TOPIC, Map.of()))
          .apply(
              2,
              new PartitionChanged(
                  new PartitionId(TOPIC, 0),
                  new PartitionState(
                      both,
                      both,
                      /* elr= */ List.of(),
                      /* leader= */ 2,
                      /* leaderEpoch= */ 7,
                      /* partitionEpoch= */ 7,
                      /* recovering= */ false)));
    }

    @Override
    public int lastLedEpoch(PartitionId partition) {
      return -1;
    }

    @Override
    public <A extends ReplicaResponse> void sendToReplica(
        Caller caller, ReplicaRequest<A> request, Consumer<A> respond) {
      lastRequest = request;
      respond.accept(
          request.errorResponse(
              ErrorCode.NOT_LEADER_OR_FOLLOWER, new CurrentLeader(2, 7), "another one leads"));
    }

    @Override
    public ReadableRange readableRange(PartitionId partition) {
      return null;
    }

    @Override
    public Runnable awaitChange(
        PartitionId partition, ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Runnable schedule(Duration delay, Runnable task) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void sendToGroupCoordinator(
        Caller caller, GroupRequest request, Consumer<GroupResponse> respond) {
      respond.accept(new GroupResponse.Failed(ErrorCode.NOT_COORDINATOR, "another one does"));
    }

    @Override
    public void sendToControllerWithOffset(
        Caller caller, ControllerRequest request, ObjLongConsumer<ControllerResponse> respond) {
      respond.accept(new ControllerResponse.Failed(ErrorCode.NOT_CONTROLLER, "another one is"), -1);
    }

    @Override
    public boolean allows(Caller caller, RequiredPermission access) {
      return true;
    }

    @Override
    public boolean authorize(Caller caller, RequiredPermission access) {
      return true;
    }

    @Override
    public void describeTopic(Caller caller, String topic, Consumer<TopicDescribed> respond) {
      respond.accept(TopicDescribed.notReady(topic));
    }

    @Override
    public void describeReplica(
        Caller caller,
        PartitionId partition,
        Consumer<Optional<ReplicaMessage.Described>> respond) {
      respond.accept(Optional.empty());
    }
  }

  private final Deposed broker = new Deposed();
  private final AtomicReference<AbstractResponse> response = new AtomicReference<>();

  private static List<Short> versionsOf(ApiKeys api) {
    return api.allVersions();
  }

  static List<Short> produces() {
    return versionsOf(ApiKeys.PRODUCE);
  }

  static List<Short> fetches() {
    return versionsOf(ApiKeys.FETCH);
  }

  static List<Short> listOffsets() {
    return versionsOf(ApiKeys.LIST_OFFSETS);
  }

  static List<Short> metadata() {
    return versionsOf(ApiKeys.METADATA);
  }

  static List<Short> offsetFetches() {
    return versionsOf(ApiKeys.OFFSET_FETCH);
  }

  static List<Short> describeGroups() {
    return versionsOf(ApiKeys.DESCRIBE_GROUPS);
  }

  private void assertCanBeWritten(ApiKeys api, short version) {
    ResponseHeader header = new ResponseHeader(1, api.responseHeaderVersion(version));
    assertThat(response.get().toSend(header, version).size()).isGreaterThan(0);
  }

  @ParameterizedTest
  @MethodSource("produces")
  void a_produce_error_response_is_serializable_in_every_version(short version) {
    produce(version, -1, 5);

    assertCanBeWritten(ApiKeys.PRODUCE, version);
  }

  /** The request thus stays in flight until the batch is written, which slows the producer down. */
  @ParameterizedTest
  @MethodSource("produces")
  void a_large_acks_0_batch_is_passed_to_the_replica_with_acks_1(short version) {
    produce(version, 0, 256 << 10);

    assertEquals(
        Acks.LEADER,
        ((io.tidemark.internal.protocol.replica.ProduceRequest) broker.lastRequest).acks());
  }

  private void produce(short version, int acks, int bytes) {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) acks);
    MemoryRecords records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[bytes]));
    data.topicData()
        .add(
            new TopicProduceData()
                .setName(version < 13 ? "orders" : "")
                .setTopicId(version < 13 ? Uuid.ZERO_UUID : TOPIC_ID)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));

    new ProduceRequests(broker)
        .handleProduce(
            new ProduceRequest(data, version),
            new KafkaClientIdentity(CALLER, "test", /* connection= */ 0),
            response::set);
  }

  @ParameterizedTest
  @MethodSource("fetches")
  void a_fetch_error_response_is_serializable_in_every_version(short version) {
    FetchRequestData data = new FetchRequestData().setMaxWaitMs(500).setMinBytes(1);
    data.topics()
        .add(
            new FetchTopic()
                .setTopic(version < 13 ? "orders" : "")
                .setTopicId(version < 13 ? Uuid.ZERO_UUID : TOPIC_ID)
                .setPartitions(List.of(new FetchPartition().setPartitionMaxBytes(1 << 20))));

    MemoryAccount memory = MemoryBudget.unlimited().open(MemoryCategory.REQUESTS, "port");
    new FetchRequests(broker, new ClientMemoryLimiter(memory, 0), memory)
        .handleFetch(new FetchRequest(data, version), CALLER, response::set);

    assertCanBeWritten(ApiKeys.FETCH, version);
  }

  @ParameterizedTest
  @MethodSource("listOffsets")
  void a_list_offsets_error_response_is_serializable_in_every_version(short version) {
    ListOffsetsRequestData data = new ListOffsetsRequestData();
    data.topics()
        .add(
            new ListOffsetsTopic()
                .setName("orders")
                .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1))));

    new ListOffsetsRequests(broker)
        .handleListOffsets(
            ListOffsetsRequest.parse(readable(data, version), version), CALLER, response::set);

    assertCanBeWritten(ApiKeys.LIST_OFFSETS, version);
  }

  @ParameterizedTest
  @MethodSource("metadata")
  void a_metadata_response_is_serializable_in_every_version(short version) {
    MetadataRequestData data = new MetadataRequestData().setTopics(version == 0 ? List.of() : null);

    new MetadataRequests(
            1,
            broker,
            new NewTopicDefaults(
                /* autoCreate= */ true, /* partitions= */ 1, /* replicationFactor= */ 1, Map.of()))
        .handleMetadata(new MetadataRequest(data, version), CALLER, response::set);

    assertCanBeWritten(ApiKeys.METADATA, version);
  }

  @ParameterizedTest
  @MethodSource("offsetFetches")
  void an_offset_fetch_response_from_a_non_coordinator_is_serializable_in_every_version(
      short version) {
    OffsetFetchRequestData data = new OffsetFetchRequestData();
    if (version < 8) {
      data.setGroupId("group");
    } else {
      data.setGroups(
          List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId("group")));
    }

    new GroupOffsetRequests(broker)
        .handleOffsetFetch(
            OffsetFetchRequest.parse(readable(data, version), version), CALLER, response::set);

    assertCanBeWritten(ApiKeys.OFFSET_FETCH, version);
  }

  @ParameterizedTest
  @MethodSource("describeGroups")
  void a_description_of_groups_from_a_non_coordinator_is_serializable_in_every_version(
      short version) {
    var data = new DescribeGroupsRequestData().setGroups(List.of("group"));
    var request = DescribeGroupsRequest.parse(readable(data, version), version);

    response.set(new DescribeGroupsRequests(broker).handleDescribeGroups(request, CALLER).join());

    assertCanBeWritten(ApiKeys.DESCRIBE_GROUPS, version);
    assertThat(response.get().errorCounts()).containsOnlyKeys(Errors.NOT_COORDINATOR);
  }

  private static Readable readable(Message data, short version) {
    return MessageUtil.toByteBufferAccessor(data, version);
  }
}
