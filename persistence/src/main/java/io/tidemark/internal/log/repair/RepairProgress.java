package io.tidemark.internal.log.repair;

/**
 * The result of one step in repairing the damaged files of a replica's log. It tells the broker
 * what to do next, for example to fetch batches from another replica, to stop the replica, or to
 * give up and replace the whole log.
 */
public sealed interface RepairProgress {
  /**
   * Returns whether the repair attempt is over, successfully or not, so that no further step
   * follows.
   */
  default boolean endsAttempt() {
    return !(this instanceof Advanced || this instanceof NeedsRecords || this instanceof Rejected);
  }

  /** A part of the log is done, and the next step can follow. */
  record Advanced() implements RepairProgress {}

  /**
   * The next step needs another replica's batches for this range. If it gets none, it leaves the
   * damaged file as it is.
   */
  record NeedsRecords(MissingRange range) implements RepairProgress {}

  /** The supplied batches do not fit this log, so the broker should try another replica. */
  record Rejected() implements RepairProgress {}

  /** The log's state must change, which is only possible while its replica is stopped. */
  record NeedsStop() implements RepairProgress {}

  /** All files are intact now, except those for which no replica supplied the batches. */
  record Finished() implements RepairProgress {}

  /** It is unknown which records are lost, so only a new copy of the log helps. */
  record Impossible(String reason) implements RepairProgress {}

  /** The disk has failed, for example because it is full. A later attempt may succeed. */
  record Failed(String reason) implements RepairProgress {}
}
