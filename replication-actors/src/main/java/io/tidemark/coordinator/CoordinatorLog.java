package io.tidemark.coordinator;

import java.util.function.Supplier;

/**
 * The log of a {@link StateMachine}.
 *
 * @param <R> type of records
 */
public interface CoordinatorLog<R> {
  /**
   * @param record called when the record is written, so that it contains all changes until then
   */
  void append(Supplier<R> record);

  /**
   * Runs the action when all records appended so far are committed. Drops it if the coordinator
   * stops first.
   */
  void afterCommit(Runnable action);
}
