package io.tidemark.internal.readers;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.internal.readers.ReaderRequest.ReportFailure;
import io.tidemark.internal.readers.ReaderRequest.Rewind;
import io.tidemark.internal.readers.ReaderRequest.SetStatus;
import io.tidemark.internal.readers.ReaderRequest.SkipEvent;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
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

  /** The default of the maximum wait, for tests and simulations. */
  public static final Duration DEFAULT_MAX_WAIT = Duration.ofDays(7);

  private static final int MAX_READERS = 1_000;

  /** Limits the registrations including the retired ones, which keep their names unusable. */
  private static final int MAX_REGISTRATIONS = 10_000;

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

  /** How far the record timestamps were ahead of the monotonic clock at the last check. */
  private long clockDifferenceMs;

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

  /** Returns why the leader must not {@link #handle} a request, or null if it may. */
  public @Nullable String refusalOf(ReaderRequest request) {
    return request instanceof Register register ? refusalOf(register.reader()) : null;
  }

  private @Nullable String refusalOf(ReaderId id) {
    for (Registration other : latest.values()) {
      String refusal = other.id().name().equals(id.name()) ? conflictWith(other, id) : null;
      if (refusal != null) {
        return refusal;
      }
    }
    if ((id.name() + id.selection()).length() > MAX_NAME_CHARS
        || (!latest.containsKey(id) && usedRatio() >= 1)) {
      return ("%s cannot start, because a topic can have at most %s outboxes and projections, or %s"
              + " including the retired ones, whose name and tag have up to %s characters. Retire"
              + " those that you no longer need")
          .formatted(id.name(), MAX_READERS, MAX_REGISTRATIONS, MAX_NAME_CHARS);
    }
    return null;
  }

  /** Returns why a registration with the same name excludes a reader, or null if it does not. */
  private @Nullable String conflictWith(Registration other, ReaderId id) {
    if (!other.id().equals(id) && other.status() != Status.RETIRED) {
      if (id.isByTag() && other.id().isByTag()) {
        return null;
      }
      return "%s has read %s, so it would skip or repeat some of %s. Give it a new name"
          .formatted(id.name(), other.id().selection(), id.selection());
    }
    return other.refusal(context.topicName());
  }

  private double usedRatio() {
    long unretired = latest.values().stream().filter(it -> it.status() != Status.RETIRED).count();
    return Math.max((double) unretired / MAX_READERS, (double) latest.size() / MAX_REGISTRATIONS);
  }

  /**
   * Carries out a request that {@link #refusalOf} permits. Returns the reader's resulting
   * registration, which for several tags is any one of them.
   */
  public Optional<Registration> handle(ReaderRequest request) {
    if (request instanceof Register register) {
      return Optional.of(store(register(register)));
    } else if (request instanceof Rewind rewind) {
      return Optional.ofNullable(latest.get(rewind.reader())).map(old -> store(rewind(old)));
    } else if (request instanceof SetStatus change) {
      return update(change.name(), old -> withStatus(old, change.status()));
    } else if (request instanceof ReportFailure failure) {
      return update(failure.name(), old -> old.withFailure(failure.eventHash(), failure.offset()));
    } else if (request instanceof SkipEvent skip) {
      return update(skip.name(), old -> old.withSkipped(skip.eventHash()));
    }
    throw new IllegalArgumentException("unknown request " + request);
  }

  private Optional<Registration> update(String name, UnaryOperator<Registration> change) {
    List<Registration> changed =
        latest.values().stream().filter(it -> it.id().name().equals(name)).map(change).toList();
    changed.forEach(this::store);
    return changed.stream().findFirst();
  }

  /** Never lowers a limit. */
  private Registration register(Register request) {
    long limit = Math.min(request.limit(), requireLog().nextOffset());
    Registration old = latest.get(request.reader());
    return old == null
        ? beginningNow(request.reader(), limit, Status.ACTIVE)
        : old.withLimit(Math.max(old.limit(), limit));
  }

  /** Treats a reader as if it had registered just now, but keeps its status. */
  private Registration rewind(Registration old) {
    return old.status() == Status.RETIRED
        ? old
        : beginningNow(old.id(), /* limit= */ 0, old.status());
  }

  private Registration beginningNow(ReaderId id, long limit, Status status) {
    ReplicatedStateLog leaderLog = requireLog();
    return new Registration(
        id, limit, leaderLog.nextOffset(), leaderLog.timestamp(), status, List.of());
  }

  private Registration withStatus(Registration old, Status status) {
    return old.status() == status || old.status() == Status.RETIRED
        ? old
        : old.withStatus(status, requireLog().timestamp());
  }

  /** Expires the readers for which compaction has waited too long, if this replica leads. */
  public void handleTimePassed(MemoryAccount capacity) {
    capacity.report(CapacityLimit.OUTBOXES, usedRatio());
    if (latest.isEmpty()) {
      return;
    }
    // After a long outage, a restore or a jump of the cluster's time, a deletion seems to have
    // waited although no reader had a chance to pass it. The readers first get time to catch up.
    long catchUpMs = maxWaitMs / PERIODS_PER_WAIT;
    long nowMs = requireLog().timestamp();
    long jumpMs = nowMs - NANOSECONDS.toMillis(context.nowNanos()) - clockDifferenceMs;
    clockDifferenceMs += jumpMs;
    if (availableSinceMs < 0 || context.pausesSideEffects() || Math.abs(jumpMs) > catchUpMs) {
      availableSinceMs = nowMs;
    }
    if (nowMs - availableSinceMs > catchUpMs) {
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

  private Registration store(Registration registration) {
    if (!registration.equals(latest.put(registration.id(), registration))) {
      append.accept(registration);
    }
    return registration;
  }

  private ReplicatedStateLog requireLog() {
    if (log == null) {
      throw new IllegalStateException("only the leader changes the registrations of readers");
    }
    return log;
  }

  public void writeCheckpoint(FieldWriter fields) {
    fields.writeList(committed.values(), Registration::write);
    deletions.writeCheckpoint(fields);
  }

  public void readCheckpoint(FieldReader fields) {
    fields.readList(Registration::read).forEach(this::apply);
    deletions.readCheckpoint(fields);
  }
}
