package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decodes and executes the second section of each compressed block in a Zstandard frame (RFC 8878,
 * section 3.1.1.3.2). Each sequence appends some of the block's literals, and then a match. A match
 * must lie within the frame's window, because a streaming reader has overwritten older bytes.
 */
@SuppressWarnings("ByteBufferBackingArray") // PayloadFormat wraps the whole array.
final class ZstdSequences {
  // These numbers are given by the specification.
  private static final FseTable.Alphabet LITERAL_LENGTHS =
      alphabet(0, 16, 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16);
  private static final FseTable.Alphabet MATCH_LENGTHS =
      alphabet(3, 32, 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16);
  private static final FseTable.Alphabet OFFSETS =
      new FseTable.Alphabet(8, 1, IntStream.range(0, 31).toArray());
  private static final FseTable DEFAULT_LITERAL_LENGTHS =
      defaultTable(LITERAL_LENGTHS, 6, "43222222222221112222222223211111----");
  private static final FseTable DEFAULT_MATCH_LENGTHS =
      defaultTable(MATCH_LENGTHS, 6, "143222222" + "1".repeat(37) + "-------");
  private static final FseTable DEFAULT_OFFSETS =
      defaultTable(OFFSETS, 5, "111111222111111111111111-----");

  /** The offset values up to this one refer to the distances of recent matches. */
  private static final int RECENT_DISTANCES = 3;

  /** The most extra bits after which a word still has room for three states of 26 bits in all. */
  private static final int MAX_EXTRA_BITS_IN_WORD = 31;

  // A block can continue with the tables and distances of the blocks before it.
  private @Nullable FseTable literalLengths;
  private @Nullable FseTable offsets;
  private @Nullable FseTable matchLengths;
  private int latestDistance = 1;
  private int secondDistance = 4;
  private int thirdDistance = 8;

  /** Returns an alphabet of lengths, whose first symbols each stand for a single value. */
  private static FseTable.Alphabet alphabet(int firstValue, int singleValues, int... extraBits) {
    int[] all = new int[singleValues + extraBits.length];
    System.arraycopy(extraBits, 0, all, singleValues, extraBits.length);
    return new FseTable.Alphabet(9, firstValue, all);
  }

  /** Builds a table from one digit for each symbol's probability, or a dash for a rare symbol. */
  private static FseTable defaultTable(FseTable.Alphabet alphabet, int accuracy, String digits) {
    return FseTable.of(
        alphabet, accuracy, digits.chars().map(it -> it == '-' ? -1 : it - '0').toArray());
  }

  /** Decodes the rest of the block, and appends the block's content to the output. */
  void decode(ByteBuffer block, ZstdLiterals literals, int windowBytes, Output out) {
    int first = block.get() & 0xff;
    int usedLiterals = 0;
    if (first == 0) {
      require(!block.hasRemaining(), "bytes follow the end of a block without sequences");
    } else {
      int count = readCount(first, block);
      int modes = block.get() & 0xff;
      require(count > 0 && (modes & 3) == 0, "the header of a block's sequences is invalid");
      literalLengths =
          readTable(modes >> 6, LITERAL_LENGTHS, DEFAULT_LITERAL_LENGTHS, literalLengths, block);
      offsets = readTable((modes >> 4) & 3, OFFSETS, DEFAULT_OFFSETS, offsets, block);
      matchLengths =
          readTable((modes >> 2) & 3, MATCH_LENGTHS, DEFAULT_MATCH_LENGTHS, matchLengths, block);
      Section section = new Section(block, count, literalLengths, offsets, matchLengths);
      usedLiterals = execute(section, literals, windowBytes, out);
    }
    out.append(literals.bytes(), usedLiterals, literals.count() - usedLiterals);
  }

  private static int readCount(int first, ByteBuffer block) {
    if (first == 255) {
      return block.getChar() + 0x7f00;
    }
    return first < 128 ? first : ((first - 128) << 8) + (block.get() & 0xff);
  }

