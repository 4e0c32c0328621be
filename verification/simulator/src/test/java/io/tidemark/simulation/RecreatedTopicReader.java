package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLIENT_METADATA_NEVER_GOES_BACK;

import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.simulation.engine.InvariantViolation;
import java.util.List;

/**
 * Reads the topic of {@link RecreatedTopicWorkload} with the real {@link ReaderCore}, like a
 * consumer with {@code offset-reset = earliest}. It checks that it never receives a record of an
 * earlier incarnation of the topic again, and that it reads each incarnation from its first record.
 */
final class RecreatedTopicReader {
  private final Simulation sim;
  private final RecreatedTopicWorkload workload;
  private final SimulatedClusterNodes client;
  private final ReaderCore core =
      new ReaderCore(/* partition= */ 0, /* fixedBrokerId= */ -1, /* rack= */ "");
  private long offset;

  /** The partition to which the latest fetch went. */
  private PartitionId fetched;

  /** The incarnation of the last record that was read, or −1. */
  private int incarnation = -1;

  RecreatedTopicReader(
      Simulation sim, RecreatedTopicWorkload workload, SimulatedClusterNodes client) {
    this.sim = sim;
    this.workload = workload;
    this.client = client;
  }

  int incarnation() {
    return incarnation;
  }

  void start() {
    execute(
        core.isIdle()
            ? core.read(offset, /* lastEpoch= */ -1, /* maxBytes= */ 4_096, sim.now)
            : core.handleTimePassed(sim.now));
    sim.clients.after(50 * MS, "the recreated topic's reader ticks", this::start);
  }

  private void execute(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      if (effect instanceof ReaderEffect.Send send) {
        fetched = send.request().partition();
        client.sendToReplica(
            send.broker(),
            send.request(),
            response -> execute(core.handleResponse(send.requestId(), response, sim.now)));
      } else if (effect instanceof ReaderEffect.RequestMetadata) {
        client.describe(RecreatedTopicWorkload.TOPIC, this::handleMetadata);
      } else if (effect instanceof ReaderEffect.Deliver deliver) {
        handleRecords(deliver.response());
      } else if (effect instanceof ReaderEffect.OutOfRange) {
        offset = 0;
      }
    }
  }

  private void handleMetadata(TopicDescribed topic) {

    execute(core.handleMetadata(topic.topicId(), topic.partitions().get(0), sim.now));
  }

  private void handleRecords(FetchResponse response) {
    int source = workload.incarnationOf(fetched);
    for (RecordBatch batch : RecordBatches.parse(response.records())) {
      boolean skipsRecords = source > incarnation && batch.baseOffset() > 0;
      if (source < incarnation || skipsRecords) {
        throw new InvariantViolation(
            CLIENT_METADATA_NEVER_GOES_BACK,
            "after a record of a topic's incarnation %s, a consumer receives offset %s of incarnation %s"
                .formatted(incarnation, batch.baseOffset(), source));
      }
      incarnation = source;
      offset = batch.nextOffset();
    }
  }
}
