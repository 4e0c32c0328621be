package io.tidemark.internal.log;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Encodes the voters of the controller quorum, for events, snapshots and control records. */
final class VoterCodec {
  private VoterCodec() {}

  static int sizeOf(List<Voter> voters) {
    return 4
        + voters.stream()
            .mapToInt(v -> 28 + v.address().getBytes(StandardCharsets.UTF_8).length)
            .sum();
  }

  static void putVoters(ByteBuffer out, List<Voter> voters) {
    out.putInt(voters.size());
    for (Voter voter : voters) {
      ExtensibleFields.write(
          out,
          voter,
          (fields, encoded) -> {
            byte[] address = encoded.address().getBytes(StandardCharsets.UTF_8);
            putUuid(fields.putInt(encoded.id()), encoded.directoryId());
            fields.putInt(address.length).put(address);
          });
    }
  }

  static List<Voter> getVoters(ByteBuffer in) {
    int count = in.getInt();
    List<Voter> voters = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      voters.add(ExtensibleFields.read(in, VoterCodec::getVoter));
    }
    return voters;
  }

  private static Voter getVoter(ByteBuffer in) {
    int id = in.getInt();
    UUID directory = getUuid(in);
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("log event: address of " + length + " bytes");
    }
    byte[] address = new byte[length];
    in.get(address);
    return new Voter(id, directory, new String(address, StandardCharsets.UTF_8));
  }

  static void putUuid(ByteBuffer out, UUID uuid) {
    out.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
  }

  static UUID getUuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }
}
