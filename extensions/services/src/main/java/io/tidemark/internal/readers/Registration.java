package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What a partition stores in its log about one outbox or projection.
 *
 * @param limit the compaction limit: the offset below which the reader has processed everything, or
 *     {@link #UNTRACKED}
 * @param beganAt the end of the log when the reader registered or was rewound. Only later purges
 *     leave it their events
 * @param activeSinceMs when the reader registered or was resumed, which is the earliest time from
 *     which compaction can have waited for it
 */
public record Registration(
    ReaderId id, long limit, long beganAt, long activeSinceMs, Status status) {

  /** The limit of a reader whose progress is unknown, so that compaction cannot wait for it. */
  public static final long UNTRACKED = Long.MAX_VALUE;

  /** Whether the reader may read. */
  public enum Status {
    ACTIVE,
    /** Compaction has stopped waiting for the reader, which may therefore miss events. */
    EXPIRED,
    /** The reader's name can never be used again. */
    RETIRED
  }

  /** Returns why the reader must not read the topic, or null if it may. */
  public @Nullable String refusal(String topic) {
    return switch (status) {
      case ACTIVE -> null;
      case RETIRED ->
          "%s was retired, so it handles nothing. Stop it, or give it a new name"
              .formatted(id.name());
      case EXPIRED ->
          ("%1$s has fallen behind by more than tidemark.max-reader-wait, so compaction may have"
                  + " removed events that it has not processed. Replace it with a reader that has a"
                  + " new name, or continue without those events: tidemark reader resume --topic %2$s %1$s")
              .formatted(id.name(), topic);
    };
  }

  Registration withLimit(long newLimit) {
    return new Registration(id, newLimit, beganAt, activeSinceMs, status);
  }

  Registration withStatus(Status newStatus, long nowMs) {
    long newLimit = newStatus == Status.RETIRED ? UNTRACKED : limit;
    return new Registration(id, newLimit, beganAt, nowMs, newStatus);
  }

  /** Encodes the registration. The limit comes first, because clients read only that field. */
  public ByteBuffer encode() {
    return ReaderId.write(new FieldWriter().writeVarlong(limit), id)
        .writeVarlong(beganAt)
        .writeVarlong(activeSinceMs)
        .writeString(status.name())
        .toBuffer();
  }

  public static Registration decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    long limit = in.readVarlong();
    return new Registration(
        ReaderId.read(in),
        limit,
        in.readVarlong(),
        in.readVarlong(),
        Status.valueOf(in.readString()));
  }
}
