package io.tidemark.entities;

import io.tidemark.client.internal.core.session.AdmissionControl;
import io.tidemark.common.ErrorCode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides when {@code EntityCalls}, the overload protection for sharded entities, sends a request
 * to an entity, and when it rejects the request instead.
 *
 * <p>A request in an overloaded entity's mailbox still runs after its caller has given up. Requests
 * beyond the current limit on requests in flight ({@link AdaptiveConcurrencyLimit}) therefore wait
 * here, on the caller's node, and are rejected when a reply could no longer arrive in time.
 * Entities are served round-robin, so one entity's backlog does not hold up the requests to other
 * entities. All times are monotonic nanoseconds.
 *
 * <p>Invariant: each request is either started or rejected, exactly once, and the requests to one
 * entity start in the order in which they were added.
 */
final class EntityRequestQueue {
  private static final int MAX_WAITING = 100_000;
  private static final int MAX_OPEN_PER_ENTITY = 8;
  private static final long LATE_NANOS = 500_000_000;
  private static final long PROBE_NANOS = 200_000_000;

  /** A request to an entity. Its methods must not call back into the queue. */
  abstract static class Call {
    final String entityId;
    final long timeout;
    final long deadline;
    private long startedAt;
    private int inFlight;

    Call(String entityId, long timeout, long now) {
      this.entityId = entityId;
      this.timeout = timeout;
      this.deadline = now + timeout;
    }

    /** Sends the request. Report its completion with {@link EntityRequestQueue#ended}. */
    abstract void start();

    abstract void refuse(ErrorCode error, String reason);
  }

  private static final class Entity {
    private final String id;
    private final Deque<Call> waiting = new ArrayDeque<>(1);
    private int open;

    Entity(String id) {
      this.id = id;
    }
  }

  private final AdaptiveConcurrencyLimit concurrencyLimit = new AdaptiveConcurrencyLimit();
  private final AdmissionControl admission = new AdmissionControl(true);
  private final Map<String, Entity> entities = new HashMap<>();

  /** The entities whose next request waits only for a slot within the concurrency limit. */
  private final Set<Entity> ready = new LinkedHashSet<>();

  private final Set<Call> holdingSlots = new LinkedHashSet<>();
  private int waiting;

  /** The time at which the newest of the requests that were answered in time was sent. */
  private long newestAnswered;

  private long probeAt;

  void add(Call call, long now) {
    Entity entity = entityOf(call);
    admission.arrived(waiting, waiting);
    if (now >= probeAt) {
      freeOverdueSlots(now);
    }
    long ahead = Math.min(waiting, (entity.waiting.size() + 1L) * (ready.size() + 1) - 1);
    if (waiting >= MAX_WAITING && ahead > 0) {
      call.refuse(
          ErrorCode.OVERLOADED,
          MAX_WAITING + " requests are already waiting; send fewer at a time");
    } else if (!shed(call, ahead, now)) {
      entity.waiting.add(call);
      waiting++;
    }
    changed(entity);
    startCalls(now);
  }

  void ended(Call call, long now) {
    if (now < call.deadline) {
      concurrencyLimit.answered(now - call.startedAt, call.timeout, call.inFlight, now);
      // Only the wait in this queue counts, because some commands are slow by nature.
      admission.answered(
          call.startedAt - call.deadline + call.timeout, concurrencyLimit.baseLatency(), now);
      newestAnswered = Math.max(newestAnswered, call.startedAt);
      // A request that has timed out keeps its slot, because it may still be in a mailbox.
      holdingSlots.remove(call);
    }
    Entity entity = entityOf(call);
    entity.open--;
    changed(entity);
    startCalls(now);
  }

  boolean hasWaitingCalls() {
    return waiting > 0;
  }

  /**
   * Frees overdue slots, and rejects or starts queued requests. Call this every 50 ms while
   * requests are waiting.
   */
  void timePassed(long now) {
    freeOverdueSlots(now);
    for (Entity entity : List.copyOf(entities.values())) {
      waiting -= entity.waiting.size();
      entity.waiting.removeIf(it -> shed(it, 0, now));
      waiting += entity.waiting.size();
      changed(entity);
    }
    startCalls(now);
  }

  /**
   * Frees the slot of an overdue request once a newer request has been answered, so that
   * unavailable entities cannot block the others. Without such an answer, all entities may be slow,
   * and only an occasional request is let through as a probe.
   */
  private void freeOverdueSlots(long now) {
    holdingSlots.removeIf(it -> isLate(it, now) && it.startedAt < newestAnswered);
    if (now < probeAt) {
      return;
    }
    probeAt = now + PROBE_NANOS;
    List<Call> late = holdingSlots.stream().takeWhile(it -> isLate(it, now)).toList();
    if (!late.isEmpty() && now >= late.get(0).deadline) {
      concurrencyLimit.timedOut();
    }
    late.stream()
        .limit(Math.max(0, holdingSlots.size() + 1 - concurrencyLimit.get()))
        .forEach(holdingSlots::remove);
  }

  private boolean isLate(Call call, long now) {
    return now - call.startedAt >= LATE_NANOS + 2 * concurrencyLimit.targetLatency();
  }

  void refuseAll(ErrorCode error, String reason) {
    for (Entity entity : List.copyOf(entities.values())) {
      entity.waiting.forEach(it -> it.refuse(error, reason));
      entity.waiting.clear();
      changed(entity);
    }
    waiting = 0;
  }

  private Entity entityOf(Call call) {
    return entities.computeIfAbsent(call.entityId, Entity::new);
  }

  private boolean shed(Call call, long ahead, long now) {
    if (admission.refuses(ahead, call.deadline, call.timeout, now)) {
      call.refuse(ErrorCode.OVERLOADED, AdmissionControl.REASON);
      return true;
    }
    boolean isTooLate =
        call.deadline - now < Math.min(call.timeout / 2, 3 * concurrencyLimit.targetLatency());
    if (isTooLate) {
      call.refuse(
          admission.hasBacklog(now) && admission.skipped(now)
              ? ErrorCode.OVERLOADED
              : ErrorCode.REQUEST_TIMED_OUT,
          "it has waited so long that no reply could come in time");
    }
    return isTooLate;
  }

  private void changed(Entity entity) {
    if (!entity.waiting.isEmpty() && entity.open < MAX_OPEN_PER_ENTITY) {
      ready.add(entity);
    } else {
      ready.remove(entity);
    }
    if (entity.waiting.isEmpty() && entity.open == 0) {
      entities.remove(entity.id);
    }
  }

  private void startCalls(long now) {
    while (holdingSlots.size() < concurrencyLimit.get() && !ready.isEmpty()) {
      Entity entity = ready.iterator().next();
      ready.remove(entity);
      Call call = entity.waiting.remove();
      waiting--;
      if (!shed(call, 0, now)) {
        entity.open++;
        call.startedAt = now;
        holdingSlots.add(call);
        call.inFlight = holdingSlots.size();
        call.start();
      }
      changed(entity);
    }
  }
}
