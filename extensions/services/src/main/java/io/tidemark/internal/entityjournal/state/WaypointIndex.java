package io.tidemark.internal.entityjournal.state;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Remembers the records at which entities have reached a multiple of 64 events. Records link only
 * backwards, so without such a <em>waypoint</em>, loading an early event would read all later ones.
 * When the index is full, it doubles the distance between waypoints.
 *
 * <p>Invariant: no deletion or purge of an entity's events follows one of its waypoints, so a read
 * from a waypoint finds the same events as a read from the entity's last record. An entity's
 * waypoints have no gaps up to its highest sequence number.
 */
final class WaypointIndex {
  static final int MAX_WAYPOINTS = 16 << 10;
  private static final int MIN_DISTANCE = 64;

  /** Bounds the work for a write that skips many sequence numbers. */
  private static final int MAX_WAYPOINTS_PER_RECORD = 256;

  private StreamIndex waypoints;
  private long distance = MIN_DISTANCE;

  WaypointIndex(UUID salt) {
    this.waypoints = new StreamIndex(salt);
  }

  /** Adds the waypoints that a record of the stream with this key reaches. */
  void add(ByteBuffer key, long previousSequenceNr, StreamHead record) {
    long passed = previousSequenceNr / distance;
    long count = record.sequenceNr() / distance - passed;
    if (record.sequenceNr() < previousSequenceNr || count > MAX_WAYPOINTS_PER_RECORD) {
      removeAll(key, previousSequenceNr);
      return;
    }
    for (long i = 1; i <= count; i++) {
      long sequenceNr = (passed + i) * distance;
      waypoints.put(keyOf(key, sequenceNr), new StreamHead(sequenceNr, record.offset()));
    }
    while (waypoints.size() > MAX_WAYPOINTS) {
      distance *= 2;
      waypoints.removeIf(it -> it.sequenceNr() % distance != 0);
    }
  }

  /** Removes the waypoints of a stream that has this highest sequence number. */
  void removeAll(ByteBuffer key, long highestSequenceNr) {
    long sequenceNr = highestSequenceNr / distance * distance;
    while (waypoints.get(keyOf(key, sequenceNr)).offset() >= 0) {
      waypoints.remove(keyOf(key, sequenceNr));
      sequenceNr -= distance;
    }
  }

  /** Returns the waypoint at or just above a sequence number, or {@link StreamHead#NONE}. */
  StreamHead find(ByteBuffer key, long sequenceNr) {
    return waypoints.get(keyOf(key, Math.ceilDiv(sequenceNr, distance) * distance));
  }

  private static ByteBuffer keyOf(ByteBuffer streamKey, long sequenceNr) {
    return ByteBuffer.allocate(Long.BYTES + streamKey.remaining())
        .putLong(sequenceNr)
        .put(streamKey.duplicate())
        .flip();
  }

  long bytes() {
    return waypoints.bytes();
  }

  void writeCheckpoint(FieldWriter out) {
    out.writeVarlong(distance).writeBytes(waypoints.encode());
  }

  void readCheckpoint(FieldReader in) {
    distance = in.readVarlong();
    if (distance < MIN_DISTANCE) {
      throw new IllegalArgumentException("its waypoints have the distance " + distance);
    }
    waypoints = StreamIndex.decode(in.readBytes());
  }
}
