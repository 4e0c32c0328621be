package io.tidemark.groupkill;

import static io.tidemark.groupkill.MemberEvent.NO_NUMBER;
import static io.tidemark.groupkill.MemberEvent.NO_OFFSET;
import static io.tidemark.groupkill.MemberEvent.NO_PARTITION;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.RunnableGraph;
import akka.stream.javadsl.Sink;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.CommittableOffset;
import io.tidemark.client.CommittableOffsetBatch;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.groupkill.MemberEvent.Kind;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.serialization.Deserializer;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A JVM with one member of a group, beside the cluster. It does what its standard input says,
 * reports what it does on its standard output, and ends with its parent process.
 */
final class MemberMain {
  static final String TOPIC = "orders";
  static final String GROUP = "billing";
  static final int FETCH_BYTES = 256 << 10;
  static final int PREFETCH = 2;

  /** Longer than a coordinator is away, so that what is handed over in order is committed. */
  static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(2);

  /** More than the topic has. */
  private static final int MAX_PARTITIONS = 100;

  private final OutputStream out;
  private final ActorSystem<Void> system;
  private final TidemarkClient client;
  private final boolean partitioned;
  private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
  private DrainingControl<?> control;

  private MemberMain(boolean partitioned, List<String> brokers, OutputStream out) {
    this.partitioned = partitioned;
    this.out = out;
    this.system =
        ActorSystem.create(
            Behaviors.empty(),
            ProcessCluster.SYSTEM_NAME,
            ConfigFactory.parseResources("tidemark-client.conf")
                .withFallback(ConfigFactory.load())
                .resolve());
    this.client = TidemarkClient.connect(system, brokers);
  }

  /**
   * @param args whether each partition has a stream of its own, then the brokers' addresses
   */
  public static void main(String[] args) throws IOException {
    OutputStream out = new FileOutputStream(FileDescriptor.out);
    // Other output must not mix with the events.
    System.setOut(System.err);
    List<String> brokers = List.of(args).subList(1, args.length);
    MemberMain member = new MemberMain(Boolean.parseBoolean(args[0]), brokers, out);
    try (BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        member.executeCommand(line);
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private void executeCommand(String command) {
    switch (command) {
      case "join" -> join();
      case "leave" -> leave();
      case "stop" -> {
        gate = new CompletableFuture<>();
        report(Kind.STOPPED, NO_PARTITION);
      }
      case "resume" -> gate.complete(null);
      case "heap" -> report(Kind.HEAP, NO_PARTITION, heapInUse(), NO_NUMBER);
      default -> throw new IllegalArgumentException(command);
    }
  }

  private static long heapInUse() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private void join() {
    DrainingControl<?> running = stream().run(system);
    control = running;
    running
        .streamCompletion()
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                failed(failure);
              }
            });
  }

  private void leave() {
    control
        .drainAndShutdown()
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                report(Kind.LEFT, NO_PARTITION);
              } else {
                failed(failure);
              }
            });
  }

  private void failed(Throwable failure) {
    failure.printStackTrace();
    report(Kind.FAILED, NO_PARTITION);
  }

  private RunnableGraph<? extends DrainingControl<?>> stream() {
    ConsumerSettings<ByteBuffer, Integer> settings =
        ConsumerSettings.create(
                client, Deserializer.byteBuffer(), (from, data) -> data.getInt(data.position()))
            .withGroupId(GROUP)
            .withHeartbeatInterval(Duration.ofMillis(500))
            .withSessionTimeout(SESSION_TIMEOUT)
            .withDrainTimeout(DRAIN_TIMEOUT)
            .withFetchMaxBytes(FETCH_BYTES)
            .withPrefetch(PREFETCH)
            .withListener(this::onEvent);
    if (!partitioned) {
      return Consumer.committableSource(settings, Subscriptions.topics(TOPIC))
          .via(work())
          .toMat(Sink.ignore(), Consumer::createDrainingControl);
    }
    return Consumer.committablePartitionedSource(settings, Subscriptions.topics(TOPIC))
        .mapAsyncUnordered(
            MAX_PARTITIONS,
            partition -> partition.second().via(work()).runWith(Sink.ignore(), system))
        .toMat(Sink.ignore(), Consumer::createDrainingControl);
  }

  /** Of one stream: each record is reported before it can be committed. */
  private Flow<CommittableMessage<ByteBuffer, Integer>, CommittableOffsetBatch, NotUsed> work() {
    Deque<CommittableOffset> uncommitted = new ArrayDeque<>();
    return Flow.<CommittableMessage<ByteBuffer, Integer>>create()
        .mapAsync(1, message -> gate.thenApply(open -> consumed(message)))
        .map(
            offset -> {
              uncommitted.add(offset);
              return offset;
            })
        .via(
            Committer.batchFlow(
                CommitterSettings.create(client).withMaxInterval(Duration.ofMillis(200))))
        .map(
            batch -> {
              Map<Integer, Long> furthest = new HashMap<>();
              for (int i = 0; i < batch.size(); i++) {
                CommittableOffset offset = uncommitted.remove();
                furthest.put(offset.partition().partition(), offset.offset());
              }
              furthest.forEach(
                  (partition, offset) -> report(Kind.COMMITTED, partition, offset, NO_NUMBER));
              return batch;
            });
  }

  private CommittableOffset consumed(CommittableMessage<ByteBuffer, Integer> message) {
    ConsumerRecord<ByteBuffer, Integer> record = message.record();
    report(Kind.CONSUMED, record.partition(), record.offset(), record.value());
    return message.committableOffset();
  }

  private void onEvent(ConsumerEvent event) {
    int partition = event.partition().partition();
    if (event instanceof ConsumerEvent.Assigned) {
      report(Kind.ASSIGNED, partition);
    } else if (event instanceof ConsumerEvent.Revoked) {
      report(Kind.REVOKED, partition);
    } else if (event instanceof ConsumerEvent.Lost) {
      report(Kind.LOST, partition);
    } else {
      failed(new IllegalStateException("no records were to be gone: " + event));
    }
  }

  /**
   * In the order of their times, and each by one write to a pipe, which is done wholly or not at
   * all when the process is killed.
   */
  private synchronized void report(Kind kind, int partition, long offset, int number) {
    MemberEvent event = new MemberEvent(kind, System.nanoTime(), partition, offset, number);
    try {
      out.write(event.line().getBytes(US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void report(Kind kind, int partition) {
    report(kind, partition, NO_OFFSET, NO_NUMBER);
  }
}
