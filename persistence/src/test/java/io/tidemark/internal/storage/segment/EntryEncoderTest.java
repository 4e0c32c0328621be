package io.tidemark.internal.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.log.SegmentLogFixture;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryEncoderTest {
  private static final int LARGE = 1 << 20;

  private final WriteBufferPool buffers = new WriteBufferPool(LARGE);

  private ByteBuffer encode(int expected, byte[] payload) {
    EntryEncoder encoder = new EntryEncoder(buffers, expected);
    SegmentLogFixture.addEntry(
        encoder, /* sequenceNr= */ 1, /* continuesAtomicWrite= */ false, into -> into.put(payload));
    return encoder.finish();
  }

  @Test
  void a_write_much_smaller_than_expected_is_copied_and_returns_the_large_buffer_to_the_pool() {
    ByteBuffer small = encode(LARGE, new byte[] {1, 2, 3});

    assertThat(small.capacity()).as(small.toString()).isLessThanOrEqualTo(8 * 1024);
    assertEquals(encode(0, new byte[] {1, 2, 3}), small);
    assertTrue(buffers.acquire(LARGE).isDirect(), "the large buffer is not free again");
  }

  @Test
  void a_write_of_about_the_expected_size_is_not_copied() {
    ByteBuffer free = buffers.acquire(LARGE);
    buffers.release(free);

    assertSame(free, encode(LARGE, new byte[LARGE / 2]));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 1_000, 16_383, 16_384, 16_385, 20_006, LARGE})
  void a_sealed_entry_has_the_checksum_of_its_bytes(int length) {
    byte[] payload = new byte[length];
    new Random(length).nextBytes(payload);
    EntryEncoder encoder = new EntryEncoder(buffers, 0);
    encoder.add(
        /* sequenceNr= */ 7,
        /* timestamp= */ 1,
        /* serializerId= */ 4,
        /* manifest= */ "mani",
        /* eventManifest= */ "fest",
        /* writerUuid= */ "writer",
        /* continuesAtomicWrite= */ true,
        into -> into.put(payload));
    encoder.add(
        /* sequenceNr= */ 8,
        /* timestamp= */ 1,
        /* serializerId= */ 4,
        /* manifest= */ "",
        /* eventManifest= */ "",
        /* writerUuid= */ "",
        /* continuesAtomicWrite= */ false,
        into -> into.put(payload));
    ByteBuffer bytes = encoder.finish();

    EntryFormat.completeHeaders(
        bytes,
        /* segmentSalt= */ 42,
        SegmentHeader.SIZE,
        /* previousSequenceNr= */ 6,
        /* durableSequenceNr= */ 5);

    int second = bytes.getInt(EntryFormat.LENGTH);
    for (int at : new int[] {0, second}) {
      int entryLength = bytes.getInt(at + EntryFormat.LENGTH);
      int crc =
          EntryFormat.crc(bytes, at, entryLength, EntryFormat.saltAt(42, SegmentHeader.SIZE + at));
      assertEquals(crc, bytes.getInt(at + EntryFormat.CRC), "entry at " + at);
    }
  }
}
