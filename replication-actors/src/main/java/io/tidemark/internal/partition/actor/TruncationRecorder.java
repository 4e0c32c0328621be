package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.DiscardedRecords;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicationDetails;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Watches the writes of one replica for truncations. It reports each truncation to the broker,
 * which logs and counts it, and remembers the last five for the partition's page in the dashboard.
 *
 * <p>Invariant: a truncation is reported only once it is durable, but the report names the leader
 * that the replica followed when it decided to truncate.
 */
public final class TruncationRecorder {
  private static final int MAX_RECENT = 5;

  /** Tells the broker that one of its replicas has discarded records. */
  public record Truncated(long records, String description) implements BrokerMessage.Local {}

  private record Entry(long atNanos, String description) {}

  private final int self;
  private final Supplier<String> partitionName;
  private final ActorRef<BrokerMessage> broker;
  private final List<Entry> recent = new ArrayList<>();
  private long truncatedRecords;

  /** The report for the write in flight; null unless that write discards records. */
  private @Nullable Truncated inFlight;

  public TruncationRecorder(
      int self, Supplier<String> partitionName, ActorRef<BrokerMessage> broker) {
    this.self = self;
    this.partitionName = partitionName;
    this.broker = broker;
  }

  /**
   * Prepares a report if the write that is beginning discards records. A replica has only one write
   * in flight at a time.
   */
  public void handleWriteStarted(LogEvent event, LogState log, int leader, int leaderEpoch) {
    inFlight = null; // The previous write may have failed.
    DiscardedRecords discarded = DiscardedRecords.causedBy(event, log).orElse(null);
    if (discarded != null) {
      inFlight =
          new Truncated(
              discarded.count(),
              discarded.describe(self, partitionName.get(), leader, leaderEpoch));
    }
  }

  /** Reports the truncation, if any, of the write that has just become durable. */
  public void handlePersisted() {
    if (inFlight == null) {
      return;
    }
    if (recent.size() == MAX_RECENT) {
      recent.remove(0);
    }
    recent.add(new Entry(System.nanoTime(), inFlight.description()));
    truncatedRecords += inFlight.records();
    broker.tell(inFlight);
    inFlight = null;
  }

  long truncatedRecords() {
    return truncatedRecords;
  }

  /** Returns the last truncations with their ages, oldest first. */
  List<ReplicationDetails.Truncation> recent() {
    long now = System.nanoTime();
    return recent.stream()
        .map(
            entry ->
                new ReplicationDetails.Truncation(
                    NANOSECONDS.toMillis(now - entry.atNanos()), entry.description()))
        .toList();
  }
}
