package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LAST_STABLE_OFFSET_IS_VALID;
import static io.tidemark.simulation.engine.ClusterInvariant.PROCESSING_IS_EXACTLY_ONCE;
import static io.tidemark.simulation.engine.ClusterInvariant.TRANSACTIONS_ARE_ATOMIC;
import static io.tidemark.simulation.engine.ClusterInvariant.TRANSACTIONS_END;

import io.tidemark.client.internal.core.producer.TransactionEffect;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.AbortedTransactionFilter;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.simulation.engine.ClusterInvariant;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.CompactedTopicModel;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Starts a simulation's transactional clients and checks their exactly-once guarantees, using the
 * commit and abort markers in the committed logs as the reference.
 *
 * <p>A {@code read_committed} consumer must see all of a transaction or none of it, the last stable
 * offset must stay consistent, every transaction must end after the faults do, and each consumed
 * record must appear in the output once. Most checks skip a partition after an unclean election,
 * which is allowed to lose records.
 */
public final class TransactionChecker implements Workload {
  public static final String TOPIC = "topic0";

  /** A transaction, and what its producer knows of it. */
  static final class Attempt {
    final int number;
    final int records;
    boolean mayCommit;
    private boolean mustCommit;
    private final Set<Integer> visible = new HashSet<>();

    private Attempt(int number, int records) {
      this.number = number;
      this.records = records;
    }

    void recordOutcome(TransactionEffect result) {
      mustCommit = result instanceof TransactionEffect.Committed;
      // This network doubles messages, so one copy of a commit can succeed and the other be fenced.
      mayCommit &=
          !(result instanceof TransactionEffect.Aborted aborted)
              || aborted.error() == ErrorCode.PRODUCER_FENCED;
    }
  }

  final Set<ConsumeTransformProduceClient> running = new HashSet<>();
  boolean needsCommit;
  private final Simulation sim;
  private final List<Attempt> attempts = new ArrayList<>();

  TransactionChecker(Simulation sim) {
    this.sim = sim;
  }

  @Override
  public void start(SeededRandom random) {
    new ConsumeTransformProduceClient(sim.clients, "a").start();
    new ConsumeTransformProduceClient(sim.clients, "b").start();
    new ReadCommittedClient(sim.clients).read();
  }

  boolean needsMoreTransactions() {
    return !sim.faults.isHealed() || needsCommit;
  }

  @Override
  public void probe() {
    if (!isAnyOffline()) {
      needsCommit = true;
      new ConsumeTransformProduceClient(sim.clients, "a").start();
      sim.await(
          TRANSACTIONS_END, () -> needsCommit ? "no transaction commits after healing" : null);
    }
  }

  /**
   * Returns whether a forced recovery or an unclean election may have lost records of the
   * coordinators' logs.
   */
  boolean mayHaveLostState() {
    return TopicName.INTERNAL.stream().map(this::firstPartitionOf).anyMatch(this::wasUnclean);
  }

  /** Returns the numbers of the transactions whose commit was acknowledged to their producers. */
  Set<Integer> committed() {
    return attempts.stream()
        .filter(it -> it.mustCommit)
        .map(it -> it.number)
        .collect(Collectors.toSet());
  }

  /** Copies the transactions of the cluster whose backup this cluster restores. */
  void inherit(TransactionChecker source, Set<Integer> committed) {
    for (Attempt old : source.attempts) {
      Attempt copy = beginAttempt(old.records);
      copy.mayCommit = old.mayCommit;
      copy.mustCommit = committed.contains(old.number);
    }
  }

  Attempt beginAttempt(int records) {
    attempts.add(new Attempt(attempts.size(), records));
    return attempts.get(attempts.size() - 1);
  }

  void checkStep(SimulatedReplica replica) {
    LogState log = replica.core().log();
    if (log == null) {
      return;
    }
    long highWatermark = replica.core().highWatermark();
    long stable = log.lastStableOffset(highWatermark);
    check(
        stable <= highWatermark
            && (stable >= replica.seen.stable
                || highWatermark < replica.seen.stableAt
                || wasUnclean(replica.partition)),
        LAST_STABLE_OFFSET_IS_VALID,
        "the last stable offset of %s went from %s to %s",
        replica.node,
        replica.seen.stable,
        stable);
    replica.seen.stable = stable;
    replica.seen.stableAt = highWatermark;
    List<AbortedTransactionIndex.Entry> aborted = log.transactions().aborted().entries();
    check(
        aborted.isEmpty() || aborted.get(aborted.size() - 1).markerOffset() < log.endOffset(),
        LAST_STABLE_OFFSET_IS_VALID,
        "%s knows an abort that is not in its log",
        replica.node);
  }

