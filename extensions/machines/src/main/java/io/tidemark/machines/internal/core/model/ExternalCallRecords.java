package io.tidemark.machines.internal.core.model;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.call.ExternalCallPolicy;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.model.MachineLogic.ExternalCallAction;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Encodes a state machine's external calls (side effects such as HTTP requests) as timer records
 * with a reserved key prefix and no delay, so that they share the timers' durable storage and
 * index.
 *
 * <p>After a failed attempt, the leader appends a new record with the same key and the updated
 * attempt count. If the call has finished, but the state machine's handler for its result or
 * failure throws, that result or failure is also stored under the same key, so that only the
 * handler is retried. One tombstone therefore ends a call at any stage (E9).
 */
public final class ExternalCallRecords {
  private static final String KEY_PREFIX = "tidemark.call.";

  /**
   * The maximum length of a call's key. It leaves room for the prefix, so that the full key still
   * fits into an operator's request to retry or discard the call.
   */
  private static final int MAX_KEY_LENGTH = 900;

  /** The prefix of the stored type name of a call whose result the state machine does not need. */
  private static final String ONE_WAY_TYPE_PREFIX = "one-way ";

  /** Starts the keys that the runtime generates for calls without a name. */
  private static final String GENERATED_KEY_PREFIX = "#";

  private ExternalCallRecords() {}

  /**
   * Returns the key that the application has chosen for a call, or throws an {@link
   * IllegalArgumentException} if the key is invalid.
   */
  public static String validateKey(String key) {
    if (key.startsWith(GENERATED_KEY_PREFIX)) {
      throw new IllegalArgumentException(
          "the key '%.50s' of an external call must not start with '#', which is reserved for generated keys"
              .formatted(key));
    }
    return MachineCall.validateKeyPart("key of an external call", key, MAX_KEY_LENGTH);
  }

  /** Returns whether the timer with this key holds an external call or its outcome. */
  public static boolean isCallKey(String timerKey) {
    return timerKey.startsWith(KEY_PREFIX);
  }

  /** Returns whether the timer key belongs to a call for which the application chose no key. */
  public static boolean isGeneratedKey(String timerKey) {
    return timerKey.startsWith(KEY_PREFIX + GENERATED_KEY_PREFIX);
  }

  /** Returns whether the record key of a timer belongs to an external call. */
  public static boolean isCallRecordKey(ByteBuffer key) {
    String text = MachineRecords.decodeUtf8(key);
    return text.startsWith(KEY_PREFIX, text.lastIndexOf(0) + 1);
  }

  /** Returns the call's key without the reserved prefix. */
  public static String callKeyOf(String timerKey) {
    return timerKey.substring(KEY_PREFIX.length());
  }

  /**
   * Returns the records for the calls and cancellations of one command. Call IDs and generated keys
   * are derived from the command's revision, which a partition never uses twice, even after a
   * restore (M21).
   *
   * @param origin identifies the cluster and the partition
   */
  public static List<TimerRecord> of(
      List<ExternalCallAction> calls, MachineLogic.Context context, String origin, long nowMs) {
    List<TimerRecord> records = new ArrayList<>(calls.size());
    for (ExternalCallAction call : calls) {
      String generatedKey =
          GENERATED_KEY_PREFIX
              + Long.toString(context.revision(), Character.MAX_RADIX)
              + "-"
              + records.size();
      Payload request = call.request();
      if (request != null && !call.wantsResult()) {
        request = new Payload(ONE_WAY_TYPE_PREFIX + request.type(), request.bytes());
      }
      String key = call.key().isEmpty() ? generatedKey : call.key();
      var timer = MachineLogic.Timer.immediate(KEY_PREFIX + key, request);
      if (request == null) {
        records.add(
            new TimerRecord(context.machineId(), timer, nowMs, null, ExternalCallEnding.CANCELLED));
      } else {
        UUID callId =
            UUID.nameUUIDFromBytes((origin + generatedKey).getBytes(StandardCharsets.UTF_8));
        records.add(
            new TimerRecord(
                context.machineId(), timer, nowMs, ExternalCallProgress.ofNew(callId), null));
      }
    }
    return records;
  }

  /** Returns whether the record holds a pending external call with at least one failed attempt. */
  public static boolean isFailedCall(TimerRecord record) {
    return isCall(record) && record.requireProgress().hasFailed();
  }

  /** Returns the record that replaces the call at this offset after a failed attempt. */
  public static TimerRecord afterFailure(
      TimerRecord call, long offset, StoredFailure failure, ExternalCallPolicy policy, long nowMs) {
    ExternalCallProgress before = call.requireProgress();
    long retryAtMs =
        failure.isFinal() ? NEVER : nowMs + policy.backoffMs(failure.attempts(), offset + nowMs);
    var after =
        new ExternalCallProgress(
            before.callId(),
            before.hasFailed() ? before.firstOffset() : offset,
            before.hasFailed() ? before.createdMs() : call.startedMs(),
            retryAtMs,
            failure);
    return new TimerRecord(call.machineId(), call.timer(), nowMs, after, null);
  }

  /**
   * Returns whether the record holds a pending external call, rather than an ordinary timer, a
   * tombstone or a call's outcome.
   */
  public static boolean isCall(TimerRecord record) {
    Payload command = record.timer().command();
    return isCallKey(record.timer().key())
        && command != null
        && !ResultCommand.isResultCommand(command);
  }

  /** Decodes the external call in a record for which {@link #isCall} is true. */
  public static ExternalCallAction callOf(TimerRecord record) {
    if (!isCall(record)) {
      throw new IllegalStateException("the timer record must hold an external call");
    }
    Payload stored = record.requireCommand();
    boolean isOneWay = stored.type().startsWith(ONE_WAY_TYPE_PREFIX);
    String type = stored.type().substring(isOneWay ? ONE_WAY_TYPE_PREFIX.length() : 0);
    return new ExternalCallAction(
        callKeyOf(record.timer().key()), new Payload(type, stored.bytes()), !isOneWay);
  }

  /**
   * Returns the timer that runs the call's result or failure handler.
   *
   * @param call the record of the call, or of its result if the result handler has failed
   */
  public static TimerRecord resultTimerOf(TimerRecord call, Payload reply, long nowMs) {
    Payload request =
        isCall(call)
            ? callOf(call).requireRequest()
            : ResultCommand.decode(call.requireCommand()).request();
    Payload result =
        new ResultCommand(0, ResultCommand.EXTERNAL_RESPONDER, request, reply).toCommand();
    // The last failure is left out, because there may be no room for it beside the reply.
    return new TimerRecord(
        call.machineId(),
        MachineLogic.Timer.immediate(call.timer().key(), result),
        nowMs,
        ExternalCallProgress.ofNew(call.requireProgress().callId()),
        null);
  }
}
