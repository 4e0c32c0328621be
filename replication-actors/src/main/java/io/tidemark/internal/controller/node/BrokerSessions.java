package io.tidemark.internal.controller.node;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.replication.ProcessPauses;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Tracks each broker's last heartbeat on the active controller, to find the brokers whose sessions
 * have timed out. This state is only in memory, so a new controller gives every broker a full
 * session timeout for its next heartbeat.
 *
 * <p>Time during which the controller itself was paused, for example by garbage collection, does
 * not count towards the timeout, because it could not read heartbeats then ({@link ProcessPauses}).
 *
 * <p>Invariant: a session may last longer than its timeout, but never expires earlier. Nodes rely
 * on this when they use the session as a lease for running entities.
 */
public final class BrokerSessions {
  /**
   * The longest normal gap between two inputs of the controller. Ticks are more frequent, so a
   * longer gap means that the controller was paused.
   */
  private static final long MAX_INPUT_GAP_NANOS = MILLISECONDS.toNanos(200);

  private final long timeoutNanos;
  private final Map<Integer, Session> sessions = new HashMap<>();
  private final Map<Integer, Progress> progress = new HashMap<>();
  private final Map<Integer, CompetingIncarnation> competingIncarnations = new HashMap<>();
  private final ProcessPauses pauses = new ProcessPauses();
  private long lastInputNanos;

  public BrokerSessions(long timeoutNanos, long nowNanos) {
    this.timeoutNanos = timeoutNanos;
    this.lastInputNanos = nowNanos;
  }

  /**
   * Detects and adds up the controller's own pauses. Call this before each input of the controller.
   */
  public void detectPause(long nowNanos) {
    long pauseNanos = nowNanos - lastInputNanos - MAX_INPUT_GAP_NANOS;
    if (pauseNanos > 0) {
      pauses.recordPause(pauseNanos, nowNanos);
    }
    lastInputNanos = nowNanos;
  }

  /**
   * The state of one broker's session.
   *
   * @param lastHeartbeatNanos the time of the last heartbeat, on a clock that excludes the
   *     controller's pauses
   * @param arrivalNanos the earliest time at which the last heartbeat may have arrived
   * @param statusOffset the metadata log's end offset after the last change of the broker's status
   */
  private record Session(
      long lastHeartbeatNanos, long arrivalNanos, long statusOffset, Contact contact) {}

  /** What this controller has heard of the process to which a session belongs. */
  private enum Contact {
    /** Nothing yet, because the session was taken over from the previous controller. */
    NONE,
    HEARTBEAT,
    /** The process has exited, because its successor is trying to register. */
    RESTARTED
  }

  /** Gives a full session timeout to a broker that registered with an earlier controller. */
  public void inheritSession(int brokerId, long nowNanos) {
    sessions.put(
        brokerId,
        new Session(pauses.runningNanos(nowNanos), nowNanos, statusOffset(brokerId), Contact.NONE));
  }

  public void recordHeartbeat(int brokerId, long nowNanos) {
    sessions.put(
        brokerId,
        new Session(
            pauses.runningNanos(nowNanos),
            pauses.earliestArrivalNanos(nowNanos),
            statusOffset(brokerId),
            Contact.HEARTBEAT));
  }

  /** Records that a new process of this broker is waiting for the previous one to be fenced. */
  void recordRestart(int brokerId) {
    sessions.computeIfPresent(
        brokerId,
        (id, session) ->
            new Session(
                session.lastHeartbeatNanos(),
                session.arrivalNanos(),
                session.statusOffset(),
                Contact.RESTARTED));
  }

  /**
   * How much of the metadata log a broker has applied.
   *
   * @param lastProgressNanos when the broker was last caught up with the metadata log, or first
   *     reported this offset
   */
  private record Progress(long metadataOffset, boolean isCurrent, long lastProgressNanos) {}

  /**
   * Records the metadata offset from a broker's heartbeat, so that {@link #isStale} can detect a
   * broker that has stopped reading the log.
   */
  void recordProgress(int brokerId, long metadataOffset, long highWatermark, long nowNanos) {
    Progress last = progress.get(brokerId);
    boolean isCurrent = metadataOffset >= highWatermark;
    long progressedAtNanos = pauses.runningNanos(nowNanos);
    if (!isCurrent && last != null && last.metadataOffset() == metadataOffset) {
      progressedAtNanos = last.lastProgressNanos();
    }
    progress.put(brokerId, new Progress(metadataOffset, isCurrent, progressedAtNanos));
  }

