package io.tidemark.internal.replication.follower;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.benchmark.micro.SampleBatches;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.ParsedBatches;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/**
 * A microbenchmark of how a follower validates a fetched batch of 100 records before appending it
 * to its log.
 */
public class FetchedBatchBenchmark extends MicroBenchmark {
  @Param({"100", "1024"})
  public int valueBytes;

  private ByteBuffer fetched;

  @Setup
  public void stamp() {
    fetched = ParsedBatches.parseAndAssignOffsets(SampleBatches.produced(valueBytes), 0, 1);
    if (check() != fetched.remaining()) {
      throw new IllegalStateException("the batch is refused");
    }
  }

  /** Returns how many bytes are good. */
  @Benchmark
  public int check() {
    return FollowerLogRules.validateBatches(LogState.EMPTY, fetched, 1)
        .valid()
        .buffer()
        .remaining();
  }
}
