package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.TRANSACTIONS_END;

import io.tidemark.client.internal.core.consumer.GroupMemberCore;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect;
import io.tidemark.client.internal.core.consumer.GroupMemberSettings;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.client.internal.core.producer.SimProducer;
import io.tidemark.client.internal.core.producer.TransactionCore;
import io.tidemark.client.internal.core.producer.TransactionEffect;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A simulated application process that uses transactions to copy records exactly once, as a member
 * of a consumer group. Its input is imaginary and endless. Each copied record names its input
 * partition and offset, so that {@link TransactionChecker} can find gaps and duplicates. The
 * process randomly crashes, stalls, or is replaced while it still runs.
 *
 * <p>Some instances behave like Kafka's clients before 4.0, which add partitions to a transaction
 * themselves and keep their producer epoch. They abandon a connection whose request has timed out,
 * and that request may arrive during a later transaction. After a failed write they restart,
 * because a real client would get a new epoch.
 */
public final class ConsumeTransformProduceClient implements SimProducer.Shell {
  static final String GROUP = "copiers";
  public static final int TIMEOUT_MS = 700;
  private static final int PROBE_TIMEOUT_MS = 60_000;
  private static final int REQUEST_TIMEOUT_MS = 200;
  private static final double LOSS_RATE = 0.03;

  /** Higher, because a run has few transactions, and a late commit or abort does the most harm. */
  private static final double END_LOSS_RATE = 0.35;

  /** A Kafka client has at most one request to its coordinators in flight. */
  private static final Object COORDINATOR_REQUEST = "coordinator";

  private final SimulatedClients clients;
  private final Simulation sim;
  private final SimulatedClusterNodes nodes;
  private final SeededRandom random;
  private final String id;
  private final boolean legacy;
  private final Duration timeout;
  private final GroupMemberCore member;
  private final TransactionCore core;
  private final SimProducer records;
  private final KafkaClientConnections connections = new KafkaClientConnections();

  /** The next offset of each partition that it reads. */
  private final Map<PartitionId, Long> nextInputOffsets = new LinkedHashMap<>();

  private final Map<PartitionId, CommittedOffset> emitted = new LinkedHashMap<>();

  /** Requests whose packets were lost. TCP retransmits them at the worst moment. */
  private final List<Runnable> lostRequests = new ArrayList<>();

  private CommitOffsets membership;
  private TransactionChecker.Attempt attempt;
  private boolean hasWritten;
  private boolean busy;
  private int unacknowledged;
  private boolean failed;
  private boolean dead;
  private boolean replaced;
  private long stalledUntil;

  ConsumeTransformProduceClient(SimulatedClients clients, String id) {
    this.clients = clients;
    this.sim = clients.sim();
    this.nodes = new SimulatedClusterNodes(sim);
    this.random = clients.random();
    this.id = id;
    this.legacy = !sim.faults.isHealed() && random.happens(0.4);
    // After the faults it is as patient as a real client, because it must succeed.
    boolean isProbe = sim.faults.isHealed();
    this.timeout = Duration.ofMillis(isProbe ? PROBE_TIMEOUT_MS : 1_500);
    UUID instance = random.uuid();
    this.member =
        GroupMemberCore.transactional(
            new GroupMemberSettings(
                GROUP,
                instance.toString(),
                List.of(TransactionChecker.TOPIC),
                /* heartbeatIntervalMs= */ 250,
                /* sessionTimeoutMs= */ 1_000,
                /* drainTimeoutMs= */ 300,
                /* commitTimeoutMs= */ 1_000));
    this.core =
        new TransactionCore(
            new TransactionRequest.InitProducer(
                new TransactionalProducer(
                    id, /* producerId= */ -1, /* epoch= */ (short) -1, legacy),
                isProbe ? PROBE_TIMEOUT_MS : TIMEOUT_MS,
                instance,
                "a copier"),
            new ProducerCoreSettings(
                Acks.ALL,
                1,
                Duration.ZERO,
                Compression.NONE,
                timeout,
                Duration.ofMillis(isProbe ? 3_000 : REQUEST_TIMEOUT_MS),
                Duration.ofMillis(20)));
    this.records =
        new SimProducer(
            TransactionChecker.TOPIC, Acks.ALL, random.happens(0.5) ? 1 : 1_024, timeout, this);
    sim.compaction.assignKeys(records);
  }

  void start() {
    sim.transactions.running.add(this);
    tick();
  }