  /** Returns whether the broker has reported that it has read the metadata up to this offset. */
  public boolean hasRead(int brokerId, long metadataOffset) {
    Progress last = progress.get(brokerId);
    return last != null && last.metadataOffset() >= metadataOffset;
  }

  /**
   * Returns whether the broker is behind in the metadata log and has made no progress for 1.5
   * session timeouts, for example because of a one-way network partition. It would keep leading
   * without learning of ISR changes, so its requests must not renew its session.
   */
  boolean isStale(int brokerId, long nowNanos) {
    Progress last = progress.get(brokerId);
    return last != null
        && !last.isCurrent()
        && pauses.runningNanos(nowNanos) - last.lastProgressNanos() > timeoutNanos / 2 * 3;
  }

  private record CompetingIncarnation(UUID incarnation, long sinceNanos) {}

  /**
   * Records that another process wants this broker's ID. Returns whether the registered broker has
   * kept sending heartbeats for a full session timeout since then, which shows that the other
   * process is a duplicate rather than a replacement.
   */
  boolean detectDuplicate(int brokerId, UUID incarnation, long nowNanos) {
    long unpausedNowNanos = pauses.runningNanos(nowNanos);
    CompetingIncarnation competitor = competingIncarnations.get(brokerId);
    if (competitor == null || unpausedNowNanos - competitor.sinceNanos() > 3 * timeoutNanos) {
      competitor = new CompetingIncarnation(incarnation, unpausedNowNanos);
      competingIncarnations.put(brokerId, competitor);
    }
    return competitor.incarnation().equals(incarnation)
        && requireSession(brokerId).lastHeartbeatNanos() - competitor.sinceNanos() > timeoutNanos;
  }

  void forget(int brokerId) {
    competingIncarnations.remove(brokerId);
    progress.remove(brokerId);
    sessions.remove(brokerId);
  }

  void recordStatusChange(int brokerId, long statusOffset) {
    sessions.computeIfPresent(
        brokerId,
        (id, session) ->
            new Session(
                session.lastHeartbeatNanos(),
                session.arrivalNanos(),
                statusOffset,
                session.contact()));
  }

  /**
   * Returns the metadata log's end offset after this controller last changed the broker's status,
   * for example by fencing it, or 0 if it has not done so.
   */
  public long statusOffset(int brokerId) {
    Session session = sessions.get(brokerId);
    return session == null ? 0 : session.statusOffset();
  }

  long timeoutMs() {
    return NANOSECONDS.toMillis(timeoutNanos);
  }

  /** Returns whether the broker has a session that has not timed out. */
  boolean isValid(int brokerId, long nowNanos) {
    return nanosSinceHeartbeat(brokerId, nowNanos) <= timeoutNanos;
  }

  /**
   * Returns whether the broker's registered process has sent this controller a heartbeat within
   * half a session timeout. Otherwise it may have failed, even if its session is still valid. The
   * controller's own pauses count here, because the broker may have died during one.
   */
  boolean isKnownToBeAlive(int brokerId, long nowNanos) {
    Session session = sessions.get(brokerId);
    return session != null
        && session.contact() == Contact.HEARTBEAT
        && nowNanos - session.arrivalNanos() <= timeoutNanos / 2;
  }

  /** Returns whether the session expired more than half a session timeout ago. */
  boolean isLongExpired(int brokerId, long nowNanos) {
    return nanosSinceHeartbeat(brokerId, nowNanos) > timeoutNanos + timeoutNanos / 2;
  }

  /**
   * Returns the time since the broker's last heartbeat without the controller's own pauses, or
   * {@link Long#MAX_VALUE} if the broker has no session.
   */
  long nanosSinceHeartbeat(int brokerId, long nowNanos) {
    Session session = sessions.get(brokerId);
    return session == null
        ? Long.MAX_VALUE
        : pauses.runningNanos(nowNanos) - session.lastHeartbeatNanos();
  }

  /**
   * Returns the unfenced brokers whose sessions have timed out, or whose processes have restarted.
   */
  public Set<Integer> failedBrokers(MetadataImage image, long nowNanos) {
    Set<Integer> failed = new TreeSet<>();
    for (RegisteredBroker broker : image.brokers().values()) {
      int id = broker.id();
      if (!broker.fenced()
          && (!isValid(id, nowNanos) || requireSession(id).contact() == Contact.RESTARTED)) {
        failed.add(id);
      }
    }
    return failed;
  }

  /** Returns the session of a broker that the caller has already found to have a valid one. */
  private Session requireSession(int brokerId) {
    Session session = sessions.get(brokerId);
    if (session == null) {
      throw new IllegalStateException("broker %s has no session".formatted(brokerId));
    }
    return session;
  }
}
