package io.tidemark.benchmark.micro;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.PartitionView.Peer;
import io.tidemark.internal.replica.model.ReplicaInput.LogPersisted;
import io.tidemark.internal.replica.model.ReplicaInput.LogRecovered;
import io.tidemark.internal.replica.model.ReplicaInput.RequestReceived;
import io.tidemark.internal.replica.model.ReplicaInput.ViewChanged;
import io.tidemark.internal.replica.model.ReplicaTopicConfig;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A microbenchmark of how a partition leader handles a produce request and a follower's fetch. It
 * calls the replication logic, {@link ReplicaCore}, directly, without actors or I/O. The leader is
 * recreated whenever the prepared records run out, which is rare and keeps memory usage bounded.
 */
public class LeaderCoreBenchmark extends MicroBenchmark {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 0);
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int OTHER = 3;
  private static final int EPOCH = 1;
  private static final long BROKER_EPOCH = 7;
  private static final long NOW = 1;
  private static final int LONG_BATCH = 10_000;
  private static final int LONG_LOG = 1_000_000;
  private static final int BATCHES = 1_000;
  private static final int VALUE_BYTES = 100;
  private static final Map<Integer, Peer> FOLLOWERS =
      Map.of(FOLLOWER, new Peer(BROKER_EPOCH, true, ""), OTHER, new Peer(BROKER_EPOCH, true, ""));

  private LogState longLog = LogState.EMPTY;
  private ReplicaCore core;
  private long fetched;

  private final List<ByteBuffer> batches = new ArrayList<>();
  private ReplicaCore alone;
  private int produced;

  @Setup
  public void fill() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 1_024);
    SampleBatches.append(builder, LONG_BATCH, ByteBuffer.allocate(1));
    ByteBuffer batch = builder.build(0, -1);
    while (longLog.endOffset() < LONG_LOG) {
      ByteBuffer next = ParsedBatches.parseAndAssignOffsets(batch, longLog.endOffset(), EPOCH);
      longLog = longLog.apply(new BatchesAppended(next, 0));
    }
    for (int i = 0; i < BATCHES; i++) {
      builder.setProducer(1, (short) 0, i * SampleBatches.RECORDS);
      SampleBatches.append(builder, SampleBatches.RECORDS, ByteBuffer.allocate(VALUE_BYTES));
      batches.add(builder.build(0, -1));
    }
    lead();
    leadAlone();
  }

  private void lead() {
    core = leader(longLog, FOLLOWERS);
    // This follower has the whole log, so the measured follower determines the high watermark.
    core.on(new RequestReceived(0, fetch(OTHER, LONG_LOG), false, 0), NOW);
    fetched = 0;
  }

  private void leadAlone() {
    alone = leader(LogState.EMPTY, Map.of());
    produced = 0;
  }

  private static ReplicaCore leader(LogState log, Map<Integer, Peer> followers) {
    List<Integer> replicas = new ArrayList<>(followers.keySet());
    replicas.add(0, LEADER);
    PartitionState state =
        new PartitionState(replicas, replicas, List.of(), LEADER, EPOCH, 0, false);
    ReplicaTopicConfig rules = ReplicaTopicConfig.keepingAll(replicas.size(), 1 << 20);
    ReplicaCore leader =
        new ReplicaCore(
            LEADER, PARTITION, ReplicaSettings.DEFAULT, ReplicationThrottle.create(0, 2));
    leader.on(
        new ViewChanged(new PartitionView(PARTITION, state, BROKER_EPOCH, "", rules, followers)),
        NOW);
    persist(leader, leader.on(new LogRecovered(log), NOW));
    return leader;
  }

  /** Completes the requested log write in memory, and returns the resulting effects. */
  private static List<ReplicaEffect> persist(ReplicaCore leader, List<ReplicaEffect> effects) {
    for (ReplicaEffect effect : effects) {
      if (effect instanceof ReplicaEffect.Persist persist) {
        return leader.on(new LogPersisted(leader.log().apply(persist.event())), NOW);
      }
    }
    throw new IllegalStateException("nothing is to be written: " + effects);
  }

  private static FetchRequest fetch(int replica, long offset) {
    return new FetchRequest(
        Fetcher.Follower.caughtUpTo(replica, BROKER_EPOCH, offset),
        PARTITION,
        EPOCH,
        offset,
        EPOCH,
        /* maxWaitMs= */ 500,
        /* minBytes= */ 1,
        /* maxBytes= */ 1 << 20);
  }

  /** Handles a follower's fetch that advances the high watermark by one record. */
  @Benchmark
  public List<ReplicaEffect> fetchThatCommits() {
    if (fetched == LONG_LOG - 1) {
      lead();
    }
    fetched++;
    return core.on(new RequestReceived(fetched, fetch(FOLLOWER, fetched), false, 0), NOW);
  }

  /**
   * Validates, appends, commits and acknowledges an idempotent producer's batch of 100 records of
   * 100 bytes. There are no followers, and nothing is written to disk.
   */
  @Benchmark
  public List<ReplicaEffect> produce() {
    if (produced == BATCHES) {
      leadAlone();
    }
    ProduceRequest request = new ProduceRequest(PARTITION, Acks.ALL, batches.get(produced));
    produced++;
    return persist(alone, alone.on(new RequestReceived(produced, request, false, 0), NOW));
  }

  @TearDown(Level.Iteration)
  public void check() {
    if (core.highWatermark() != fetched
        || alone.highWatermark() != (long) produced * SampleBatches.RECORDS) {
      throw new IllegalStateException("the steps did not commit what they should");
    }
  }
}
