package io.tidemark.entities;

import akka.serialization.SerializerWithStringManifest;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The Akka serializer for {@link JournalOffset}, the position of a query in the replicated journal.
 * Akka Projections need it to save that position in their offset store and resume from it after a
 * restart.
 */
final class JournalOffsetSerializer extends SerializerWithStringManifest {
  /** The manifests of all releases, which offset stores keep. The last one is written. */
  private static final List<String> VERSIONS = List.of("1");

  /** Creates the serializer. Akka calls this constructor through reflection. */
  public JournalOffsetSerializer() {}

  /**
   * Returns the serializer's ID. It has only two digits, because Akka's JDBC offset store has just
   * four characters for the ID, a colon and the manifest.
   */
  @Override
  public int identifier() {
    return 77;
  }

  @Override
  public String manifest(Object offset) {
    return VERSIONS.getLast();
  }

  @Override
  public byte[] toBinary(Object offset) {
    return ((JournalOffset) offset).toBytes();
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    if (!VERSIONS.contains(manifest)) {
      throw NewerFormatException.unknownKind("journal offset", manifest);
    }
    return JournalOffset.fromBytes(ByteBuffer.wrap(bytes));
  }
}
