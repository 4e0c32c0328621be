package io.tidemark.fuzz;

import com.sun.management.ThreadMXBean;
import io.tidemark.internal.coordinator.group.record.GroupRecordCodec;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.record.RecordTooLargeException;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The decoders of wire and disk formats. Each must read any bytes in little memory, or reject them
 * with an exception that its callers expect. The first byte of an input chooses the decoder.
 */
public enum Decoder {
  BATCH(Decoder::batch),
  DATA_MESSAGE(Decoder::dataMessage),
  CLIENT_MESSAGE(Decoder::clientMessage),
  METADATA_RECORD(MetadataRecordCodec::decode),
  GROUP_RECORD(GroupRecordCodec::decode),
  TRANSACTION_RECORD(TransactionRecord.CODEC::decode),
  LOG_EVENT(bytes -> LogSerializer.read(ByteBuffer.wrap(bytes), "E")),
  LOG_STATE(bytes -> LogSerializer.read(ByteBuffer.wrap(bytes), "S")),
  STORAGE_FILE(Decoder::storageFile);

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final long CONSTANT_BYTES = 32 << 20;
  private static final long BYTES_PER_BYTE = 1_024;

  private interface Reader {
    void read(byte[] bytes) throws IOException;
  }

  private final Reader reader;

  Decoder(Reader reader) {
    this.reader = reader;
  }

  /** Jazzer calls it. */
  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    if (input.length < 2) {
      return;
    }
    Decoder decoder = values()[(input[0] & 0xff) % values().length];
    long allowed = CONSTANT_BYTES + BYTES_PER_BYTE * input.length;
    // The first attempt may also load and instrument classes.
    if (decoder.allocatedFor(input) > allowed && decoder.allocatedFor(input) > allowed) {
      throw new AssertionError(decoder + " takes more than " + allowed + " bytes");
    }
  }

  private long allocatedFor(byte[] input) throws IOException {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      reader.read(Arrays.copyOfRange(input, 1, input.length));
    } catch (IllegalArgumentException | CorruptRecordException | RecordTooLargeException rejected) {
      if (rejected.getMessage() == null) {
        throw new AssertionError(this + " gives no reason", rejected);
      }
    }
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  byte[] input(ByteBuffer bytes) {
    return ByteBuffer.allocate(1 + bytes.remaining())
        .put((byte) ordinal())
        .put(bytes.duplicate())
        .array();
  }

  private static void batch(byte[] bytes) {
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    if (bytes.length >= RecordBatch.HEADER_BYTES) {
      // No fuzzer guesses a checksum.
      CompressedBatches.sealed(buffer);
    }
    for (RecordBatch accepted : RecordBatches.validateProduced(buffer, 1 << 20)) {
      try {
        for (RecordReader records = accepted.reader(); records.next(); ) {
          records.offset();
        }
        RecordReader first = accepted.reader();
        first.next();
        first.record();
      } catch (RuntimeException e) {
        throw new AssertionError("a reader fails on a batch that a producer may write", e);
      }
    }
  }

  private static void dataMessage(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      DataMessageCodec.readWithoutReplyTo(in.get(), in);
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the message ends too early", e);
    }
  }

  private static void clientMessage(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    ClientMessageCodec.Kind<?, ?> kind = ClientMessageCodec.kindOf((byte) (in.get() & 0x7f));
    Class<?> type = bytes[0] < 0 ? kind.responseClass() : kind.requestClass();
    ClientMessageCodec.read(type, in);
  }

  /**
   * Replaces one file of a storage directory, and reads the directory as {@code log verify} does.
   */
  private static void storageFile(byte[] bytes) throws IOException {
    Path file = SampleStorage.FILES.get((bytes[0] & 0xff) % SampleStorage.FILES.size());
    byte[] original = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOfRange(bytes, 1, bytes.length));
    try {
      StorageInspection storage = StorageInspection.open(SampleStorage.DIRECTORY);
      storage.damagedWriteAheadFiles();
      for (String id : storage.persistenceIds()) {
        storage.inspect(id, new StorageInspection.Listener() {});
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    } finally {
      Files.write(file, original);
    }
  }
}
