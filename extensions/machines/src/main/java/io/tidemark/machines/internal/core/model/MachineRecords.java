package io.tidemark.machines.internal.core.model;

import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.encoding.Varint;
import io.tidemark.machines.internal.reflect.StateChangeHash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Defines how a state machine's events and snapshots are stored as log records.
 *
 * <p>The record key is the state machine's ID. A header holds the offset of that state machine's
 * previous record, so one state machine can be loaded without scanning the partition. Another
 * header names the event's class or marks a part of a snapshot. The keys of all other records, such
 * as timers, begin with a zero byte and a letter for their kind.
 */
public final class MachineRecords {
  /** The header of an event, with its type in UTF-8. */
  public static final String EVENT_TYPE_HEADER = "type";

  /** An upper bound for the overhead of an event's record, excluding its key and type name. */
  public static final int RECORD_OVERHEAD_BYTES = 100;

  private static final String SNAPSHOT_HEADER = "tidemark.snapshot";

  /** The header with {@link SnapshotPart#sameClassesSince} in decimal. It is left out for 1. */
  private static final String SCHEMA_HEADER = "tidemark.schema";

  /** The headers of a timer's record, which has no predecessor but can be read back by offset. */
  public static final List<Header> STANDALONE_HEADERS =
      List.of(new StreamLinkHeader(-1, 0).header());

  /**
   * Marks a snapshot that fits into one record, and supersedes the state machine's earlier records.
   */
  public static final char SNAPSHOT_WHOLE = 'w';

  /**
   * Marks the offset whose state a large snapshot captures. Its chunks follow, interleaved with
   * newer events.
   */
  public static final char SNAPSHOT_BEGIN = 'b';

  public static final char SNAPSHOT_CHUNK = 'c';

  /**
   * Marks the last chunk, which supersedes the state machine's records before {@link
   * #SNAPSHOT_BEGIN}.
   */
  public static final char SNAPSHOT_END = 'e';

  /**
   * The headers of a snapshot's record.
   *
   * @param sameClassesSince the version of the writer's last schema change, from which an older
   *     release learns whether it should have computed the same state
   */
  public record SnapshotPart(char kind, String type, int sameClassesSince) {
    /** Returns whether this release can read this kind of snapshot record. */
    public boolean hasKnownKind() {
      return kind == SNAPSHOT_WHOLE
          || kind == SNAPSHOT_BEGIN
          || kind == SNAPSHOT_CHUNK
          || kind == SNAPSHOT_END;
    }
  }

  /**
   * A hash of the leader's state after an event, with which followers detect divergence (M16). To
   * save space, it shares the header that links to the previous record.
   *
   * @param version the version of the state machine type that the leader ran
   * @param sameClassesSince the oldest version that is known to compute the same hashes
   * @param changeHash the hashes of what the event has changed, if the fingerprint covers only a
   *     part of the state
   */
  public record StateCheck(
      int version, int sameClassesSince, int fingerprint, StateChangeHash.Result changeHash) {}

  private MachineRecords() {}

