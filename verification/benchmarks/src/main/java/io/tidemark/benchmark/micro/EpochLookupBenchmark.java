package io.tidemark.benchmark.micro;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.index.LeaderEpochs.Entry;
import io.tidemark.internal.log.index.LeaderEpochs.OffsetsForLeaderEpoch;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/**
 * A microbenchmark of looking up a leader epoch's end offset, which a leader does to detect that a
 * follower's log has diverged. It covers the latest epoch, which ordinary fetches name, and an
 * older epoch, as after a leader change.
 */
public class EpochLookupBenchmark extends MicroBenchmark {
  @Param({"1", "20", "1000"})
  public int epochs;

  private LeaderEpochs history;
  private int latest;
  private int older;
  private long endOffset;

  @Setup
  public void fill() {
    history =
        LeaderEpochs.of(IntStream.range(0, epochs).mapToObj(i -> new Entry(i, 10L * i)).toList());
    latest = epochs - 1;
    older = epochs / 2;
    endOffset = 10L * epochs;
  }

  @Benchmark
  public OffsetsForLeaderEpoch latest() {
    return history.endOffsetFor(latest, endOffset);
  }

  @Benchmark
  public OffsetsForLeaderEpoch older() {
    return history.endOffsetFor(older, endOffset);
  }
}
