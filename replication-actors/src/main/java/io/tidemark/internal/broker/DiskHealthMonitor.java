package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.controller.partition.OfflineReplicas;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.StepAside;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a broker's disk is hanging, slow or full, and asks the controller to move the
 * broker's partition leaderships elsewhere. The controller would not notice by itself, because
 * heartbeats continue. Followers need no such rule, because their leaders remove them from the ISR.
 *
 * <p>A hanging disk commits nothing, so the broker keeps leading only the partitions that have no
 * other in-sync replica. A slow or full disk still does some work, so in that case the broker also
 * keeps leading the partitions whose ISR would fall below {@code min.insync.replicas} without it.
 */
final class DiskHealthMonitor {
  /** How many bytes must be freed on a full disk before the failed logs are retried. */
  private static final long NEW_SPACE_BYTES = 1 << 20;

  /**
   * The duration from which a write or flush counts as slow. After such an operation, leaders'
   * reports of a slow disk are believed for {@link #SUSPECT_NANOS}.
   */
  private static final long SLOW_OPERATION_NANOS = MILLISECONDS.toNanos(100);

  private static final long SUSPECT_NANOS = SECONDS.toNanos(1);

  private enum State {
    HEALTHY,
    FULL,
    SLOW,
    HANGING
  }

  private final int self;
  private final long maxFlushNanos;
  private State state = State.HEALTHY;
  private long busyNanos;
  private long suspectUntilNanos = Long.MIN_VALUE;
  private long slowUntilNanos = Long.MIN_VALUE;

  /**
   * The minimum free space since the failed logs were last retried, or {@link Long#MAX_VALUE} while
   * the disk is not full.
   */
  private long minFreeBytes = Long.MAX_VALUE;

  /** The last metadata in which no leadership could be moved, so that it is not searched again. */
  private @Nullable MetadataImage lastSearchedImage;

  DiskHealthMonitor(int self, long maxFlushNanos) {
    this.self = self;
    this.maxFlushNanos = maxFlushNanos;
  }

  /**
   * Handles a leader's report that its writes are slow. Writes also wait in mailboxes and for CPU
   * time, so the report counts only if a disk operation was recently slow too. The verdict expires
   * after a while, and the replicas must then keep up as followers before they lead again.
   */
  void handleSlowWrite(long nowNanos) {
    if (nowNanos < suspectUntilNanos) {
      slowUntilNanos = nowNanos + 2 * maxFlushNanos;
    }
  }

  /**
   * Classifies the disk as healthy, full, slow or hanging, and returns whether that has changed. A
   * change is also logged.
   */
  boolean update(BrokerInput.DiskChecked disk, long nowNanos, List<BrokerEffect> effects) {
    // Require two checks in a row. If the previous one saw no slow write, the whole process was
    // paused, and the disk is not to blame.
    boolean hangs = disk.busyNanos() >= maxFlushNanos && busyNanos >= maxFlushNanos / 2;
    busyNanos = disk.busyNanos();
    if (busyNanos >= SLOW_OPERATION_NANOS) {
      suspectUntilNanos = nowNanos + SUSPECT_NANOS;
    }
    State before = state;
    if (hangs) {
      state = State.HANGING;
    } else if (nowNanos < slowUntilNanos) {
      state = State.SLOW;
    } else {
      state = disk.full() ? State.FULL : State.HEALTHY;
    }
    if (state != before) {
      lastSearchedImage = null;
      effects.add(new Report(state != State.HEALTHY, describe()));
    }
    return state != before;
  }

  private String describe() {
    long limitMs = NANOSECONDS.toMillis(maxFlushNanos);
    String limit = limitMs + " ms (tidemark.replication.flush-time-max)";
    String handsOver = "The broker hands over its leaderships";
    String keepsMin = handsOver + " where enough other replicas are in sync";
    return "Disk of broker "
        + self
        + switch (state) {
          case HANGING ->
              " hangs: a write or flush has not completed for "
                  + limit
                  + ". "
                  + handsOver
                  + ", except as the last in-sync replica. It returns when the disk answers";
          case SLOW ->
              " is slow: it has held up writes that other brokers had flushed, for "
                  + limit
                  + ". "
                  + keepsMin;
          case FULL -> " is full. " + keepsMin;
          case HEALTHY -> " is in use again; replicas that handed over their leaderships go online";
        };
  }

  /** Returns whether space was freed on a full disk since this method last returned true. */
  boolean detectFreedSpace(BrokerInput.DiskChecked disk) {
    boolean wasFull = minFreeBytes != Long.MAX_VALUE;
    boolean freed = wasFull && (!disk.full() || disk.freeBytes() - minFreeBytes >= NEW_SPACE_BYTES);
    long newMinFreeBytes = freed ? disk.freeBytes() : Math.min(minFreeBytes, disk.freeBytes());
    minFreeBytes = disk.full() ? newMinFreeBytes : Long.MAX_VALUE;
    return freed;
  }

  /**
   * Returns whether this node should resign as the active controller. It does so before the disk
   * counts as hanging, so that a successor is ready to move its partition leaderships.
   */
  boolean isUnfitForController() {
    return busyNanos >= maxFlushNanos / 5 * 4 || state == State.SLOW;
  }

  /**
   * Returns a request that the controller move this broker's leaderships, if the disk is degraded
   * and at least one leadership can move.
   */
  Optional<StepAside> handoverRequest(MetadataImage image, long brokerEpoch) {
    if (state == State.HEALTHY || image == lastSearchedImage) {
      return Optional.empty();
    }
    StepAside request = new StepAside(self, brokerEpoch, state != State.HANGING);
    for (PartitionId partition : image.partitionsOn(self)) {
      if (OfflineReplicas.wouldMoveLeadership(request, partition, image)) {
        return Optional.of(request);
      }
    }
    lastSearchedImage = image;
    return Optional.empty();
  }

  /**
   * Returns whether an offline replica whose log works may go online. On a slow or full disk, it
   * may do so only if its ISR is below the minimum.
   */
  boolean mayGoOnline(MetadataImage image, PartitionId partition) {
    PartitionState partitionState = image.requirePartition(partition);
    boolean isNeeded = partitionState.isr().size() < OfflineReplicas.minIsr(image, partition);
    return state == State.HEALTHY || (state != State.HANGING && isNeeded);
  }
}
