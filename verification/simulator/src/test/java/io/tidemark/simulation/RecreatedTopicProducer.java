package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLIENT_METADATA_NEVER_GOES_BACK;

import io.tidemark.client.internal.core.producer.SimProducer;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.InvariantViolation;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * Writes to the topic of {@link RecreatedTopicWorkload} through the real producer logic. A record's
 * value is the newest incarnation of the topic that the application knew when it sent the record.
 * No earlier incarnation may acknowledge the record, because it would be lost with that topic.
 */
final class RecreatedTopicProducer implements SimProducer.Shell {
  private final Simulation sim;
  private final RecreatedTopicWorkload workload;
  private final SimulatedClusterNodes client;
  private final SimProducer core;
  private long nextToken;
  private boolean isStopped;

  /** The newest incarnation that has acknowledged a record, or −1. */
  private int incarnation = -1;

  RecreatedTopicProducer(
      Simulation sim, RecreatedTopicWorkload workload, SimulatedClusterNodes client) {
    this.sim = sim;
    this.workload = workload;
    this.client = client;
    this.core =
        new SimProducer(
            RecreatedTopicWorkload.TOPIC,
            Acks.ALL,
            /* batchBytes= */ 1_024,
            /* deliveryTimeout= */ Duration.ofSeconds(2),
            this);
  }

  int incarnation() {
    return incarnation;
  }

  void start() {
    if (!isStopped) {
      int known = Math.max(incarnation, workload.firstIncarnationFor(client));
      ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).putInt(known).flip();
      core.send(nextToken++, /* partition= */ 0, sim.now / MS, value, sim.now);
    }
    core.timePassed(sim.now);
    // After the faults, the pauses must be long enough for the followers to catch up.
    long pause = sim.faults.isHealed() ? 500 * MS : 1 + sim.clients.random().below(80 * MS);
    sim.clients.after(pause, "the recreated topic's producer sends", this::start);
  }

  void stop() {
    isStopped = true;
  }

  @Override
  public void send(long requestId, int broker, ProduceRequest request) {
    ProduceRequest sent = ProducerClient.copyOf(request);
    client.sendToReplica(
        broker,
        sent,
        response -> {
          if (response.error() == ErrorCode.NONE) {
            checkAcknowledgement(sent);
          }
          core.handleProduceResponse(requestId, (ProduceResponse) response, sim.now);
        });
  }

  private void checkAcknowledgement(ProduceRequest request) {
    int acknowledging = workload.incarnationOf(request.partition());
    for (var record : RecordBatch.at(request.batches(), 0).records()) {
      int known = record.value().getInt(record.value().position());
      if (acknowledging < known) {
        throw new InvariantViolation(
            CLIENT_METADATA_NEVER_GOES_BACK,
            "a record for incarnation %s of a topic was acknowledged by the deleted incarnation %s"
                .formatted(known, acknowledging));
      }
    }
    incarnation = Math.max(incarnation, acknowledging);
  }

  @Override
  public void succeeded(long token, int partition, long offset) {}

  @Override
  public void failed(long token, ErrorCode error, int partition, boolean mayBeWritten) {
    sim.coverage.count("client-" + error);
  }

  @Override
  public void requestTopicMetadata() {
    client.describe(
        RecreatedTopicWorkload.TOPIC,
        it -> core.handleTopicMetadata(it.topicId(), it.maxBatchBytes(), it.partitions(), sim.now));
  }

  @Override
  public void requestProducerId(long requestId) {
    sim.clients.sendToController(
        new InitProducerId(), it -> core.handleProducerIdResponse(requestId, it, sim.now));
  }
}
