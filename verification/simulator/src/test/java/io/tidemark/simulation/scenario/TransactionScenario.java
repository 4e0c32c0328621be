package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.ProducerConnections;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.AbortedTransactionFilter;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.DescribeTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.simulation.SimulatedCoordinatorRuntime;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.TransactionChecker;
import io.tidemark.simulation.plan.SimulationProfile;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The fixture for scripted transaction tests: three simulated nodes with a topic of three
 * partitions. A test plays the client by sending individual protocol requests, and holds back
 * messages or crashes nodes to force an exact order of events.
 */
final class TransactionScenario {
  static final int TIMEOUT_MS = 60_000;
  static final String GROUP = "billing";

  /** A producer instance's ID, for requests in which that ID does not matter. */
  static final UUID INSTANCE = new UUID(1, 1);

  private static final long NO_PRODUCER_ID = -1;
  private static final short NO_PRODUCER_EPOCH = -1;
  private static final int MAX_PRODUCER_EPOCH = Short.MAX_VALUE - 1;

  final Simulation sim;

  TransactionScenario() {
    sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED);
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    runUntil(() -> sim.invariants.image().topicsByName().size() == 3);
    settle();
  }

  void runUntil(BooleanSupplier condition) {
    long end = sim.now + 30_000 * MS;
    while (!condition.getAsBoolean()) {
      assertThat(sim.now).as("it did not happen").isLessThan(end);
      sim.step();
    }
  }

  void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    runUntil(() -> sim.now >= end);
  }

  /** Runs long enough for a failover, and for markers to be sent again. */
  void settle() {
    runForMillis(3_000);
  }

  PartitionId partition(int number) {
    return new PartitionId(sim.clients.topicId(TransactionChecker.TOPIC), number);
  }

  SimulatedNode leaderOf(PartitionId id) {
    return sim.node(sim.invariants.image().partition(id).leader());
  }

  SimulatedNode leader() {
    return leaderOf(partition(0));
  }

  SimulatedNode follower() {
    return sim.node(leader().id % 3 + 1);
  }

  LogState log(SimulatedNode node) {
    return node.broker().replica(partition(0)).core().log();
  }

  SimulatedNode coordinator(String topic) {
    return leaderOf(sim.transactions.firstPartitionOf(topic));
  }

  /** Crashes the node, drops all held messages, and gives the other nodes time to take over. */
  void failOver(SimulatedNode node) {
    node.crash();
    sim.network.held.clear();
    sim.network.release();
    settle();
  }

  void holdMarkers() {
    sim.network.hold(WriteMarkerRequest.class::isInstance);
  }

  void releaseHeldMessages() {
    sim.network.release();
    settle();
  }

  @SuppressWarnings("unchecked")
  <A extends ReplicaResponse> CompletableFuture<A> send(
      SimulatedNode to, ReplicaRequest<A> request) {
    CompletableFuture<A> result = new CompletableFuture<>();
    sim.sendToReplica(CLIENT_ENDPOINT, to.id, request, response -> result.complete((A) response));
    return result;
  }

  <A> A await(CompletableFuture<A> result) {
    runUntil(result::isDone);
    return result.join();
  }

  /** Sends a request as a live client does, which repeats it if its connection is in doubt. */
  <A extends ReplicaResponse> A sendAndAwait(ReplicaRequest<A> request) {
    A response = sendOnce(request);
    return asksForRetry(response) ? sendOnce(request) : response;
  }

  TransactionResponse sendAndAwait(TransactionRequest request) {
    return sendAndAwait(toCoordinator(request));
  }

  GroupResponse sendAndAwait(GroupRequest request) {
    GroupResponse response = sendOnce(request);
    return asksForRetry(response) ? sendOnce(request) : response;
  }

  /** Delivers a request without a retry, as on a connection that its client has abandoned. */
  <A extends ReplicaResponse> A sendOnce(ReplicaRequest<A> request) {
    return await(send(leaderOf(request.partition()), request));
  }

  TransactionResponse sendOnce(TransactionRequest request) {
    return sendOnce(toCoordinator(request));
  }

  GroupResponse sendOnce(GroupRequest request) {
    CompletableFuture<GroupResponse> result = new CompletableFuture<>();
    sim.sendToGroupCoordinator(coordinator(TopicName.GROUPS).id, request, result::complete);
    return await(result);
  }

  private CoordinatorRequest toCoordinator(TransactionRequest request) {
    return new CoordinatorRequest(
        sim.transactions.firstPartitionOf(TopicName.TRANSACTIONS), request);
  }

  private static boolean asksForRetry(Response response) {
    return response.toString().contains(ProducerConnections.RETRY_MESSAGE);
  }

  /** Returns a producer that has not received its producer ID and epoch yet. */
  static TransactionalProducer uninitializedProducer(String id, boolean legacy) {
    return new TransactionalProducer(id, NO_PRODUCER_ID, NO_PRODUCER_EPOCH, legacy);
  }

  /**
   * Initializes a new producer instance, which fences any earlier instance with this transactional
   * ID.
   */
  TransactionalProducer init(String id) {
    return init(id, /* legacy= */ false);
  }

  TransactionalProducer init(String id, boolean legacy) {
    TransactionalProducer producer = uninitializedProducer(id, legacy);
    return producerAfter(
        producer,
        sendAndAwait(new InitProducer(producer, TIMEOUT_MS, sim.random.uuid(), "the test")));
  }

  /**
   * Initializes a producer that keeps its epoch across transactions, like Kafka's clients before
   * 4.0.
   */
  TransactionalProducer initLegacy(String id) {
    return init(id, /* legacy= */ true);
  }

  /** Initializes a producer repeatedly, until it has the last epoch of its producer ID. */
  TransactionalProducer initAtMaxEpoch(String id) {
    TransactionalProducer first = init(id);
    SimulatedCoordinatorRuntime coordinator =
        coordinator(TopicName.TRANSACTIONS).broker().coordinators;
    for (int epoch = first.epoch(); epoch < MAX_PRODUCER_EPOCH - 1; epoch++) {
      var current =
          new TransactionalProducer(id, first.producerId(), (short) epoch, /* legacy= */ false);
      var bumpEpoch = new InitProducer(current, /* timeoutMs= */ 1_000, INSTANCE, /* owner= */ "");
      coordinator.handleRequest(
          new CoordinatorRequest(/* partition= */ null, bumpEpoch), response -> {});
      if (epoch % 40 == 0) {
        // Let the coordinator catch up, because it limits the number of pending responses.
        stateOf(id);
      }
    }
    TransactionalProducer last = init(id);
    assertEquals(MAX_PRODUCER_EPOCH, last.epoch());
    return last;
  }

  TransactionalProducer commit(TransactionalProducer producer) {
    return producerAfter(producer, sendAndAwait(new EndTransaction(producer, /* commit= */ true)));
  }

  TransactionalProducer abort(TransactionalProducer producer) {
    return producerAfter(producer, sendAndAwait(new EndTransaction(producer, /* commit= */ false)));
  }

  private static TransactionalProducer producerAfter(
      TransactionalProducer producer, TransactionResponse response) {
    var next = assertInstanceOf(TransactionResponse.Accepted.class, response, response::toString);
    return new TransactionalProducer(
        producer.transactionalId(),
        next.producerId(),
        next.producerEpoch(),
        producer.legacy(),
        producer.connection());
  }

  TransactionState stateOf(String id) {
    return ((TransactionResponse.Described) sendAndAwait(new DescribeTransaction(id)))
        .transactions()
        .get(0)
        .state();
  }

  static RecordBatchBuilder builder(long producerId, short epoch, int sequence, String value) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 96);
    builder.append(0, null, StandardCharsets.UTF_8.encode(value), List.of());
    return builder.setProducer(producerId, epoch, sequence);
  }

  ProduceRequest transactionalBatch(
      TransactionalProducer producer, int partition, int sequence, String value) {
    return new ProduceRequest(
        partition(partition),
        ANY_LEADER_EPOCH,
        Acks.ALL,
        builder(producer.producerId(), producer.epoch(), sequence, value).buildTransactional(),
        producer);
  }

  /**
   * Creates the request for a producer epoch's first batch in a partition, which has sequence
   * number 0.
   */
  ProduceRequest firstBatch(TransactionalProducer producer, int partition, String value) {
    return transactionalBatch(producer, partition, /* sequence= */ 0, value);
  }

  /** Creates the request for the batch that follows {@link #firstBatch}. */
  ProduceRequest secondBatch(TransactionalProducer producer, int partition, String value) {
    return transactionalBatch(producer, partition, /* sequence= */ 1, value);
  }

  /** Creates a non-transactional request for partition 0, without a producer ID. */
  ProduceRequest nonTransactionalBatch(String value) {
    return nonTransactionalBatch(NO_PRODUCER_ID, value);
  }

  /** Creates a non-transactional request for partition 0, with this producer's first batch. */
  ProduceRequest nonTransactionalBatch(long producerId, String value) {
    return new ProduceRequest(
        partition(0),
        Acks.ALL,
        builder(producerId, /* epoch= */ (short) 0, /* sequence= */ 0, value).build(0, -1));
  }

  /** Writes the first batch of a transaction in that partition. */
  void write(TransactionalProducer producer, int partition, String value) {
    ProduceResponse response = sendAndAwait(firstBatch(producer, partition, value));
    assertEquals(ErrorCode.NONE, response.error(), response.message());
  }

  WriteMarkerRequest marker(TransactionalProducer producer, boolean commit, int coordinatorEpoch) {
    return new WriteMarkerRequest(
        partition(0),
        new TransactionMarker(
            producer.producerId(), (short) (producer.epoch() + 1), commit, coordinatorEpoch),
        /* legacy= */ false);
  }

  /** Creates a {@code read_committed} fetch for partition 0 that does not wait for records. */
  FetchRequest fetchFrom(long offset) {
    return fetch(/* partition= */ 0, offset, /* maxWaitMs= */ 0);
  }

  /**
   * Creates a {@code read_committed} fetch from the start of partition 0 that waits for records.
   */
  FetchRequest waitingFetch() {
    return fetch(/* partition= */ 0, /* offset= */ 0, /* maxWaitMs= */ 20_000);
  }

  private FetchRequest fetch(int partition, long offset, int maxWaitMs) {
    return FetchRequest.forConsumer(
            partition(partition), ANY_LEADER_EPOCH, offset, maxWaitMs, /* maxBytes= */ 1 << 20)
        .withFetcher(new Fetcher.Consumer("", IsolationLevel.READ_COMMITTED));
  }

  /**
   * Gives markers in flight time to arrive, and returns the values that a {@code read_committed}
   * consumer then sees in the partition.
   */
  List<String> readCommitted(int partition) {
    runForMillis(200);
    return valuesOf(sendAndAwait(fetch(partition, /* offset= */ 0, /* maxWaitMs= */ 0)));
  }

  static List<String> valuesOf(FetchResponse response) {
    assertEquals(ErrorCode.NONE, response.error());
    return AbortedTransactionFilter.dropAborted(
            RecordBatches.parse(response.records()), response.abortedTransactions())
        .stream()
        .map(batch -> StandardCharsets.UTF_8.decode(batch.records().get(0).value()).toString())
        .toList();
  }

  GroupResponse.Assigned join(String member) {
    return (GroupResponse.Assigned)
        sendAndAwait(
            new GroupRequest.Heartbeat(
                GROUP,
                member,
                /* generation= */ 0,
                /* version= */ 0,
                /* held= */ List.of(),
                List.of(TransactionChecker.TOPIC),
                /* sessionTimeoutMs= */ 60_000));
  }

  /** Creates an offset commit for partition 0 from a consumer that is not a member of the group. */
  CommitOffsets offsetCommit(String group, long offset) {
    return offsetCommit(group, /* member= */ "", /* version= */ 0, offset);
  }

  /**
   * Creates an offset commit for partition 0 from a member that has this version of its assignment.
   */
  CommitOffsets offsetCommit(String group, String member, long version, long offset) {
    var committed = new CommittedOffset(partition(0), offset, /* leaderEpoch= */ 0);
    return new CommitOffsets(
        group, member, /* generation= */ 0, version, /* sequence= */ 0, List.of(committed));
  }

  List<Long> committedOffsets() {
    runForMillis(200);
    return ((GroupResponse.OffsetsFetched) sendAndAwait(new GroupRequest.FetchOffsets(GROUP)))
        .offsets().stream().map(CommittedOffset::offset).toList();
  }
}
