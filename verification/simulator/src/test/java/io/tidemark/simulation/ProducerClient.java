package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.client.internal.core.producer.SimProducer;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A simulated application that writes uniquely numbered records to one topic through the real
 * producer logic. With {@code acks=all}, it remembers the offset of each acknowledged record, so
 * that the end of the run can verify that none was lost or moved.
 */
final class ProducerClient implements SimProducer.Shell {
  private static final long TICK = 40 * MS;

  /** An acknowledgement to a producer in a leader epoch: this value is at that offset. */
  record Receipt(PartitionId partition, long offset, long value, int leaderEpoch) {}

  private final Simulation sim;
  private final SimulatedClusterNodes nodes;
  private final SimulatedClients clients;
  private final ClusterTopology.TopicSpec topic;
  private final int number;
  private final Acks acks;
  private final SimProducer core;
  private final List<Receipt> receipts = new ArrayList<>();
  private final Map<Integer, Long> lastOffsets = new HashMap<>();
  private long nextToken;
  private long probesFrom = Long.MAX_VALUE;
  private int probesWritten;
  private boolean ticking;

  /**
   * The leader epoch of each response, by partition and base offset. The producer may report a
   * success long after its response, once the earlier batches have completed.
   */
  private final Map<Integer, TreeMap<Long, Integer>> epochs = new HashMap<>();

  ProducerClient(SimulatedClients clients, int number, ClusterTopology.TopicSpec topic, Acks acks) {
    this.clients = clients;
    this.sim = clients.sim();
    this.nodes = new SimulatedClusterNodes(sim);
    this.number = number;
    this.topic = topic;
    this.acks = acks;
    Duration timeout =
        sim.mix.hasTinyLimits()
            ? Duration.ofMillis(clients.random().oneOf(List.of(600, 1_000, 2_000)))
            : Duration.ofMinutes(2);
    int batchBytes = clients.random().oneOf(List.of(1, 1_024, 1_024));
    this.core = new SimProducer(topic.name(), acks, batchBytes, timeout, this);
    sim.compaction.assignKeys(core);
  }

  void start() {
    send();
  }

  private void send() {
    if (sim.faults.isHealed()) {
      return;
    }
    int records = 1 + clients.random().below(3);
    for (int i = 0; i < records; i++) {
      write(clients.random().below(topic.partitions()));
    }
    long pause = clients.random().happens(0.3) ? 2 * MS : 60 * MS;
    clients.after(1 + clients.random().below(pause), "producer " + number + " sends", this::send);
  }

  /**
   * Writes one more record to each partition. These writes must succeed, because the faults have
   * ended.
   */
  void probe() {
    probesFrom = nextToken;
    probesWritten = 0;
    for (int partition = 0; partition < topic.partitions(); partition++) {
      write(partition);
    }
  }

  boolean hasWrittenProbes() {
    return acks != Acks.ALL || probesFrom == Long.MAX_VALUE || probesWritten == topic.partitions();
  }

  boolean isIdle() {
    return core.isIdle();
  }

  String topic() {
    return topic.name();
  }

  List<Receipt> receipts() {
    return receipts;
  }

  private void write(int partition) {
    long token = nextToken++;
    ByteBuffer value = ByteBuffer.allocate(8).putLong(valueOf(token)).flip();
    core.send(token, partition, sim.retention.timestampOf(token), value, sim.now);
    tick();
  }

  private long valueOf(long token) {
    return (long) number << 40 | token;
  }

  /** Keeps the producer's timer running while it has unfinished records. */
  private void tick() {
    if (ticking || core.isIdle()) {
      return;
    }
    ticking = true;
    clients.after(
        TICK,
        "producer " + number + " ticks",
        () -> {
          ticking = false;
          core.timePassed(sim.now);
          tick();
        });
  }

  @Override
  public void send(long requestId, int broker, ProduceRequest request) {
    ProduceRequest sent = copyOf((ProduceRequest) sim.faults.maybeCorrupt(request));
    sim.network.send(
        CLIENT_ENDPOINT,
        broker,
        sent,
        () -> {
          SimulatedReplica replica = sim.replicaAt(broker, request.partition());
          if (replica != null) {
            replica.handleRequest(
                copyOf(sent),
                response -> handleResponse(replica, requestId, sent, (ProduceResponse) response));
          }
        });
  }

  /**
   * Copies the request's bytes, as the network would, so that sender and receiver share no buffer.
   */
  static ProduceRequest copyOf(ProduceRequest sent) {
    ByteBuffer own = ByteBuffer.allocate(sent.batches().remaining());
    own.put(sent.batches().duplicate()).flip();
    return new ProduceRequest(
            sent.partition(), sent.leaderEpoch(), sent.acks(), own, sent.transaction())
        .withExpectedOffset(sent.expectedOffset());
  }

  private void handleResponse(
      SimulatedReplica replica, long requestId, ProduceRequest request, ProduceResponse response) {
    clients.responseChecker().checkProduceResponse(replica, request, response);
    sim.network.send(
        replica.node.id,
        CLIENT_ENDPOINT,
        response,
        () -> {
          // After an unclean election, an earlier answer for this offset may not be reported yet.
          epochsOf(request.partition().partition())
              .merge(response.baseOffset(), response.currentLeader().leaderEpoch(), Math::min);
          core.handleProduceResponse(requestId, response, sim.now);
        });
  }

  @Override
  public void succeeded(long token, int partition, long offset) {
    if (token >= probesFrom) {
      probesWritten++;
    }
    if (acks != Acks.ALL) {
      return;
    }
    Long last = lastOffsets.put(partition, offset);
    if (last != null && offset <= last) {
      clients
          .responseChecker()
          .checkReorderingIsAllowed(partitionId(partition), number, last, offset);
    }
    int epoch = epochsOf(partition).floorEntry(offset).getValue();
    receipts.add(new Receipt(partitionId(partition), offset, valueOf(token), epoch));
  }

  private TreeMap<Long, Integer> epochsOf(int partition) {
    return epochs.computeIfAbsent(partition, id -> new TreeMap<>());
  }

  private PartitionId partitionId(int partition) {
    return new PartitionId(clients.topicId(topic.name()), partition);
  }

  @Override
  public void failed(long token, ErrorCode error, int partition, boolean mayBeWritten) {
    sim.coverage.count("client-" + error);
    if (token < probesFrom) {
      return;
    }
    probesWritten++;
    // An unclean election may have lost the batches before this one, with their sequences.
    boolean isLoss =
        error == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
            && sim.invariants.partition(partitionId(partition)).wasUnclean();
    boolean isOffline =
        sim.invariants.image().partition(partitionId(partition)).leader()
            == PartitionState.NO_LEADER;
    if (!isLoss && !isOffline) {
      throw new InvariantViolation(CLUSTER_RECOVERS, "after healing a write failed with " + error);
    }
  }

  @Override
  public void requestTopicMetadata() {
    nodes.describe(
        topic.name(),
        described ->
            core.handleTopicMetadata(
                described.topicId(), described.maxBatchBytes(), described.partitions(), sim.now));
  }

  @Override
  public void requestProducerId(long requestId) {
    clients.sendToController(
        new InitProducerId(), it -> core.handleProducerIdResponse(requestId, it, sim.now));
  }

  @Override
  public String toString() {
    return "producer " + number + " " + Kind.CLIENT;
  }
}
