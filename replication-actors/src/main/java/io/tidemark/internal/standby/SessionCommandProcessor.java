package io.tidemark.internal.standby;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.log.compaction.KeepFromHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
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

/**
 * A leader's sessions (M5 to M7). It runs each command once and in its session's order, and answers
 * a repeated one from the session.
 *
 * <p>Invariant: a command's records and its reply are in one group.
 */
final class SessionCommandProcessor {
  static final int MAX_SESSIONS = 10_000;

  /** A session runs no commands while its client has not acknowledged this many bytes. */
  private static final int MAX_KEPT_BYTES = 4 << 20;

  /** Nor this fraction of the resident memory, which new machines and locks need, too. */
  private static final int KEPT_FRACTION = 256;

  /** A client's requests under way, and a repetition of each. */
  private static final int MAX_WAITING_REQUESTS = 2 * RoundPacerSettings.DEFAULT.maxRounds();

  private static final long EXPIRY_CHECKS = 10;

  private final LogApplier applied;
  private final RecordGroupBuilder log;
  private final TimeSlice turn;
  private final long timeoutNanos;

  /** Including uncommitted records. */
  private final Map<Long, ReplicatedSession> sessions;

  private final Map<Long, Long> heardAt = new LinkedHashMap<>();

  /**
   * By session: the first request waits for the state or its turn, and the others for the first.
   */
  private final Map<Long, Deque<PendingCommandRequest>> waiting = new LinkedHashMap<>();

  private long checkAt;

  /** A new leader gives each session its full time. */
  SessionCommandProcessor(
      LogApplier applied, RecordGroupBuilder log, TimeSlice turn, long timeoutNanos) {
    this.turn = turn;
    this.applied = applied;
    this.log = log;
    this.timeoutNanos = timeoutNanos;
    this.sessions = new HashMap<>(applied.runtime.sessions);
    applied.runtime.sessions.keySet().forEach(id -> heardAt.put(id, applied.now()));
  }

  void on(SessionRequest request, Consumer<SessionResponse> answer) {
    if (request.kind() == SessionRequest.Kind.OPEN) {
      answer.accept(open(request.secret()));
      return;
    }
    turn.run(() -> add(new PendingCommandRequest(request, answer, applied.now())));
  }

  private void add(PendingCommandRequest asked) {
    SessionRequest request = asked.request;
    Deque<PendingCommandRequest> before = waiting.get(request.session());
    if (before == null) {
      if (!serve(asked)) {
        waiting.put(request.session(), new ArrayDeque<>(List.of(asked)));
      }
    } else if (asked.replaces(before.peek())) {
      before.forEach(it -> it.answer(retry("a newer request has replaced this one")));
      before.clear();
      before.add(asked);
      applied.wakeUp();
    } else if (before.size() < MAX_WAITING_REQUESTS) {
      before.add(asked);
    } else {
      asked.answer(retry("the session's earlier commands still wait"));
    }
  }

  private SessionResponse open(long secret) {
    if (sessions.size() >= MAX_SESSIONS) {
      return retry("the partition already has %s sessions".formatted(MAX_SESSIONS));
    }
    // Only sessions count here: a client needs one to delete what else fills the memory.
    if (applied.sessionMemory.isAboveShare()) {
      return retry(applied.sessionMemory.refusal());
    }
    long id = log.nextOffset();
    write(null, id, ReplicatedSession.Replies.of(id, secret, 0, 0, List.of()));
    heardAt.put(id, applied.now());
    return SessionResponse.of(id, List.of());
  }

  /** Continues the requests that wait. */
  void resume() {
    if (!waiting.isEmpty()) {
      turn.run(() -> List.copyOf(waiting.keySet()).forEach(this::resume));
    }
  }

  /** A session that has had its turn goes to the end of the line. */
  private void resume(long session) {
    boolean hasTurn = !turn.isOver(turn.now());
    Deque<PendingCommandRequest> queue = hasTurn ? waiting.remove(session) : waiting.get(session);
    while (!queue.isEmpty() && serve(queue.peek())) {
      queue.remove();
    }
    waiting.compute(session, (same, old) -> queue.isEmpty() ? null : queue);
  }

  /** Returns false if the request must wait. */
  private boolean serve(PendingCommandRequest asked) {
    SessionRequest request = asked.request;
    ReplicatedSession session = sessions.get(request.session());
    SessionResponse refusal = refusal(request, session);
    if (refusal != null) {
      asked.answer(refusal);
      return true;
    }
    heardAt.put(session.id(), applied.now());
    List<ByteBuffer> commands = asked.commands;
    long acknowledged = Math.max(session.acknowledged(), request.position());
    if (commands.isEmpty()
        && acknowledged >= session.next()
        && session.bytesFrom(0) > SessionRequest.IDLE_REPLY_BYTES) {
      // Otherwise each replica would keep the last replies until the session's next command.
      write(
          session,
          session.id(),
          ReplicatedSession.Replies.of(
              log.nextOffset(), session.secret(), acknowledged, acknowledged, List.of()));
    }
    if (asked.replies == null) {
      asked.replies = session.replies(request.first(), request.first() + commands.size());
    }
    List<ByteBuffer> replies = asked.replies;
    long maxKept = maxKeptBytes();
    while (replies.size() < commands.size() && session.bytesFrom(acknowledged) < maxKept) {
      List<ByteBuffer> fresh = runGroup(asked);
      if (fresh.isEmpty()) {
        pause(asked);
        return false;
      }
      long first = request.first() + replies.size();
      session =
          write(
              session,
              session.id(),
              ReplicatedSession.Replies.of(
                  log.nextOffset(), session.secret(), acknowledged, first, fresh));
      replies.addAll(fresh);
    }
    answer(asked);
    return true;
  }

