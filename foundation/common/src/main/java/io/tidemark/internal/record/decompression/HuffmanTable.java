package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Decodes the Huffman-coded literals of a Zstandard block (RFC 8878, section 4.2). Each bit stream
 * must end exactly with its last literal, which only some libraries check.
 */
@SuppressWarnings("ByteBufferBackingArray") // PayloadFormat wraps the whole array.
final class HuffmanTable {
  private static final int MAX_CODE_BITS = 11;

  /** The number of weights that a description can list. The last symbol's weight is implied. */
  private static final int MAX_WEIGHTS = 255;

  /** The number of codes that are sure to fit into the result of {@link Bits#before}. */
  private static final int CODES_PER_WORD = 5;

  private static final FseTable.Alphabet WEIGHTS =
      new FseTable.Alphabet(6, 0, new int[MAX_CODE_BITS + 1]);

  /** For each value of the next 11 bits, the literal (high byte) and its code's length (low). */
  private final short[] entries = new short[1 << MAX_CODE_BITS];

  /** Reads a table's description, which gives each literal a weight. */
  HuffmanTable(ByteBuffer in) {
    byte[] weights = new byte[MAX_WEIGHTS + 1];
    int header = in.get() & 0xff;
    int count =
        header < 128
            ? readCompressedWeights(in, header, weights)
            : readPlainWeights(in, header - 127, weights);
    int[] literalsOfWeight = new int[16];
    int total = 0;
    for (int i = 0; i < count; i++) {
      literalsOfWeight[weights[i]]++;
      total += (1 << weights[i]) >> 1;
    }
    int longestCode = Bits.log2(total) + 1;
    int rest = (1 << longestCode) - total;
    require(
        longestCode <= MAX_CODE_BITS && Integer.bitCount(rest) == 1 && literalsOfWeight[1] > 0,
        "the weights of a Huffman table do not form a tree");
    weights[count] = (byte) (Bits.log2(rest) + 1);
    literalsOfWeight[weights[count]]++;

    // The codes are ordered by weight, and then by literal.
    int scale = MAX_CODE_BITS - longestCode;
    int[] nextEntry = new int[longestCode + 2];
    for (int weight = 1; weight <= longestCode; weight++) {
      nextEntry[weight + 1] =
          nextEntry[weight] + (literalsOfWeight[weight] << (weight - 1 + scale));
    }
    for (int literal = 0; literal <= count; literal++) {
      int weight = weights[literal];
      if (weight > 0) {
        int from = nextEntry[weight];
        nextEntry[weight] += 1 << (weight - 1 + scale);
        short entry = (short) ((literal << 8) | (longestCode + 1 - weight));
        Arrays.fill(entries, from, nextEntry[weight], entry);
      }
    }
  }

  private static int readPlainWeights(ByteBuffer in, int count, byte[] weights) {
    for (int i = 0; i < count; i += 2) {
      byte pair = in.get();
      weights[i] = (byte) ((pair >> 4) & 15);
      weights[i + 1] = (byte) (pair & 15);
    }
    return count;
  }

  /** Reads weights from a stream that two states take turns to decode, until its bits run out. */
  private static int readCompressedWeights(ByteBuffer in, int length, byte[] weights) {
    byte[] bytes = in.array();
    int end = in.position() + length;
    FseTable table = FseTable.read(WEIGHTS, in);
    int position = Bits.endOfStream(bytes, in.position(), end);
    int start = Bits.skip(in, end - in.position()) * Byte.SIZE;
    long word = Bits.before(bytes, position);
    long current = table.entries()[Bits.highest(word, table.accuracy())];
    long other = table.entries()[Bits.highest(word << table.accuracy(), table.accuracy())];
    position -= 2 * table.accuracy();
    require(position >= start, "the weights of a Huffman table end too early");
    int count = 0;
    while (position >= start) {
      require(count < MAX_WEIGHTS - 1, "a Huffman table has too many weights");
      weights[count++] = (byte) FseTable.baseValue(current);
      long next = table.entries()[FseTable.nextState(current, Bits.before(bytes, position))];
      position -= FseTable.stateBits(current);
      current = other;
      other = next;
    }
    weights[count++] = (byte) FseTable.baseValue(current);
    return count;
  }

  /** Decodes the rest of the input as one stream. */
  void decodeOneStream(ByteBuffer in, byte[] literals, int count) {
    int position = Bits.endOfStream(in.array(), in.position(), in.limit());
    finishStream(in.array(), position, in.position(), literals, 0, count);
  }

  /** Decodes the rest of the input as four streams, each with a quarter of the literals. */
  void decodeFourStreams(ByteBuffer in, byte[] literals, int count) {
    require(count >= 6, "a block has too few literals for four streams");
    byte[] bytes = in.array();
    int start1 = in.position() + 3 * Character.BYTES;
    int start2 = start1 + in.getChar();
    int start3 = start2 + in.getChar();
    int start4 = start3 + in.getChar();
    int position4 = Bits.endOfStream(bytes, start4, in.limit());
    int position3 = Bits.endOfStream(bytes, start3, start4);
    int position2 = Bits.endOfStream(bytes, start2, start3);
    int position1 = Bits.endOfStream(bytes, start1, start2);
    int quarter = (count + 3) / 4;
    int done = 0;
    // Taking turns lets the processor work on all four streams at once.
    for (; 3 * quarter + done + CODES_PER_WORD <= count; done += CODES_PER_WORD) {
      position1 = decodeWord(bytes, position1, literals, done);
      position2 = decodeWord(bytes, position2, literals, quarter + done);
      position3 = decodeWord(bytes, position3, literals, 2 * quarter + done);
      position4 = decodeWord(bytes, position4, literals, 3 * quarter + done);
    }
    finishStream(bytes, position1, start1, literals, done, quarter);
    finishStream(bytes, position2, start2, literals, quarter + done, 2 * quarter);
    finishStream(bytes, position3, start3, literals, 2 * quarter + done, 3 * quarter);
    finishStream(bytes, position4, start4, literals, 3 * quarter + done, count);
  }

  /** Decodes {@link #CODES_PER_WORD} literals, and returns the new position. */
  private int decodeWord(byte[] in, int position, byte[] literals, int index) {
    long word = Bits.before(in, position);
    int usedBits = 0;
    for (int i = 0; i < CODES_PER_WORD; i++) {
      int entry = entryAt(word);
      literals[index + i] = (byte) (entry >> 8);
      // A shift uses only the lowest bits of its distance, which are the code's length.
      word <<= entry;
      usedBits += entry;
    }
    return position - (usedBits & 0xff);
  }

  private void finishStream(byte[] in, int from, int start, byte[] literals, int index, int end) {
    int position = from;
    for (int i = index; i < end; i++) {
      int entry = entryAt(Bits.before(in, position));
      literals[i] = (byte) (entry >> 8);
      position -= entry & 0xff;
    }
    require(position == start * Byte.SIZE, "a Huffman stream does not end with its last literal");
  }

  private int entryAt(long word) {
    return entries[(int) (word >>> (Long.SIZE - MAX_CODE_BITS))];
  }
}
