package io.tidemark.internal.record;

import com.github.luben.zstd.Zstd;
import io.tidemark.common.Compression;
import io.tidemark.jvm.JavaCommand;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/**
 * The oracle of {@link PayloadFuzzTest}: the leaders and consumers that must agree about a batch.
 * Some run in a second JVM, which cannot load native code and has a small stack. Each reader
 * returns a checksum of the records, or the reason why it has failed.
 */
final class PayloadReaders implements AutoCloseable {
  static final String ACCEPTED = "accepted";
  static final String REJECTED = "rejected: ";

  private static final int MAX_BATCH_BYTES = 2 * PayloadGenerator.MAX_BYTES;

  private final Process jvm;
  private final DataOutputStream requests;
  private final DataInputStream responses;

  PayloadReaders(Path folder) throws IOException {
    Path unusable = Files.createTempFile(folder, "file", "").resolve("tmp");
    List<String> options = List.of("-Djava.io.tmpdir=" + unusable, "-Xss512k");
    jvm =
        JavaCommand.of(options, WithoutNativeCode.class)
            .redirectErrorStream(false)
            .redirectError(folder.resolve("errors").toFile())
            .start();
    requests = new DataOutputStream(jvm.getOutputStream());
    responses = new DataInputStream(jvm.getInputStream());
  }

  /** Returns {@link #ACCEPTED}, {@link #REJECTED} with a reason, or an unexpected failure. */
  static String validate(ByteBuffer batch) {
    return attempt(
        () -> {
          try {
            RecordBatches.validateProduced(batch, MAX_BATCH_BYTES);
            return ACCEPTED;
          } catch (CorruptRecordException | RecordTooLargeException e) {
            return REJECTED + e.getMessage();
          }
        });
  }

  String validateWithoutNativeCode(ByteBuffer batch) throws IOException {
    return ask(WithoutNativeCode.VALIDATE, batch);
  }

  /** Returns the result of each reader, by its name. */
  Map<String, String> read(ByteBuffer batch) throws IOException {
    Map<String, String> results = new LinkedHashMap<>();
    results.put("Tidemark", readWithTidemark(batch));
    results.put("Tidemark without native code", ask(WithoutNativeCode.READ, batch));
    results.put("kafka-clients", readWithKafka(batch));
    switch (RecordBatch.at(batch, 0).compression()) {
      case GZIP -> results.put("the first member", attempt(() -> readFirstMember(batch)));
      case ZSTD -> results.put("libzstd in one call", attempt(() -> readInOneCall(batch)));
      case LZ4 ->
          results.put("kafka-clients without native code", ask(WithoutNativeCode.KAFKA, batch));
      default -> {}
    }
    return results;
  }

  private String ask(int command, ByteBuffer batch) throws IOException {
    requests.write(command);
    requests.writeInt(batch.limit());
    requests.write(batch.array(), 0, batch.limit());
    requests.flush();
    return responses.readUTF();
  }

  static String readWithTidemark(ByteBuffer batch) {
    return attempt(
        () -> {
          CRC32 checksum = new CRC32();
          for (Record it : RecordBatch.at(batch, 0).records()) {
            add(checksum, it.offset(), it.timestamp(), it.key(), it.value());
            it.headers().forEach(h -> add(checksum, 0, 0, Batches.bytes(h.key()), h.value()));
          }
          return "records " + checksum.getValue();
        });
  }

  /** Reads as Kafka's consumer does, which decompresses while it iterates. */
  private static String readWithKafka(ByteBuffer batch) {
    return attempt(
        () -> {
          CRC32 checksum = new CRC32();
          var kafka = MemoryRecords.readableRecords(batch.duplicate()).batches().iterator().next();
          try (var records = kafka.streamingIterator(BufferSupplier.NO_CACHING)) {
            while (records.hasNext()) {
              var it = records.next();
              add(checksum, it.offset(), it.timestamp(), it.key(), it.value());
              for (var header : it.headers()) {
                ByteBuffer value = header.value() == null ? null : ByteBuffer.wrap(header.value());
                add(checksum, 0, 0, Batches.bytes(header.key()), value);
              }
            }
          }
          return "records " + checksum.getValue();
        });
  }

  /** Reads gzip as librdkafka does, which stops after the first member. */
  private static String readFirstMember(ByteBuffer batch) throws DataFormatException {
    ByteBuffer in = ByteBuffer.wrap(payloadOf(batch));
    int flags = in.get(3);
    if ((flags & 0xe0) != 0) {
      return "zlib rejects reserved flags";
    }
    in.position(10);
    if ((flags & 0x04) != 0) {
      in.position(12 + Character.reverseBytes(in.getChar()));
    }
    for (int texts = Integer.bitCount(flags & 0x18); texts > 0; ) {
      texts -= in.get() == 0 ? 1 : 0;
    }
    Inflater inflater = new Inflater(true);
    try {
      inflater.setInput(in.position(in.position() + (flags & 0x02)));
      return readPlain(batch, inflater.inflate(Scratch.BYTES));
    } finally {
      inflater.end();
    }
  }

  /** Reads Zstandard as librdkafka does, which takes other paths in the library than a stream. */
  private static String readInOneCall(ByteBuffer batch) {
    return readPlain(batch, (int) Zstd.decompress(Scratch.BYTES, payloadOf(batch)));
  }

  private static String readPlain(ByteBuffer batch, int size) {
    int count = RecordBatch.at(batch, 0).recordCount();
    byte[] records = Arrays.copyOf(Scratch.BYTES, size);
    return readWithTidemark(Batches.withPayload(Compression.NONE, count, records));
  }

  private static byte[] payloadOf(ByteBuffer batch) {
    return Arrays.copyOfRange(batch.array(), RecordBatch.HEADER_BYTES, batch.limit());
  }

  private static void add(CRC32 checksum, long offset, long time, ByteBuffer... fields) {
    checksum.update(ByteBuffer.allocate(16).putLong(offset).putLong(time).flip());
    for (ByteBuffer field : fields) {
      checksum.update(field == null ? -1 : field.remaining());
      checksum.update(field == null ? ByteBuffer.allocate(0) : field.duplicate());
    }
  }

  private static String attempt(Callable<String> reader) {
    try {
      return reader.call();
    } catch (Exception | VirtualMachineError e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      return cause.toString();
    }
  }

  @Override
  public void close() {
    jvm.destroyForcibly();
  }

  private static final class Scratch {
    static final byte[] BYTES = new byte[MAX_BATCH_BYTES];
  }

  /** The second JVM. It answers each command on its standard input, until that is closed. */
  static final class WithoutNativeCode {
    static final int VALIDATE = 0;
    static final int READ = 1;
    static final int KAFKA = 2;

    public static void main(String[] arguments) throws IOException {
      DataInputStream in = new DataInputStream(new BufferedInputStream(System.in));
      DataOutputStream out = new DataOutputStream(new BufferedOutputStream(System.out));
      // Log lines must not get between the responses.
      System.setOut(System.err);
      for (int command = in.read(); command >= 0; command = in.read()) {
        ByteBuffer batch = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        out.writeUTF(
            switch (command) {
              case VALIDATE -> validate(batch);
              case READ -> readWithTidemark(batch);
              default -> readWithKafka(batch);
            });
        out.flush();
      }
    }
  }
}