  private void tick() {
    if (!sim.transactions.needsMoreTransactions() && !busy) {
      die();
      return;
    }
    executeGroupEffects(member.handleTimePassed(sim.now));
    records.timePassed(sim.now);
    execute(core.handleTimePassed(sim.now));
    begin();
    clients.after(50 * MS, "copier ticks", () -> run(this::tick));
  }

  /** Runs one action of this process, after which it may crash, stall or be replaced. */
  private void run(Runnable step) {
    if (dead) {
      return;
    }
    if (sim.now < stalledUntil) {
      clients.after(stalledUntil - sim.now, "copier wakes up", () -> run(step));
      return;
    }
    step.run();
    if (!sim.faults.isHealed() && random.happens(busy ? 0.008 : 0.001)) {
      switch (random.below(3)) {
        case 0 -> die();
        case 1 -> replace();
        default -> stalledUntil = sim.now + random.below(1_500 * MS);
      }
    }
  }

  private void die() {
    dead = true;
    sim.transactions.running.remove(this);
    replace();
  }

  private void replace() {
    if (!replaced && sim.transactions.needsMoreTransactions()) {
      replaced = true;
      new ConsumeTransformProduceClient(clients, random.happens(0.8) ? id : id + "'").start();
    }
  }

  private void begin() {
    if (!busy && sim.transactions.needsMoreTransactions()) {
      busy = true;
      execute(core.begin(sim.now));
    }
  }

  private void addPartitions(TransactionalProducer producer, long deadline) {
    UUID topic = clients.topicId(TransactionChecker.TOPIC);
    var all =
        List.of(
            new PartitionId(topic, 0),
            new PartitionId(topic, 1),
            sim.transactions.firstPartitionOf(TopicName.GROUPS));
    int coordinator = Math.max(1, sim.transactions.leaderOf(TopicName.TRANSACTIONS));
    CompletableFuture<ErrorCode> result = new CompletableFuture<>();
    clients.after(
        REQUEST_TIMEOUT_MS * MS,
        "copier times out",
        () -> result.complete(ErrorCode.REQUEST_TIMED_OUT));
    sendToCoordinator(
        coordinator,
        sim.transactions.firstPartitionOf(TopicName.TRANSACTIONS),
        new TransactionRequest.AddPartitions(producer, all, /* verifyOnly= */ false),
        it -> result.complete(it.error()));
    result.thenAccept(
        error ->
            clients.after(
                MS,
                "partitions added",
                () -> run(() -> handlePartitionsAdded(producer, error, deadline))));
  }

  /**
   * Handles the result of adding partitions to the transaction: writes the records, retries, or
   * gives up.
   */
  private void handlePartitionsAdded(
      TransactionalProducer producer, ErrorCode error, long deadline) {
    if (error == ErrorCode.NONE) {
      write(producer);
    } else if (error.isRetriable() && sim.now < deadline) {
      clients.after(20 * MS, "copier retries", () -> run(() -> addPartitions(producer, deadline)));
    } else {
      die();
    }
  }

  private void sendToCoordinator(
      int broker, PartitionId partition, TransactionRequest request, Consumer<Response> onResult) {
    sendRequest(
        broker,
        COORDINATOR_REQUEST,
        request instanceof TransactionRequest.EndTransaction ? END_LOSS_RATE : LOSS_RATE,
        (connection, onResponse) ->
            sim.sendToReplica(
                CLIENT_ENDPOINT,
                broker,
                new CoordinatorRequest(partition, onConnection(request, connection)),
                onResponse::accept),
        onResult);
  }

  /** Adds the connection's number to a request, as the Kafka port does. */
  private static TransactionRequest onConnection(TransactionRequest request, long connection) {
    if (request instanceof TransactionRequest.AddPartitions add) {
      return new TransactionRequest.AddPartitions(
          add.producer().onConnection(connection), add.partitions(), add.verifyOnly());
    }
    if (request instanceof TransactionRequest.EndTransaction end) {
      return new TransactionRequest.EndTransaction(
          end.producer().onConnection(connection), end.commit());
    }
    return request;
  }

  private void sendOffsets(
      int broker, GroupRequest.CommitInTransaction request, Consumer<Response> onResult) {
    sendRequest(
        broker,
        COORDINATOR_REQUEST,
        LOSS_RATE,
        (connection, onResponse) ->
            sim.sendToGroupCoordinator(
                broker,
                new GroupRequest.CommitInTransaction(
                    request.commit(), request.producer().onConnection(connection)),
                onResponse::accept),
        onResult);
  }

