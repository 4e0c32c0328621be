package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.simulation.engine.SeededRandom;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A simulated client that sends the controller and the replicas mostly invalid requests, such as
 * corrupt or oversized batches, wrong epochs and false broker registrations. It exercises the error
 * paths and ignores the responses, because the simulator's invariant checks detect any damage.
 */
final class InvalidRequestClient {
  private static final long FIRST_PRODUCER = 1L << 40;
  private static final int UNKNOWN_BROKER = 99;
  private static final long NO_PRODUCER_ID = -1;
  private static final int SMALL_VALUE_BYTES = 8;

  /** Exceeds the maximum message size of the simulation's plain topics. */
  private static final int OVERSIZED_VALUE_BYTES = 3_000;

  private final Simulation sim;
  private final SimulatedClients clients;
  private final SeededRandom random;
  private long producer = FIRST_PRODUCER;

  InvalidRequestClient(SimulatedClients clients) {
    this.clients = clients;
    this.sim = clients.sim();
    this.random = clients.random();
  }

  void start() {
    clients.after(random.below(150 * MS), "rogue", this::act);
  }

  private void act() {
    if (sim.faults.isHealed()) {
      return;
    }
    if (random.happens(0.4)) {
      sendRandomControllerRequest();
    } else {
      sendRandomReplicaRequest();
    }
    start();
  }

  private void sendRandomControllerRequest() {
    UUID id = random.uuid();
    String known = sim.topology.topics().get(0).name();
    Map<Integer, RegisteredBroker> brokers = sim.invariants.image().brokers();
    boolean exists = sim.invariants.image().topicsByName().containsKey(known);
    int broker = 1 + random.below(sim.topology.nodes());
    ControllerRequest request =
        switch (random.below(8)) {
          case 0 -> createTopic(id, "no name?", /* replicas= */ 1, Map.of());
          case 1 -> createTopic(id, "strange", /* replicas= */ 1, Map.of("colour", "blue"));
          case 2 -> createTopic(id, "wide", /* replicas= */ 99, Map.of());
          case 3 -> createTopic(id, exists ? known : "", /* replicas= */ 1, Map.of());
          case 4 -> heartbeat(UNKNOWN_BROKER, /* brokerEpoch= */ 1, /* metadataOffset= */ 1);
          case 5 -> registrationWithInvalidPort(broker, id);
          case 6 -> heartbeat(broker, /* brokerEpoch= */ random.below(3), /* metadataOffset= */ 0);
          default -> invalidAlterPartition(brokers);
        };
    if (request instanceof RegisterBroker && random.happens(0.5)) {
      impersonate(broker, brokers);
    }
    sendToController(request);
  }

  private static CreateTopic createTopic(
      UUID id, String name, int replicas, Map<String, String> configs) {
    return new CreateTopic(id, name, /* partitions= */ 1, replicas, configs);
  }

  private static Heartbeat heartbeat(int broker, long brokerEpoch, long metadataOffset) {
    return new Heartbeat(
        broker,
        brokerEpoch,
        metadataOffset,
        /* wantFence= */ false,
        /* wantShutdown= */ false,
        /* loaded= */ List.of(),
        ClockReading.NONE);
  }

  private static RegisterBroker registrationWithInvalidPort(int broker, UUID id) {
    return BrokerFixtures.registration(
        broker,
        /* incarnation= */ id,
        /* directoryId= */ id,
        /* clusterId= */ null,
        ClusterTopology.address(broker),
        /* livenessPort= */ -1,
        /* rack= */ "",
        /* maxMessageBytes= */ 1 << 20,
        /* clean= */ false,
        /* lost= */ List.of());
  }

  /** Tries to register another data directory under the ID of a running broker. */
  private void impersonate(int broker, Map<Integer, RegisteredBroker> brokers) {
    RegisteredBroker known = brokers.get(broker);
    if (known != null && !known.fenced() && sim.node(broker).isUp()) {
      sim.faults.impersonate(broker);
    }
  }

  private ControllerRequest invalidAlterPartition(Map<Integer, RegisteredBroker> brokers) {
    List<PartitionId> ids = List.copyOf(sim.invariants.partitions().keySet());
    if (ids.isEmpty()) {
      return alterUnknownPartition();
    }
    PartitionId id = random.oneOf(ids);
    PartitionState state = sim.invariants.image().partition(id);
    if (state == null || state.leader() < 0) {
      return alterUnknownPartition();
    }
    long epoch = brokers.get(state.leader()).epoch();
    int ahead = random.happens(0.5) ? 1_000 : 0;
    return new AlterPartition(
        id,
        state.leader(),
        epoch,
        state.leaderEpoch() + ahead,
        state.partitionEpoch(),
        /* isr= */ List.of(),
        /* recovering= */ false);
  }

  private AlterPartition alterUnknownPartition() {
    return new AlterPartition(
        new PartitionId(random.uuid(), 0),
        /* leaderId= */ 1,
        /* brokerEpoch= */ 1,
        /* leaderEpoch= */ 1,
        /* partitionEpoch= */ 1,
        /* isr= */ List.of(),
        /* recovering= */ false);
  }

