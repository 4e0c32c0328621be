package io.tidemark.internal.record;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdOutputStream;
import io.airlift.compress.zstd.ZstdCompressor;
import io.tidemark.common.Compression;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.xxhash.XXHashFactory;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.xerial.snappy.Snappy;

/**
 * Builds one random payload for {@link PayloadFuzzTest}. It compresses well-formed records, as a
 * client would or with deviations from that, so that a payload which a leader should reject still
 * gets past the checks of its records.
 */
final class PayloadGenerator {
  static final int MAX_BYTES = 1 << 20;

  private final Random random;
  private final Compression codec;
  private final boolean mayDeviate;
  private final StringBuilder deviations = new StringBuilder();

  /**
   * A generated payload.
   *
   * @param deviations what no client would have done; empty if the leader must accept the payload
   * @param plain the batch with the same records, but without compression
   */
  record Payload(ByteBuffer batch, String deviations, ByteBuffer plain) {}

  PayloadGenerator(Compression codec, long seed) {
    this.codec = codec;
    random = new Random(seed);
    mayDeviate = random.nextInt(6) > 0;
  }

  Payload generate() throws IOException {
    ByteBuffer plain = plainBatch();
    byte[] records = new byte[plain.limit() - RecordBatch.HEADER_BYTES];
    plain.get(RecordBatch.HEADER_BYTES, records);
    int split = deviates("two frames", 15) ? random.nextInt(records.length + 1) : -1;
    byte[] payload =
        split < 0
            ? frame(records)
            : join(frame(part(records, 0, split)), frame(part(records, split, records.length)));
    if (deviates("empty frames", 15)) {
      byte[] empty = repeated(frame(new byte[0]), MAX_BYTES - payload.length);
      payload = random.nextBoolean() ? join(empty, payload) : join(payload, empty);
    }
    if (deviates("skippable frame", 30)) {
      payload = join(hex("502a4d18 00000000"), payload);
    }
    if (deviates("wrong length", 20)) {
      payload = Arrays.copyOf(payload, Math.max(0, payload.length + random.nextInt(-9, 10)));
    }
    while (payload.length > 0 && deviates("damage", deviations.isEmpty() ? 2 : 6)) {
      // Headers and entropy tables are at the start, and bit streams begin at the end.
      int distance = random.nextInt(Math.min(payload.length, 1 << random.nextInt(3, 21)));
      int index = random.nextInt(3) > 0 ? distance : payload.length - 1 - distance;
      int flipped = payload[index] ^ (1 << random.nextInt(8));
      payload[index] = (byte) pick(flipped, flipped, 0, random.nextInt());
    }
    int count = RecordBatch.at(plain, 0).recordCount();
    return new Payload(Batches.withPayload(codec, count, payload), deviations.toString(), plain);
  }

  private boolean deviates(String name, int oneIn) {
    boolean deviates = mayDeviate && random.nextInt(oneIn) == 0;
    if (deviates) {
      deviations.append('[').append(name).append(']');
    }
    return deviates;
  }