  /** Returns the record key of a state machine's events, snapshots and tombstone. */
  public static ByteBuffer key(String machineId) {
    return ByteBuffer.wrap(machineId.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the key of an auxiliary record, such as a timer. Zero bytes can delimit its parts,
   * because no ID contains one.
   */
  public static ByteBuffer key(char kind, String machineId, String name) {
    return key("\0" + kind + machineId + "\0" + name);
  }

  /**
   * Returns the letter for an auxiliary record's kind, or 0 for a key that is a state machine's ID.
   */
  public static char kindOf(ByteBuffer key) {
    return key.get(key.position()) == 0 ? (char) key.get(key.position() + 1) : 0;
  }

  /**
   * Returns whether this is the key of a state machine's events, snapshots and tombstone, rather
   * than of an auxiliary record such as a timer.
   */
  public static boolean isMachineKey(ByteBuffer key) {
    return key.get(key.position()) != 0;
  }

  public static String decodeUtf8(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return new String(copy, StandardCharsets.UTF_8);
  }

  /**
   * Returns the headers of an event, which hold its type, the link to the previous record and the
   * hash of the resulting state.
   */
  public static List<Header> eventHeaders(StreamLinkHeader link, String type, StateCheck check) {
    ByteBuffer fields =
        link.encode(2 * Integer.BYTES + Varint.MAX_INT_BYTES + Short.BYTES + Byte.BYTES)
            .putInt(check.fingerprint());
    Varint.put(fields, check.version());
    // Older nodes ignore the remaining fields. Their sizes of 4, 2 and 1 tell which are present.
    check.changeHash().contents().ifPresent(fields::putInt);
    check.changeHash().order().ifPresent(it -> fields.putShort((short) it));
    if (check.sameClassesSince() < check.version()) {
      fields.put((byte) Math.min(check.version() - check.sameClassesSince(), Byte.MAX_VALUE));
    }
    return List.of(
        new Header(EVENT_TYPE_HEADER, key(type)),
        new Header(KeepFromHeader.KEEP_ALL, fields.flip()));
  }

  /** Reads the leader's state hash and version from the headers of an event. */
  public static StateCheck stateCheckOf(List<Header> headers) {
    FieldReader fields = StreamLinkHeader.extraFields(headers);
    int fingerprint = fields.readFixedInt();
    int version = (int) fields.readVarlong();
    ByteBuffer rest = fields.remainingBytes();
    StateChangeHash.Result changeHash = StateChangeHash.Result.NONE;
    if (rest.remaining() >= Integer.BYTES) {
      changeHash =
          new StateChangeHash.Result(
              OptionalInt.of(rest.getInt()),
              rest.remaining() >= Short.BYTES
                  ? OptionalInt.of(rest.getShort())
                  : OptionalInt.empty());
    }
    int sameClassesSince = rest.hasRemaining() ? version - rest.get() : version;
    return new StateCheck(version, sameClassesSince, fingerprint, changeHash);
  }

  /**
   * Returns the headers of a record that holds a snapshot or a part of one.
   *
   * @param keepFromOffset compaction may remove the state machine's records below this offset
   */
  public static List<Header> snapshotHeaders(
      StreamLinkHeader link, SnapshotPart part, long keepFromOffset) {
    List<Header> headers = new ArrayList<>(link.headers(keepFromOffset));
    headers.add(new Header(SNAPSHOT_HEADER, key(part.kind() + part.type())));
    if (part.sameClassesSince() > 1) {
      headers.add(new Header(SCHEMA_HEADER, key(String.valueOf(part.sameClassesSince()))));
    }
    return headers;
  }

  /** Returns the event in a record, or null if the record is not an event. */
  public static @Nullable Payload eventOf(@Nullable ByteBuffer value, List<Header> headers) {
    String type = findHeaderText(headers, EVENT_TYPE_HEADER);
    return type == null || value == null ? null : new Payload(type, value);
  }

  /** Returns a record's snapshot header, or null if the record is not part of a snapshot. */
  public static @Nullable SnapshotPart snapshotPartOf(List<Header> headers) {
    String text = findHeaderText(headers, SNAPSHOT_HEADER);
    if (text == null) {
      return null;
    }
    String schema = findHeaderText(headers, SCHEMA_HEADER);
    return new SnapshotPart(
        text.charAt(0), text.substring(1), schema == null ? 1 : Integer.parseInt(schema));
  }

  private static @Nullable String findHeaderText(List<Header> headers, String name) {
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      if (header.key().equals(name) && header.value() != null) {
        return decodeUtf8(header.value());
      }
    }
    return null;
  }

  /**
   * Returns the parameters of a log read that yields only the record at this offset, with its whole
   * value.
   */
  public static StreamWalk singleRecordWalk(long offset) {
    // A page always contains its first record, and this size leaves no room for a second.
    return new StreamWalk(
        offset,
        /* minOffset= */ 0,
        /* minNumber= */ 0,
        /* maxBytes= */ 1,
        /* maxValueBytes= */ Integer.MAX_VALUE);
  }
}
