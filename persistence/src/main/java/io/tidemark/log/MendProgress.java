package io.tidemark.log;

/** The result of one step in mending a log. The last three end the attempt. */
public sealed interface MendProgress {
  /** A part of the log is done, and the next step can follow. */
  record Advanced() implements MendProgress {}

  /** The next step needs batches of this range. Without any, it leaves their file as it is. */
  record Lacks(MissingRange range) implements MendProgress {}

  /** All files are whole, except those whose batches were not supplied. */
  record Finished() implements MendProgress {}

  /** It is unknown which records are lost, so only a new copy of the log helps. */
  record Impossible(String reason) implements MendProgress {}

  /** The disk has failed, for example because it is full. A later attempt may succeed. */
  record Failed(String reason) implements MendProgress {}
}
