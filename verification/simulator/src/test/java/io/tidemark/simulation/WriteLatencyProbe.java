package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A simulated producer that writes one record at a time and measures the longest wait for an
 * acknowledgement, which {@link DegradedDiskScenario} compares with its limits. To include the time
 * that a client needs to find a new leader, it uses only one node's metadata, and retries at the
 * pace of the real producer.
 */
final class WriteLatencyProbe {
  private static final long LOOK_UP = 200 * MS;
  private static final long RETRY = 50 * MS;
  private static final long REQUEST_TIMEOUT = 3_000 * MS;

  final PartitionId partition;
  private final Simulation sim;
  private final SimulatedNode home;
  private long record;
  private long waitingSinceNanos = -1;
  private long sentAt;
  private int sentInEpoch;
  private long longest;

  WriteLatencyProbe(Simulation sim, PartitionId partition, SimulatedNode home) {
    this.sim = sim;
    this.partition = partition;
    this.home = home;
    next();
  }

  /**
   * Returns the longest wait for an acknowledgement in nanoseconds, including the write that is
   * still waiting.
   */
  long longestWaitNanos() {
    return Math.max(longest, waitingSinceNanos < 0 ? 0 : sim.now - waitingSinceNanos);
  }

  boolean isWaiting() {
    return waitingSinceNanos >= 0;
  }

  /** Restarts the measurement, so that only the waiting from now on counts. */
  void resetMeasurement() {
    longest = 0;
    waitingSinceNanos = waitingSinceNanos < 0 ? waitingSinceNanos : sim.now;
  }

  private void next() {
    sim.clients.after(
        sim.random.below(200 * MS),
        "a timed write",
        () -> {
          if (!sim.faults.isHealed()) {
            waitingSinceNanos = sim.now;
            send(record);
            resendUntilAcknowledged(record);
          }
        });
  }

  private PartitionState knownState() {
    return home.quorum().image().partition(partition);
  }

  private void resendUntilAcknowledged(long recordNumber) {
    sim.clients.after(
        LOOK_UP,
        "a look-up",
        () -> {
          if (record == recordNumber) {
            if (knownState().leaderEpoch() > sentInEpoch || sim.now - sentAt > REQUEST_TIMEOUT) {
              send(recordNumber);
            }
            resendUntilAcknowledged(recordNumber);
          }
        });
  }

  private void send(long recordNumber) {
    PartitionState state = knownState();
    long at = sim.now;
    sentAt = at;
    sentInEpoch = state.leaderEpoch();
    if (state.leader() < 0) {
      return;
    }
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        state.leader(),
        new ProduceRequest(partition, Acks.ALL, batch()),
        response -> {
          if (record == recordNumber && response.error() == ErrorCode.NONE) {
            longest = longestWaitNanos();
            waitingSinceNanos = -1;
            record++;
            next();
          } else {
            sim.clients.after(RETRY, "a retry", () -> retry(recordNumber, at));
          }
        });
  }

  private ByteBuffer batch() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 128);
    builder.append(sim.now / MS, null, ByteBuffer.allocate(8).putLong(0, record), List.of());
    return builder.build(0, -1);
  }

  private void retry(long recordNumber, long failedAttempt) {
    if (record == recordNumber && sentAt == failedAttempt) {
      send(recordNumber);
    }
  }
}
