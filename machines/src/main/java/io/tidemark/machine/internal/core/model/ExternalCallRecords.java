package io.tidemark.machine.internal.core.model;

import io.tidemark.machine.internal.core.model.MachineLogic.ExternalCallAction;
import java.nio.ByteBuffer;

/**
 * Stores a call as a timer with a reserved key and no delay. A parked result replaces its call
 * under the same key, so one cancellation ends either (E9).
 */
public final class ExternalCallRecords {
  private static final String PREFIX = "tidemark.call.";

  /** With the prefix, an operator's request must still be able to name it. */
  private static final int MAX_KEY_LENGTH = 900;

  /** Precedes the type of a call that wants no result. */
  private static final String ONE_WAY = "one-way ";

  private ExternalCallRecords() {}

  /** Returns the application's key, or throws if it is not allowed. */
  public static String checked(String key) {
    return MachineCall.checked("key of a call", key, MAX_KEY_LENGTH);
  }

  public static boolean isKey(String timerKey) {
    return timerKey.startsWith(PREFIX);
  }

  /** For the key of a timer's record. */
  public static boolean isRecordKey(ByteBuffer key) {
    String text = MachineRecords.text(key);
    return text.startsWith(PREFIX, text.lastIndexOf(0) + 1);
  }

  /** The application's key. */
  public static String keyOf(String timerKey) {
    return timerKey.substring(PREFIX.length());
  }

  public static TimerRecord of(String id, ExternalCallAction call, long nowMs) {
    Payload request = call.request();
    if (request != null && !call.wantsResult()) {
      request = new Payload(ONE_WAY + request.type(), request.bytes());
    }
    return new TimerRecord(id, new MachineLogic.Timer(PREFIX + call.key(), request, 0, -1), nowMs);
  }

  public static boolean isCall(TimerRecord record) {
    Payload command = record.timer().command();
    return isKey(record.timer().key()) && command != null && !ResultCommand.isOne(command);
  }

  /** Null for a timer, a cancellation or a result. */
  public static ExternalCallAction callOf(TimerRecord record) {
    if (!isCall(record)) {
      return null;
    }
    Payload stored = record.timer().command();
    boolean isOneWay = stored.type().startsWith(ONE_WAY);
    String type = stored.type().substring(isOneWay ? ONE_WAY.length() : 0);
    return new ExternalCallAction(
        keyOf(record.timer().key()), new Payload(type, stored.bytes()), !isOneWay);
  }

  public static TimerRecord resultOf(TimerRecord call, Payload reply) {
    Payload result =
        new ResultCommand(0, ResultCommand.OUTSIDE, callOf(call).request(), reply).toCommand();
    return new TimerRecord(
        call.id(), new MachineLogic.Timer(call.timer().key(), result, 0, -1), call.startedMs());
  }
}
