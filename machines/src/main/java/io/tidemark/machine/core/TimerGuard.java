package io.tidemark.machine.core;

/** Protects a node from a timer whose command ends the JVM. A name is {@code TYPE/MACHINE/KEY}. */
public interface TimerGuard {
  String SETTING = "tidemark.held-timers";
  TimerGuard NONE = new TimerGuard() {};

  /** Returns whether the operator has forbidden this timer to run. */
  default boolean holds(String name) {
    return false;
  }

  /** Runs a timer's command, so that the next process can name it if this one ends meanwhile. */
  default void run(String name, Runnable command) {
    command.run();
  }
}
