package io.tidemark.cluster.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import io.tidemark.broker.BrokerApi;
import io.tidemark.client.core.SessionCall;
import io.tidemark.cluster.journal.Deadlines;
import io.tidemark.cluster.journal.Journal;
import io.tidemark.cluster.journal.JournalCommand;
import io.tidemark.cluster.journal.JournalCommand.Result;
import io.tidemark.cluster.journal.JournalState;
import io.tidemark.cluster.journal.Scan;
import io.tidemark.cluster.journal.ScanPage;
import io.tidemark.cluster.journal.Streams;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.common.PartitionState;
import io.tidemark.journal.CheckpointFile;
import io.tidemark.journal.Storage;
import io.tidemark.memory.MemoryQueue;
import io.tidemark.memory.MemoryUse;
import io.tidemark.memory.NodeMemory;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.TopicConfig;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.protocol.Retention;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.replica.actor.PartitionReplica;
import io.tidemark.stream.Head;
import io.tidemark.stream.IndexCheckpoint;
import io.tidemark.stream.StreamWalk;
import io.tidemark.supervision.BackgroundFailures;
import io.tidemark.supervision.OnFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** One replicated journal on a node. The first call creates its topic. */
public final class NodeJournal implements Streams {

  private static final int MAX_BYTES = 512 << 10;
  private static final long CHECKPOINT_BYTES = 16 << 20;

  /** Between a usual page, and one with the largest record. */
  private static final int PAGE_BYTES = 256 << 10;

  /** Projections have a day to read a deleted event, and a purge takes a week at most. */
  private static final Map<String, String> CONFIGS =
      Map.of(
          TopicConfig.MIN_COMPACTION_LAG, "" + Duration.ofDays(1).toMillis(),
          TopicConfig.MAX_COMPACTION_LAG, "" + Duration.ofDays(7).toMillis());

  private final Journal journal;
  private final List<Deadlines> leaders;

  /** The open requests for heads, by partition. */
  private final AtomicIntegerArray recoveries;

  private final ActorSystem<?> system;
  private final int self;
  private final Storage storage;
  private final BackgroundFailures failures;
  private final BrokerApi broker;
  private final Standbys standbys;
  private final ActorRef<Object> reader;
  private final int ownMaxBytes;

  private final Runnable needed;
  private final MemoryQueue largeValues;

  /** By partition, so that an unavailable one holds up no other. */
  private final List<MemoryQueue> pages;

  /**
   * @param needed runs before each call
   */
  NodeJournal(
      Journal journal,
      ActorSystem<?> system,
      TidemarkSettings settings,
      BrokerApi broker,
      Standbys standbys,
      Runnable needed) {
    this.needed = needed;
    this.journal = journal;
    this.leaders =
        IntStream.range(0, journal.partitions())
            .mapToObj(it -> new Deadlines(System::nanoTime, command -> send(it, command)))
            .toList();
    this.recoveries = new AtomicIntegerArray(journal.partitions());
    this.system = system;
    this.largeValues = newQueue(journal.topic());
    this.pages =
        IntStream.range(0, journal.partitions())
            .mapToObj(it -> newQueue(journal.topic() + "-" + it))
            .toList();
    this.self = settings.brokerId();
    this.ownMaxBytes = Math.min(MAX_BYTES, settings.maxMessageBytes() / 2);
    this.failures = BackgroundFailures.get(system);
    this.storage = Storage.get(system);
    this.broker = broker;
    this.standbys = standbys;
    this.reader =
        system.systemActorOf(
            OnFailure.FAIL_NODE.supervise(JournalReader.create(journal.topic(), self, broker)),
            "tidemark-journal-reads-" + UUID.randomUUID(),
            Props.empty());
  }

  private MemoryQueue newQueue(String owner) {
    return new MemoryQueue(
        NodeMemory.of(system).open(MemoryUse.READS, owner), system.executionContext());
  }

