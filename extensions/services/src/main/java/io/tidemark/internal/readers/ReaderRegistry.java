package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.readers.Registration.Instance;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps log compaction from removing the events that a partition's outboxes and projections have
 * not processed yet, whether or not they run.
 *
 * <p>A forgotten reader must neither fill the disk nor prevent an erasure for ever. Once a deletion
 * has waited for a reader for the maximum time, the leader therefore marks the reader as expired.
 * That releases compaction, and makes the reader fail.
 *
 * <p>Invariant: compaction applies no deletion at or above the limit of an active reader.
 */
public final class ReaderRegistry {
  public static final String MAX_WAIT_SETTING = "tidemark.max-reader-wait";
  public static final String RESIZED_SETTING = "tidemark.resized-projections";

  /** The default of the maximum wait, for tests and simulations. */
  public static final Duration DEFAULT_MAX_WAIT = Duration.ofDays(7);

  private static final int MAX_READERS = 1_000;
  private static final int MAX_NAME_CHARS = 1_000;

  /** The times of deletions are known to within one of this many parts of the maximum wait. */
  private static final int PERIODS_PER_WAIT = 100;

  private final ReplicatedStateContext context;
  private final long maxWaitMs;
  private final Consumer<Registration> append;
  private final DeletionHistory deletions;
  private final Map<ReaderId, Registration> committed = new LinkedHashMap<>();

  /** The registrations including the leader's uncommitted changes. It is empty on a follower. */
  private final Map<ReaderId, Registration> latest = new LinkedHashMap<>();

  private @Nullable ReplicatedStateLog log;

  /** Since when readers have been able to catch up under this leader, or −1 if that is unknown. */
  private long availableSinceMs = -1;

  /**
   * Creates an empty registry.
   *
   * @param append writes a registration to the leader's log, from which it reaches {@link #apply}
   */
  public ReaderRegistry(
      ReplicatedStateContext context, Duration maxWait, Consumer<Registration> append) {
    this.context = context;
    this.maxWaitMs = maxWait.toMillis();
    this.append = append;
    this.deletions = new DeletionHistory(maxWaitMs / PERIODS_PER_WAIT);
  }

  public void apply(Registration registration) {
    committed.put(registration.id(), registration);
  }

  /** Records a committed record that lets compaction remove earlier events. */
  public void applyDeletion(long offset, long timeMs) {
    deletions.add(offset, timeMs);
  }

  public void becomeLeader(ReplicatedStateLog leaderLog) {
    log = leaderLog;
    latest.putAll(committed);
    availableSinceMs = -1;
  }

  public void stepDown() {
    log = null;
    latest.clear();
  }

  /** Returns a reader's committed registration, or null if it has none. */
  public @Nullable Registration find(ReaderId id) {
    return committed.get(id);
  }

  /** Returns why the leader must not {@link #register} a reader, or null if it may. */
  public @Nullable String refusalOf(ReaderId id, Instance instance) {
    for (Registration other : latest.values()) {
      String refusal =
          other.id().name().equals(id.name()) ? conflictWith(other, id, instance) : null;
      if (refusal != null) {
        return refusal;
      }
    }
    if ((id.name() + id.selection() + instance.key()).length() > MAX_NAME_CHARS
        || (!latest.containsKey(id) && countUnretired() >= MAX_READERS)) {
      return ("%s cannot start, because a topic can have at most %s outboxes and projections, whose"
              + " name, key and tag have up to %s characters. Retire those that you no longer need")
          .formatted(id.name(), MAX_READERS, MAX_NAME_CHARS);
    }
    return null;
  }

  /** Returns why a registration with the same name excludes a reader, or null if it does not. */
  private @Nullable String conflictWith(Registration other, ReaderId id, Instance instance) {
    if (!other.id().equals(id) && other.status() != Status.RETIRED) {
      if (id.isByTag() && other.id().isByTag()) {
        return null;
      }
      return "%s has read %s, so it would skip or repeat some of %s. Give it a new name"
          .formatted(id.name(), other.id().selection(), id.selection());
    }
    if (other.status() != Status.ACTIVE
        || other.instances().isEmpty()
        || instance.equals(Instance.NONE)) {
      return other.refusal(context.topicName());
    }
    // Slices that have read the partition before need no declaration, so that a rollback works.
    Instance known = other.findWithSlicesOf(instance);
    if (known == null && !instance.isResized()) {
      return ("%s has read the slices %s, so an instance for the slices %s would share that"
              + " progress. Give each projection its own name. If you have changed the number of"
              + " instances, add the projection's name to %s")
          .formatted(
              id.name(), other.instances().get(0).slices(), instance.slices(), RESIZED_SETTING);
    }
    if (known != null && !known.key().equals(instance.key())) {
      return ("%s already reads the same events with the key '%s', so the key '%s' would share its"
              + " progress. Give each projection its own name, and keep the keys of its instances")
          .formatted(id.name(), known.key(), instance.key());
    }
    return null;
  }

