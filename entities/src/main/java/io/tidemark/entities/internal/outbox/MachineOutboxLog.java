package io.tidemark.entities.internal.outbox;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.FailureCauses;
import io.tidemark.client.internal.core.consumer.TableEffect.Read;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.handler.FailingEventReporter;
import io.tidemark.entities.internal.handler.ReaderRestarter;
import io.tidemark.entities.internal.handler.SerialHandlerInvoker;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.stream.StreamLinkHeader;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.machine.internal.OutboxClient;
import io.tidemark.machine.internal.StartedMachineType;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * The events of a type of machine, for an outbox (E14). A failing event holds up only its
 * partition, until it succeeds or an operator skips it.
 */
public final class MachineOutboxLog implements OutboxLog {
  /** The name becomes a part of transactional IDs, which have at most 249 characters. */
  private static final int MAX_TOPIC_CHARS = 110;

  private final StartedMachineType type;
  private final OutboxClient outbox;
  private final SerialHandlerInvoker calls;
  private final Map<Integer, Long> lastEntries = new ConcurrentHashMap<>();

  public MachineOutboxLog(StartedMachineType type, String name) {
    if (type.declared() == null) {
      throw new IllegalArgumentException(
          "outbox '%s' must run on the nodes; use Machines.get, not Machines.connect"
              .formatted(name));
    }
    this.type = type;
    this.outbox = new OutboxClient(type.calls(), ReaderRestarter.checkedName(name));
    this.calls =
        new SerialHandlerInvoker(
            ApplicationDispatcher.pool(type.system()), EventHandlerRunner.MAX_CALL);
  }

  @Override
  public ActorSystem<?> system() {
    return type.system();
  }

  @Override
  public String name() {
    byte[] topic = topic().getBytes(StandardCharsets.UTF_8);
    return outbox.name()
        + "@"
        + (topic.length > MAX_TOPIC_CHARS ? UUID.nameUUIDFromBytes(topic) : topic());
  }

  @Override
  public String topic() {
    return type.declared().topic();
  }

  @Override
  public int partitions() {
    return type.declared().partitions();
  }

  @Override
  public CompletionStage<TidemarkClient> client() {
    return CompletableFuture.completedFuture(Node.of(system()).client());
  }

  @Override
  public CompletionStage<Long> hold(int partition, long offset) {
    return outbox.hold(partition, offset);
  }

  @Override
  public CompletionStage<Long> lastEntry(int partition) {
    return CompletableFuture.completedFuture(lastEntries.getOrDefault(partition, 0L));
  }

  public CompletionStage<Done> skip(String id, long number) {
    return outbox.skip(id, number);
  }

  /** Never ends by itself. Run it only once. */
  public Source<Read, NotUsed> read(
      OwnedPartition owned,
      BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> messages) {
    int partition = owned.partition().partition();
    // The former owner may have ended between its commit and its hold.
    lastEntries.put(partition, owned.startOffset());
    Run run = new Run("outbox/%s in %s-%s".formatted(outbox.name(), topic(), partition), messages);
    CompletionStage<PartitionReader> reader = Node.of(system()).client().reader(topic(), partition);
    return Source.completionStage(
            reader.thenCombine(
                outbox.resume(partition, owned.startOffset(), owned.startEpoch()),
                PartitionReader::source))
        .flatMapConcat(records -> records)
        .mapAsync(1, run::handle)
        .watchTermination(
            (started, ended) -> {
              ended.whenComplete(
                  (done, failure) -> {
                    run.status.stop();
                    reader.thenAccept(PartitionReader::close);
                  });
              return started;
            });
  }

  /** The work on one partition. */
  private final class Run {
    private final FailingEventReporter status;
    private final BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> messages;

    Run(
        String work,
        BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> messages) {
      this.status = new FailingEventReporter(work, BackgroundFailures.get(system()));
      this.messages = messages;
    }

    CompletionStage<Read> handle(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
      if (MachineRecords.isOfMachine(record.key())) {
        lastEntries.put(record.partition(), record.offset());
      }
      Payload event = MachineRecords.eventOf(record.value(), record.headers());
      CompletionStage<List<ProducerRecord<ByteBuffer, ByteBuffer>>> result =
          event == null
              ? CompletableFuture.completedFuture(List.of())
              : new Event(this, record, event).attempt();
      return result.thenApply(it -> new Read(record.offset() + 1, record.leaderEpoch(), it));
    }
  }

  /** The work on one event. Each step starts the next one. */
  private final class Event {
    private final Run run;
    private final String id;
    private final long number;
    private final long offset;
    private final Payload payload;
    private final CompletableFuture<List<ProducerRecord<ByteBuffer, ByteBuffer>>> done =
        new CompletableFuture<>();
    private long pauseMs;

    /** The attempt that is overdue; otherwise null. */
    private SerialHandlerInvoker.Call<List<ProducerRecord<ByteBuffer, ByteBuffer>>> overdue;

    Event(Run run, ConsumerRecord<ByteBuffer, ByteBuffer> record, Payload payload) {
      this.run = run;
      this.id = StandardCharsets.UTF_8.decode(record.key().duplicate()).toString();
      this.number = StreamLinkHeader.in(record.headers()).number();
      this.offset = record.offset();
      this.payload = payload;
    }

    CompletionStage<List<ProducerRecord<ByteBuffer, ByteBuffer>>> attempt() {
      var call = overdue == null ? calls.run(this::convert) : overdue;
      (call.result().isDone() ? call.result() : call.inTime())
          .whenComplete(
              (result, failure) -> {
                if (failure == null) {
                  end(result);
                } else if (!run.status.isStopped()) {
                  overdue =
                      FailureCauses.cause(failure) instanceof SerialHandlerInvoker.Overdue
                          ? call
                          : null;
                  failed(FailureCauses.cause(failure));
                }
              });
      return done;
    }

    private CompletionStage<List<ProducerRecord<ByteBuffer, ByteBuffer>>> convert() {
      return run.status.isStopped()
          ? CompletableFuture.failedFuture(new CancellationException())
          : CompletableFuture.completedFuture(
              run.messages.apply(id, type.logic().decodeEvent(payload)));
    }

    private void end(List<ProducerRecord<ByteBuffer, ByteBuffer>> messages) {
      run.status.clear();
      done.complete(messages);
    }

    /** The note comes first, so that the advice works as soon as it is shown. */
    private void failed(Throwable cause) {
      String advice = FailingEventReporter.advice(topic(), "outbox/" + outbox.name(), id, number);
      pauseMs = run.status.failed(pauseMs, advice, cause);
      outbox
          .noteFailure(id, number, offset)
          .whenComplete(
              (isSkipped, unanswered) -> {
                if (unanswered == null && isSkipped) {
                  run.status.skipped(id, number);
                  end(List.of());
                } else {
                  run.status.report(advice, cause);
                  system()
                      .scheduler()
                      .scheduleOnce(
                          Duration.ofMillis(pauseMs), this::attempt, system().executionContext());
                }
              });
    }
  }
}
