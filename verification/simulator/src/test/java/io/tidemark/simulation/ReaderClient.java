package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CONSUMERS_SEE_COMMITTED_LOG;

import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmForeignEpoch;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.simulation.engine.InvariantViolation;
import java.util.List;

/**
 * A simulated consumer that reads one partition from its start with the real {@link ReaderCore},
 * from the leader or from a chosen replica. It checks that it receives the committed records in
 * order and without gaps, and that its position becomes invalid only through a deletion or an
 * unclean election.
 */
final class ReaderClient {
  private static final long TICK = 150 * MS;

  private final Simulation sim;
  private final SimulatedClients clients;
  private final String topic;
  private final int partition;
  private final String rack;
  private int onlyBroker;
  private ReaderCore core;
  private SimulatedClusterNodes nodes;
  private long offset;
  private int lastEpoch = -1;
  private boolean seeksStart;

  /**
   * Whether the latest response can be checked, which it cannot if an unclean election has replaced
   * its log.
   */
  private boolean isResponseCheckable;

  /** Whether the latest response came from a leader, which validates the reader's last epoch. */
  private boolean wasEpochValidated;

  /**
   * Creates a consumer, which sometimes belongs to a rack.
   *
   * @param onlyBroker the broker to read from, or −1 for the leader
   */
  ReaderClient(SimulatedClients clients, String topic, int partition, int onlyBroker) {
    this.clients = clients;
    this.sim = clients.sim();
    this.topic = topic;
    this.partition = partition;
    this.rack = clients.random().happens(0.5) ? "rack" + clients.random().below(2) : "";
    this.onlyBroker = onlyBroker;
    this.core = newCore();
  }

  /**
   * Creates a core and a client that remember nothing of earlier fetches and lookups, like the next
   * member of a consumer group.
   */
  private ReaderCore newCore() {
    nodes = new SimulatedClusterNodes(sim);
    return new ReaderCore(partition, onlyBroker, rack);
  }

  void start() {
    read();
    tick();
  }

  private void read() {
    execute(core.read(offset, lastEpoch, clients.random().happens(0.3) ? 1 : 4_096, sim.now));
  }

  private void tick() {
    clients.after(
        TICK,
        "reader ticks",
        () -> {
          execute(core.handleTimePassed(sim.now));
          tick();
        });
  }

  private void fetch(long requestId, int broker, FetchRequest request) {
    ReaderCore requesting = core;
    sim.network.send(
        CLIENT_ENDPOINT,
        broker,
        request,
        () -> {
          SimulatedReplica replica = sim.replicaAt(broker, request.partition());
          if (replica != null) {
            replica.handleRequest(
                request,
                replicaResponse -> {
                  FetchResponse response = (FetchResponse) replicaResponse;
                  clients.responseChecker().checkFetchResponse(replica, request, response);
                  int epoch = replica.core().leaderEpoch();
                  PartitionChecker checker = sim.invariants.partition(request.partition());
                  boolean joined = checker.hasCurrentHistory(replica);
                  boolean leads = replica.core().isLeader();
                  sim.network.send(
                      broker,
                      CLIENT_ENDPOINT,
                      response,
                      () -> {
                        isResponseCheckable = joined && checker.isHistoryIntactSince(epoch);
                        wasEpochValidated = leads;
                        execute(requesting.handleResponse(requestId, response, sim.now));
                      });
                });
          }
        });
  }

  private void listOffsets(long requestId, int broker, ListOffsetsRequest request) {
    ReaderCore requesting = core;
    clients.listOffsets(
        broker,
        request,
        response -> execute(requesting.handleResponse(requestId, response, sim.now)));
  }

  private void requestTopicMetadata() {
    ReaderCore requesting = core;
    nodes.describe(
        topic,
        described ->
            execute(
                requesting.handleMetadata(
                    described.topicId(), described.partitions().get(partition), sim.now)));
  }

  private void sendToController(ReaderEffect.CheckEpochWithController request) {
    ReaderCore requesting = core;
    clients.sendToController(
        new ConfirmForeignEpoch(topic, request.partition(), request.leaderEpoch()),
        response ->
            execute(
                requesting.handleControllerResponse(
                    request.requestId(), response.error(), sim.now)));
  }