  private long maxKeptBytes() {
    long share =
        applied.sessionMemory.isAboveShare() ? 0 : applied.sessionMemory.limit() / KEPT_FRACTION;
    return Math.max(SessionRequest.IDLE_REPLY_BYTES, Math.min(share, MAX_KEPT_BYTES));
  }

  private void pause(PendingCommandRequest asked) {
    long now = turn.now();
    if (!asked.hasPrefetched && !turn.isOver(now)) {
      asked.hasPrefetched = true;
      asked
          .commands
          .subList(asked.replies.size(), asked.commands.size())
          .forEach(command -> applied.guarded.prefetch(command));
    }
    if (asked.needsEarlyAnswer(now)) {
      answer(asked);
    }
  }

  private void answer(PendingCommandRequest asked) {
    asked.answer(
        SessionResponse.of(
            log.nextOffset(), LengthPrefixedList.fitting(asked.replies, applied.maxBytes())));
  }

  private SessionResponse refusal(SessionRequest request, ReplicatedSession session) {
    if (session == null && request.session() >= log.nextOffset()) {
      // A later leader may have this session. Then this record is never committed, nor answered.
      end(request.session());
      return SessionResponse.failed(
          ErrorCode.SESSION_EXPIRED, "a restore or a forced recovery has lost the session");
    } else if (session == null || session.secret() != request.secret()) {
      return SessionResponse.failed(
          ErrorCode.SESSION_EXPIRED,
          "the session has ended, because its leader heard nothing from it for %s s"
              .formatted(timeoutNanos / 1_000_000_000));
    } else if (request.first() < Math.max(session.acknowledged(), request.position())
        || request.first() > Math.max(session.next(), request.position())
        || request.first() > Long.MAX_VALUE / 2) {
      return retry(
          "command %s is out of order; expected %s".formatted(request.first(), session.next()));
    }
    return log.isBusy() ? retry("too many commands are not committed yet") : null;
  }

  private static SessionResponse retry(String reason) {
    return SessionResponse.failed(ErrorCode.REQUEST_TIMED_OUT, reason);
  }

  /** Stops early enough that the largest possible command still fits into the batch. */
  private List<ByteBuffer> runGroup(PendingCommandRequest asked) {
    List<ByteBuffer> commands = asked.commands;
    log.endGroup();
    int room = applied.maxBytes() / 12;
    List<ByteBuffer> replies = new ArrayList<>();
    for (int i = asked.replies.size(); i < commands.size() && log.openBytes() < room; i++) {
      long now = turn.now();
      if (turn.isOver(now)) {
        break;
      }
      // The empty reply is stored like any other, so no copy of the command can run later (M22).
      ByteBuffer reply =
          asked.isTooLate(i, now)
              ? LengthPrefixedList.NONE
              : applied.guarded.command(
                  asked.request.session(),
                  asked.request.first() + i,
                  commands.get(i),
                  this::requireRoom);
      if (reply == null) {
        break;
      }
      replies.add(reply);
      room -= LengthPrefixedList.bytesOf(reply);
    }
    return replies;
  }

  /** The log would refuse the batch again and again, with the commands of others in it. */
  private void requireRoom(int replyBytes) {
    int bytes = log.openBytes() + replyBytes;
    if (bytes > applied.maxBytes() / 3 * 4) {
      throw new IllegalStateException("a command's " + bytes + " bytes fit into no batch");
    }
  }

  private ReplicatedSession write(
      ReplicatedSession before, long id, ReplicatedSession.Replies added) {
    ReplicatedSession session = ReplicatedSession.after(before, id, added);
    sessions.put(id, session);
    List<Header> headers = List.of(KeepFromHeader.header(session.keepFrom()));
    log.append(StandbyRuntimeRecords.sessionKey(id), added.value(), headers, session);
    log.endGroup();
    return session;
  }

  private void end(long id) {
    heardAt.remove(id);
    sessions.remove(id);
    log.append(StandbyRuntimeRecords.sessionKey(id), null, List.of(), null);
    log.endGroup();
  }

  /** Ends the silent sessions, each by a record. */
  void timePassed() {
    if (applied.now() < checkAt) {
      return;
    }
    checkAt = applied.now() + timeoutNanos / EXPIRY_CHECKS;
    for (long id : List.copyOf(heardAt.keySet())) {
      if (applied.now() - heardAt.get(id) >= timeoutNanos) {
        end(id);
      }
    }
  }
}