  /** Returns records whose values mix random letters, runs and copies of earlier bytes. */
  private ByteBuffer plainBatch() {
    int bits = random.nextInt(25) == 0 ? random.nextInt(16, 21) : random.nextInt(3, 16);
    byte[] values = new byte[random.nextInt(1 << (bits - 1), (1 << bits) * 15 / 16)];
    int letters = pick(2, 10, 26, 100, 256);
    int pieceBits = random.nextInt(3, bits + 1);
    int copyPercent = pick(0, 30, 60, 95);
    for (int i = 0; i < values.length; ) {
      int end = Math.min(values.length, i + 1 + random.nextInt(1 << random.nextInt(pieceBits)));
      boolean isCopy = i > 0 && random.nextInt(100) < copyPercent;
      int distance = isCopy ? 1 + random.nextInt(Math.min(i, 1 << random.nextInt(21))) : 0;
      for (; i < end; i++) {
        values[i] =
            isCopy ? values[i - distance] : (byte) random.nextInt(1 + random.nextInt(letters));
      }
    }
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, values.length);
    int step = 1 + values.length / pick(1, 1, 3, 50);
    for (int from = 0; from < values.length; from += step) {
      ByteBuffer value = ByteBuffer.wrap(values, from, Math.min(step, values.length - from));
      builder.append(Batches.TIMESTAMP, null, value, List.of());
    }
    return builder.build(0, -1);
  }

  private byte[] frame(byte[] content) throws IOException {
    if (random.nextInt(8) == 0) {
      GrowableByteArray source = new GrowableByteArray(content.length, 0);
      source.write(content, 0, content.length);
      GrowableByteArray target = new GrowableByteArray(0, 0);
      if (codec == Compression.ZSTD && random.nextBoolean()) {
        target.writeCompressed(new ZstdCompressor(), content, 0, content.length);
      } else {
        CompressionCodec.of(codec).compress(source, target);
      }
      return Arrays.copyOf(target.array(), target.size());
    }
    boolean isFromKafka = random.nextInt(4) == 0;
    return switch (codec) {
      case GZIP -> gzipMember(content);
      case SNAPPY -> isFromKafka ? asKafka(content) : snappyBlocks(content);
      case LZ4 -> isFromKafka ? asKafka(content) : lz4Frame(content);
      case ZSTD -> isFromKafka ? asKafka(content) : zstdFrame(content);
      case NONE -> content;
    };
  }

  private byte[] asKafka(byte[] content) throws IOException {
    var builder =
        switch (codec) {
          case GZIP -> org.apache.kafka.common.compress.Compression.gzip().level(pick(1, 6, 9));
          case LZ4 -> org.apache.kafka.common.compress.Compression.lz4().level(pick(1, 9, 17));
          case ZSTD -> org.apache.kafka.common.compress.Compression.zstd().level(streamLevel());
          default -> org.apache.kafka.common.compress.Compression.snappy();
        };
    ByteBufferOutputStream bytes = new ByteBufferOutputStream(64);
    try (OutputStream out = builder.build().wrapForOutput(bytes, BatchLayout.MAGIC_V2)) {
      out.write(content);
    }
    return Arrays.copyOf(bytes.buffer().array(), bytes.position());
  }

  /** The highest levels are rare, because a stream then clears up to 700 MB of tables. */
  private int streamLevel() {
    return random.nextInt(500) == 0 ? pick(19, 22) : pick(-7, 1, 1, 3, 3, 6);
  }

  private byte[] gzipMember(byte[] content) throws IOException {
    byte[] member = asKafka(content);
    if (!deviates("optional header field", 8)) {
      return member;
    }
    byte[] header = part(member, 0, 10);
    header[3] = (byte) pick(0x02, 0x04, 0x08, 0x10, 0x20);
    CRC32 checksum = new CRC32();
    checksum.update(header);
    byte[] field =
        switch (header[3]) {
          case 0x02 -> littleEndian(checksum.getValue(), 2);
          case 0x04 -> hex("0400 61620000");
          case 0x08, 0x10 -> hex("6100");
          default -> new byte[0];
        };
    return join(header, field, part(member, 10, member.length));
  }

  private byte[] snappyBlocks(byte[] content) throws IOException {
    if (random.nextInt(3) == 0) {
      return snappyBlock(content);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(hex("82534e4150505900 00000001 00000001"));
    if (deviates("empty blocks", 10)) {
      out.write(repeated(hex("00000001 00"), MAX_BYTES - content.length));
    }
    int step = 1 + content.length / pick(1, 2, 20);
    for (int from = 0; from < content.length; from += step) {
      byte[] block = snappyBlock(part(content, from, from + step));
      out.write(ByteBuffer.allocate(Integer.BYTES).putInt(block.length).array());
      out.write(block);
    }
    return out.toByteArray();
  }

  private byte[] snappyBlock(byte[] content) throws IOException {
    byte[] block = Snappy.compress(content);
    if (block[0] >= 0 && deviates("size that overflows", 30)) {
      block[0] |= (byte) 0x80;
      return join(part(block, 0, 1), hex("80808010"), part(block, 1, block.length));
    }
    return block;
  }

  private byte[] lz4Frame(byte[] content) throws IOException {
    int flags = (deviates("linked blocks", 15) ? 0x40 : 0x60) | (random.nextInt(8) << 2);
    int sizeCode = pick(4, 4, 4, 4, 5, 6, 7);
    byte[] size = littleEndian(declaredSize(content), (flags & 0x08) == 0 ? 0 : 8);
    byte[] descriptor = join(new byte[] {(byte) flags, (byte) (sizeCode << 4)}, size);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(join(hex("04224d18"), descriptor, part(xxHash(descriptor, true), 1, 2)));
    int maxStep = deviates("large blocks", 15) ? MAX_BYTES : 1 << (8 + 2 * sizeCode);
    int step = Math.min(maxStep, 1 + content.length / pick(1, 2, 20));
    for (int from = 0; from < content.length; from += step) {
      if (deviates("empty block", 60)) {
        byte[] empty = new byte[random.nextInt(2)];
        out.write(littleEndian(empty.length == 0 ? 1L << 31 : 1, 4));
        out.write(join(empty, xxHash(empty, (flags & 0x10) != 0)));
      }
      byte[] plain = part(content, from, from + step);
      byte[] compressed = LZ4Factory.fastestInstance().fastCompressor().compress(plain);
      byte[] block = compressed.length < plain.length ? compressed : plain;
      out.write(littleEndian(block.length | (block == plain ? 1L << 31 : 0), 4));
      out.write(join(block, xxHash(block, (flags & 0x10) != 0)));
    }
    return join(out.toByteArray(), new byte[4], xxHash(content, (flags & 0x04) != 0));
  }

  private static byte[] xxHash(byte[] bytes, boolean isPresent) {
    int hash = XXHashFactory.fastestInstance().hash32().hash(bytes, 0, bytes.length, 0);
    return littleEndian(hash, isPresent ? 4 : 0);
  }

  private byte[] zstdFrame(byte[] content) throws IOException {
    boolean hasChecksum = random.nextInt(6) == 0;
    if (random.nextBoolean()) {
      try (ZstdCompressCtx zstd = new ZstdCompressCtx()) {
        zstd.setLevel(random.nextInt(-5, content.length < 1 << 16 ? 23 : 17));
        return zstd.setChecksum(hasChecksum).compress(content);
      }
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZstdOutputStream zstd = new ZstdOutputStream(bytes, streamLevel())) {
      zstd.setChecksum(hasChecksum).setWindowLog(pick(10, 12, 17, 21, 27));
      // Each flush ends a block, and later blocks can repeat the tables of earlier ones.
      int step = 1 + content.length / pick(1, 2, 20);
      for (int from = 0; from < content.length; from += step) {
        zstd.write(part(content, from, from + step));
        zstd.flush();
      }
    }
    byte[] frame = bytes.toByteArray();
    if (deviates("other window", 6)) {
      frame[5] = (byte) random.nextInt(pick(24, 160, 256));
    }
    // The stream has written neither of the two optional fields.
    int dictionary = deviates("dictionary field", 20) ? 1 : 0;
    int size = random.nextInt(3) == 0 ? 4 : 0;
    frame[4] |= (byte) (dictionary | (size << 5));
    byte[] fields = join(new byte[dictionary], littleEndian(declaredSize(content), size));
    byte[] empty = deviates("empty blocks", 20) ? repeated(new byte[3], 1 << 16) : new byte[0];
    return join(part(frame, 0, 6), fields, empty, part(frame, 6, frame.length));
  }

  private long declaredSize(byte[] content) {
    int size = content.length;
    return deviates("wrong size", 12) ? pick(0, size - 1, size + 1, Integer.MAX_VALUE, -1) : size;
  }

  private int pick(int... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Repeats the bytes a few times, or as often as they fit. */
  private byte[] repeated(byte[] bytes, int maxBytes) {
    int fitting = Math.max(1, (maxBytes - 1_000) / Math.max(1, bytes.length));
    int times = Math.min(fitting, pick(1, 1, 2, 100, fitting));
    byte[][] parts = new byte[times][];
    Arrays.fill(parts, bytes);
    return join(parts);
  }

  private static byte[] part(byte[] bytes, int from, int end) {
    return Arrays.copyOfRange(bytes, from, Math.min(end, bytes.length));
  }

  private static byte[] littleEndian(long value, int length) {
    return part(ByteBuffer.allocate(8).putLong(Long.reverseBytes(value)).array(), 0, length);
  }

  static byte[] hex(String text) {
    return HexFormat.of().parseHex(text.replace(" ", ""));
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