  private void handleRecords(FetchResponse response) {
    PartitionId id = new PartitionId(clients.topicId(topic), partition);
    for (RecordBatch batch : RecordBatches.parse(response.records())) {
      if (batch.nextOffset() > offset) {
        if (isResponseCheckable) {
          // No leader knows the epochs of what it has deleted.
          boolean known = wasEpochValidated && offset > response.logStartOffset();
          clients.responseChecker().checkConsumedBatch(id, batch, offset, known ? lastEpoch : -1);
        }
        offset = batch.nextOffset();
        lastEpoch = batch.leaderEpoch();
      }
    }
    clients.after(1 + clients.random().below(20 * MS), "reader goes on", this::next);
  }

  private void next() {
    if (clients.random().happens(0.1)) {
      seeksStart = false;
      execute(core.listOffset(ListOffsetsRequest.Position.LATEST, -1, sim.now));
    } else {
      if (clients.random().happens(0.3)) {
        core = newCore();
      }
      read();
    }
  }

  private void handleOffset(long found) {
    if (seeksStart) {
      offset = Math.max(offset, found);
      lastEpoch = -1;
    }
    read();
  }

  /** Checks that the offset may be out of range, and continues at the leader. */
  private void handleOutOfRange(long requestedOffset) {
    sim.coverage.count("reader-out-of-range");
    PartitionId id = new PartitionId(clients.topicId(topic), partition);
    if (sim.invariants.partition(id).wasUnclean()) {
      offset = 0;
      lastEpoch = -1;
    } else if (onlyBroker < 0
        && !sim.invariants.partition(id).oracle().isDeleted(requestedOffset)) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "a reader at %s of %s gets the response that it is out of range"
              .formatted(requestedOffset, id));
    }
    onlyBroker = -1;
    core = newCore();
    seeksStart = true;
    clients.after(
        20 * MS,
        "reader goes on",
        () -> execute(core.listOffset(ListOffsetsRequest.Position.EARLIEST, -1, sim.now)));
  }

  /**
   * Checks that only an unclean election has made the log diverge from what was read, and continues
   * at the point of divergence.
   */
  private void handleTruncation(long divergesAt, int epoch) {
    PartitionId id = new PartitionId(clients.topicId(topic), partition);
    sim.coverage.count("reader-truncated");
    if (!sim.invariants.partition(id).wasUnclean()) {
      throw new InvariantViolation(
          CONSUMERS_SEE_COMMITTED_LOG,
          "a reader at %s gets the response that %s diverges at %s"
              .formatted(offset, id, divergesAt));
    }
    offset = divergesAt;
    lastEpoch = epoch;
    clients.after(1 + clients.random().below(20 * MS), "reader goes on", this::read);
  }

  private void handleRejection(ErrorCode error) {
    sim.coverage.count("client-" + error);
    clients.after(20 * MS, "reader goes on", this::read);
  }

  private void send(ReaderEffect.Send send) {
    if (send.request() instanceof FetchRequest fetch) {
      fetch(send.requestId(), send.broker(), fetch);
    } else {
      listOffsets(send.requestId(), send.broker(), (ListOffsetsRequest) send.request());
    }
  }

  private void execute(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      if (effect instanceof ReaderEffect.Send send) {
        send(send);
      } else if (effect instanceof ReaderEffect.RequestMetadata) {
        requestTopicMetadata();
      } else if (effect instanceof ReaderEffect.CheckEpochWithController request) {
        sendToController(request);
      } else if (effect instanceof ReaderEffect.Deliver deliver) {
        handleRecords(deliver.response());
      } else if (effect instanceof ReaderEffect.DeliverOffset deliver) {
        handleOffset(deliver.offset());
      } else if (effect instanceof ReaderEffect.OutOfRange outOfRange) {
        handleOutOfRange(outOfRange.offset());
      } else if (effect instanceof ReaderEffect.ForeignOffset foreign) {
        handleOutOfRange(foreign.offset());
      } else if (effect instanceof ReaderEffect.Truncated truncated) {
        handleTruncation(truncated.divergesAt(), truncated.lastEpoch());
      } else if (effect instanceof ReaderEffect.Rejected rejected) {
        handleRejection(rejected.error());
      }
    }
  }
}
