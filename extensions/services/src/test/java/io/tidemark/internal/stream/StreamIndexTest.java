package io.tidemark.internal.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.jvm.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StreamIndexTest {
  private static final long SEED = Seeds.fromProperty("tidemark.index.seed");

  private final Random random = new Random(SEED);
  private final StreamIndex index = new StreamIndex(new UUID(SEED, 1));

  private static ByteBuffer key(int number) {
    return ByteBuffer.allocate(4).putInt(0, number);
  }

  private static byte[] bytesOf(StreamIndex index, byte[] fields) throws IOException {
    var out = new ByteArrayOutputStream();
    new StateCheckpoint(
            new StateCheckpoint.Origin("log", "schema", 1, 2),
            ByteBuffer.wrap(fields),
            ByteBuffer.allocate(2),
            ByteBuffer.allocate(3),
            List.of(index))
        .write(out);
    return out.toByteArray();
  }

  private static StateCheckpoint read(byte[] bytes) throws IOException {
    return StateCheckpoint.read(new ByteArrayInputStream(bytes), bytes.length);
  }

  @Test
  void the_index_equals_a_map_after_random_changes_and_a_checkpoint() throws IOException {
    System.out.println("-Dtidemark.index.seed=" + SEED);
    Map<Integer, StreamHead> expected = new HashMap<>();
    for (int i = 0; i < 50_000; i++) {
      int key = random.nextInt(1 + i / 10);
      if (random.nextInt(3) == 0) {
        index.remove(key(key));
        expected.remove(key);
      } else {
        index.put(key(key), new StreamHead(key, i));
        expected.put(key, new StreamHead(key, i));
      }
    }

    StateCheckpoint loaded = read(bytesOf(index, new byte[] {9}));

    assertEquals(expected.size(), loaded.indexes().get(0).size());
    for (int key = 0; key < 5_001; key++) {
      assertEquals(
          expected.getOrDefault(key, StreamHead.NONE), loaded.indexes().get(0).get(key(key)));
    }
    assertArrayEquals(new byte[] {9}, loaded.fields().array());
  }

  @Test
  void memory_per_stream_stays_within_a_budget_of_512_mib_per_ten_million_streams() {
    int streams = Integer.getInteger("tidemark.index.streams", 50_000);
    for (int i = 1; i <= streams; i++) {
      index.put(key(i), new StreamHead(1, i));
      if (i >= 100) {
        assertThat(index.bytes()).isLessThanOrEqualTo((512L << 20) * i / 10_000_000);
      }
    }
  }

  @Test
  void a_checkpoint_with_any_damaged_or_missing_byte_is_rejected() throws IOException {
    index.put(key(1), new StreamHead(1, 1));
    byte[] bytes = bytesOf(index, new byte[3]);

    for (int i = 0; i < bytes.length; i++) {
      byte[] damaged = bytes.clone();
      damaged[i] ^= (byte) (1 << random.nextInt(8));
      byte[] cut = Arrays.copyOf(bytes, i);
      assertThrows(IOException.class, () -> read(damaged));
      assertThrows(IOException.class, () -> read(cut));
    }
  }

  @Test
  void a_checkpoint_with_a_repeated_entry_is_rejected() throws IOException {
    long[] full = new long[16 * StreamIndex.LONGS_PER_SLOT];
    Arrays.fill(full, 1);
    byte[] bytes = bytesOf(new StreamIndex(new UUID(1, 1), full, 16), new byte[0]);

    assertThrows(IOException.class, () -> read(bytes));
  }

  @ParameterizedTest
  @CsvSource({"2000, a quarter of the heap", "63000, 1/64 of the heap"})
  void a_checkpoint_that_is_too_large_is_rejected_after_its_header(long heapBytes, String reason)
      throws IOException {
    byte[] bytes = bytesOf(index, new byte[1_000]);
    var header = new ByteArrayInputStream(bytes, 0, 33);

    assertThatThrownBy(() -> StateCheckpoint.read(header, bytes.length, heapBytes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(reason);
  }
}