  @Override
  public <T> CompletionStage<T> withMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return largeValues.run(bytes, load);
  }

  @Override
  public Journal journal() {
    return journal;
  }

  /** Reads the checkpoints first, so that no replica waits for the disk. */
  void host() {
    Map<PartitionId, IndexCheckpoint> checkpoints = new ConcurrentHashMap<>();
    for (PartitionId id : partitions()) {
      fileOf(id).read().ifPresent(it -> checkpoints.put(id, it));
    }
    standbys.host(
        new Declaration(
            journal.topic(),
            partitions().isEmpty() ? journal.partitions() : partitions().size(),
            CONFIGS,
            Retention.NONE),
        "tidemark.dispatcher",
        host ->
            new JournalState(
                host,
                new JournalState.Setup(
                    UUID.randomUUID(),
                    checkpoints.remove(host.partition()),
                    it -> fileOf(host.partition()).write(it, failures),
                    CHECKPOINT_BYTES)));
  }

  /** Empty while the topic does not exist. */
  public List<PartitionId> partitions() {
    MetadataImage image = broker.image();
    return image.topicsByName().containsKey(journal.topic())
        ? image.partitionsOf(journal.topic())
        : List.of();
  }

  private CheckpointFile fileOf(PartitionId partition) {
    return CheckpointFile.of(storage, PartitionReplica.persistenceId(partition, self));
  }

  @Override
  public CompletionStage<Result> run(int partition, JournalCommand command) {
    CompletionStage<Result> result =
        leaders.get(partition).run(command, JournalReader.TIMEOUT_NANOS);
    return command instanceof JournalCommand.Recover ? counted(partition, result) : result;
  }

  private <T> CompletionStage<T> counted(int partition, CompletionStage<T> call) {
    recoveries.incrementAndGet(partition);
    return call.whenComplete((result, failure) -> recoveries.decrementAndGet(partition));
  }

  /** How many recoveries wait for unavailable partitions; 0 if no other partition works either. */
  public int stalledRecoveries() {
    int stalled = 0;
    boolean anyWorks = false;
    for (PartitionId id : partitions()) {
      PartitionState state = broker.image().partition(id);
      if (state != null
          && state.leader() >= 0
          && state.isr().size() >= Math.min(2, state.replicationFactor())) {
        anyWorks = true;
      } else if (id.partition() < recoveries.length()) {
        stalled += recoveries.get(id.partition());
      }
    }
    return anyWorks ? stalled : 0;
  }

  private CompletionStage<Result> send(int partition, JournalCommand command) {
    return call(SessionRequest.Kind.COMMANDS, partition, command.encode())
        .thenApply(Result::decode);
  }

  @Override
  public CompletionStage<Head> head(int partition, String key) {
    return counted(
            partition,
            call(SessionRequest.Kind.READ, partition, ByteBuffer.wrap(key.getBytes(UTF_8))))
        .thenApplyAsync(reply -> Result.decode(reply).head(), system.executionContext());
  }

  @Override
  public CompletionStage<ScanPage> scan(SessionRequest.Kind kind, int partition, Scan scan) {
    long position = kind == SessionRequest.Kind.WATCH ? scan.from().offset() : 0;
    return call(kind, partition, scan.encode(), position)
        .thenApplyAsync(ScanPage::decode, system.executionContext());
  }

  private CompletionStage<ByteBuffer> call(
      SessionRequest.Kind kind, int partition, ByteBuffer body) {
    return call(kind, partition, body, 0);
  }

  private CompletionStage<ByteBuffer> call(
      SessionRequest.Kind kind, int partition, ByteBuffer body, long position) {

    CompletableFuture<ByteBuffer> result = new CompletableFuture<>();
    SessionCall.Callback callback =
        new SessionCall.Callback() {
          @Override
          public void replied(ByteBuffer reply, long position) {
            result.complete(reply);
          }

          @Override
          public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
            String text =
                "%s-%s has not answered: %s. %s. Check the cluster with bin/tidemark status"
                    .formatted(
                        journal.topic(),
                        partition,
                        reason,
                        outcomeUnknown ? "The write may be stored" : "Nothing was written");
            result.completeExceptionally(
                new JournalException(
                    error, error == ErrorCode.INVALID_PARTITIONS ? conflict() : text));
          }
        };
    needed.run();
    standbys
        .client(journal.topic())
        .call(
            new SessionCall(
                kind,
                count -> count == journal.partitions() ? partition : -1,
                body,
                position,
                JournalReader.TIMEOUT_NANOS,
                callback));
    return result;
  }

  private String conflict() {
    return "the journal's settings have partitions = %s, but its topic %s has %s. That number cannot change: correct the setting, or migrate to a second journal"
        .formatted(journal.partitions(), journal.topic(), partitions().size());
  }

  @Override
  public CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk) {
    long askedAt = System.nanoTime();
    return pages.get(partition).run(PAGE_BYTES, () -> read(partition, walk, askedAt));
  }

  private CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk, long askedAt) {
    CompletableFuture<ReadStreamResponse> page = new CompletableFuture<>();
    reader.tell(new JournalReader.Read(partition, walk, askedAt, page::complete));
    // Not in the reader's actor, because the caller deserializes the records.
    return page.thenApplyAsync(it -> it, system.executionContext());
  }

  @Override
  public int maxBytes() {
    return ownMaxBytes;
  }

  @Override
  public int node() {
    return self;
  }
}
