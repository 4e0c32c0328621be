package io.tidemark.machines.internal.core.lists;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the sorted state machine IDs of a secondary index in much less memory than a {@code
 * TreeSet<String>}. Up to 64 consecutive IDs are packed into one string with front coding: each ID
 * is written as the length of the prefix that it shares with its predecessor, the remaining
 * characters, and a zero.
 */
final class SortedIdSet {
  private static final int MAX_IDS_PER_BLOCK = 64;

  /** The heap overhead of a block: a map entry and two strings, excluding their characters. */
  private static final int BLOCK_OVERHEAD_BYTES = 128;

  /** The highest Latin-1 character. A string with a higher one takes two bytes per character. */
  private static final char MAX_LATIN1_CHAR = 0xff;

  /** The packed blocks, keyed by the first ID in each. */
  private final NavigableMap<String, String> blocks = new TreeMap<>();

  private final MemoryAccount memory;

  SortedIdSet(MemoryAccount memory) {
    this.memory = memory;
  }

  boolean isEmpty() {
    return blocks.isEmpty();
  }

  /**
   * Returns whether the set contains the ID. It does not unpack the block into strings, because it
   * runs for every state change.
   */
  boolean contains(String id) {
    Map.Entry<String, String> block = blocks.floorEntry(id);
    return block != null && anyMatch(block.getValue(), id::contentEquals);
  }

  /**
   * Adds or removes an ID. A small block is merged with its successor, and an overfull block is
   * split in half.
   */
  void set(String id, boolean isPresent) {
    String firstId = blocks.floorKey(id);
    List<String> ids = removeBlock(firstId);
    if (ids.size() < MAX_IDS_PER_BLOCK / 4) {
      ids.addAll(removeBlock(blocks.higherKey(id)));
    }
    int position = Collections.binarySearch(ids, id);
    if (isPresent && position < 0) {
      ids.add(-position - 1, id);
    } else if (!isPresent && position >= 0) {
      ids.remove(position);
    }
    int split = ids.size() > MAX_IDS_PER_BLOCK ? ids.size() / 2 : 0;
    addBlock(ids.subList(0, split));
    addBlock(ids.subList(split, ids.size()));
  }

  /**
   * Returns the first IDs above {@code afterId} that begin with the prefix. The page's last ID may
   * take it beyond {@code maxChars}.
   */
  ListPage page(String prefix, String afterId, int maxIds, int maxChars) {
    String firstId = blocks.floorKey(prefix.compareTo(afterId) > 0 ? prefix : afterId);
    List<String> pageIds = new ArrayList<>();
    long chars = 0;
    for (String block : blocks.tailMap(firstId == null ? "" : firstId).values()) {
      for (String id : unpack(block)) {
        if (id.compareTo(afterId) > 0 && id.compareTo(prefix) >= 0) {
          if (!id.startsWith(prefix) || pageIds.size() >= maxIds || chars >= maxChars) {
            return new ListPage(pageIds, id.startsWith(prefix));
          }
          pageIds.add(id);
          chars += id.length();
        }
      }
    }
    return new ListPage(pageIds, false);
  }

  /** Removes the block that starts with this ID and returns its IDs, or an empty list for null. */
  private List<String> removeBlock(@Nullable String firstId) {
    if (firstId == null) {
      return new ArrayList<>();
    }
    String block = requireNonNull(blocks.remove(firstId), "the caller has just found this block");
    memory.add(-heapBytesOf(firstId, block));
    return unpack(block);
  }

  /** Packs sorted IDs into a new block, unless there are none. */
  private void addBlock(List<String> ids) {
    if (ids.isEmpty()) {
      return;
    }
    StringBuilder text = new StringBuilder();
    String previousId = "";
    for (String id : ids) {
      int maxPrefixLength = Math.min(MAX_LATIN1_CHAR, Math.min(previousId.length(), id.length()));
      int prefixLength = 0;
      while (prefixLength < maxPrefixLength
          && previousId.charAt(prefixLength) == id.charAt(prefixLength)) {
        prefixLength++;
      }
      text.append((char) prefixLength).append(id, prefixLength, id.length()).append('\0');
      previousId = id;
    }
    String block = text.toString();
    blocks.put(ids.get(0), block);
    memory.add(heapBytesOf(ids.get(0), block));
  }

  private static long heapBytesOf(String firstId, String block) {
    return BLOCK_OVERHEAD_BYTES + (isLatin1(block) ? 1L : 2L) * (firstId.length() + block.length());
  }

  private static boolean isLatin1(String block) {
    int bits = 0;
    for (int i = 0; i < block.length(); i++) {
      bits |= block.charAt(i);
    }
    return bits <= MAX_LATIN1_CHAR;
  }

  private static List<String> unpack(String block) {
    List<String> ids = new ArrayList<>(MAX_IDS_PER_BLOCK + 1);
    anyMatch(
        block,
        id -> {
          ids.add(id.toString());
          return false;
        });
    return ids;
  }

  /**
   * Tests a block's IDs in order, and returns true at the first match. The buffer passed to the
   * test is reused.
   */
  private static boolean anyMatch(String block, Predicate<CharSequence> test) {
    StringBuilder id = new StringBuilder();
    for (int position = 0; position < block.length(); ) {
      int end = block.indexOf(0, position + 1);
      id.setLength(block.charAt(position));
      if (test.test(id.append(block, position + 1, end))) {
        return true;
      }
      position = end + 1;
    }
    return false;
  }

  void writeCheckpoint(CheckpointWriter out) {
    // UTF-8 would corrupt a block in which a shared prefix ends inside a surrogate pair.
    out.bulk.writeList(
        blocks.values(),
        (to, block) -> {
          boolean isLatin1 = isLatin1(block);
          ByteBuffer bytes =
              ByteBuffer.wrap(
                  isLatin1
                      ? block.getBytes(StandardCharsets.ISO_8859_1)
                      : new byte[2 * block.length()]);
          if (!isLatin1) {
            bytes.asCharBuffer().put(block);
          }
          to.writeVarlong(isLatin1 ? 1 : 2).writeBytes(bytes);
        });
  }

  void readCheckpoint(CheckpointReader in) {
    in.readBulkList(
        memory,
        it -> {
          CharSequence block =
              it.readVarlong() == 1
                  ? StandardCharsets.ISO_8859_1.decode(it.readBytes())
                  : it.readBytes().asCharBuffer();
          addBlock(unpack(block.toString()));
        });
  }
}
