package io.tidemark.internal.log.index;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Setup;

/**
 * A microbenchmark of the index lookups that find where to start reading a partition's log, given
 * an offset or a timestamp. The index describes a log of 256 GiB.
 */
public class OffsetIndexBenchmark extends MicroBenchmark {
  private static final int POINTS = 4_096;
  private static final int SPAN = 1_000;

  private LogLayout layout = LogLayout.EMPTY;
  private long offset;

  @Setup
  public void fill() {
    for (int i = 0; i < POINTS; i++) {
      int bytes = (int) LogLayout.MAX_SPAN_BYTES;
      layout = layout.append((long) i * SPAN, i + 1L, bytes, new MaxTimestamp(i, i));
    }
  }

  /** Uses a different offset each time, so that branch prediction does not flatter the result. */
  @Benchmark
  public long byOffset() {
    offset = (offset + 1_234_567) % ((long) POINTS * SPAN);
    return layout.eventRangeOf(offset).fromSequenceNr();
  }

  @Benchmark
  public long byTime() {
    offset = (offset + 1_234_567) % ((long) POINTS * SPAN);
    return layout.offsetForTimestamp(offset / SPAN);
  }
}
