package io.tidemark.client.internal.core.producer;

import static io.tidemark.client.ClientFixtures.readerOfLeader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.jvm.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * A reader's position against a model of a partition: leaders change, cleanly or not, and some go
 * on answering after they were deposed; answers are lost, doubled and late; old records go; and the
 * reader begins again where it was. {@code -Dtidemark.reader.seed} runs one again.
 */
class ReaderModelTest {
  private static final long FIRST_SEED = Long.getLong("tidemark.reader.seed", 1);
  private static final int RUNS = Integer.getInteger("tidemark.reader.runs", 400);
  private static final long MS = 1_000_000;
  private static final UUID TOPIC = new UUID(7, 7);

  private int truncations;
  private int outOfRange;

  @Test
  void the_last_record_read_at_each_offset_matches_the_log() {
    run(FIRST_SEED);
    if (RUNS >= 100) {
      assertThat(truncations).isGreaterThan(RUNS / 10);
    }
    if (RUNS >= 100) {
      assertThat(outOfRange).isGreaterThan(RUNS / 10);
    }
  }

  @Test
  void reads_match_the_log_with_random_seeds() {
    run(Seeds.ofThisRun());
  }

  private void run(long first) {
    for (long seed = first; seed < first + RUNS; seed++) {
      try {
        new Run(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dtidemark.reader.seed=" + seed + ": " + e, e);
      }
    }
  }

  /** What a leader knows, or one that was deposed without hearing of it. */
  private record Leader(
      int id, int epoch, List<Integer> log, TreeMap<Integer, Long> epochStarts, long start) {}

  /** One reader and its partition. Records differ by their epoch. */
  private final class Run {
    private final Random random;
    private ReaderCore reader;
    private final List<Integer> log = new ArrayList<>();
    private final TreeMap<Integer, Long> epochStarts = new TreeMap<>();
    private final TreeMap<Long, Integer> consumed = new TreeMap<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private int leader = 1;
    private int epoch;
    private long start;
    private long position;
    private int lastEpoch = -1;
    private long now;
    private final boolean isClean;
    private Leader deposed;
    private PartitionState newestMetadata;
    private boolean isAnyLost;
    private boolean healed;

    Run(long seed) {
      this.random = new Random(seed);
      this.isClean = seed % 2 == 0;
      this.reader = readerOfLeader();
      epochStarts.put(0, 0L);
    }

    void run() {
      read();
      for (int i = 0; i < 300; i++) {
        injectFault();
        step();
      }
      healed = true;
      deposed = null;
      for (int i = 0; i < 2_000 && position != log.size(); i++) {
        step();
      }
      assertEquals(log.size(), position);
      for (int i = 0; i < 200; i++) {
        step();
      }
      for (Map.Entry<Long, Integer> each : consumed.subMap(start, (long) log.size()).entrySet()) {
        assertEquals(log.get(each.getKey().intValue()), each.getValue(), "offset " + each.getKey());
      }
    }

    private void injectFault() {
      switch (random.nextInt(30)) {
        case 0 -> elect(log.size());
        case 1 -> elect(isClean ? log.size() : Math.max(start, log.size() - random.nextInt(6)));
        case 2 -> start = Math.min(log.size(), start + random.nextInt(8));
        case 13 -> deposed = null;
        case 14 -> {
          // One that has read nothing yet may begin anywhere.
          if (lastEpoch >= 0) {
            reader = readerOfLeader();
            newestMetadata = null;
            read();
          }
        }
        case 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 -> log.add(epoch);
        default -> {}
      }
    }

    /** An unclean leader's log may end sooner. */
    private void elect(long end) {
      int next = 1 + random.nextInt(3);
      isAnyLost |= end < log.size();
      deposed = next == leader || random.nextBoolean() ? null : current();
      leader = next;
      epoch++;
      log.subList((int) end, log.size()).clear();
      epochStarts.values().removeIf(from -> from > end);
      epochStarts.put(epoch, end);
    }

    private Leader current() {
      return new Leader(leader, epoch, List.copyOf(log), new TreeMap<>(epochStarts), start);
    }

    /** As a broker describes it that may not know of the last election. */
    private Leader described() {
      return deposed != null && random.nextInt(3) == 0 ? deposed : current();
    }

    private void step() {
      now += (1 + random.nextInt(60)) * MS;
      if (!inFlight.isEmpty()) {
        inFlight.remove(random.nextInt(inFlight.size())).run();
      }
      execute(reader.handleTimePassed(now));
    }

    private void enqueueResponse(Runnable delivery) {
      int copies = healed || random.nextInt(4) > 0 ? 1 : random.nextInt(3);
      for (int i = 0; i < copies; i++) {
        inFlight.add(delivery);
      }
    }

    private void read() {
      execute(reader.read(position, lastEpoch, 100, now));
    }

    private void execute(List<ReaderEffect> effects) {
      ReaderCore requesting = reader;
      for (ReaderEffect effect : effects) {
        if (effect instanceof ReaderEffect.RequestMetadata) {
          PartitionState state = state(described());
          enqueueResponse(() -> deliverResponse(requesting, () -> applyMetadata(state)));
        } else if (effect instanceof ReaderEffect.Send send
            && send.request() instanceof FetchRequest request) {
          FetchResponse response = fetch(send.broker(), request);
          enqueueResponse(
              () ->
                  deliverResponse(
                      requesting, () -> reader.handleResponse(send.requestId(), response, now)));
        } else if (effect instanceof ReaderEffect.Send send) {
          Leader leaderView = leaderAt(send.broker());
          ErrorCode error = errorOf(leaderView, send.broker(), send.request().leaderEpoch());
          ListOffsetsResponse response =
              new ListOffsetsResponse(
                  error,
                  leaderView.start(),
                  -1,
                  new FetchResponse.CurrentLeader(leaderView.id(), leaderView.epoch()));
          enqueueResponse(
              () ->
                  deliverResponse(
                      requesting, () -> reader.handleResponse(send.requestId(), response, now)));
        } else if (effect instanceof ReaderEffect.Deliver deliver) {
          consume(deliver.response());
          read();
        } else if (effect instanceof ReaderEffect.DeliverOffset found) {
          position = found.offset();
          lastEpoch = -1;
          read();
        } else if (effect instanceof ReaderEffect.OutOfRange) {
          outOfRange++;
          if (!isAnyLost) {
            assertThat(position).as("a position that is out of range").isLessThan(start);
          }
          execute(reader.listOffset(Position.EARLIEST, -1, now));
        } else if (effect instanceof ReaderEffect.ForeignOffset) {
          throw new AssertionError("the position is from this log: " + effect);
        } else if (effect instanceof ReaderEffect.Truncated truncated) {
          truncations++;
          assertThat(truncated.divergesAt()).as(truncated::toString).isLessThan(position);
          position = truncated.divergesAt();
          lastEpoch = truncated.lastEpoch();
          read();
        }
      }
    }

    /** Like the client, never takes a reader back to an earlier leader epoch. */
    private List<ReaderEffect> applyMetadata(PartitionState state) {
      if (newestMetadata == null || state.leaderEpoch() >= newestMetadata.leaderEpoch()) {
        newestMetadata = state;
      }
      return reader.handleMetadata(TOPIC, newestMetadata, now);
    }

    /** One that has made way for the next receives nothing any more. */
    private void deliverResponse(ReaderCore requesting, Supplier<List<ReaderEffect>> delivery) {
      if (requesting == reader) {
        execute(delivery.get());
      }
    }

    private void consume(FetchResponse response) {
      for (RecordBatch batch : RecordBatches.parse(response.records())) {
        assertEquals(position, batch.baseOffset(), "a gap, or a record again");
        consumed.put(position, batch.leaderEpoch());
        position = batch.nextOffset();
        lastEpoch = batch.leaderEpoch();
      }
    }

    private PartitionState state(Leader known) {
      List<Integer> all = List.of(1, 2, 3);
      return new PartitionState(
          all, all, List.of(), known.id(), known.epoch(), known.epoch(), false);
    }

    private Leader leaderAt(int broker) {
      return deposed != null && deposed.id() == broker && broker != leader ? deposed : current();
    }

    private ErrorCode errorOf(Leader leaderView, int broker, int leaderEpoch) {
      if (leaderEpoch != leaderView.epoch()) {
        return leaderEpoch < leaderView.epoch()
            ? ErrorCode.FENCED_LEADER_EPOCH
            : ErrorCode.UNKNOWN_LEADER_EPOCH;
      }
      return broker == leaderView.id() ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }

    /** By the checks of docs/internals/protocol.md, in their order. */
    private FetchResponse fetch(int broker, FetchRequest request) {
      Leader leaderView = leaderAt(broker);
      ErrorCode error = errorOf(leaderView, broker, request.leaderEpoch());
      if (error != ErrorCode.NONE) {
        return failed(error, leaderView);
      }
      long logEnd = leaderView.log().size();
      FetchResponse head =
          FetchResponse.of(logEnd, leaderView.start(), leaderView.id(), leaderView.epoch());
      int lastEpoch = request.lastFetchedEpoch();
      if (request.fetchOffset() < leaderView.start() || lastEpoch > leaderView.epoch()) {
        return failed(ErrorCode.OFFSET_OUT_OF_RANGE, leaderView);
      }
      if (lastEpoch >= 0) {
        Map.Entry<Integer, Long> next = leaderView.epochStarts().higherEntry(lastEpoch);
        Integer found = leaderView.epochStarts().floorKey(lastEpoch);
        long end = next == null ? logEnd : next.getValue();
        int epochFound = found == null ? lastEpoch : found;
        if (epochFound < lastEpoch || end < request.fetchOffset()) {
          return head.divergingAt(epochFound, end);
        }
      }
      if (request.fetchOffset() > logEnd) {
        return failed(ErrorCode.OFFSET_OUT_OF_RANGE, leaderView);
      }
      int from = (int) request.fetchOffset();
      int to = (int) Math.min(logEnd, from + 1 + random.nextInt(5));
      List<RecordBatch> batches = new ArrayList<>();
      for (int i = from; i < to; i++) {
        batches.add(batch(i, leaderView.log().get(i)));
      }
      if (batches.size() > 1 && random.nextInt(10) == 0) {
        // Its file was deleted while the others were read.
        batches.remove(1);
      }
      return head.withRecords(RecordBatches.join(batches));
    }

    private static RecordBatch batch(long offset, int epoch) {
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 64);
      batch.append(0, null, ByteBuffer.allocate(1), List.of());
      return RecordBatch.at(batch.build(offset, epoch), 0);
    }

    private static FetchResponse failed(ErrorCode error, Leader leaderView) {
      return FetchResponse.failed(error, leaderView.id(), leaderView.epoch());
    }
  }
}
