package io.tidemark.machine.internal.core.model;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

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
  public static final String TYPE = "type";

  /** An upper bound for the overhead of an event's record, excluding its key and type name. */
  public static final int RECORD_BYTES = 100;

  private static final String SNAPSHOT = "tidemark.snapshot";

  /** The headers of a timer's record, which has no predecessor but can be read back by offset. */
  public static final List<Header> ALONE = List.of(new StreamLinkHeader(-1, 0).header());

  /**
   * Marks a snapshot that fits into one record, and supersedes the state machine's earlier records.
   */
  public static final char WHOLE = 'w';

  /**
   * Marks the offset whose state a large snapshot captures. Its chunks follow, interleaved with
   * newer events.
   */
  public static final char BEGIN = 'b';

  public static final char CHUNK = 'c';

  /** Marks the last chunk, which supersedes the state machine's records before {@link #BEGIN}. */
  public static final char END = 'e';

  /** The header of a snapshot's record. */
  public record Part(char kind, String type) {
/** Returns whether this release can read this kind of snapshot record. */
public boolean hasKnownKind() { return kind == WHOLE || kind == BEGIN || kind == CHUNK || kind == END; }
}

  /**
   * A hash of the leader's state after an event, with which followers detect divergence (M16). To
   * save space, it shares the header that links to the previous record.
   *
   * @param version the version of the state machine type that the leader ran
   */
  public record Check(int version, int fingerprint) {}

  private MachineRecords() {}

  /** Returns the record key of a state machine's events, snapshots and tombstone. */
  public static ByteBuffer key(String id) {
    return ByteBuffer.wrap(id.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the key of an auxiliary record, such as a timer. Zero bytes can delimit its parts,
   * because no ID contains one.
   */
  public static ByteBuffer key(char kind, String id, String name) {
    return key("\0" + kind + id + "\0" + name);
  }

  /**
   * Returns the letter for an auxiliary record's kind, or 0 for a key that is a state machine's ID.
   */
  public static char kindOf(ByteBuffer key) {
    return key.get(key.position()) == 0 ? (char) key.get(key.position() + 1) : 0;
  }

  /** Returns the name that follows the state machine's ID in an auxiliary record's key. */
  public static String nameOf(ByteBuffer key) {
    String text = text(key);
    return text.substring(text.indexOf(0, 1) + 1);
  }

  /** Returns whether this is the key of a state machine's events, snapshots and tombstone, rather than of an auxiliary record such as a timer. */
  public static boolean isOfMachine(ByteBuffer key) {
    return key.get(key.position()) != 0;
  }

  /** Returns the FNV-1a hash of the state machine's ID in an auxiliary record's key. */
  public static int ownerOf(ByteBuffer key) {
    int hash = 0x811c9dc5;
    for (int at = key.position() + 2; key.get(at) != 0; at++) {
      hash = (hash ^ (key.get(at) & 0xff)) * 0x01000193;
    }
    return hash;
  }

  public static String text(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    return new String(copy, StandardCharsets.UTF_8);
  }

  /** Returns the headers of an event, which hold its type, the link to the previous record and the hash of the resulting state. */
  public static List<Header> eventHeaders(StreamLinkHeader link, String type, Check check) {
    ByteBuffer more = link.fields(Integer.BYTES + Varint.MAX_INT_BYTES).putInt(check.fingerprint());
    Varint.put(more, check.version());
    return List.of(new Header(TYPE, key(type)), new Header(KeepFromHeader.KEEP_ALL, more.flip()));
  }

  /** Reads the leader's state hash and version from the headers of an event. */
  public static Check checkOf(List<Header> headers) {
    FieldReader more = StreamLinkHeader.laterFields(headers);
    int fingerprint = more.fixedInt();
    return new Check((int) more.number(), fingerprint);
  }

  /**
   * Returns the headers of a record that holds a snapshot or a part of one.
   *
   * @param keepFrom compaction may remove the state machine's records below this offset
   */
  public static List<Header> snapshotHeaders(StreamLinkHeader link, Part part, long keepFrom) {
    return link.headers(keepFrom, new Header(SNAPSHOT, key(part.kind() + part.type())));
  }

  /** Returns the event in a record, or null if the record is not an event. */
  public static @Nullable Payload eventOf(@Nullable ByteBuffer value, List<Header> headers) {
    String type = header(headers, TYPE);
    return type == null || value == null ? null : new Payload(type, value);
  }

  /** Returns a record's snapshot header, or null if the record is not part of a snapshot. */
  public static @Nullable Part partOf(List<Header> headers) {
    String text = header(headers, SNAPSHOT);
    return text == null ? null : new Part(text.charAt(0), text.substring(1));
  }

  private static @Nullable String header(List<Header> headers, String name) {
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      if (header.key().equals(name) && header.value() != null) {
        return text(header.value());
      }
    }
    return null;
  }

/** Returns the parameters of a log read that yields only the record at this offset, with its whole value. */
public static StreamWalk singleRecordWalk(long offset) {
// A page always contains its first record, and this size leaves no room for a second.
return new StreamWalk(offset, /* minOffset= */ 0, /* minSequenceNr= */ 0, /* maxBytes= */ 1, /* maxValueBytes= */ Integer.MAX_VALUE);
}
}
