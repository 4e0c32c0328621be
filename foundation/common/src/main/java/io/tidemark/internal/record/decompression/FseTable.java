package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;

/**
 * A decoding table for Zstandard's finite state entropy coding (RFC 8878, section 4.1). A state is
 * an index into the table. Its entry says which value the state stands for, and how the next bits
 * of the stream lead to the next state. An entry is packed into a {@code long}, so that the decoder
 * needs only one load for it.
 *
 * @param accuracy the number of bits in a state
 */
@SuppressWarnings({
  "ArrayRecordComponent", // Tables are never compared or changed.
  "ByteBufferBackingArray" // PayloadFormat wraps the whole array.
})
record FseTable(int accuracy, long[] entries) {
  private static final int MIN_ACCURACY = 5;

  /** The probability of a symbol that is too rare for a whole state, but still gets one. */
  private static final int RARE = -1;

  /** The values that the symbols of a table stand for. */
  static final class Alphabet {
    private final int maxAccuracy;
    private final long[] symbols;

    /**
     * Creates an alphabet whose symbols cover consecutive ranges of values.
     *
     * @param extraBits for each symbol, the number of bits that select a value from its range
     */
    Alphabet(int maxAccuracy, int firstValue, int... extraBits) {
      this.maxAccuracy = maxAccuracy;
      symbols = new long[extraBits.length];
      long value = firstValue;
      for (int i = 0; i < symbols.length; i++) {
        symbols[i] = (value << 32) | extraBits[i];
        value += 1L << extraBits[i];
      }
    }
  }

  static int baseValue(long entry) {
    return (int) (entry >>> 32);
  }

  static int extraBits(long entry) {
    return (int) entry & 0xff;
  }

  static int stateBits(long entry) {
    return ((int) entry >>> 8) & 0xff;
  }

  /** Returns the state that follows an entry, given a word that begins with the next bits. */
  static int nextState(long entry, long word) {
    return ((int) entry >>> 16) + Bits.highest(word, stateBits(entry));
  }

  /** Returns the table of a stream that only repeats one symbol. */
  static FseTable ofSymbol(Alphabet alphabet, int symbol) {
    require(symbol < alphabet.symbols.length, "an entropy table has an unknown symbol");
    return new FseTable(0, new long[] {alphabet.symbols[symbol]});
  }

  /** Reads a table's description, which lists the probabilities of its symbols. */
  static FseTable read(Alphabet alphabet, ByteBuffer in) {
    byte[] bytes = in.array();
    int position = in.position() * Byte.SIZE;
    int accuracy = MIN_ACCURACY + Bits.after(bytes, position, 4);
    position += 4;
    require(accuracy <= alphabet.maxAccuracy, "an entropy table is too large");
    int[] probabilities = new int[alphabet.symbols.length];
    int symbol = 0;
    for (int statesLeft = 1 << accuracy; statesLeft > 0; ) {
      require(symbol < probabilities.length, "an entropy table has an unknown symbol");
      // The field has a value up to statesLeft + 1. Codes that this leaves unused make the
      // smallest values one bit shorter.
      int shortBits = Bits.log2(statesLeft + 1);
      int shortValues = (2 << shortBits) - (statesLeft + 2);
      int value = Bits.after(bytes, position, shortBits);
      position += shortBits;
      if (value >= shortValues) {
        value += Bits.after(bytes, position++, 1) * ((1 << shortBits) - shortValues);
      }
      int probability = value - 1;
      require(probability < 1 << accuracy, "an entropy table has only one symbol");
      probabilities[symbol++] = probability;
      statesLeft -= Math.abs(probability);
      // After a symbol that does not occur, pairs of bits count further such symbols.
      for (boolean hasMore = probability == 0; hasMore; position += 2) {
        int absent = Bits.after(bytes, position, 2);
        symbol += absent;
        hasMore = absent == 3;
      }
    }
    Bits.skip(in, (position + 7) / Byte.SIZE - in.position());
    return of(alphabet, accuracy, probabilities);
  }

  /** Builds the table in which each symbol has as many states as its probability says. */
  static FseTable of(Alphabet alphabet, int accuracy, int... probabilities) {
    int size = 1 << accuracy;
    // The entries hold only their symbols at first. Rare symbols take the last states.
    long[] entries = new long[size];
    int[] counters = new int[probabilities.length];
    int commonStates = size;
    for (int symbol = 0; symbol < probabilities.length; symbol++) {
      counters[symbol] = Math.abs(probabilities[symbol]);
      if (probabilities[symbol] == RARE) {
        entries[--commonStates] = symbol;
      }
    }
    int step = size / 2 + size / 8 + 3;
    int state = 0;
    for (int symbol = 0; symbol < probabilities.length; symbol++) {
      for (int i = 0; i < probabilities[symbol]; i++) {
        entries[state] = symbol;
        do {
          state = (state + step) & (size - 1);
        } while (state >= commonStates);
      }
    }
    for (int i = 0; i < size; i++) {
      int symbol = (int) entries[i];
      int counter = counters[symbol]++;
      int stateBits = accuracy - Bits.log2(counter);
      long firstNextState = ((long) counter << stateBits) - size;
      entries[i] = alphabet.symbols[symbol] | (firstNextState << 16) | ((long) stateBits << 8);
    }
    return new FseTable(accuracy, entries);
  }
}
