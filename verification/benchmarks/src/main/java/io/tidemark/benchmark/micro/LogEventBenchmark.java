package io.tidemark.benchmark.micro;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.actor.LogSerializer;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Setup;

/**
 * A microbenchmark of serializing and deserializing the journal event with which a replica appends
 * 64 KiB of record batches to its log.
 */
public class LogEventBenchmark extends MicroBenchmark {
  private final LogSerializer serializer = new LogSerializer(null);
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(128 * 1024);
  private final LogEvent event = new BatchesAppended(ByteBuffer.allocate(64 * 1024), 5);
  private final String manifest = serializer.manifest(event);
  private ByteBuffer written;

  @Setup
  public void fill() {
    written = ByteBuffer.allocateDirect(128 * 1024);
    serializer.toBinary(event, written);
    written.flip();
  }

  @Benchmark
  public ByteBuffer write() {
    serializer.toBinary(event, buffer.clear());
    return buffer;
  }

  @Benchmark
  public Object read() {
    return serializer.fromBinary(written.rewind(), manifest);
  }
}