  private void sendToController(ControllerRequest request) {
    SimulatedNode node = random.oneOf(sim.nodes());
    sim.network.send(
        CLIENT_ENDPOINT,
        node.id,
        request,
        () -> {
          if (node.quorum() != null) {
            node.quorum().handleRequest(request, response -> {});
          }
        });
  }

  private void sendRandomReplicaRequest() {
    SimulatedNode node = random.oneOf(sim.nodes());
    List<PartitionId> ids = List.copyOf(sim.invariants.partitions().keySet());
    if (ids.isEmpty()) {
      return;
    }
    PartitionId id = random.oneOf(ids);
    if (id.topicId().equals(clients.topicId(TransactionChecker.TOPIC))) {
      // Some of this client's writes succeed, and would confuse the check of the transactions'
      // output.
      return;
    }
    int epoch = random.below(8) - 1;
    PartitionId unknown = new PartitionId(random.uuid(), id.partition());
    switch (random.below(11)) {
      case 0 -> produce(node, id, batchWithoutProducer(OVERSIZED_VALUE_BYTES));
      case 1 -> produce(node, id, twice(batchWithoutProducer(SMALL_VALUE_BYTES)));
      case 2 -> produce(node, id, damaged(batchWithoutProducer(SMALL_VALUE_BYTES)));
      case 3 -> {
        long next = producer++;
        // A valid batch, then a stale producer epoch, and then a gap in the sequence numbers.
        produce(node, id, idempotentBatch(next, /* epoch= */ 1, /* sequence= */ 0));
        produce(node, id, idempotentBatch(next, /* epoch= */ 0, /* sequence= */ 0));
        produce(node, id, idempotentBatch(next, /* epoch= */ 1, /* sequence= */ 7));
      }
      case 4 ->
          sendToReplica(
              node,
              id,
              new ListOffsetsRequest(
                  id,
                  epoch,
                  random.oneOf(List.of(ListOffsetsRequest.Position.values())),
                  random.below(6_000)));
      case 5 ->
          sendToReplica(node, id, new OffsetsForLeaderEpochRequest(id, epoch, random.below(8) - 2));
      case 6 -> fetch(node, id, consumerFetch(id, epoch, /* offset= */ random.below(400)));
      case 7 -> sendToReplica(node, id, new DeleteRecordsRequest(id, epoch, random.below(200) - 1));
      case 8 -> clients.deleteRecords(id);
      case 9 -> fetch(node, id, fetchOfUnknownBroker(id, Math.max(0, epoch)));
      default -> fetch(node, id, consumerFetch(unknown, epoch, /* offset= */ 0));
    }
  }

  private static FetchRequest consumerFetch(PartitionId id, int epoch, long offset) {
    return FetchRequest.forConsumer(id, epoch, offset, /* maxWaitMs= */ 0, /* maxBytes= */ 1);
  }

  private static FetchRequest fetchOfUnknownBroker(PartitionId id, int epoch) {
    return FetchRequest.of(
        Fetcher.Follower.caughtUpTo(UNKNOWN_BROKER, /* brokerEpoch= */ 1, /* offset= */ 0),
        id,
        epoch,
        /* offset= */ 0,
        /* maxWaitMs= */ 0,
        /* maxBytes= */ 1);
  }

  private void fetch(SimulatedNode node, PartitionId id, FetchRequest request) {
    sendToReplica(node, id, request);
  }

  private void produce(SimulatedNode node, PartitionId id, ByteBuffer batches) {
    sendToReplica(node, id, new ProduceRequest(id, Acks.ALL, batches));
  }

  private void sendToReplica(SimulatedNode node, PartitionId id, ReplicaRequest<?> request) {
    sim.network.send(
        CLIENT_ENDPOINT,
        node.id,
        request,
        () -> {
          SimulatedReplica replica = sim.replicaAt(node.id, id);
          if (replica != null) {
            replica.handleRequest(request, response -> {});
          }
        });
  }

  private ByteBuffer batchWithoutProducer(int bytes) {
    return batch(NO_PRODUCER_ID, /* epoch= */ 0, /* sequence= */ 0, bytes);
  }

  private ByteBuffer idempotentBatch(long producerId, int epoch, int sequence) {
    return batch(producerId, epoch, sequence, /* bytes= */ 9);
  }

  private ByteBuffer batch(long producerId, int epoch, int sequence, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    ByteBuffer value = ByteBuffer.allocate(bytes + 1);
    value.putLong(0, random.next() & Long.MAX_VALUE);
    builder.append(sim.now / MS, null, value, List.of());
    if (producerId >= 0) {
      builder.setProducer(producerId, (short) epoch, sequence);
    }
    return builder.build(0, -1);
  }

  private static ByteBuffer twice(ByteBuffer batch) {
    return ByteBuffer.allocate(2 * batch.remaining())
        .put(batch.duplicate())
        .put(batch.duplicate())
        .flip();
  }

  private ByteBuffer damaged(ByteBuffer batch) {
    return FaultScheduler.corrupt(batch, random);
  }
}
