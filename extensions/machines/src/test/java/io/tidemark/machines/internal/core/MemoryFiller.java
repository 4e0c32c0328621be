package io.tidemark.machines.internal.core;

import io.tidemark.internal.memory.MemoryAccount;

/** Fills a memory budget to the byte, so that a test can check both sides of a limit. */
public final class MemoryFiller {
  private MemoryFiller() {}

  /** Resizes the account so that its owner has room for the given bytes, and for no byte more. */
  public static void leaveRoomFor(long bytes, MemoryAccount filler) {
    filler.set(0);
    for (long step = Long.highestOneBit(filler.limit()); step > 0; step /= 2) {
      if (filler.hasRoom(bytes + step)) {
        filler.add(step);
      }
    }
  }
}
