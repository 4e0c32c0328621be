package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a partition stores in its log about one outbox or projection.
 *
 * @param limit the compaction limit: the offset below which the reader has processed everything, or
 *     {@link Long#MAX_VALUE} if the reader is retired
 * @param beganAt the end of the log when the reader registered or was rewound. Only later purges
 *     leave it their events
 * @param activeSinceMs when the reader registered or was resumed, which is the earliest time from
 *     which compaction can have waited for it
 * @param failures the event at which an outbox has last failed, after those that an operator has
 *     skipped. An event is dropped from this list when the limit passes it
 */
public record Registration(
    ReaderId id,
    long limit,
    long beganAt,
    long activeSinceMs,
    Status status,
    List<FailedEvent> failures) {

  /** The limit of a retired reader, for which compaction does not wait. */
  private static final long NO_LIMIT = Long.MAX_VALUE;

  /** An older skip is forgotten, so the operator has to repeat it if the outbox restarts. */
  private static final int MAX_FAILURES = 100;

  /**
   * An event that an outbox has failed to publish.
   *
   * @param hash a hash of the event's entity and sequence number. The entity's ID itself must not
   *     stay on disk after the entity is erased
   */
  public record FailedEvent(String hash, long offset, boolean isSkipped) {}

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
    List<FailedEvent> unpublished = failures.stream().filter(it -> it.offset >= newLimit).toList();
    return new Registration(id, newLimit, beganAt, activeSinceMs, status, unpublished);
  }

  /** Adds a failing event unless it is listed, and drops an earlier one that nobody has skipped. */
  Registration withFailure(String hash, long offset) {
    if (failures.stream().anyMatch(it -> it.hash.equals(hash) && it.offset == offset)) {
      return this;
    }
    Stream<FailedEvent> skipped =
        failures.stream()
            .skip(Math.max(0, failures.size() + 1 - MAX_FAILURES))
            .filter(FailedEvent::isSkipped);
    var failure = new FailedEvent(hash, offset, /* isSkipped= */ false);
    return withFailures(Stream.concat(skipped, Stream.of(failure)));
  }

  Registration withSkipped(String hash) {
    return withFailures(
        failures.stream()
            .map(it -> new FailedEvent(it.hash, it.offset, it.isSkipped || it.hash.equals(hash))));
  }

  private Registration withFailures(Stream<FailedEvent> events) {
    return new Registration(id, limit, beganAt, activeSinceMs, status, events.toList())
        .withLimit(limit);
  }

  Registration withStatus(Status newStatus, long nowMs) {
    long newLimit = newStatus == Status.RETIRED ? NO_LIMIT : limit;
    return new Registration(id, limit, beganAt, nowMs, newStatus, failures).withLimit(newLimit);
  }

  public ByteBuffer encode() {
    return write(new FieldWriter(), this).toBuffer();
  }

  /** Writes the limit first, because clients read only that field. */
  public static FieldWriter write(FieldWriter out, Registration registration) {
    return ReaderId.write(out.writeVarlong(registration.limit), registration.id)
        .writeVarlong(registration.beganAt)
        .writeVarlong(registration.activeSinceMs)
        .writeString(registration.status.name())
        .writeList(
            registration.failures,
            (to, it) ->
                to.writeString(it.hash).writeVarlong(it.offset).writeVarlong(it.isSkipped ? 1 : 0));
  }

  public static Registration read(FieldReader in) {
    long limit = in.readVarlong();
    return new Registration(
        ReaderId.read(in),
        limit,
        in.readVarlong(),
        in.readVarlong(),
        Status.valueOf(in.readString()),
        in.readList(
            it -> new FailedEvent(it.readString(), it.readVarlong(), it.readVarlong() != 0)));
  }
}
