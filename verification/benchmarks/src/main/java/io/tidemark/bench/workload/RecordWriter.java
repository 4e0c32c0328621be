package io.tidemark.bench.workload;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.SendCallback;
import io.tidemark.client.Transaction;
import io.tidemark.internal.cli.local.BlockingRequests;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Generates the write load of topic benchmarks. A background thread sends records with random
 * values to the partitions round-robin until it is stopped. A {@link SendSchedule} sets the pace,
 * and an {@link AckRecorder} receives the results.
 */
public final class RecordWriter {
  private static final int RANDOM_BYTES = 1 << 20;
  private static final long SEED = 20_231_103;

  /** What the key of each record is. */
  public interface Key {
    Key NONE = number -> null;
    Key NUMBER = number -> bytesOf(number);

    ByteBuffer of(long number);

    /** Goes through this many keys again and again. */
    static Key among(int keys) {
      return number -> bytesOf(number % keys);
    }

    private static ByteBuffer bytesOf(long value) {
      return ByteBuffer.allocate(Long.BYTES).putLong(0, value);
    }
  }

  /**
   * Describes where and how the records are written.
   *
   * @param producer is closed when the writer stops
   * @param size the size of each value, in bytes
   * @param commitNanos the interval between transaction commits, or 0 to use no transactions
   */
  public record Target(
      Producer<ByteBuffer, ByteBuffer> producer, String topic, int size, long commitNanos) {}

  private final Target target;
  private final AckRecorder tally;
  private final InFlightLimit inFlight;
  private final SendSchedule pace;
  private final Key key;
  private final byte[] random;
  private final Thread thread;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean stopped;
  private Transaction<ByteBuffer, ByteBuffer> transaction;
  private CompletableFuture<Void> body = new CompletableFuture<>();
  private long commitAt = System.nanoTime();

  public RecordWriter(
      Target target, AckRecorder tally, InFlightLimit inFlight, SendSchedule pace, Key key) {
    this.target = target;
    this.tally = tally;
    this.inFlight = inFlight;
    this.pace = pace;
    this.key = key;
    this.random = new byte[RANDOM_BYTES + target.size()];
    new Random(SEED).nextBytes(random);
    this.thread = new Thread(this::run, "bench-writer");
    thread.setDaemon(true);
    thread.start();
  }

  /** Starts a writer that sends records at a fixed rate, through a new producer. */
  public static RecordWriter atRate(
      BenchCluster bench,
      LoadOptions load,
      String topic,
      AckRecorder tally,
      double perSecond,
      Key key) {
    Target target = load.target(bench.client(), topic);
    InFlightLimit inFlight = load.inFlightLimit(1);
    SendSchedule pace = SendSchedule.atRate(inFlight, perSecond, System.nanoTime());
    return new RecordWriter(target, tally, inFlight, pace, key);
  }

  /** Writes at least so many MiB of values, as fast as the cluster takes them. */
  public static AckRecorder backlog(BenchCluster bench, LoadOptions load, String topic, int mib)
      throws Exception {
    long records = Math.max(1, ((long) mib << 20) / load.size());
    AckRecorder written = new AckRecorder(load.partitions());
    InFlightLimit inFlight = load.inFlightLimit(1);
    RecordWriter writer =
        new RecordWriter(
            load.target(bench.client(), topic),
            written,
            inFlight,
            SendSchedule.closedLoop(inFlight),
            Key.NONE);
    while (written.acknowledged() < records && written.failed() == 0) {
      bench.progress().show("backlog", 100 * written.acknowledged() / records, 100);
      bench.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(10));
    }
    BlockingRequests.await(writer.stop());
    return written;
  }

  private void run() {
    try {
      for (long number = 0; !stopped; number++) {
        long since = pace.await(number);
        if (since == SendSchedule.SKIPPED) {
          tally.failed("the records in flight exceeded the producer's buffer memory");
        } else {
          send(number, since);
        }
      }
      ended.complete(null);
    } catch (InterruptedException e) {
      ended.complete(null);
    } catch (RuntimeException e) {
      ended.completeExceptionally(e);
    } finally {
      body.complete(null);
    }
  }

  private void send(long number, long since) {
    // Use a different slice of one random array each time, to avoid generating data per record.
    int at = (int) (number * 61 % RANDOM_BYTES);
    ProducerRecord<ByteBuffer, ByteBuffer> record =
        new ProducerRecord<>(
            target.topic(),
            (int) (number % tally.partitions()),
            key.of(number),
            ByteBuffer.wrap(random, at, target.size()));
    if (target.commitNanos() == 0) {
      target.producer().send(record, new AckCallback(number, since));
    } else {
      transactionAt(since).send(record, new AckCallback(number, since));
    }
  }

  private Transaction<ByteBuffer, ByteBuffer> transactionAt(long now) {
    if (now - commitAt >= 0) {
      commitAt = now + target.commitNanos();
      body.complete(null);
      body = new CompletableFuture<>();
      target
          .producer()
          .transactAsync(
              begun -> {
                transaction = begun;
                return body;
              })
          .thenAccept(tally::ended);
    }
    return transaction;
  }

  /** Is kept small, because an instance exists for every record in flight. */
  private final class AckCallback implements SendCallback {
    private final long number;
    private final long since;

    AckCallback(long number, long since) {
      this.number = number;
      this.since = since;
    }

    @Override
    public void onCompletion(RecordMetadata written, Throwable failure) {
      inFlight.give();
      if (failure == null) {
        tally.acknowledged(number, since, System.nanoTime());
      } else {
        tally.failed(failure.getMessage());
      }
    }
  }

  /** Sends no more; completes when all that was sent is acknowledged or has failed. */
  public CompletableFuture<Void> stop() {
    stopped = true;
    thread.interrupt();
    return ended.thenCompose(nothing -> target.producer().close()).thenAccept(closed -> {});
  }
}