  private static FseTable readTable(
      int mode,
      FseTable.Alphabet alphabet,
      FseTable defaultTable,
      @Nullable FseTable previous,
      ByteBuffer block) {
    FseTable table =
        switch (mode) {
          case 0 -> defaultTable;
          case 1 -> FseTable.ofSymbol(alphabet, block.get() & 0xff);
          case 2 -> FseTable.read(alphabet, block);
          default -> previous;
        };
    if (table == null) {
      throw new InvalidPayloadException("a block repeats an entropy table that does not exist");
    }
    return table;
  }

  /** A block's bit stream of sequences, with the tables that decode it. */
  private record Section(
      ByteBuffer stream,
      int count,
      FseTable literalLengths,
      FseTable offsets,
      FseTable matchLengths) {}

  /** Appends the sequences to the output, and returns how many literals they have used. */
  private int execute(Section section, ZstdLiterals literals, int windowBytes, Output out) {
    byte[] in = section.stream.array();
    long[] literalEntries = section.literalLengths.entries();
    long[] offsetEntries = section.offsets.entries();
    long[] matchEntries = section.matchLengths.entries();
    int position = Bits.endOfStream(in, section.stream.position(), section.stream.limit());
    long literalEntry = firstEntry(section.literalLengths, in, position);
    position -= section.literalLengths.accuracy();
    long offsetEntry = firstEntry(section.offsets, in, position);
    position -= section.offsets.accuracy();
    long matchEntry = firstEntry(section.matchLengths, in, position);
    position -= section.matchLengths.accuracy();

    int usedLiterals = 0;
    for (int left = section.count; left > 0; left--) {
      int offsetBits = FseTable.extraBits(offsetEntry);
      int matchBits = FseTable.extraBits(matchEntry);
      int literalBits = FseTable.extraBits(literalEntry);
      long word = Bits.before(in, position);
      int offset = FseTable.baseValue(offsetEntry) + Bits.highest(word, offsetBits);
      word <<= offsetBits;
      int matchLength = FseTable.baseValue(matchEntry) + Bits.highest(word, matchBits);
      word <<= matchBits;
      position -= offsetBits + matchBits;
      if (offsetBits + matchBits + literalBits > MAX_EXTRA_BITS_IN_WORD) {
        word = Bits.before(in, position);
      }
      int literalLength = FseTable.baseValue(literalEntry) + Bits.highest(word, literalBits);
      word <<= literalBits;
      position -= literalBits;

      if (left > 1) {
        int literalStateBits = FseTable.stateBits(literalEntry);
        int matchStateBits = FseTable.stateBits(matchEntry);
        position -= literalStateBits + matchStateBits + FseTable.stateBits(offsetEntry);
        literalEntry = literalEntries[FseTable.nextState(literalEntry, word)];
        word <<= literalStateBits;
        matchEntry = matchEntries[FseTable.nextState(matchEntry, word)];
        word <<= matchStateBits;
        offsetEntry = offsetEntries[FseTable.nextState(offsetEntry, word)];
      }

      require(
          literalLength <= literals.count() - usedLiterals,
          "the sequences need more literals than their block has");
      int distance = distanceOf(offset, literalLength);
      require(
          distance > 0 && distance <= Math.min(out.size() + literalLength, windowBytes),
          "a match refers to bytes outside of the window");
      out.appendSequence(literals.bytes(), usedLiterals, literalLength, distance, matchLength);
      usedLiterals += literalLength;
    }
    require(
        position == section.stream.position() * Byte.SIZE,
        "a block's bit stream does not end with its last sequence");
    return usedLiterals;
  }

  private static long firstEntry(FseTable table, byte[] in, int position) {
    return table.entries()[Bits.highest(Bits.before(in, position), table.accuracy())];
  }

  /** Returns the distance that an offset value stands for, and makes it the latest distance. */
  private int distanceOf(int offset, int literalLength) {
    int distance = offset - RECENT_DISTANCES;
    if (distance <= 0) {
      // Without literals, the latest distance would only continue the last match, so it is skipped.
      int choice = literalLength == 0 ? offset + 1 : offset;
      if (choice == 1) {
        return latestDistance;
      }
      if (choice == 2) {
        distance = secondDistance;
        secondDistance = thirdDistance;
      } else {
        distance = choice == 3 ? thirdDistance : latestDistance - 1;
      }
    }
    thirdDistance = secondDistance;
    secondDistance = latestDistance;
    latestDistance = distance;
    return distance;
  }
}
