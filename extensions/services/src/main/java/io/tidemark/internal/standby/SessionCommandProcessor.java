package io.tidemark.internal.standby;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.RoundPacerSettings;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients' commands on the leader of a state machine or journal partition, so that each
 * client's commands take effect in order and at most once.
 *
 * <p>A client retries after a timeout or failover without knowing whether its command ran. It
 * therefore opens a session and gives each command a sequence number. This class stores the replies
 * in the log, resends them for retries, and expires sessions whose clients have gone silent (rules
 * M5 to M7 in docs/internals/modules.md).
 *
 * <p>Invariant: a command's records and its reply are in the same batch, and so are committed
 * atomically.
 */
final class SessionCommandProcessor {
  static final int MAX_SESSIONS = 10_000;

  /** A session runs no further commands while its unacknowledged replies take this many bytes. */
  private static final int MAX_RETAINED_BYTES = 4 << 20;

  /**
   * Unacknowledged replies of one session are also limited to the memory limit divided by this,
   * because state machines and locks need the same memory.
   */
  private static final int RETAINED_MEMORY_DIVISOR = 256;

  /**
   * The limit on a session's waiting requests: all that a client can have in flight, plus one retry
   * of each.
   */
  private static final int MAX_WAITING_REQUESTS = 2 * RoundPacerSettings.DEFAULT.maxRounds();

  private static final long EXPIRY_CHECKS_PER_TIMEOUT = 10;

  private final LogApplier applier;
  private final RecordGroupBuilder log;
  private final TimeSlice timeSlice;
  private final long sessionTimeoutNanos;

  /** The sessions by ID, including changes that are not committed yet. */
  private final Map<Long, ReplicatedSession> sessions;

  /** When this leader last served a request of each session, by session ID. */
  private final Map<Long, Long> lastActiveNanos = new LinkedHashMap<>();

  /**
   * The waiting requests by session ID. The first of each queue waits for the replicated state or
   * for the next time slice, and blocks the others.
   */
  private final Map<Long, Deque<PendingCommandRequest>> waiting = new LinkedHashMap<>();

  private long nextExpiryCheckNanos;

  /**
   * Takes over the committed sessions. It restarts the timeout of every session, because a new
   * leader does not know when it was last used.
   */
  SessionCommandProcessor(
      LogApplier applier, RecordGroupBuilder log, TimeSlice timeSlice, long sessionTimeoutNanos) {
    this.timeSlice = timeSlice;
    this.applier = applier;
    this.log = log;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.sessions = new HashMap<>(applier.runtimeRecords.sessions);
    applier
        .runtimeRecords
        .sessions
        .keySet()
        .forEach(sessionId -> lastActiveNanos.put(sessionId, applier.nowNanos()));
  }

  /** Runs a client's commands, or queues them behind the waiting requests of the same session. */
  void handleRequest(RunCommands request, Consumer<SessionResponse> respond) {
    timeSlice.run(
        () -> runOrEnqueue(new PendingCommandRequest(request, respond, applier.nowNanos())));
  }

  /**
   * Runs a request unless earlier requests of its session are waiting. In that case the request
   * replaces them if it is their retry, and otherwise joins the queue if there is room.
   */
  private void runOrEnqueue(PendingCommandRequest pending) {
    RunCommands request = pending.request;
    Deque<PendingCommandRequest> queue = waiting.get(request.session());
    if (queue == null) {
      if (!processRequest(pending)) {
        waiting.put(request.session(), new ArrayDeque<>(List.of(pending)));
      }
    } else if (pending.supersedes(queue.element())) {
      queue.forEach(it -> it.respond(retriableError("a newer request has replaced this one")));
      queue.clear();
      queue.add(pending);
      applier.wakeUp();
    } else if (queue.size() < MAX_WAITING_REQUESTS) {
      queue.add(pending);
    } else {
      pending.respond(retriableError("the session's earlier commands still wait"));
    }
  }

  /**
   * Opens a session by appending its first record, whose offset becomes the session's ID. Returns a
   * retriable error if there is no room for another session.
   *
   * @param secret a number that the client has chosen, and must repeat in each request
   */
  SessionResponse openSession(long secret) {
    if (sessions.size() >= MAX_SESSIONS) {
      return retriableError("the partition already has %s sessions".formatted(MAX_SESSIONS));
    }
    // Check only the memory of sessions. If other data fills the memory, a client still needs a
    // session to delete that data.
    if (applier.sessionMemory.isAboveShare()) {
      return retriableError(applier.sessionMemory.rejectionMessage());
    }
    long sessionId = log.nextOffset();
    appendReplies(
        /* previous= */ null,
        sessionId,
        ReplicatedSession.Replies.of(
            sessionId, secret, /* acknowledgedBelow= */ 0, /* firstSequence= */ 0, List.of()));
    lastActiveNanos.put(sessionId, applier.nowNanos());
    return new Opened(sessionId);
  }

