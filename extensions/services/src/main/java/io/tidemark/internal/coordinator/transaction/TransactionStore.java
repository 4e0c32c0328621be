package io.tidemark.internal.coordinator.transaction;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.PrincipalLimits;
import io.tidemark.internal.record.ProducerIds;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the state of a transaction coordinator's transactional IDs in memory, queues each change
 * for the coordinator's log, and reloads the state after a failover. IDs that were not used for
 * seven days expire.
 */
final class TransactionStore {
  private static final long EXPIRY_MS = DAYS.toMillis(7);
  private static final long EXPIRY_CHECK_MS = MINUTES.toMillis(1);

  private static final int ID_BYTES = 700;
  private static final int PARTITION_BYTES = 100;

  private final int epoch;
  private final CoordinatorLog<TransactionRecord> log;
  private final Map<String, TransactionMetadata> all = new TreeMap<>();

  /** The ids with an open or a prepared transaction. */
  private final Map<String, TransactionMetadata> active = new TreeMap<>();

  /** The transactional IDs for which a record is queued but not yet written. */
  private final Set<String> unwritten = new HashSet<>();

  private final PrincipalLimits principalLimits = new PrincipalLimits();
  private long lastExpiryCheckMs;

  TransactionStore(int epoch, CoordinatorLog<TransactionRecord> log) {
    this.epoch = epoch;
    this.log = log;
  }

  void load(TransactionRecord record) {
    if (record instanceof TransactionRecord.Changed changed) {
      put(new TransactionMetadata(changed));
    } else if (record instanceof TransactionRecord.Expired expired) {
      all.remove(expired.id());
      principalLimits.remove(expired.id());
      active.remove(expired.id());
    } else if (!(record instanceof TransactionRecord.Confirmed)) {
      throw new IllegalArgumentException("unknown record " + record);
    }
  }

  Map<String, TransactionMetadata> all() {
    return all;
  }

  long heapBytes() {
    return (long) ID_BYTES * all.size()
        + PARTITION_BYTES * active.values().stream().mapToLong(it -> it.partitions.size()).sum();
  }

  /**
   * Reserves heap for a new transactional ID. Returns null on success, or the reason for the
   * rejection.
   */
  @Nullable String reserveHeapForId() {
    return log.reserveHeap(ID_BYTES);
  }

  PrincipalLimits principalLimits() {
    return principalLimits;
  }

  /** Returns the transactions that are open or are waiting for their markers. */
  List<TransactionMetadata> activeTransactions() {
    return List.copyOf(active.values());
  }

  /**
   * Stores a new or changed transactional ID, and queues its record for the log.
   *
   * @param wallClockMs the time of the change, or −1 to keep the previous time
   */
  void update(TransactionMetadata transaction, long wallClockMs) {
    if (wallClockMs >= 0) {
      transaction.markUpdated(wallClockMs);
    }
    put(transaction);
    queueWrite(transaction.id);
  }

  private void put(TransactionMetadata transaction) {
    all.put(transaction.id, transaction);
    principalLimits.put(
        transaction.id, ProducerIds.principalOf(transaction.current().producerId()));
    if (transaction.state().isIdle()) {
      active.remove(transaction.id);
    } else {
      active.put(transaction.id, transaction);
    }
  }

  /**
   * Makes the next response wait for a write. A coordinator that was replaced cannot write, so it
   * never responds from outdated state.
   */
  void confirmLeadership() {
    if (unwritten.isEmpty()) {
      log.append(() -> new TransactionRecord.Confirmed(epoch));
    }
  }

  private void queueWrite(String id) {
    if (unwritten.add(id)) {
      log.append(
          () -> {
            unwritten.remove(id);
            return recordOf(id);
          });
    }
  }

  /**
   * Returns a record of the transactional ID's current state, or of its expiry if the ID no longer
   * exists.
   */
  TransactionRecord recordOf(String id) {
    return all.containsKey(id)
        ? all.get(id).toRecord(epoch)
        : new TransactionRecord.Expired(epoch, id);
  }

  /**
   * Removes the transactional IDs that have been idle for seven days. It searches for them at most
   * once a minute.
   */
  void expire(long wallClockMs) {
    if (Math.abs(wallClockMs - lastExpiryCheckMs) < EXPIRY_CHECK_MS) {
      return;
    }
    lastExpiryCheckMs = wallClockMs;
    for (TransactionMetadata each : List.copyOf(all.values())) {
      if (each.state().isIdle() && wallClockMs - each.updatedMs() >= EXPIRY_MS) {
        all.remove(each.id);
        principalLimits.remove(each.id);
        queueWrite(each.id);
      }
    }
  }
}
