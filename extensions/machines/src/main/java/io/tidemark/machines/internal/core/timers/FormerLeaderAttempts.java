package io.tidemark.machines.internal.core.timers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts.Attempt;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts.Outcome;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
  private static final int REQUEST_TYPE = 2;

  /** An upper bound for the fields that a response has for each call, apart from the reply. */
  private static final int ENTRY_BYTES = 24;

  /**
   * Identifies an attempt of a call. The offset tells the attempts of a call apart, and the ID
   * guards against a log that has diverged.
   */
  record CallRef(long offset, UUID callId) {}

  /**
   * What a replica knows about the calls in a request. It has not attempted the calls that are
   * missing here.
   *
   * @param hasAttempts false if there is no point in asking about other calls
   */
  record Response(boolean hasAttempts, Set<Long> runningOffsets, Map<Long, Payload> replies) {
    ByteBuffer encode() {
      return new FieldWriter()
          .writeVarlong(hasAttempts ? 1 : 0)
          .writeList(runningOffsets, FieldWriter::writeVarlong)
          .writeList(
              replies.entrySet(),
              (out, it) ->
                  out.writeVarlong(it.getKey())
                      .writeString(it.getValue().type())
                      .writeBytes(it.getValue().bytes()))
          .toBuffer();
    }

    static Response decode(ByteBuffer bytes) {
      FieldReader in = new FieldReader(bytes);
      Response response =
          new Response(
              in.readVarlong() != 0,
              new HashSet<>(in.readList(FieldReader::readVarlong)),
              new HashMap<>());
      for (long remaining = in.readVarlong(); remaining > 0; remaining--) {
        response.replies.put(in.readVarlong(), new Payload(in.readString(), in.readBytes()).copy());
      }
      return response;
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

  /**
   * Returns the attempt of the call that this replica started as a leader, or null if there is
   * none.
   */
  @Nullable Attempt find(CallRef call) {
    Attempt attempt = byOffset.get(call.offset());
    return attempt != null && attempt.call.requireProgress().callId().equals(call.callId())
        ? attempt
        : null;
  }

  /** Encodes a new leader's request for the outcomes of these calls. */
  static ByteBuffer encodeRequest(List<CallRef> calls) {
    return new FieldWriter()
        .writeVarlong(REQUEST_TYPE)
        .writeList(
            calls,
            (out, it) ->
                out.writeVarlong(it.offset())
                    .writeVarlong(it.callId().getMostSignificantBits())
                    .writeVarlong(it.callId().getLeastSignificantBits()))
        .toBuffer();
  }

  /** Returns whether a request from another replica is about the outcomes of external calls. */
  public static boolean isAttemptsRequest(ByteBuffer request) {
    return new FieldReader(request).readVarlong() == REQUEST_TYPE;
  }

  /**
   * Returns the encoded response to a new leader, which says which of the requested calls are still
   * running here, and holds the outcomes of those that have ended.
   */
  public ByteBuffer handleRequest(ByteBuffer request, int maxBytes) {
    FieldReader in = new FieldReader(request);
    in.readVarlong();
    List<CallRef> calls =
        in.readList(
            it -> new CallRef(it.readVarlong(), new UUID(it.readVarlong(), it.readVarlong())));
    Response response = new Response(!byOffset.isEmpty(), new HashSet<>(), new HashMap<>());
    int capacity = maxBytes - ENTRY_BYTES * (calls.size() + 1);
    int remainingBytes = capacity;
    for (CallRef call : calls) {
      Attempt attempt = find(call);
      Payload reply = attempt == null ? null : replyOf(attempt, capacity);
      if (reply != null && reply.estimatedBytes() <= remainingBytes) {
        remainingBytes -= reply.estimatedBytes();
        response.replies().put(call.offset(), reply);
      } else if (attempt != null) {
        // The leader asks again, so a reply that has no room now follows later.
        response.runningOffsets().add(call.offset());
      }
    }
    return response.encode();
  }

  /**
   * Returns an attempt's serialized result or failure, or null while it is running. A result above
   * {@code maxBytes} is replaced by a failure.
   */
  private static @Nullable Payload replyOf(Attempt attempt, int maxBytes) {
    Outcome outcome = attempt.outcome();
    if (outcome == null) {
      return null;
    }
    int bytes = outcome.reply().estimatedBytes();
    if (bytes <= maxBytes) {
      return outcome.reply();
    }
    return ResultCommand.encodeFailure(
        attempt.call.requireProgress().resultTooLargeFailure(bytes, maxBytes));
  }
}
