package io.tidemark.bench.workload;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.Control;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscription;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/**
 * Generates the load for read benchmarks. A background thread consumes a prefilled topic from
 * beginning to end, and starts over with a new consumer until it is stopped.
 */
public final class BacklogReader {

  /**
   * The prefilled topic.
   *
   * @param records in all partitions together
   */
  public record Backlog(String topic, int partitions, long records) {}

  private final TidemarkClient client;
  private final ActorSystem<?> system;
  private final Backlog backlog;
  private final Subscription subscription;
  private final boolean commits;
  private final ConsumerSettings<ByteBuffer, ByteBuffer> settings;
  private final AckRecorder tally;
  private final Thread thread = new Thread(this::run, "bench-reader");

  /**
   * @param commits whether the offsets of all records are committed, too
   * @param tally of the records read
   */
  public BacklogReader(
      TidemarkClient client,
      ActorSystem<?> system,
      Backlog backlog,
      boolean commits,
      AckRecorder tally) {
    this.client = client;
    this.system = system;
    this.backlog = backlog;
    this.commits = commits;
    this.tally = tally;
    this.subscription =
        Subscriptions.assignmentFromEarliest(
            IntStream.range(0, backlog.partitions())
                .mapToObj(partition -> new TopicPartition(backlog.topic(), partition))
                .toArray(TopicPartition[]::new));
    this.settings =
        ConsumerSettings.create(client, Deserializer.byteBuffer(), Deserializer.byteBuffer());
    thread.setDaemon(true);
    thread.start();
  }

  private void run() {
    try {
      for (int pass = 1; ; pass++) {
        readOnce("read-" + pass);
      }
    } catch (InterruptedException e) {
      // The interrupt comes from stop().
      return;
    } catch (ExecutionException e) {
      tally.failed(e.getCause().toString());
    }
  }

  private void readOnce(String group) throws InterruptedException, ExecutionException {
    Pass pass = new Pass();
    DrainingControl<Done> consumer =
        (commits ? committing(group, pass) : plain(pass))
            .toMat(Sink.ignore(), Consumer::createDrainingControl)
            .run(system);
    consumer
        .streamCompletion()
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                pass.end.completeExceptionally(failure);
              }
            });
    try {
      pass.end.get();
    } finally {
      consumer.drainAndShutdown();
    }
  }

  private Source<Done, Control> plain(Pass pass) {
    return Consumer.plainSource(settings, subscription)
        .map(
            record -> {
              pass.count(record);
              return Done.getInstance();
            });
  }

  private Source<Done, Control> committing(String group, Pass pass) {
    return Consumer.committableSource(settings.withGroupId(group), subscription)
        .map(
            message -> {
              pass.count(message.record());
              return message.committableOffset();
            })
        .viaMat(Committer.flow(CommitterSettings.create(client)), Keep.left());
  }

  /** One time from the first record to the last. */
  private final class Pass {
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private long left = backlog.records();

    void count(ConsumerRecord<?, ?> record) {
      tally.read(record.partition());
      if (--left == 0) {
        end.complete(null);
      }
    }
  }

  public void stop() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }
}
