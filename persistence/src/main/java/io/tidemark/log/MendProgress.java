package io.tidemark.log;

/** The result of one step in mending a log. */
public sealed interface MendProgress {
  default boolean endsAttempt() {
    return !(this instanceof Advanced || this instanceof Lacks || this instanceof Rejected);
  }

  /** A part of the log is done, and the next step can follow. */
  record Advanced() implements MendProgress {}

  /** The next step needs batches of this range. Without any, it leaves their file as it is. */
  record Lacks(MissingRange range) implements MendProgress {}

  /** The supplied batches do not fit this log. The next step needs another replica's, or none. */
  record Rejected() implements MendProgress {}

  /** The log's state must change, which is only possible while its replica is stopped. */
  record NeedsStop() implements MendProgress {}

  /** All files are whole, except those whose batches were not supplied. */
  record Finished() implements MendProgress {}

  /** It is unknown which records are lost, so only a new copy of the log helps. */
  record Impossible(String reason) implements MendProgress {}

  /** The disk has failed, for example because it is full. A later attempt may succeed. */
  record Failed(String reason) implements MendProgress {}
}
