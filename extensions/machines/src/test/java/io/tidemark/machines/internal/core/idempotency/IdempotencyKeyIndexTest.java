package io.tidemark.machines.internal.core.idempotency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.Seeds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdempotencyKeyIndexTest {
  private static ByteBuffer key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(0, number);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, IdempotencyKeyIndex.HASH_BITS})
  void
      lookup_returns_all_retained_offsets_of_a_key_newest_first_despite_hash_collisions_and_large_gaps(
          int hashBits) {
    long seed = Seeds.fromProperty("tidemark.index.seed");
    System.out.println("-Dtidemark.index.seed=" + seed);
    Random random = new Random(seed);
    IdempotencyKeyIndex index = new IdempotencyKeyIndex(new UUID(seed, 1), hashBits);
    TreeMap<Long, Integer> uses = new TreeMap<>();
    long end = 0;
    for (int i = 0; i < 2_000; i++) {
      end += random.nextInt(10) == 0 ? random.nextLong(1L << 34) : 0;
      uses.put(end, random.nextInt(30));
      index.add(key(uses.get(end)), end++);
      if (random.nextInt(50) == 0) {
        long below = List.copyOf(uses.keySet()).get(random.nextInt(uses.size())) + i % 2;
        index.removeBelow(below);
        uses.headMap(below).clear();
      }

      int requested = random.nextInt(30);
      List<Long> found = index.candidates(key(requested));
      assertTrue(uses.keySet().containsAll(found));
      assertEquals(
          uses.descendingMap().entrySet().stream()
              .filter(it -> it.getValue() == requested)
              .map(Map.Entry::getKey)
              .toList(),
          found.stream().filter(it -> uses.get(it) == requested).toList());
    }
    index.removeBelow(end);
    assertEquals(0, index.heapBytes());
  }
}
