package io.tidemark.machine.internal.core.lists;

import org.jspecify.annotations.Nullable;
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

/**
 * Stores the sorted state machine IDs of a secondary index in much less memory than a {@code
 * TreeSet<String>}. Up to 64 consecutive IDs are packed into one string with front coding: each ID
 * is written as the length of the prefix that it shares with its predecessor, the remaining
 * characters, and a zero.
 */
final class SortedIdSet {
  private static final int MAX_IDS = 64;

  /** The heap overhead of a block: a map entry and two strings, excluding their characters. */
  private static final int BLOCK_BYTES = 128;

  /** The highest Latin-1 character. A string with a higher one takes two bytes per character. */
  private static final char MAX_NARROW = 0xff;

  /** The packed blocks, keyed by the first ID in each. */
  private final NavigableMap<String, String> blocks = new TreeMap<>();

  private final MemoryAccount memory;

  SortedIdSet(MemoryAccount memory) {
    this.memory = memory;
  }

  boolean isEmpty() {
    return blocks.isEmpty();
  }

  /** Returns whether the set contains the ID. It does not unpack the block into strings, because it runs for every state change. */
  boolean contains(String id) {
    Map.Entry<String, String> block = blocks.floorEntry(id);
    return block != null && anyIn(block.getValue(), id::contentEquals);
  }

  /** Adds or removes an ID. A small block is merged with its successor, and an overfull block is split in half. */
  void set(String id, boolean isPresent) {
    String first = blocks.floorKey(id);
    List<String> ids = take(first);
    if (ids.size() < MAX_IDS / 4) {
      ids.addAll(take(blocks.higherKey(id)));
    }
    int at = Collections.binarySearch(ids, id);
    if (isPresent && at < 0) {
      ids.add(-at - 1, id);
    } else if (!isPresent && at >= 0) {
      ids.remove(at);
    }
    int split = ids.size() > MAX_IDS ? ids.size() / 2 : 0;
    put(ids.subList(0, split));
    put(ids.subList(split, ids.size()));
  }

  /**
   * Returns the first IDs above {@code after} that begin with the prefix. The page's last ID may
   * take it beyond {@code maxChars}.
   */
  ListPage page(String prefix, String after, int maxIds, int maxChars) {
    String first = blocks.floorKey(prefix.compareTo(after) > 0 ? prefix : after);
    List<String> found = new ArrayList<>();
    long chars = 0;
    for (String block : blocks.tailMap(first == null ? "" : first).values()) {
      for (String id : idsOf(block)) {
        if (id.compareTo(after) > 0 && id.compareTo(prefix) >= 0) {
          if (!id.startsWith(prefix) || found.size() >= maxIds || chars >= maxChars) {
            return new ListPage(found, id.startsWith(prefix));
          }
          found.add(id);
          chars += id.length();
        }
      }
    }
    return new ListPage(found, false);
  }

  /** Removes the block that starts with this ID and returns its IDs, or an empty list for null. */
  private List<String> take(@Nullable String first) {
    if (first == null) {
      return new ArrayList<>();
    }
    String block = requireNonNull(blocks.remove(first), "the caller has just found this block");
    memory.add(-bytesOf(first, block));
    return idsOf(block);
  }

  /** Packs sorted IDs into a new block, unless there are none. */
  private void put(List<String> ids) {
    if (ids.isEmpty()) {
      return;
    }
    StringBuilder text = new StringBuilder();
    String before = "";
    for (String id : ids) {
      int most = Math.min(MAX_NARROW, Math.min(before.length(), id.length()));
      int shared = 0;
      while (shared < most && before.charAt(shared) == id.charAt(shared)) {
        shared++;
      }
      text.append((char) shared).append(id, shared, id.length()).append('\0');
      before = id;
    }
    String block = text.toString();
    blocks.put(ids.get(0), block);
    memory.add(bytesOf(ids.get(0), block));
  }

  private static long bytesOf(String first, String block) {
    return BLOCK_BYTES + (isNarrow(block) ? 1L : 2L) * (first.length() + block.length());
  }

  private static boolean isNarrow(String block) {
    int bits = 0;
    for (int i = 0; i < block.length(); i++) {
      bits |= block.charAt(i);
    }
    return bits <= MAX_NARROW;
  }

  private static List<String> idsOf(String block) {
    List<String> ids = new ArrayList<>(MAX_IDS + 1);
    anyIn(
        block,
        id -> {
          ids.add(id.toString());
          return false;
        });
    return ids;
  }

  /** Tests a block's IDs in order, and returns true at the first match. The buffer passed to the test is reused. */
  private static boolean anyIn(String block, Predicate<CharSequence> test) {
    StringBuilder id = new StringBuilder();
    for (int at = 0; at < block.length(); ) {
      int end = block.indexOf(0, at + 1);
      id.setLength(block.charAt(at));
      if (test.test(id.append(block, at + 1, end))) {
        return true;
      }
      at = end + 1;
    }
    return false;
  }

  void writeCheckpoint(CheckpointWriter out) {
    // UTF-8 would corrupt a block in which a shared prefix ends inside a surrogate pair.
    out.bulk.list(
        blocks.values(),
        (to, block) -> {
          boolean isNarrow = isNarrow(block);
          ByteBuffer bytes =
              ByteBuffer.wrap(
                  isNarrow
                      ? block.getBytes(StandardCharsets.ISO_8859_1)
                      : new byte[2 * block.length()]);
          if (!isNarrow) {
            bytes.asCharBuffer().put(block);
          }
          to.number(isNarrow ? 1 : 2).bytes(bytes);
        });
  }

  void readCheckpoint(CheckpointReader in) {
    in.readBulkList(
        memory,
        it -> {
          CharSequence block =
              it.number() == 1
                  ? StandardCharsets.ISO_8859_1.decode(it.bytes())
                  : it.bytes().asCharBuffer();
          put(idsOf(block.toString()));
        });
  }
}
