package io.tidemark.machine.internal.core.timers;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts.Attempt;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts.Outcome;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Keeps the attempts of external calls (side effects such as HTTP requests) that this replica
 * started as a leader, but whose outcomes it could not commit before it lost the leadership.
 *
 * <p>The controller moves leaderships without notice, for example back to a node that has
 * restarted. The attempts then keep running here, and the next leader asks this replica for their
 * outcomes instead of repeating them (E17). An attempt is forgotten when a committed record updates
 * or ends the call.
 */
public final class FormerLeaderAttempts {
  /** The first field of a request. The requests of {@code LeadershipHandoff} begin with 0 or 1. */
  private static final int QUESTION = 2;

  /** An upper bound for the fields that a response has for each call, apart from the reply. */
  private static final int ENTRY_BYTES = 24;

  /**
   * Identifies an attempt of a call. The offset tells the attempts of a call apart, and the ID guards against a log that has
   * diverged.
   */
  record CallRef(long offset, UUID id) {}

  /**
   * What a replica knows about the calls in a request. It has not attempted the calls that are
   * missing here.
   *
   * @param hasAttempts false if there is no point in asking about other calls
   */
  record Answer(boolean hasAttempts, Set<Long> running, Map<Long, Payload> replies) {
    ByteBuffer encode() {
      return new FieldWriter()
          .number(hasAttempts ? 1 : 0)
          .list(running, FieldWriter::number)
          .list(
              replies.entrySet(),
              (out, it) ->
                  out.number(it.getKey()).text(it.getValue().type()).bytes(it.getValue().bytes()))
          .toBuffer();
    }

    static Answer decode(ByteBuffer bytes) {
      FieldReader in = new FieldReader(bytes);
      Answer answer =
          new Answer(
              in.number() != 0, new HashSet<>(in.list(FieldReader::number)), new HashMap<>());
      for (long left = in.number(); left > 0; left--) {
        answer.replies.put(in.number(), new Payload(in.text(), in.bytes()).copy());
      }
      return answer;
    }
  }

  private final Map<Long, Attempt> byOffset = new HashMap<>();

  public boolean isEmpty() {
    return byOffset.isEmpty();
  }

  void add(long offset, Attempt attempt) {
    byOffset.put(offset, attempt);
  }

  void remove(long offset) {
    Attempt attempt = byOffset.remove(offset);
    if (attempt != null) {
      attempt.release();
    }
  }

  /** Returns the attempt of the call that this replica started as a leader, or null if there is none. */
  @Nullable Attempt find(CallRef call) {
    Attempt attempt = byOffset.get(call.offset());
    return attempt != null && attempt.call.requireProgress().id().equals(call.id()) ? attempt : null;
  }

  /** Encodes a new leader's request for the outcomes of these calls. */
  static ByteBuffer question(List<CallRef> calls) {
    return new FieldWriter()
        .number(QUESTION)
        .list(
            calls,
            (out, it) ->
                out.number(it.offset())
                    .number(it.id().getMostSignificantBits())
                    .number(it.id().getLeastSignificantBits()))
        .toBuffer();
  }

  /** Returns whether a request from another replica is about the outcomes of external calls. */
  public static boolean isQuestion(ByteBuffer question) {
    return new FieldReader(question).number() == QUESTION;
  }

  /** Returns the encoded response to a new leader, which says which of the requested calls are still running here, and holds the outcomes of those that have ended. */
  public ByteBuffer answer(ByteBuffer question, int maxBytes) {
    FieldReader in = new FieldReader(question);
    in.number();
    List<CallRef> calls =
        in.list(it -> new CallRef(it.number(), new UUID(it.number(), it.number())));
    Answer answer = new Answer(!byOffset.isEmpty(), new HashSet<>(), new HashMap<>());
    int capacity = maxBytes - ENTRY_BYTES * (calls.size() + 1);
    int room = capacity;
    for (CallRef call : calls) {
      Attempt attempt = find(call);
      Payload reply = attempt == null ? null : replyOf(attempt, capacity);
      if (reply != null && reply.usualBytes() <= room) {
        room -= reply.usualBytes();
        answer.replies().put(call.offset(), reply);
      } else if (attempt != null) {
        // The leader asks again, so a reply that has no room now follows later.
        answer.running().add(call.offset());
      }
    }
    return answer.encode();
  }

  /** Returns an attempt's serialized result or failure, or null while it is running. A result above {@code maxBytes} is replaced by a failure. */
  private static @Nullable Payload replyOf(Attempt attempt, int maxBytes) {
    Outcome outcome = attempt.outcome();
    if (outcome == null) {
      return null;
    }
    int bytes = outcome.reply().usualBytes();
    if (bytes <= maxBytes) { return outcome.reply(); }
return ResultCommand.replyOf(attempt.call.requireProgress().resultTooLarge(bytes, maxBytes));
  }
}
