package io.tidemark.internal.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.DescribeProducersRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** A toy kind of coordinator that the runtime does not know: it adds numbers. */
final class CounterKind
    implements CoordinatorKind<CounterKind.Add, CounterKind.Sum, CounterKind.Stored> {
  static final String TOPIC = "counters";

  /** An amount whose decision throws, after it has changed the state. */
  static final long THROWS = 666;

  /** A record with at least this sum cannot be loaded. */
  static final long UNLOADABLE = 1_000;

  record Add(long amount) implements Request<Sum> {
    @Override
    public Sum errorResponse(ErrorCode error, String reason) {
      return new Sum(error, -1);
    }
  }

  /** Goes to the coordinator's broker, whichever it is. */
  record Ping() implements Request<Sum> {
    @Override
    public Sum errorResponse(ErrorCode error, String reason) {
      return new Sum(error, -1);
    }
  }

  record Sum(ErrorCode error, long value) implements Response {}

  /**
   * @param sum −1 for no change
   */
  record Stored(int epoch, long sum) implements CoordinatorRecord {
    @Override
    public int estimatedBytes() {
      return 12;
    }
  }

  private static final class Counter implements CoordinatorShard<Add, Sum, Stored> {
    private final int epoch;
    private final CoordinatorLog<Stored> log;
    private long sum;

    Counter(int epoch, CoordinatorLog<Stored> log) {
      this.epoch = epoch;
      this.log = log;
    }

    @Override
    public Stored startRecord() {
      return new Stored(epoch, -1);
    }

    @Override
    public void load(Stored record) {
      if (record.sum() >= UNLOADABLE) {
        throw new IllegalStateException("a bug");
      }
      sum = record.sum() < 0 ? sum : record.sum();
    }

    @Override
    public void activate(long firstOffset, long now) {}

    @Override
    public void on(Add request, Consumer<Sum> respond, long now) {
      sum += request.amount();
      Stored changed = new Stored(epoch, sum);
      log.append(() -> changed);
      if (request.amount() == THROWS) {
        throw new IllegalStateException("a bug");
      }
      respond.accept(new Sum(ErrorCode.NONE, sum));
    }

    @Override
    public void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics) {}

    @Override
    public void handleTimePassed(long now, long wallClockMs) {}

    @Override
    public Sum errorResponse(ErrorCode error, String reason) {
      return new Sum(error, -1);
    }

    @Override
    public Collection<String> keys() {
      return List.of("sum");
    }

    @Override
    public List<Stored> stateOf(String key) {
      return List.of(new Stored(epoch, sum));
    }
  }

  @Override
  public String topic() {
    return TOPIC;
  }

  @Override
  public boolean route(
      Request<?> request, Consumer<Response> respond, BiConsumer<Add, Consumer<Sum>> to) {
    if (request instanceof Add add) {
      to.accept(add, respond::accept);
      return true;
    }
    return false;
  }

  @Override
  public Optional<Function<TopicImage, ReplicaRequest<?>>> forwardingFunction(Request<?> request) {
    return request instanceof Ping
        ? Optional.of(topic -> new DescribeProducersRequest(new PartitionId(topic.id(), 0)))
        : Optional.empty();
  }

  @Override
  public int partitionOf(Add request, int partitions) {
    return 0;
  }

  @Override
  public Coordinator<Add, Sum, Stored> create(
      PartitionId partition, int leaderEpoch, int maxBatchBytes) {
    return new Coordinator<>(
        leaderEpoch, CoordinatorSettings.DEFAULT, log -> new Counter(leaderEpoch, log));
  }

  @Override
  public Sum errorResponse(ErrorCode error, String reason) {
    return new Sum(error, -1);
  }

  @Override
  public byte[] encode(Stored record) {
    return ByteBuffer.allocate(12).putInt(record.epoch()).putLong(record.sum()).array();
  }

  @Override
  public Stored decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return new Stored(in.getInt(), in.getLong());
  }
}