  /**
   * Sends a request, and for a legacy client chooses its connection.
   *
   * @param requestKey see {@link KafkaClientConnections#beginRequest}
   * @param lossRate how likely it is that a legacy client's request waits for a retransmission
   * @param sending gets the connection's number and the callback for the response
   */
  private void sendRequest(
      int broker,
      Object requestKey,
      double lossRate,
      BiConsumer<Long, Consumer<Response>> sending,
      Consumer<Response> onResult) {
    if (!legacy) {
      sending.accept(0L, onResult);
      return;
    }
    KafkaClientConnections.Connection connection = connections.beginRequest(broker, requestKey);
    AtomicBoolean isFirstCopy = new AtomicBoolean(true);
    Consumer<Response> onResponse =
        response -> {
          if (isFirstCopy.getAndSet(false) && connection.receiveResponse(requestKey)) {
            onResult.accept(response);
          }
        };
    Runnable send =
        () -> sim.network.withoutDuplicates(() -> sending.accept(connection.number, onResponse));
    if (!sim.faults.isHealed() && random.happens(lossRate)) {
      lostRequests.add(send);
    } else {
      send.run();
    }
  }

  /**
   * Sends the one to three records of a transaction. If they copy no input, the transaction has no
   * consumer offsets.
   */
  private void write(TransactionalProducer producer) {
    if (legacy && hasWritten) {
      sim.coverage.count("transaction-in-the-same-epoch");
      lostRequests.forEach(Runnable::run);
      lostRequests.clear();
    } else {
      records.begin(producer);
    }
    hasWritten = true;
    failed = false;
    unacknowledged = 1 + random.below(3);
    attempt = sim.transactions.beginAttempt(unacknowledged);
    boolean copies =
        !sim.transactions.needsCommit && !nextInputOffsets.isEmpty() && random.happens(0.7);
    for (int i = 0; i < attempt.records; i++) {
      ByteBuffer value = ByteBuffer.allocate(20).putInt(attempt.number).putInt(i);
      if (copies) {
        PartitionId input = random.oneOf(List.copyOf(nextInputOffsets.keySet()));
        long after = nextInputOffsets.merge(input, 1L, Long::sum);
        emitted.put(input, new CommittedOffset(input, after, 0));
        value.putInt(input.partition()).putLong(after - 1);
      } else {
        value.putInt(-1).putLong(-1);
      }
      records.send(i, random.below(2), sim.now / MS, value.flip(), sim.now);
    }
  }

  private void handleRecordCompleted() {
    if (--unacknowledged > 0) {
      return;
    }
    if (failed || !sim.transactions.needsCommit && random.happens(emitted.isEmpty() ? 0.4 : 0.03)) {
      execute(core.abort(sim.now));
    } else {
      attempt.mayCommit = true;
      execute(
          core.commit(
              emitted.isEmpty()
                  ? List.of()
                  : List.of(membership.withOffsets(List.copyOf(emitted.values()))),
              sim.now));
    }
  }

  private void execute(List<TransactionEffect> effects) {
    for (TransactionEffect effect : effects) {
      if (effect instanceof TransactionEffect.RequestMetadata send) {
        nodes.describe(
            send.topic(),
            it ->
                run(
                    () ->
                        execute(
                            core.handleMetadata(
                                send.topic(), it.topicId(), it.partitions(), sim.now))));
      } else if (effect instanceof TransactionEffect.SendTransactionRequest send) {
        sendToCoordinator(
            send.broker(),
            send.request().partition(),
            send.request().body(),
            it -> handleResponse(send.requestId(), it));
      } else if (effect instanceof TransactionEffect.SendGroupRequest send) {
        sendOffsets(
            send.broker(),
            (GroupRequest.CommitInTransaction) send.request(),
            it -> handleResponse(send.requestId(), it));
      } else if (effect instanceof TransactionEffect.Begun begun && legacy) {
        addPartitions(begun.producer(), sim.now + timeout.toNanos());
      } else if (effect instanceof TransactionEffect.Begun begun) {
        write(begun.producer());
      } else {
        handleTransactionEnded(effect);
      }
    }
  }

  private void handleResponse(long requestId, Response response) {
    run(() -> execute(core.handleResponse(requestId, response, sim.now)));
  }