  /**
   * Continues the requests that were paused, for example to load data or to let the actor handle
   * other messages.
   */
  void resumeWaiting() {
    if (!waiting.isEmpty()) {
      timeSlice.run(() -> List.copyOf(waiting.keySet()).forEach(this::resumeSession));
    }
  }

  /**
   * Continues a session's waiting requests. If the session got time to run, it moves to the back of
   * the queue, so that it cannot starve other sessions.
   */
  private void resumeSession(long sessionId) {
    boolean hasTimeLeft = !timeSlice.isExhausted(timeSlice.nowNanos());
    Deque<PendingCommandRequest> queue =
        requireNonNull(waiting.get(sessionId), "only sessions with waiting requests are resumed");
    if (hasTimeLeft) {
      waiting.remove(sessionId);
    }
    while (!queue.isEmpty() && processRequest(queue.element())) {
      queue.remove();
    }
    if (queue.isEmpty()) {
      waiting.remove(sessionId);
    } else {
      waiting.put(sessionId, queue);
    }
  }

  /**
   * Runs the request's commands or replays their stored replies. Returns false if it must be
   * resumed later.
   */
  private boolean processRequest(PendingCommandRequest pending) {
    RunCommands request = pending.request;
    ReplicatedSession session = sessions.get(request.session());
    if (session == null) {
      pending.respond(rejectUnknownSession(request.session()));
      return true;
    }
    SessionResponse rejection = validateRequest(request, session);
    if (rejection != null) {
      pending.respond(rejection);
      return true;
    }
    lastActiveNanos.put(session.id(), applier.nowNanos());
    List<ByteBuffer> commands = pending.commands;
    long acknowledgedBelow = Math.max(session.acknowledgedBelow(), request.acknowledgedBelow());
    if (commands.isEmpty() && acknowledgedBelow >= session.nextSequence() && session.hasReplies()) {
      // Write a record that drops the acknowledged replies. Each replica would otherwise keep them
      // until the session's next command, which may never come, and they can contain data that must
      // be erased.
      appendReplies(
          session,
          session.id(),
          ReplicatedSession.Replies.of(
              log.nextOffset(), session.secret(), acknowledgedBelow, acknowledgedBelow, List.of()));
    }
    List<ByteBuffer> replies = pending.beginOrResume(session);
    long maxRetained = maxRetainedBytes();
    while (replies.size() < commands.size()
        && session.retainedBytesFrom(acknowledgedBelow) < maxRetained) {
      List<ByteBuffer> newReplies = runCommandGroup(pending);
      if (newReplies.isEmpty()) {
        pause(pending);
        return false;
      }
      long firstSequence = request.firstSequence() + replies.size();
      session =
          appendReplies(
              session,
              session.id(),
              ReplicatedSession.Replies.of(
                  log.nextOffset(),
                  session.secret(),
                  acknowledgedBelow,
                  firstSequence,
                  newReplies));
      replies.addAll(newReplies);
    }
    respondWithReplies(pending);
    return true;
  }

  /**
   * Returns how many bytes of unacknowledged replies a session may retain before its further
   * commands have to wait. The limit shrinks when memory is short.
   */
  private long maxRetainedBytes() {
    long share =
        applier.sessionMemory.isAboveShare()
            ? 0
            : applier.sessionMemory.limit() / RETAINED_MEMORY_DIVISOR;
    return Math.max(SessionRequest.IDLE_REPLY_BYTES, Math.min(share, MAX_RETAINED_BYTES));
  }

  /**
   * Prepares a request for waiting. It lets the state load the data for the remaining commands, and
   * sends the replies so far if they should not wait any longer.
   */
  private void pause(PendingCommandRequest pending) {
    long nowNanos = timeSlice.nowNanos();
    if (!timeSlice.isExhausted(nowNanos)) {
      pending.prefetchOnce(applier.guardedState::prefetch);
    }
    if (pending.needsEarlyResponse(nowNanos)) {
      respondWithReplies(pending);
    }
  }

  /** Responds with as many of the request's replies so far as fit into one response. */
  private void respondWithReplies(PendingCommandRequest pending) {
    pending.respond(
        Replied.of(
            log.nextOffset(),
            LengthPrefixedList.prefixWithin(pending.replies(), applier.maxBytes())));
  }

  /**
   * Returns the error for a session that does not exist. If the session's ID, which is an offset,
   * lies beyond this leader's log, it also appends a tombstone for the session.
   */
  private SessionResponse rejectUnknownSession(long sessionId) {
    if (sessionId >= log.nextOffset()) {
      // This leader may be deposed, and its successor may have opened the session. Appending a
      // record delays the response until a commit, so a deposed leader cannot wrongly report the
      // session as lost.
      endSession(sessionId);
      return SessionResponse.failed(
          ErrorCode.SESSION_EXPIRED, "a restore or a forced recovery has lost the session");
    }
    return sessionExpiredError();
  }

  private SessionResponse sessionExpiredError() {
    return SessionResponse.failed(
        ErrorCode.SESSION_EXPIRED,
        "the session has ended, because its leader heard nothing from it for %s s, or because an unclean election has lost it"
            .formatted(NANOSECONDS.toSeconds(sessionTimeoutNanos)));
  }

