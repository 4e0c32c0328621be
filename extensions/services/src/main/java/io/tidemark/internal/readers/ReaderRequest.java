package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;

/**
 * Changes the {@link Registration} of an outbox or a projection in a partition. The leaders of
 * journals and of state machines pass these requests to their {@link ReaderRegistry}, and reply
 * with the resulting registration, or with none if the reader is unknown.
 */
public sealed interface ReaderRequest {
  /**
   * Registers a reader, or raises the offset below which it has processed everything. Log
   * compaction keeps the events from that offset on.
   */
  record Register(ReaderId reader, long limit) implements ReaderRequest {}

  /**
   * Lets a projection begin anew, because its offset has been cleared. Compaction waits for it from
   * the start of the log, and it receives no events of the entities purged so far.
   */
  record Rewind(ReaderId reader) implements ReaderRequest {}

  /** Retires all registrations with a name, or resumes those that have expired. */
  record SetStatus(String name, Registration.Status status) implements ReaderRequest {}

  /** Stores that an outbox fails at an event, so that an operator can skip that event. */
  record ReportFailure(String name, String eventHash, long offset) implements ReaderRequest {}

  /** Marks an event as skipped, provided that the outbox fails at it. */
  record SkipEvent(String name, String eventHash) implements ReaderRequest {}

  default FieldWriter write(FieldWriter out) {
    if (this instanceof Register request) {
      return ReaderId.write(out.writeVarlong(1), request.reader()).writeVarlong(request.limit());
    } else if (this instanceof Rewind request) {
      return ReaderId.write(out.writeVarlong(2), request.reader());
    } else if (this instanceof SetStatus request) {
      return out.writeVarlong(3).writeString(request.name()).writeString(request.status().name());
    } else if (this instanceof ReportFailure request) {
      out.writeVarlong(4).writeString(request.name()).writeString(request.eventHash());
      return out.writeVarlong(request.offset());
    } else if (this instanceof SkipEvent request) {
      return out.writeVarlong(5).writeString(request.name()).writeString(request.eventHash());
    }
    throw new IllegalArgumentException("unknown request " + this);
  }

  static ReaderRequest read(FieldReader in) {
    int kind = (int) in.readVarlong();
    return switch (kind) {
      case 1 -> new Register(ReaderId.read(in), in.readVarlong());
      case 2 -> new Rewind(ReaderId.read(in));
      case 3 -> new SetStatus(in.readString(), Registration.Status.valueOf(in.readString()));
      case 4 -> new ReportFailure(in.readString(), in.readString(), in.readVarlong());
      case 5 -> new SkipEvent(in.readString(), in.readString());
      default -> throw NewerFormatException.unknownKind("request of a reader", kind);
    };
  }
}