  private void handleTransactionEnded(TransactionEffect result) {
    ErrorCode error = result instanceof TransactionEffect.Aborted aborted ? aborted.error() : null;
    sim.coverage.count(
        "transaction-" + result.getClass().getSimpleName() + (error == null ? "" : "-" + error));
    if ((error == ErrorCode.INVALID_TXN_STATE || error == ErrorCode.INVALID_PRODUCER_ID_MAPPING)
        && !sim.transactions.mayHaveLostState()) {
      throw new InvariantViolation(
          TRANSACTIONS_END, "a producer that keeps the rules was ended: " + result);
    }
    if (attempt != null) {
      attempt.recordOutcome(result);
    }
    attempt = null;
    busy = false;
    if (result instanceof TransactionEffect.Committed) {
      sim.transactions.needsCommit = false;
      executeGroupEffects(
          member.handleTransactionCommitted(List.copyOf(emitted.values()), sim.now));
      emitted.clear();
    }
    if (!emitted.isEmpty() || error == ErrorCode.PRODUCER_FENCED || (legacy && failed)) {
      sim.sendToGroupCoordinator(
          Math.max(1, sim.transactions.leaderOf(TopicName.GROUPS)),
          new GroupRequest.Leave(GROUP, member.membership().memberId()),
          left -> {});
      die();
    } else if (random.happens(0.3)) {
      begin();
    }
  }

  private void executeGroupEffects(List<GroupMemberEffect> effects) {
    for (GroupMemberEffect effect : effects) {
      if (effect instanceof GroupMemberEffect.FindCoordinator) {
        nodes.describe(TopicName.GROUPS, it -> handleCoordinatorFound(it.partitions().get(0)));
      } else if (effect instanceof GroupMemberEffect.Send send) {
        sim.sendToGroupCoordinator(
            send.broker(),
            send.request(),
            it ->
                run(
                    () ->
                        executeGroupEffects(member.handleResponse(send.requestId(), it, sim.now))));
      } else if (effect instanceof GroupMemberEffect.Start start) {
        membership = member.membership();
        nextInputOffsets.put(
            start.partition().partition(), Math.max(0, start.partition().offset()));
      } else if (effect instanceof GroupMemberEffect.Revoke revoke) {
        nextInputOffsets.remove(revoke.partition());
        executeGroupEffects(
            member.handlePartitionStopped(
                revoke.partition(), emitted.get(revoke.partition()), sim.now));
      } else if (effect instanceof GroupMemberEffect.Lost lost) {
        nextInputOffsets.remove(lost.partition());
      } else if (effect instanceof GroupMemberEffect.Rejected) {
        // Its open transaction goes on for a while, as in a stream that has not yet seen the
        // failure.
        replace();
        clients.after(300 * MS, "copier ends", this::die);
      }
    }
  }

  private void handleCoordinatorFound(PartitionState state) {
    run(
        () ->
            executeGroupEffects(
                member.handleCoordinatorFound(state.leader(), state.leaderEpoch(), sim.now)));
  }

  @Override
  public void send(long requestId, int broker, ProduceRequest request) {
    ProduceRequest copy = ProducerClient.copyOf(request);
    int sequence = RecordBatch.at(copy.batches(), copy.batches().position()).baseSequence();
    sendRequest(
        broker,
        List.of(copy.partition(), sequence),
        LOSS_RATE,
        (connection, onResponse) ->
            sim.sendToReplica(
                CLIENT_ENDPOINT,
                broker,
                new ProduceRequest(
                    copy.partition(),
                    copy.leaderEpoch(),
                    copy.acks(),
                    copy.batches(),
                    copy.transaction().onConnection(connection)),
                onResponse::accept),
        it -> run(() -> records.handleProduceResponse(requestId, (ProduceResponse) it, sim.now)));
  }

  @Override
  public void succeeded(long token, int partition, long offset) {
    handleRecordCompleted();
  }

  @Override
  public void failed(long token, ErrorCode error, int partition, boolean mayBeWritten) {
    failed = true;
    handleRecordCompleted();
  }

  @Override
  public void requestTopicMetadata() {
    nodes.describe(
        TransactionChecker.TOPIC,
        it ->
            run(
                () ->
                    records.handleTopicMetadata(
                        it.topicId(), it.maxBatchBytes(), it.partitions(), sim.now)));
  }

  @Override
  public void requestProducerId(long requestId) {
    throw new IllegalStateException("a transaction has its producer id");
  }
}
