package io.tidemark.bench.limits;

import java.util.SplittableRandom;

/** Generates incompressible data that a check can generate again instead of remembering it. */
final class Payloads {
  private Payloads() {}

  static byte[] of(int id, long version, int size) {
    byte[] bytes = new byte[size];
    new SplittableRandom((version << Integer.SIZE) + id).nextBytes(bytes);
    return bytes;
  }
}
