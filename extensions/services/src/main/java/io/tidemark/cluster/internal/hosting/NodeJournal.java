package io.tidemark.cluster.internal.hosting;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.entityjournal.store.CommandDeadlines;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryAdmissionQueue;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Gives a node access to one replicated journal, the topic in which Akka Persistence entities store
 * their events, snapshots and durable state. The persistence plugins go through this class, so that
 * they need not know which nodes hold an entity's partition.
 *
 * <p>It sends writes, such as appends and deletions, to the partition leaders, reads records from a
 * local replica where possible, and limits the memory of concurrent reads. {@link #startHosting}
 * also starts a {@link JournalState}, the in-memory index of the entities' latest records, for each
 * of the node's own replicas. The topic is created on first use.
 */
public final class NodeJournal implements JournalPartitions {

  private static final int MAX_BYTES = 512 << 10;

  /**
   * The memory that is reserved for a read: more than a typical page, but less than the largest.
   */
  private static final int PAGE_RESERVATION_BYTES = 256 << 10;

  /**
   * The default settings of a journal's topic. They give queries a day to read a deleted event, and
   * make erased data due for compaction after a week.
   */
  private static final Map<String, String> TOPIC_DEFAULTS =
      Map.of(
          TopicConfig.MIN_COMPACTION_LAG, "" + Duration.ofDays(1).toMillis(),
          TopicConfig.MAX_COMPACTION_LAG, "" + Duration.ofDays(7).toMillis());

  private final JournalTopic journal;

  /** The senders of commands to the partitions' leaders, indexed by partition. */
  private final List<CommandDeadlines> commandSenders;

  /** The number of pending lookups of an entity's latest record, by partition. */
  private final AtomicIntegerArray pendingRecoveries;

  private final ActorSystem<?> system;
  private final int brokerId;
  private final BrokerApi broker;
  private final StandbyHost standbys;
  private final ActorRef<Object> reader;
  private final int maxBytes;

  private final Runnable ensureHosted;
  private final MemoryAdmissionQueue largeValueQueue;

  /**
   * The reads that wait for memory. Each partition has its own queue, so that an unavailable
   * partition does not delay the others.
   */
  private final List<MemoryAdmissionQueue> pageReadQueues;

  /**
   * Creates the node's access to a journal, and starts the actor that reads its records.
   *
   * @param ensureHosted starts hosting the journal on this node if necessary, and runs before each
   *     command or query
   */
  NodeJournal(
      JournalTopic journal,
      ActorSystem<?> system,
      TidemarkSettings settings,
      BrokerApi broker,
      StandbyHost standbys,
      Runnable ensureHosted) {
    this.ensureHosted = ensureHosted;
    this.journal = journal;
    this.commandSenders =
        IntStream.range(0, journal.partitions())
            .mapToObj(
                it -> new CommandDeadlines(System::nanoTime, command -> sendCommand(it, command)))
            .toList();
    this.pendingRecoveries = new AtomicIntegerArray(journal.partitions());
    this.system = system;
    this.largeValueQueue = newAdmissionQueue(journal.topic());
    this.pageReadQueues =
        IntStream.range(0, journal.partitions())
            .mapToObj(it -> newAdmissionQueue(journal.topic() + "-" + it))
            .toList();
    this.brokerId = settings.brokerId();
    this.maxBytes = Math.min(MAX_BYTES, settings.maxMessageBytes() / 2);
    this.broker = broker;
    this.standbys = standbys;
    this.reader =
        system.systemActorOf(
            ActorFailurePolicy.FAIL_NODE.supervise(
                StreamReadActor.create(journal.topic(), brokerId, broker)),
            "tidemark-journal-reads-" + UUID.randomUUID(),
            Props.empty());
  }

  private MemoryAdmissionQueue newAdmissionQueue(String owner) {
    return new MemoryAdmissionQueue(
        MemoryBudgetExtension.of(system).open(MemoryCategory.READS, owner),
        system.executionContext());
  }

  @Override
  public <T> CompletionStage<T> withReservedMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return largeValueQueue.run(bytes, load);
  }

  @Override
  public JournalTopic journal() {
    return journal;
  }

  /**
   * Starts standbys for this node's replicas of the journal, and creates the journal's topic if it
   * does not exist.
   */
  void startHosting() {
    // A replica must be served even if this node's settings name a wrong number. Only the node's
    // own requests fail then.
    standbys.host(
        new TopicDeclaration(
            journal.topic(),
            new PartitionCount.Default(journal.partitions()),
            TOPIC_DEFAULTS,
            DeclaredRetention.NONE),
        "tidemark.dispatcher",
        host -> new JournalState(host, UUID.randomUUID()));
  }

  /** Returns the journal's partitions, or an empty list while its topic does not exist. */
  public List<PartitionId> partitions() {
    MetadataImage image = broker.image();
    return image.topicsByName().containsKey(journal.topic())
        ? image.partitionsOf(journal.topic())
        : List.of();
  }

  @Override
  public CompletionStage<Result> runCommand(int partition, JournalCommand command) {
    CompletionStage<Result> result =
        commandSenders.get(partition).run(command, StreamReadActor.TIMEOUT_NANOS);
    return command instanceof JournalCommand.Recover ? countAsRecovery(partition, result) : result;
  }

  /**
   * Counts the request as a pending entity recovery until it completes, for {@link
   * #stalledRecoveries}.
   */
  private <T> CompletionStage<T> countAsRecovery(int partition, CompletionStage<T> request) {
    pendingRecoveries.incrementAndGet(partition);
    return request.whenComplete((result, failure) -> pendingRecoveries.decrementAndGet(partition));
  }

  /**
   * Returns how many entity recoveries are waiting for unavailable partitions, or 0 if all
   * partitions are unavailable.
   */
  public int stalledRecoveries() {
    int stalled = 0;
    boolean isAnyPartitionAvailable = false;
    for (PartitionId id : partitions()) {
      PartitionState state = broker.image().partition(id);
      if (state != null
          && state.leader() >= 0
          && state.isr().size() >= Math.min(2, state.replicationFactor())) {
        isAnyPartitionAvailable = true;
      } else if (id.partition() < pendingRecoveries.length()) {
        stalled += pendingRecoveries.get(id.partition());
      }
    }
    return isAnyPartitionAvailable ? stalled : 0;
  }

  private CompletionStage<Result> sendCommand(int partition, JournalCommand command) {
    return sendRequest(OperationKind.COMMAND, partition, command.encode())
        .thenApply(Result::decode);
  }

  @Override
  public CompletionStage<Optional<EntityHeads>> readEntityHeads(
      int partition, String persistenceId) {
    ByteBuffer query = EntityHeads.encodeQuery(persistenceId);
    return countAsRecovery(
        partition,
        commandSenders
            .get(partition)
            .readHeads(
                () ->
                    sendRequest(OperationKind.READ_LEADER, partition, query)
                        .thenApply(EntityHeads::decode)));
  }

  @Override
  public CompletionStage<StreamHead> readHead(int partition, String key) {
    return countAsRecovery(
            partition,
            sendRequest(OperationKind.READ, partition, ByteBuffer.wrap(key.getBytes(UTF_8))))
        .thenApplyAsync(reply -> Result.decode(reply).head(), system.executionContext());
  }

  @Override
  public CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest scan) {
    long position = kind == OperationKind.WATCH ? scan.from().offset() : 0;
    return sendRequest(kind, partition, scan.encode(), position)
        .thenApplyAsync(ScanPage::decode, system.executionContext());
  }

  private CompletionStage<ByteBuffer> sendRequest(
      OperationKind kind, int partition, ByteBuffer body) {
    return sendRequest(kind, partition, body, 0);
  }

  /**
   * Sends an encoded command or query to a partition, and returns the encoded reply. The stage
   * fails with a {@link JournalException} if the request is rejected or times out.
   */
  private CompletionStage<ByteBuffer> sendRequest(
      OperationKind kind, int partition, ByteBuffer body, long position) {
    return sendRequest(
        kind, partition, count -> count == journal.partitions() ? partition : -1, body, position);
  }

  /**
   * Sends a request to the partition that {@code route} chooses from the stored number of
   * partitions.
   *
   * @param partition the partition that an error names
   */
  private CompletionStage<ByteBuffer> sendRequest(
      OperationKind kind, int partition, IntUnaryOperator route, ByteBuffer body, long position) {
    CompletableFuture<ByteBuffer> result = new CompletableFuture<>();
    SessionOperation.Callback callback =
        new SessionOperation.Callback() {
          @Override
          public void onReply(ByteBuffer reply, long position) {
            result.complete(reply);
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            String text =
                "%s-%s has not answered: %s. %s. Check the cluster with bin/tidemark status"
                    .formatted(
                        journal.topic(),
                        partition,
                        reason,
                        outcomeUnknown ? "The write may be stored" : "Nothing was written");
            result.completeExceptionally(
                new JournalException(
                    error,
                    error == ErrorCode.INVALID_PARTITIONS
                        ? describePartitionCountMismatch()
                        : text));
          }
        };
    ensureHosted.run();
    standbys
        .client(journal.topic())
        .submit(
            new SessionOperation(
                kind, route, body, position, StreamReadActor.TIMEOUT_NANOS, callback));
    return result;
  }

  /**
   * Reads from the first partition, which a journal has whatever its size, and returns the stored
   * number of partitions.
   */
  CompletionStage<Integer> readPartitionCount() {
    AtomicInteger storedCount = new AtomicInteger();
    IntUnaryOperator route =
        count -> {
          storedCount.set(count);
          return 0;
        };
    ByteBuffer unusedKey = ByteBuffer.wrap("unused".getBytes(UTF_8));
    return sendRequest(OperationKind.READ, 0, route, unusedKey, 0)
        .thenApply(_ -> storedCount.get());
  }

  private String describePartitionCountMismatch() {
    return "the journal's settings have partitions = %s, but its topic %s has %s. That number is final once the topic exists, so correct or remove the setting"
        .formatted(journal.partitions(), journal.topic(), partitions().size());
  }

  @Override
  public CompletionStage<ReadStreamResponse> readStream(int partition, StreamWalk walk) {
    long requestedAtNanos = System.nanoTime();
    return pageReadQueues
        .get(partition)
        .run(PAGE_RESERVATION_BYTES, () -> read(partition, walk, requestedAtNanos));
  }

  private CompletionStage<ReadStreamResponse> read(
      int partition, StreamWalk walk, long requestedAtNanos) {
    CompletableFuture<ReadStreamResponse> page = new CompletableFuture<>();
    reader.tell(new StreamReadActor.Read(partition, walk, requestedAtNanos, page::complete));
    // Switch threads, so that the caller's deserialization does not block the reader actor.
    return page.thenApplyAsync(it -> it, system.executionContext());
  }

  @Override
  public int maxBytes() {
    return maxBytes;
  }

  @Override
  public int brokerId() {
    return brokerId;
  }
}
