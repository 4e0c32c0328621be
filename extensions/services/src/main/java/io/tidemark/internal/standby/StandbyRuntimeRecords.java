package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
  private static final int SESSION_OVERHEAD_BYTES = 400;
  private static final byte CHECKPOINT_VERSION = 1;

  /** The key of the empty record with which each leader starts. It does not change the state. */
  static final ByteBuffer MARKER_KEY = newKey(MARKER, 0).asReadOnlyBuffer();

  static final ByteBuffer VERSION_KEY = newKey(VERSION, 0).asReadOnlyBuffer();
  static final ByteBuffer REVISIONS_KEY = newKey(REVISIONS, 0).asReadOnlyBuffer();

  final Map<Long, ReplicatedSession> sessions = new LinkedHashMap<>();
  private int committedVersion = 1;
  private long lastTimestamp;
  private RevisionMapping revisionMapping = RevisionMapping.NONE;

  StandbyRuntimeRecords() {}

  /**
   * Returns the highest version of the application's code that, according to the log, all replicas
   * have reached.
   */
  int committedVersion() {
    return committedVersion;
  }

  /**
   * Returns the timestamp of the last applied record, ignoring the empty record with which each
   * leader starts.
   */
  long lastTimestamp() {
    return lastTimestamp;
  }

  RevisionMapping revisionMapping() {
    return revisionMapping;
  }

  /**
   * Creates the key for a kind of bookkeeping record, with room for further bytes after the prefix.
   */
  private static ByteBuffer newKey(byte kind, int suffixBytes) {
    return ByteBuffer.allocate(PREFIX_BYTES + suffixBytes).put(PREFIX_BYTES - 1, kind);
  }

  static ByteBuffer sessionKey(long sessionId) {
    return newKey(SESSION, Long.BYTES).putLong(PREFIX_BYTES, sessionId);
  }

  /**
   * Returns whether a leader may write this record without any client request. That applies to this
   * class's records, and to the state's records that belong to no individual state machine, whose
   * keys begin with a zero, a kind and another zero.
   */
  public static boolean isBookkeeping(Record record) {
    ByteBuffer key = record.requireKey();
    int start = key.position();
    boolean belongsToNoMachine =
        key.remaining() > 2 && key.get(start) == 0 && key.get(start + 2) == 0;
    return isRuntimeRecord(record) || belongsToNoMachine;
  }

  /** Returns whether the record is one of this class's, rather than the replicated state's. */
  private static boolean isRuntimeRecord(Record record) {
    ByteBuffer key = record.requireKey();
    return key.remaining() >= PREFIX_BYTES && key.getShort(key.position()) == 0;
  }

  /**
   * Applies a bookkeeping record, or returns false if the replicated state must apply the record.
   */
  boolean tryApply(Record record, @Nullable Object attachment) {
    ByteBuffer key = record.requireKey();
    // Ignore the timestamp of a leader's first record. It is written before the earlier records are
    // all applied, so it could move the time backwards.
    if (!key.equals(MARKER_KEY)) {
      lastTimestamp = record.timestamp();
    }
    if (!isRuntimeRecord(record)) {
      return false;
    }
    byte kind = key.get(key.position() + PREFIX_BYTES - 1);
    if (kind == SESSION) {
      long sessionId = key.getLong(key.position() + PREFIX_BYTES);
      if (attachment instanceof ReplicatedSession session) {
        sessions.put(sessionId, session);
      } else if (record.value() == null) {
        sessions.remove(sessionId);
      } else {
        addSessionRecord(sessionId, record.offset(), record.value());
      }
    } else if (kind == VERSION) {
      ByteBuffer value = record.requireValue();
      committedVersion = Math.max(committedVersion, value.getInt(value.position()));
    } else if (kind == REVISIONS) {
      revisionMapping = RevisionMapping.decode(record.requireValue().duplicate());
    } else if (kind != MARKER) {
      throw NewerFormatException.unknownKind("record of the runtime", kind);
    }
    return true;
  }

  /**
   * Adds a record with stored replies to a client session, and creates the session if it is new.
   */
  private void addSessionRecord(long sessionId, long offset, ByteBuffer value) {
    sessions.put(
        sessionId,
        ReplicatedSession.withRecord(
            sessions.get(sessionId), sessionId, ReplicatedSession.Replies.read(offset, value)));
  }

  /** Returns the estimated heap size of the sessions, in bytes. */
  long sessionBytes() {
    return sessions.values().stream()
        .mapToLong(it -> SESSION_OVERHEAD_BYTES + it.retainedBytesFrom(0))
        .sum();
  }

  /**
   * Encodes the last timestamp, the version, the revision mapping and all sessions for a
   * checkpoint.
   */
  ByteBuffer encodeCheckpoint() {
    int bytes = 1 + Long.BYTES + Integer.BYTES + RevisionMapping.BYTES;
    for (ReplicatedSession session : sessions.values()) {
      for (ReplicatedSession.Replies replies : session.retained()) {
        bytes += 2 * Long.BYTES + LengthPrefixedList.encodedSizeOf(replies.value());
      }
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).put(CHECKPOINT_VERSION);
    out.putLong(lastTimestamp).putInt(committedVersion);
    out.put(revisionMapping.encode());
    for (ReplicatedSession session : sessions.values()) {
      for (ReplicatedSession.Replies replies : session.retained()) {
        out.putLong(session.id()).putLong(replies.offset());
        out.putInt(replies.value().remaining()).put(replies.value().duplicate());
      }
    }
    return out.flip();
  }

  /** Loads what {@link #encodeCheckpoint} has encoded, and throws if the bytes are malformed. */
  void restoreCheckpoint(ByteBuffer checkpoint) {
    ByteBuffer in = checkpoint.duplicate();
    NewerFormatException.checkVersion("checkpoint of sessions", in.get(), CHECKPOINT_VERSION);
    lastTimestamp = in.getLong();
    committedVersion = in.getInt();
    revisionMapping = RevisionMapping.decode(in);
    while (in.hasRemaining()) {
      long sessionId = in.getLong();
      long offset = in.getLong();
      int length = in.getInt();
      ByteBuffer value = in.slice(in.position(), length);
      addSessionRecord(sessionId, offset, value);
      new ReplicatedSession.Replies(offset, value).checkSizes();
      in.position(in.position() + length);
    }
  }
}