  void checkResponse(
      SimulatedReplica replica, ReplicaRequest<?> request, ReplicaResponse response) {
    PartitionId id = request.partition();
    if (response.error() != ErrorCode.NONE
        || !id.topicId().equals(sim.clients.topicId(TOPIC))
        || wasUnclean(id)) {
      return;
    }
    if (request instanceof WriteMarkerRequest && response instanceof ProduceResponse written) {
      check(
          written.baseOffset() < sim.invariants.partition(id).oracle().end(),
          TRANSACTIONS_END,
          "%s confirms a marker that is not committed",
          replica.node);
    } else if (request instanceof FetchRequest fetch
        && fetch.fetcher() instanceof Fetcher.Consumer consumer
        && consumer.readsCommitted()
        && response instanceof FetchResponse fetched) {
      List<RecordBatch> batches = RecordBatches.parse(fetched.records());
      List<RecordBatch> shown =
          AbortedTransactionFilter.dropAborted(batches, fetched.abortedTransactions());
      for (RecordBatch batch : batches) {
        if (sim.mix.has(SimulationFeature.COMPACTION) && !batch.isTransactional()) {
          checkCompactedBatch(replica, batch, shown.contains(batch));
          continue;
        }
        sim.coverage.count(shown.contains(batch) ? "committed-batch-read" : "batch-hidden");
        check(
            shown.contains(batch) == isVisible(id, batch),
            TRANSACTIONS_ARE_ATOMIC,
            "%s %s the batch at %s",
            replica.node,
            shown.contains(batch) ? "shows" : "hides",
            batch.baseOffset());
      }
    }
  }

  /**
   * Checks that a compacted batch is visible and has only committed records. It looks up the
   * original batches, because a compacted batch no longer names its records' transactions.
   */
  private void checkCompactedBatch(SimulatedReplica replica, RecordBatch compacted, boolean shown) {
    for (Record record : compacted.records()) {
      SimulatedBatch written =
          sim.invariants.partition(replica.partition).oracle().batchAt(record.offset());
      check(
          shown && written != null && isVisible(replica.partition, written.batch()),
          TRANSACTIONS_ARE_ATOMIC,
          "%s hides the cleaned record at %s, or it is not committed",
          replica.node,
          record.offset());
    }
  }

  private boolean isVisible(PartitionId id, RecordBatch batch) {
    if (!batch.isTransactional() || batch.isControl()) {
      return !batch.isControl();
    }
    for (SimulatedBatch later : sim.invariants.partition(id).oracle().committed()) {
      if (later.base() > batch.baseOffset()
          && later.producerId() == batch.producerId()
          && later.firstSequence() < 0) {
        return TransactionMarker.of(later.batch()).commit();
      }
    }
    throw new InvariantViolation(
        TRANSACTIONS_ARE_ATOMIC,
        "the transaction at offset %s of %s has not ended".formatted(batch.baseOffset(), id));
  }

  /** Describes the transactional work that has yet to end, or returns null if there is none. */
  @Override
  public String describePending() {

    if (!running.isEmpty()) {
      return "a copier waits for its transaction";
    }
    if (!sim.invariants
        .image()
        .topicsByName()
        .keySet()
        .containsAll(List.of(TOPIC, TopicName.GROUPS, TopicName.TRANSACTIONS))) {
      return "a topic is missing";
    }
    if (isAnyOffline()) {
      return null;
    }
    Response listed =
        queryCoordinator(
            TopicName.TRANSACTIONS,
            new CoordinatorRequest(
                firstPartitionOf(TopicName.TRANSACTIONS),
                new TransactionRequest.ListTransactions(0)));
    if (!(listed instanceof TransactionResponse.Described all)
        || !all.transactions().stream().allMatch(it -> it.state().isIdle())) {
      return "transactions have not ended";
    }
    return offsets() == null ? "the group's coordinator does not answer" : null;
  }