  /**
   * Returns an error if the request does not have the session's secret, its sequence numbers are
   * out of order, or too many records are uncommitted. Returns null if the request may run.
   */
  private @Nullable SessionResponse validateRequest(
      RunCommands request, ReplicatedSession session) {
    if (session.secret() != request.secret()) {
      return sessionExpiredError();
    }
    long firstSequence = request.firstSequence();
    boolean isAcknowledged =
        firstSequence < Math.max(session.acknowledgedBelow(), request.acknowledgedBelow());
    boolean leavesGap =
        firstSequence > Math.max(session.nextSequence(), request.acknowledgedBelow());
    boolean mayOverflow = firstSequence > Long.MAX_VALUE / 2;
    if (isAcknowledged || leavesGap || mayOverflow) {
      return retriableError(
          "command %s is out of order; expected %s"
              .formatted(request.firstSequence(), session.nextSequence()));
    }
    return log.isBacklogged() ? retriableError("too many commands are not committed yet") : null;
  }

  private static SessionResponse retriableError(String reason) {
    return SessionResponse.failed(ErrorCode.REQUEST_TIMED_OUT, reason);
  }

  /**
   * Runs the request's next commands as one atomic group of records, and returns their replies. It
   * stops early enough that the largest possible command still fits into the batch.
   */
  private List<ByteBuffer> runCommandGroup(PendingCommandRequest pending) {
    List<ByteBuffer> commands = pending.commands;
    log.endGroup();
    int maxRecordBytes = applier.maxBytes() / 12;
    List<ByteBuffer> replies = new ArrayList<>();
    for (int i = pending.replies().size();
        i < commands.size() && log.currentGroupBytes() < maxRecordBytes;
        i++) {
      long nowNanos = timeSlice.nowNanos();
      if (timeSlice.isExhausted(nowNanos)) {
        break;
      }
      ByteBuffer reply = runCommand(pending, i, nowNanos);
      if (reply == null) {
        break;
      }
      replies.add(reply);
      maxRecordBytes -= LengthPrefixedList.encodedSizeOf(reply);
    }
    return replies;
  }

  /**
   * Runs one of a request's commands, and returns its reply, or null if the command has to wait.
   */
  private @Nullable ByteBuffer runCommand(PendingCommandRequest pending, int index, long nowNanos) {
    if (pending.isExpired(index, nowNanos)) {
      // A command whose deadline has passed is skipped. Its empty reply is stored like any other,
      // so that a retry cannot run it later (M22).
      return LengthPrefixedList.EMPTY;
    }
    long sequence = pending.request.firstSequence() + index;
    return applier.guardedState.handleCommand(
        pending.request.session(), sequence, pending.commands.get(index), this::requireFitsInBatch);
  }

  /**
   * Throws if a command's records and reply do not fit into a batch. The log would reject that
   * batch on every retry, together with other clients' commands.
   */
  private void requireFitsInBatch(int replyBytes) {
    int bytes = log.currentGroupBytes() + replyBytes;
    if (bytes > applier.maxBytes() / 3 * 4) {
      throw new IllegalStateException("a command's " + bytes + " bytes fit into no batch");
    }
  }

  /**
   * Appends a record with a session's new replies, in the same batch as their commands' records,
   * and returns the updated session.
   *
   * @param previous the session so far, or null if this record opens it
   */
  private ReplicatedSession appendReplies(
      @Nullable ReplicatedSession previous, long sessionId, ReplicatedSession.Replies added) {
    ReplicatedSession session = ReplicatedSession.withRecord(previous, sessionId, added);
    sessions.put(sessionId, session);
    List<Header> headers = List.of(KeepFromHeader.header(session.oldestRetainedOffset()));
    log.append(StandbyRuntimeRecords.sessionKey(sessionId), added.value(), headers, session);
    log.endGroup();
    return session;
  }

  /** Forgets a session, and appends a tombstone so that all replicas forget it too. */
  private void endSession(long sessionId) {
    lastActiveNanos.remove(sessionId);
    sessions.remove(sessionId);
    log.append(
        StandbyRuntimeRecords.sessionKey(sessionId),
        /* value= */ null,
        List.of(),
        /* attachment= */ null);
    log.endGroup();
  }

  /** Expires the sessions that have timed out, by appending a tombstone for each. */
  void expireSessions() {
    if (applier.nowNanos() < nextExpiryCheckNanos) {
      return;
    }
    nextExpiryCheckNanos = applier.nowNanos() + sessionTimeoutNanos / EXPIRY_CHECKS_PER_TIMEOUT;
    List<Long> expiredIds =
        lastActiveNanos.entrySet().stream()
            .filter(entry -> applier.nowNanos() - entry.getValue() >= sessionTimeoutNanos)
            .map(Map.Entry::getKey)
            .toList();
    expiredIds.forEach(this::endSession);
  }
}
