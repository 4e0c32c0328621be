package io.tidemark.replica;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.benchmark.micro.Batches;
import io.tidemark.log.LogState;
import io.tidemark.record.ParsedBatches;
import io.tidemark.replication.FollowerLogRules;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** What a follower checks of a batch of 100 records that its leader sent. */
public class FetchedBatchBenchmark extends MicroBenchmark {
  @Param({"100", "1024"})
  public int valueBytes;

  private ByteBuffer fetched;

  @Setup
  public void stamp() {
    fetched = ParsedBatches.stampBuffer(Batches.produced(valueBytes), 0, 1);
    if (check() != fetched.remaining()) {
      throw new IllegalStateException("the batch is refused");
    }
  }

  /** Returns how many bytes are good. */
  @Benchmark
  public int check() {
    return FollowerLogRules.check(LogState.EMPTY, fetched, 1).good().buffer().remaining();
  }
}
