package io.tidemark.machines.internal.core.timers;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.internal.core.model.MachineFailure;

/**
 * Lets an operator break a crash loop caused by a state machine's timer. Timers are durable, so a
 * handler that crashes the JVM would run again on each new leader. The guard logs which timers are
 * executing, and blocks those listed in {@code tidemark.paused-timers}. A timer's name is {@code
 * TYPE/MACHINE/KEY}: the state machine's type and ID, and the timer's key.
 */
public interface TimerCrashGuard {
  String SETTING = "tidemark.paused-timers";
  TimerCrashGuard NONE = new TimerCrashGuard() {};

  static String nameOf(String type, String machineId, String timerKey) {
    return type + "/" + machineId + "/" + timerKey;
  }

  /** Throws if an operator has paused the timer. */
  default void requireNotPaused(String name) {
    if (isPaused(name)) {
      throw new MachineFailure(
          ErrorCode.HANDLER_FAILED, "its leader's setting " + SETTING + " pauses this timer");
    }
  }

  /** Returns whether the operator has forbidden this timer to run. */
  default boolean isPaused(String name) {
    return false;
  }

  /**
   * Logs a timer's name and runs its command, so that an operator can identify it after a crash.
   */
  default void run(String name, Runnable command) {
    command.run();
  }
}
