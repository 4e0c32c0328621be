package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.store.CommandDeadlines;
import io.tidemark.internal.entityjournal.store.StreamReadCore;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Connects simulated entities to the partitions of the replicated journal. It runs the real client
 * logic, {@link SessionCore} for commands and queries and {@link StreamReadCore} for reading stored
 * events, over the simulated network. Its size limit and read timeout are tiny, so that split
 * records and retries are common.
 */
public final class SimulatedJournalClient
    implements JournalPartitions, SessionCore.Port, StreamReadCore.Port {
  /** The size limit of a record, which is so small that snapshots have several parts. */
  private static final int MAX_BYTES = 500;

  /**
   * The timeout of one read attempt, which is so short that responses often arrive after a retry.
   */
  private static final long ATTEMPT_NANOS = 40 * MS;

  private final Simulation sim;
  private final SimulatedClusterNodes nodes;
  private final char name;
  private final SessionCore core;
  private final ClientSessionTimer timer = new ClientSessionTimer();
  private final StreamReadCore reads;
  private final Map<Integer, CommandDeadlines> leaders = new HashMap<>();
  private boolean ticking;
  private int pendingRequests;

  /** Whether its process has ended. */
  boolean stopped;

  public int missedDeadlines;
  public long timeoutNanos = 30_000 * MS;

  /** Runs before each request for a page. */
  public Consumer<StreamWalk> beforeRead = walk -> {};

  /**
   * Creates a client, whose name also serves as the secret of its sessions.
   *
   * @param localBroker the broker that serves this client's reads, or −1 for the leader
   */
  public SimulatedJournalClient(Simulation sim, char name, int localBroker) {
    this.sim = sim;
    this.nodes = new SimulatedClusterNodes(sim);
    this.name = name;
    this.reads = new StreamReadCore(TopicName.JOURNAL, localBroker, ATTEMPT_NANOS, this);
    this.core =
        new SessionCore(
                new SessionCore.Setup(
                    TopicName.JOURNAL, localBroker, name, sim.machines.sessionNanos),
                this)
            .pacedBy(sim.machines.pacing);
  }

  @Override
  public CompletionStage<JournalCommand.Result> runCommand(int partition, JournalCommand command) {
    return deadlines(partition).run(command, timeoutNanos);
  }

  private CommandDeadlines deadlines(int partition) {
    return leaders.computeIfAbsent(
        partition,
        key ->
            new CommandDeadlines(
                () -> sim.now, it -> call(OperationKind.COMMAND, partition, it.encode())));
  }

  @Override
  public JournalTopic journal() {
    return JournalTopic.DEFAULT;
  }

  @Override
  public CompletionStage<Optional<EntityHeads>> readEntityHeads(
      int partition, String persistenceId) {
    return deadlines(partition)
        .readHeads(() -> requestHeads(partition, persistenceId))
        .thenApply(
            heads -> {
              sim.coverage.count(
                  heads.isPresent() ? "journal-heads-read" : "journal-heads-unsettled");
              return heads;
            });
  }

  private CompletionStage<Optional<EntityHeads>> requestHeads(int partition, String persistenceId) {
    return call(OperationKind.READ_LEADER, partition, EntityHeads.encodeQuery(persistenceId), 0)
        .thenApply(EntityHeads::decode);
  }

  @Override
  public CompletionStage<StreamHead> readHead(int partition, String key) {
    return call(OperationKind.READ, partition, UTF_8.encode(key))
        .thenApply(JournalCommand.Result::head);
  }

  @Override
  public CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest scan) {
    return call(
            kind, partition, scan.encode(), kind == OperationKind.WATCH ? scan.from().offset() : 0)
        .thenApply(ScanPage::decode);
  }

  private CompletionStage<JournalCommand.Result> call(
      OperationKind kind, int partition, ByteBuffer body) {
    return call(kind, partition, body, 0)
        .thenApply(JournalCommand.Result::decode)
        .thenApply(
            it -> {
              missedDeadlines += !it.accepted() && it.position() >= 0 ? 1 : 0;
              return it;
            });
  }

  private CompletionStage<ByteBuffer> call(
      OperationKind kind, int partition, ByteBuffer body, long position) {
    CompletableFuture<ByteBuffer> result = new CompletableFuture<>();
    SessionOperation.Callback callback =
        new SessionOperation.Callback() {
          @Override
          public void onReply(ByteBuffer reply, long position) {
            completeLater(() -> result.complete(reply));
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            completeLater(() -> result.completeExceptionally(new JournalException(error, reason)));
          }
        };
    pendingRequests++;
    core.submit(
        new SessionOperation(
            kind, count -> partition % count, body, position, timeoutNanos, callback),
        sim.now);
    flush();
    return result;
  }

  /** Completes a request in a later step, because a callback must not re-enter the core. */
  private void completeLater(Runnable completion) {
    pendingRequests--;
    sim.clients.after(1, "a call to the journal ends", completion);
  }

  @Override
  public CompletionStage<ReadStreamResponse> readStream(int partition, StreamWalk walk) {
    CompletableFuture<ReadStreamResponse> result = new CompletableFuture<>();
    int bytes =
        walk.maxBytes() == Integer.MAX_VALUE
            ? walk.maxBytes()
            : Math.min(walk.maxBytes(), sim.journal.pageBytes);
    var small =
        new StreamWalk(
            walk.offset(), walk.minOffset(), walk.minNumber(), bytes, walk.maxValueBytes());
    beforeRead.accept(walk);
    pendingRequests++;
    reads.read(
        sim.journal.partition(partition).partition(),
        small,
        it -> completeLater(() -> result.complete(it)),
        sim.now,
        sim.now + timeoutNanos);
    flush();
    return result;
  }

  @Override
  public MetadataImage image() {
    return sim.invariants.image();
  }

  @Override
  public void send(int broker, long id, ReadStreamRequest request) {
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        broker,
        request,
        it -> reads.handleResponse(id, (ReadStreamResponse) it, sim.now));
  }

  @Override
  public int maxBytes() {
    return MAX_BYTES;
  }

  @Override
  public int brokerId() {
    return name;
  }

  private void flush() {
    if (stopped) {
      return;
    }
    core.flush(sim.now);
    timer.set(sim, core, this::flush);
    if (!ticking) {
      ticking = true;
      sim.clients.after(
          (pendingRequests > 0 ? 20 : 100) * MS,
          "a client of the journal ticks",
          () -> {
            ticking = false;
            core.handleTimePassed(sim.now);
            reads.handleTimePassed(sim.now);
            flush();
          });
    }
  }

  @Override
  public void send(int broker, long requestId, SessionRequest request) {
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        broker,
        request,
        response -> {
          core.handleResponse(requestId, (SessionResponse) response, sim.now);
          flush();
        });
  }

  @Override
  public void requestMetadata() {
    nodes.describe(
        TopicName.JOURNAL,
        it ->
            core.handleMetadata(
                new SessionCore.MetadataResponse(
                    it.error(), it.topicId(), it.maxBatchBytes(), it.partitions()),
                sim.now));
  }

  @Override
  public void updateSeenOffset(int partition, int partitions, long position) {}
}