  private long countUnretired() {
    return latest.values().stream().filter(it -> it.status() != Status.RETIRED).count();
  }

  /**
   * Registers a reader that {@link #refusalOf} permits, or raises its limit. Returns the resulting
   * limit, which decreases only when a new instance starts for a reader that was {@link
   * Registration#UNTRACKED}.
   */
  public long register(ReaderId id, Instance instance, long limit) {
    Registration old = latest.get(id);
    if (old == null || (old.limit() == Registration.UNTRACKED && !instance.equals(Instance.NONE))) {
      ReplicatedStateLog leaderLog = requireLog();
      old =
          new Registration(
              id, List.of(), limit, leaderLog.nextOffset(), leaderLog.timestamp(), Status.ACTIVE);
    }
    Registration next = old.withProgress(instance, Math.max(old.limit(), limit));
    store(next);
    return next.limit();
  }

  /**
   * Retires all registrations with a name, or resumes those that have expired. Returns whether the
   * name is known.
   */
  public boolean setStatus(String name, Status status) {
    List<Registration> named =
        latest.values().stream().filter(it -> it.id().name().equals(name)).toList();
    for (Registration registration : named) {
      if (registration.status() != status && registration.status() != Status.RETIRED) {
        store(registration.withStatus(status, requireLog().timestamp()));
      }
    }
    return !named.isEmpty();
  }

  /** Expires the readers for which compaction has waited too long, if this replica leads. */
  public void handleTimePassed(MemoryAccount capacity) {
    capacity.report(CapacityLimit.OUTBOXES, (double) countUnretired() / MAX_READERS);
    if (latest.isEmpty()) {
      return;
    }
    // After a long outage or a restore, the readers first get some time to catch up.
    long nowMs = requireLog().timestamp();
    if (availableSinceMs < 0 || context.pausesSideEffects()) {
      availableSinceMs = nowMs;
    }
    if (nowMs - availableSinceMs > maxWaitMs / PERIODS_PER_WAIT) {
      for (Registration reader : List.copyOf(latest.values())) {
        if (waitedMs(reader, nowMs) >= maxWaitMs) {
          context.warn(
              "Compaction no longer waits for %s, which fails until it is resumed or replaced"
                  .formatted(reader.id().name()));
          store(reader.withStatus(Status.EXPIRED, nowMs));
          requireLog().endGroup();
        }
      }
    }
  }

  /**
   * Returns which share of the maximum wait each reader has used up, by the reader's name. It omits
   * the readers that no deletion waits for, and is empty on a follower.
   */
  public Map<String, Double> waitRatios() {
    Map<String, Double> ratios = new TreeMap<>();
    for (Registration reader : latest.values()) {
      long waitedMs = waitedMs(reader, requireLog().timestamp());
      if (waitedMs > 0) {
        ratios.merge(reader.id().name(), (double) waitedMs / maxWaitMs, Math::max);
      }
    }
    return ratios;
  }

  private long waitedMs(Registration reader, long nowMs) {
    DeletionHistory.Period oldest = deletions.firstFrom(reader.limit());
    if (oldest == null || reader.status() != Status.ACTIVE) {
      return 0;
    }
    return nowMs - Math.max(oldest.startMs(), reader.activeSinceMs());
  }

  /** Returns the offset of the first deletion that must wait, or else the applied offset. */
  public long compactionLimit(long appliedOffset) {
    long lowestLimit = appliedOffset;
    for (Registration reader : committed.values()) {
      if (reader.status() == Status.ACTIVE) {
        lowestLimit = Math.min(lowestLimit, reader.limit());
      }
    }
    DeletionHistory.Period oldest = deletions.firstFrom(lowestLimit);
    return oldest == null ? appliedOffset : Math.max(lowestLimit, oldest.firstOffset());
  }

  private void store(Registration registration) {
    if (!registration.equals(latest.put(registration.id(), registration))) {
      append.accept(registration);
    }
  }

  private ReplicatedStateLog requireLog() {
    if (log == null) {
      throw new IllegalStateException("only the leader changes the registrations of readers");
    }
    return log;
  }

  public void writeCheckpoint(FieldWriter fields) {
    fields.writeList(committed.values(), (out, it) -> out.writeBytes(it.encode()));
    deletions.writeCheckpoint(fields);
  }

  public void readCheckpoint(FieldReader fields) {
    fields.readList(in -> Registration.decode(in.readBytes())).forEach(this::apply);
    deletions.readCheckpoint(fields);
  }
}