  @Override
  public void checkAfterRecovery() {

    List<PartitionId> outputs =
        List.of(firstPartitionOf(TOPIC), new PartitionId(firstPartitionOf(TOPIC).topicId(), 1));
    if (isAnyOffline() || mayHaveLostState() || outputs.stream().anyMatch(this::wasUnclean)) {
      return;
    }
    sim.coverage.count("outputs-compared");
    Map<Integer, List<Long>> copied = new TreeMap<>();
    outputs.forEach(id -> collect(id, copied));
    for (Attempt each : attempts) {
      boolean holds =
          each.visible.isEmpty()
              ? !each.mustCommit
              : each.mayCommit && each.visible.size() == each.records;
      check(
          holds,
          TRANSACTIONS_ARE_ATOMIC,
          "transaction %s shows %s of %s records",
          each.number,
          each.visible.size(),
          each.records);
    }
    GroupResponse.OffsetsFetched offsets = offsets();
    check(
        offsets.unstable().isEmpty(),
        TRANSACTIONS_END,
        "offsets wait for a transaction that has ended");
    Map<Integer, List<Long>> consumed = new TreeMap<>();
    offsets
        .offsets()
        .forEach(
            it ->
                consumed.put(
                    it.partition().partition(), LongStream.range(0, it.offset()).boxed().toList()));
    copied.remove(-1);
    copied.values().forEach(Collections::sort);
    copied.values().forEach(all -> all.forEach(one -> sim.coverage.count("record-copied")));
    check(
        consumed.equals(copied),
        PROCESSING_IS_EXACTLY_ONCE,
        "the group consumed %s, and the output has %s",
        consumed,
        copied);
  }

  private void collect(PartitionId id, Map<Integer, List<Long>> copied) {
    LogOracle oracle = sim.invariants.partition(id).oracle();
    for (int broker : sim.invariants.image().partition(id).replicas()) {
      check(
          sim.node(broker).log(id).state().transactions().open().isEmpty(),
          TRANSACTIONS_END,
          "a transaction hangs in %s on node %s",
          id,
          broker);
    }
    for (SimulatedBatch stored : oracle.committed()) {
      for (Record record :
          isVisible(id, stored.batch()) ? stored.batch().records() : List.<Record>of()) {
        ByteBuffer value = CompactedTopicModel.valueOf(record).duplicate();
        check(
            attempts.get(value.getInt()).visible.add(value.getInt()),
            TRANSACTIONS_ARE_ATOMIC,
            "the record at %s of %s is there twice",
            record.offset(),
            id);
        copied.computeIfAbsent(value.getInt(), input -> new ArrayList<>()).add(value.getLong());
      }
    }
  }

  private GroupResponse.OffsetsFetched offsets() {
    return queryCoordinator(
                TopicName.GROUPS,
                new GroupRequest.FetchOffsets(ConsumeTransformProduceClient.GROUP))
            instanceof GroupResponse.OffsetsFetched fetched
        ? fetched
        : null;
  }

  /**
   * Passes a request directly to the topic's coordinator. Returns the response, or null if the
   * coordinator must first wait for its log.
   */
  private Response queryCoordinator(String topic, Request<?> request) {
    Response[] result = {null};
    sim.node(leaderOf(topic))
        .broker()
        .coordinators
        .handleRequest(request, response -> result[0] = response);
    return result[0];
  }

  int leaderOf(String topic) {
    PartitionState state = sim.invariants.image().partition(firstPartitionOf(topic));
    return state == null ? -1 : state.leader();
  }

  public PartitionId firstPartitionOf(String topic) {
    return new PartitionId(sim.clients.topicId(topic), 0);
  }

  private boolean isAnyOffline() {
    return Stream.of(TOPIC, TopicName.GROUPS, TopicName.TRANSACTIONS)
        .anyMatch(sim.invariants::isAnyOffline);
  }

  private boolean wasUnclean(PartitionId id) {
    PartitionChecker checker = sim.invariants.partitions().get(id);
    return checker != null && checker.wasUnclean();
  }

  private static void check(
      boolean holds, ClusterInvariant invariant, String format, Object... values) {
    if (!holds) {
      throw new InvariantViolation(invariant, format.formatted(values));
    }
  }
}
