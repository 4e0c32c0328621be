package io.tidemark.internal.log.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeyOffsetMapTest {
  private static final UUID SALT = new UUID(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);

  private static String hashOf(String hex) {
    KeyHash hash = new KeyHash(SALT);
    hash.hash(bytes(hex));
    return "%016x%016x"
        .formatted(Long.reverseBytes(hash.firstHalf()), Long.reverseBytes(hash.secondHalf()));
  }

  private static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex));
  }

  @Test
  void the_map_keeps_all_keys_while_it_grows_to_its_size_limit() {
    long spread = 0x9E3779B97F4A7C15L;
    KeyOffsetMap growing = new KeyOffsetMap(24 * 200_000, Long.MAX_VALUE);
    long count = 0;
    while (growing.raiseOffset(count * spread, count, count + 1)) {
      count++;
    }

    assertEquals(160_000, count);
    for (long i = 0; i < count; i++) {
      assertEquals(i + 1, growing.get(i * spread, i));
    }
  }

  /** From {@code openssl mac -macopt hexkey:000102030405060708090a0b0c0d0e0f siphash}. */
  @Test
  void the_key_hash_matches_openssls_siphash() {
    assertEquals("a3817f04ba25a8e66df67214c7550293", hashOf(""));
    assertEquals(
        "e4545d6ab7084dbfa440e44ebce91742", hashOf("80ff0102030405060708090a0b0c0d0e0f10fe"));
  }

  @Test
  void two_keys_with_the_same_md5_hash_do_not_collide() throws Exception {
    String key =
        "4dc968ff0ee35c209572d4777b721587d36fa7b21bdc56b74a3dc0783e7b9518afbfa2%sa8284bf36e8e4b55b35f427593d849676da0d1%s5d8360fb5f07fea2";
    ByteBuffer one = bytes(key.formatted("00", "55"));
    ByteBuffer other = bytes(key.formatted("02", "d5"));
    java.security.MessageDigest md5 = java.security.MessageDigest.getInstance("MD5");
    assertEquals(
        ByteBuffer.wrap(md5.digest(one.array())), ByteBuffer.wrap(md5.digest(other.array())));
    KeyOffsetMap keys = new KeyOffsetMap(1_024, 10);

    raise(keys, one, 5);

    assertEquals(List.of(5L, 0L), List.of(get(keys, one), get(keys, other)));
  }

  @Test
  @Tag("long")
  void the_default_map_holds_a_million_keys_and_when_full_rejects_only_new_keys() {
    KeyOffsetMap keys = new KeyOffsetMap(CompactionSizes.DEFAULT.keyMapBytes(), Long.MAX_VALUE);
    ByteBuffer key = ByteBuffer.allocate(Integer.BYTES);
    int held = 0;
    while (raise(keys, key.putInt(0, held), held + 1)) {
      held++;
    }

    assertThat(held).as(held + " keys").isGreaterThan(1_000_000);
    assertTrue(raise(keys, key.putInt(0, 7), 99));
    assertEquals(99, get(keys, key));
  }

  private static boolean raise(KeyOffsetMap keys, ByteBuffer key, long offset) {
    KeyHash hash = new KeyHash(SALT);
    hash.hash(key);
    return keys.raiseOffset(hash.firstHalf(), hash.secondHalf(), offset);
  }

  private static long get(KeyOffsetMap keys, ByteBuffer key) {
    KeyHash hash = new KeyHash(SALT);
    hash.hash(key);
    return keys.get(hash.firstHalf(), hash.secondHalf());
  }
}
