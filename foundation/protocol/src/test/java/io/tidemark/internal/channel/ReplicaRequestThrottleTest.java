package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.PrincipalQuota;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** One connection with quotas of 1,000 bytes a second, on a simulated clock. */
class ReplicaRequestThrottleTest implements QuotaQueue.Loop {
  private static final int IDLE_PARTITION = 99;
  private static final int BATCH_BYTES = 100;

  private record Timer(long atNanos, Runnable task) {}

  private final PrincipalQuota quota =
      new ClientQuotas(
              ConfigFactory.parseString(
                      "tidemark.security.quotas { bytes-in = 1000, bytes-out = 1000 }")
                  .withFallback(ConfigFactory.defaultReference()))
          .quotaOf("User:alice");
  private final long startNanos = System.nanoTime();
  private long nowNanos = startNanos;
  private boolean isConnected = true;
  private final List<Timer> timers = new ArrayList<>();
  private final Map<Integer, Integer> bytesByPartition = new HashMap<>();
  private final List<ReplicaRequest<?>> served = new ArrayList<>();
  private final ReplicaRequestThrottle throttle =
      new ReplicaRequestThrottle(quota, this, () -> isConnected, this::serve);

  @Override
  public long nowNanos() {
    return nowNanos;
  }

  @Override
  public void schedule(long delayNanos, Runnable task) {
    timers.add(new Timer(nowNanos + delayNanos, task));
    timers.sort(Comparator.comparingLong(Timer::atNanos));
  }

  private void advance(long ms) {
    long endNanos = nowNanos + MILLISECONDS.toNanos(ms);
    while (!timers.isEmpty() && timers.getFirst().atNanos() <= endNanos) {
      Timer timer = timers.removeFirst();
      nowNanos = timer.atNanos();
      timer.task().run();
    }
    nowNanos = endNanos;
  }

  /** Fills each fetch with at least one batch, except that the idle partition never responds. */
  private void serve(ReplicaRequest<?> request, Consumer<ReplicaResponse> respond) {
    served.add(request);
    if (!(request instanceof FetchRequest fetch)) {
      respond.accept(request.errorResponse(ErrorCode.NONE, ""));
    } else if (fetch.partition().partition() != IDLE_PARTITION) {
      ByteBuffer records = ByteBuffer.allocate(Math.max(BATCH_BYTES, fetch.maxBytes()));
      respond.accept(FetchResponse.of(1, 0, 1, 1).withRecords(records));
    }
  }

  private static PartitionId partition(int index) {
    return new PartitionId(new UUID(1, 2), index);
  }

  private CompletableFuture<ReplicaResponse> send(ReplicaRequest<?> request, int bytes) {
    var response = new CompletableFuture<ReplicaResponse>();
    throttle.handle(request, bytes, response::complete);
    return response;
  }

  private CompletableFuture<ReplicaResponse> write(int bytes) {
    return send(new ProduceRequest(partition(0), Acks.ALL, ByteBuffer.allocate(bytes)), bytes);
  }

  private CompletableFuture<ReplicaResponse> fetch(int index) {
    return send(FetchRequest.forConsumer(partition(index), 1, 0, 500, 1 << 20), 50);
  }

  private void keepFetching(int index) {
    var _ =
        fetch(index)
            .thenAccept(
                response -> {
                  int bytes = ((FetchResponse) response).sizeInBytes();
                  bytesByPartition.merge(index, bytes, Integer::sum);
                  keepFetching(index);
                });
  }

  @Test
  void fetches_of_many_partitions_take_turns_within_the_read_quota() {
    var idle = fetch(IDLE_PARTITION);
    IntStream.range(0, 20).forEach(this::keepFetching);

    advance(60_000);

    assertThat(bytesByPartition.values().stream().mapToInt(it -> it).sum())
        .isBetween(60_000, 62_000);
    assertThat(bytesByPartition.values()).hasSize(20).allMatch(bytes -> bytes >= 2_500);
    assertThat(idle).isNotDone();
  }

  @Test
  void an_exhausted_read_quota_delays_neither_writes_nor_offset_lookups() {
    var fetches = IntStream.range(0, 5).mapToObj(this::fetch).toList();
    advance(0);

    assertThat(fetches.getLast()).isNotDone();
    assertThat(write(6)).isDone();
    assertThat(
            send(
                new ListOffsetsRequest(partition(0), 1, ListOffsetsRequest.Position.LATEST, -1), 9))
        .isDone();
  }

  @Test
  void an_exhausted_write_quota_delays_writes_in_their_order_but_no_fetch() {
    var writeTimes =
        IntStream.of(3_000, 2_000, 6)
            .mapToObj(it -> write(it).thenApply(_ -> NANOSECONDS.toSeconds(nowNanos - startNanos)))
            .toList();
    var fetch = fetch(0);
    advance(0);
    assertThat(fetch).isDone();

    advance(10_000);

    assertThat(writeTimes).extracting(it -> it.getNow(-1L)).containsExactly(0L, 2L, 4L);
  }

  @Test
  void the_waiting_fetches_of_a_closed_connection_end_without_using_the_quota() {
    var fetches = IntStream.range(0, 50).mapToObj(this::fetch).toList();
    advance(0);

    isConnected = false;
    advance(1_000);

    assertThat(fetches).allMatch(CompletableFuture::isDone);
    assertThat(quota.newReadPacer().delayNanos(nowNanos)).isZero();
  }

  @Test
  void of_the_waiting_writes_of_a_closed_connection_only_those_without_acks_are_written() {
    var _ = write(3_000);
    var acknowledged = write(6);
    var commands = send(commandsWithTimeouts(60), 6);
    var unacknowledged = new ProduceRequest(partition(1), Acks.NONE, ByteBuffer.allocate(6));
    var _ = send(unacknowledged, 6);
    served.clear();

    isConnected = false;
    advance(10_000);

    assertThat(served).containsExactly(unacknowledged);
    assertThat(List.of(acknowledged, commands))
        .allMatch(it -> it.resultNow().error() == ErrorCode.REQUEST_TIMED_OUT);
  }

  @Test
  void the_wait_for_the_write_quota_counts_against_the_timeouts_of_commands() {
    var _ = write(11_000);
    var _ = send(commandsWithTimeouts(5, 60), 6);

    advance(20_000);

    CommandTimeouts timesLeft = ((SessionRequest.RunCommands) served.getLast()).timesLeft();
    assertThat(timesLeft.hasExpired(0, /* elapsedNanos= */ 0)).isTrue();
    assertThat(timesLeft.hasExpired(1, /* elapsedNanos= */ 0)).isFalse();
  }

  private static SessionRequest.RunCommands commandsWithTimeouts(int... seconds) {
    return new SessionRequest.RunCommands(
        partition(0),
        /* session= */ 1,
        /* secret= */ 1,
        /* firstSequence= */ 0,
        /* acknowledgedBelow= */ 0,
        CommandTimeouts.of(seconds.length, i -> SECONDS.toNanos(seconds[i])),
        ByteBuffer.allocate(0));
  }
}
