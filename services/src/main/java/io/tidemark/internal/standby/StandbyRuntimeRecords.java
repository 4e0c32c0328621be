package io.tidemark.internal.standby;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Defines and applies the bookkeeping records that share a partition's log with the records of a
 * state machine type or the replicated journal. They store what must survive a failover besides the
 * state itself: client sessions, the declared version of the state machine type that all replicas
 * have reached, and the {@link RevisionMapping}, which turns offsets into revision numbers, such as
 * the fencing tokens of locks, that keep increasing even after data loss. The keys of these records
 * begin with two zero bytes and a letter, which keeps them apart from the state's own keys.
 */
public final class StandbyRuntimeRecords {
  private static final byte MARKER = 'l';
  private static final byte VERSION = 'v';
  private static final byte SESSION = 's';
  private static final byte REVISIONS = 'r';
  private static final int PREFIX_BYTES = 3;
  private static final int SESSION_BYTES = 400;
  private static final byte CHECKPOINT_VERSION = 1;

  /** The key of the empty record with which each leader starts. It does not change the state. */
  static final ByteBuffer MARKER_KEY = key(MARKER, 0).asReadOnlyBuffer();

  static final ByteBuffer VERSION_KEY = key(VERSION, 0).asReadOnlyBuffer();
  static final ByteBuffer REVISIONS_KEY = key(REVISIONS, 0).asReadOnlyBuffer();

  final Map<Long, ReplicatedSession> sessions = new LinkedHashMap<>();
  private int version = 1;
private long timestamp;
private RevisionMapping revisions = RevisionMapping.NONE;

StandbyRuntimeRecords() {}

/** Returns the highest version of the application's code that, according to the log, all replicas have reached. */
int committedVersion() { return version; }

/** Returns the timestamp of the last applied record, ignoring the empty record with which each leader starts. */
long lastTimestamp() { return timestamp; }

RevisionMapping revisionMapping() { return revisions; }

  /** Creates the key for a kind of bookkeeping record, with room for further bytes after the prefix. */
  private static ByteBuffer key(byte kind, int moreBytes) {
    return ByteBuffer.allocate(PREFIX_BYTES + moreBytes).put(PREFIX_BYTES - 1, kind);
  }

  static ByteBuffer sessionKey(long id) {
    return key(SESSION, Long.BYTES).putLong(PREFIX_BYTES, id);
  }

  /**
   * Returns whether a leader may write this record without any client request. That applies to this
   * class's records, and to the state's records that belong to no individual state machine, whose
   * keys begin with a zero, a kind and another zero.
   */
  public static boolean isBookkeeping(Record record) {
    ByteBuffer key = record.requireKey();
    int start = key.position();
    boolean belongsToNoMachine = key.remaining() > 2 && key.get(start) == 0 && key.get(start + 2) == 0;
return isOwn(record) || belongsToNoMachine;
  }

  /** Returns whether the record is one of this class's, rather than the replicated state's. */
  private static boolean isOwn(Record record) {
    ByteBuffer key = record.requireKey();
    return key.remaining() >= PREFIX_BYTES && key.getShort(key.position()) == 0;
  }

  /**
   * Applies a bookkeeping record, or returns false if the replicated state must apply the record.
   */
  boolean apply(Record record, @Nullable Object attachment) {
    ByteBuffer key = record.requireKey();
    // Ignore the timestamp of a leader's first record. It is written before the earlier records are
    // all applied, so it could move the time backwards.
    if (!key.equals(MARKER_KEY)) { timestamp = record.timestamp(); }
    if (!isOwn(record)) {
      return false;
    }
    byte kind = key.get(key.position() + PREFIX_BYTES - 1);
    if (kind == SESSION) {
      long id = key.getLong(key.position() + PREFIX_BYTES);
      if (attachment instanceof ReplicatedSession session) {
        sessions.put(id, session);
      } else if (record.value() == null) {
        sessions.remove(id);
      } else {
        add(id, record.offset(), record.value());
      }
    } else if (kind == VERSION) {
      ByteBuffer value = record.requireValue();
version = Math.max(version, value.getInt(value.position()));
    } else if (kind == REVISIONS) {
      revisions = RevisionMapping.get(record.requireValue().duplicate());
    } else if (kind != MARKER) {
      throw NewerFormatException.ofKind("record of the runtime", kind);
    }
    return true;
  }

  /** Adds a record with stored replies to a client session, and creates the session if it is new. */
  private void add(long id, long offset, ByteBuffer value) {
    sessions.put(
        id,
        ReplicatedSession.after(
            sessions.get(id), id, ReplicatedSession.Replies.read(offset, value)));
  }

  /** Returns the estimated heap size of the sessions, in bytes. */
  long sessionBytes() {
    return sessions.values().stream().mapToLong(it -> SESSION_BYTES + it.bytesFrom(0)).sum();
  }

  /** Encodes the last timestamp, the version, the revision mapping and all sessions for a checkpoint. */
  ByteBuffer checkpoint() {
    int bytes = 1 + Long.BYTES + Integer.BYTES + RevisionMapping.BYTES;
    for (ReplicatedSession session : sessions.values()) {
      for (ReplicatedSession.Replies each : session.kept()) {
        bytes += 2 * Long.BYTES + LengthPrefixedList.bytesOf(each.value());
      }
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).put(CHECKPOINT_VERSION);
    out.putLong(timestamp).putInt(version);
    out.put(revisions.bytes());
    for (ReplicatedSession session : sessions.values()) {
      for (ReplicatedSession.Replies each : session.kept()) {
        out.putLong(session.id()).putLong(each.offset());
        out.putInt(each.value().remaining()).put(each.value().duplicate());
      }
    }
    return out.flip();
  }

  /** Loads what {@link #checkpoint} has encoded, and throws if the bytes are malformed. */
  void restore(ByteBuffer checkpoint) {
    ByteBuffer in = checkpoint.duplicate();
    NewerFormatException.check("checkpoint of sessions", in.get(), CHECKPOINT_VERSION);
    timestamp = in.getLong();
    version = in.getInt();
    revisions = RevisionMapping.get(in);
    while (in.hasRemaining()) {
      long id = in.getLong();
      long offset = in.getLong();
      int length = in.getInt();
      ByteBuffer value = in.slice(in.position(), length);
      add(id, offset, value);
      new ReplicatedSession.Replies(offset, value).checkSizes();
      in.position(in.position() + length);
    }
  }
}
