package io.tidemark.simulation.scenario;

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
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.TransactionChecker;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.plan.SimulationProfile;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The fixture for scripted transaction tests: three simulated nodes with a topic of three
 * partitions. A test plays the client by sending individual protocol requests, and holds back
 * messages or crashes nodes to force an exact order of events.
 */
final class TransactionScenario {
  static final int TIMEOUT_MS = 60_000;
  static final String GROUP = "billing";

  final Simulation sim;

  TransactionScenario() {
    sim =
        new Simulation(
            new Simulation.Setup(
                1, SimulationProfile.SCRIPTED, Simulation.FaultFilter.ALL, null),
            new CoverageCounters());
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    until(() -> sim.invariants.image().topicsByName().size() == 3);
    settle();
  }

  void until(BooleanSupplier condition) {
    long end = sim.now + 30_000 * MS;
    while (!condition.getAsBoolean()) {
      assertThat(sim.now).as("it did not happen").isLessThan(end);
      sim.step();
    }
  }

  void pass(long millis) {
    long end = sim.now + millis * MS;
    until(() -> sim.now >= end);
  }

  /** Runs long enough for a failover, and for markers to be sent again. */
  void settle() {
    pass(3_000);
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
    return leaderOf(sim.transactions.first(topic));
  }

  void failOver(SimulatedNode node) {
    node.crash();
    sim.network.held.clear();
    sim.network.release();
    settle();
  }

  void holdMarkers() {
    sim.network.hold(WriteMarkerRequest.class::isInstance);
  }

  void release() {
    sim.network.release();
    settle();
  }

  @SuppressWarnings("unchecked")
  <A extends ReplicaResponse> CompletableFuture<A> send(
      SimulatedNode to, ReplicaRequest<A> request) {
    CompletableFuture<A> answer = new CompletableFuture<>();
    sim.askReplica(0, to.id, request, response -> answer.complete((A) response));
    return answer;
  }

  <A> A await(CompletableFuture<A> answer) {
    until(answer::isDone);
    return answer.join();
  }

  <A extends ReplicaResponse> A ask(ReplicaRequest<A> request) {
    return await(send(leaderOf(request.partition()), request));
  }

  TransactionResponse ask(TransactionRequest request) {
    return ask(new CoordinatorRequest(sim.transactions.first(TopicName.TRANSACTIONS), request));
  }

  GroupResponse ask(GroupRequest request) {
    CompletableFuture<GroupResponse> answer = new CompletableFuture<>();
    sim.askGroup(coordinator(TopicName.GROUPS).id, request, answer::complete);
    return await(answer);
  }

  TransactionalProducer init(String id) {
    return init(new TransactionalProducer(id, -1, (short) -1, false));
  }

  TransactionalProducer init(TransactionalProducer producer) {
    return next(
        producer, ask(new InitProducer(producer, TIMEOUT_MS, sim.random.uuid(), "the test")));
  }

  TransactionalProducer commit(TransactionalProducer producer) {
    return next(producer, ask(new EndTransaction(producer, true)));
  }

  TransactionalProducer abort(TransactionalProducer producer) {
    return next(producer, ask(new EndTransaction(producer, false)));
  }

  private static TransactionalProducer next(
      TransactionalProducer producer, TransactionResponse response) {
    var next = assertInstanceOf(TransactionResponse.Accepted.class, response, response::toString);
    return new TransactionalProducer(
        producer.transactionalId(), next.producerId(), next.producerEpoch(), producer.legacy());
  }

  TransactionState stateOf(String id) {
    return ((TransactionResponse.Described) ask(new DescribeTransaction(id)))
        .transactions()
        .get(0)
        .state();
  }

  static RecordBatchBuilder builder(long producerId, short epoch, int sequence, String value) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 96);
    builder.append(0, null, StandardCharsets.UTF_8.encode(value), List.of());
    return builder.producer(producerId, epoch, sequence);
  }

  ProduceRequest request(
      TransactionalProducer producer, int partition, int sequence, String value) {
    return new ProduceRequest(
        partition(partition),
        -1,
        Acks.ALL,
        builder(producer.producerId(), producer.epoch(), sequence, value).buildTransactional(),
        producer);
  }

  /** A batch outside of transactions, for partition 0. */
  ProduceRequest plain(long producerId, String value) {
    return new ProduceRequest(
        partition(0), Acks.ALL, builder(producerId, (short) 0, 0, value).build(0, -1));
  }

  /** Writes the first batch of a transaction in that partition. */
  void write(TransactionalProducer producer, int partition, String value) {
    ProduceResponse response = ask(request(producer, partition, 0, value));
    assertEquals(ErrorCode.NONE, response.error(), response.message());
  }

  WriteMarkerRequest marker(TransactionalProducer producer, boolean commit, int coordinatorEpoch) {
    return new WriteMarkerRequest(
        partition(0),
        new TransactionMarker(
            producer.producerId(), (short) (producer.epoch() + 1), commit, coordinatorEpoch),
        false);
  }

  FetchRequest fetch(int partition, long offset, int maxWaitMs) {
    return FetchRequest.reader(partition(partition), -1, offset, maxWaitMs, 1 << 20)
        .withFetcher(new Fetcher.Consumer("", IsolationLevel.READ_COMMITTED));
  }

  /** The committed values of a partition, a moment later. */
  String read(int partition) {
    pass(200);
    return valuesOf(ask(fetch(partition, 0, 0)));
  }

  static String valuesOf(FetchResponse response) {
    assertEquals(ErrorCode.NONE, response.error());
    return AbortedTransactionFilter.drop(
            RecordBatches.list(response.records()), response.abortedTransactions())
        .stream()
        .map(batch -> StandardCharsets.UTF_8.decode(batch.records().get(0).value()))
        .collect(Collectors.joining(" "));
  }

  GroupResponse.Assigned join(String member) {
    return (GroupResponse.Assigned)
        ask(
            new GroupRequest.Heartbeat(
                GROUP, member, 0, 0, List.of(), List.of(TransactionChecker.TOPIC), 60_000));
  }

  CommitOffsets offset(String group, String member, long version, long offset) {
    return new CommitOffsets(
        group, member, 0, version, 0, List.of(new CommittedOffset(partition(0), offset, 0)));
  }

  List<Long> committedOffsets() {
    pass(200);
    return ((GroupResponse.OffsetsFetched) ask(new GroupRequest.FetchOffsets(GROUP)))
        .offsets().stream().map(CommittedOffset::offset).toList();
  }
}
