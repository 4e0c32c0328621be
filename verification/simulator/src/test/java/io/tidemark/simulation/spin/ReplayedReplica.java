package io.tidemark.simulation.spin;

import io.tidemark.common.Acks;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioDisk;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Runs a real {@link ReplicaCore} in a model's atomic steps. Its appends stay in flight, and its
 * requests are held back, until the trace completes them. All other writes are durable at once.
 */
final class ReplayedReplica {
  /** The models do not measure the speed of followers or disks. */
  private static final ReplicaSettings SETTINGS = new ReplicaSettingsBuilder().build();

  /** In the models, a response has at most one record. A read always returns its first batch. */
  private static final int READ_MAX_BYTES = 1;

  /**
   * A follower's fetch.
   *
   * @param sender the core that awaits the response; a restart replaces it
   */
  record SentFetch(ReplicaCore sender, long requestId, int leader, FetchRequest request) {}

  private final int id;
  private final LongSupplier clock;
  private final PendingRequests pendingRequests = new PendingRequests();
  private ScenarioDisk disk = new ScenarioDisk();
  private ReplicaCore core;
  private int recordsInFlight;
  private SentFetch lastFetch;
  private AlterPartition lastProposal;

  ReplayedReplica(int id, LongSupplier clock) {
    this.id = id;
    this.clock = clock;
    start();
  }

  private void start() {
    ReplicationThrottle unthrottled =
        ReplicationThrottle.create(/* bytesPerSecond= */ 0, /* processors= */ 2);
    var resources =
        new ReplicaCore.NodeResources(
            unthrottled,
            /* compactionWakeUp= */ () -> {},
            () -> ReplicaInput.DiskSpace.UNLIMITED,
            /* uploadsFactory= */ null);
    core = new ReplicaCore(id, ReplayedController.PARTITION, SETTINGS, resources);
    handle(new ReplicaInput.LogRecovered(disk.state()));
  }

  void restart() {
    disk.crash();
    recordsInFlight = 0;
    lastFetch = null;
    disk.put(new LogEvent.HighWatermarkCheckpointed(core.highWatermark()));
    start();
  }

  void loseLog() {
    disk = new ScenarioDisk();
    start();
  }

  /** Removes the entry of an epoch without records, or else the last record. */
  void loseLastWrite() {
    LogState log = disk.state();
    long lastOffset = log.endOffset() - 1;
    if (log.epochs().epochAt(lastOffset) == log.lastEpoch()) {
      disk.put(new LogEvent.LogTruncated(lastOffset));
      disk.put(new LogEvent.LeaderEpochStarted(log.lastEpoch(), lastOffset));
    } else {
      disk.put(new LogEvent.LogTruncated(log.endOffset()));
    }
    start();
  }

  void applyView(PartitionView view) {
    if (view.state().leaderEpoch() != core.leaderEpoch()) {
      lastFetch = null;
    }
    handle(new ReplicaInput.ViewChanged(view));
  }

  /** Makes a leader check for lagging followers, and a follower repeat its fetch. */
  void expireTimeouts() {
    handle(new ReplicaInput.TimePassed());
  }

  void produce() {
    var request =
        new ProduceRequest(ReplayedController.PARTITION, Acks.ALL, ScenarioBatches.batch("value"));
    handleRequest(request, /* internal= */ true, response -> {});
  }

  /** Asks a leader to push its high watermark, as a read on another node does. */
  void pushHighWatermark() {
    var request = new PushHighWatermarkRequest(ReplayedController.PARTITION);
    handleRequest(request, /* internal= */ false, response -> {});
  }

  /** Makes the append in flight durable, if there is one. */
  void flush() {
    if (disk.isWriting()) {
      recordsInFlight = 0;
      disk.persist();
      handle(new ReplicaInput.LogPersisted(disk.state()));
    }
  }

  /**
   * Handles a follower's fetch, which never waits in the models. The callback gets the response,
   * and later any pushes that answer the same fetch.
   */
  void serve(FetchRequest fetch, Consumer<FetchResponse> callback) {
    handleRequest(withoutWait(fetch), /* internal= */ false, callback);
  }

  static FetchRequest withoutWait(FetchRequest fetch) {
    return new FetchRequest(
        fetch.fetcher(),
        fetch.partition(),
        fetch.leaderEpoch(),
        fetch.fetchOffset(),
        fetch.lastFetchedEpoch(),
        /* maxWaitMs= */ 0,
        fetch.minBytes(),
        fetch.maxBytes());
  }

  static ByteBuffer readOneRecord(ScenarioDisk disk, ReplicaEffect.ReadAndRespond read) {
    return disk.read(read.log(), read.fromOffset(), read.limitOffset(), READ_MAX_BYTES);
  }

  /** Delivers a response, unless it is addressed to the actor from before a restart. */
  void receive(SentFetch fetch, FetchResponse response) {
    if (fetch.sender().equals(core)) {
      handle(new ReplicaInput.ResponseReceived(fetch.requestId(), response));
    }
  }

  /** Returns the last fetch since this replica has restarted or learned of a new leader epoch. */
  Optional<SentFetch> lastFetch() {
    return Optional.ofNullable(lastFetch);
  }

  int recordsInFlight() {
    return recordsInFlight;
  }

  ReplicaCore core() {
    return core;
  }

  Optional<AlterPartition> lastProposal() {
    return Optional.ofNullable(lastProposal);
  }

  ReplicaLogEnd logEnd() {
    return core.logEnd().orElseThrow();
  }

  private <A extends ReplicaResponse> void handleRequest(
      ReplicaRequest<A> request, boolean internal, Consumer<A> callback) {
    long token = pendingRequests.register(callback);
    handle(new ReplicaInput.RequestReceived(token, request, internal, ScenarioBatches.TIMESTAMP));
  }

  private void handle(ReplicaInput input) {
    core.on(input, clock.getAsLong()).forEach(this::execute);
    if (recordsInFlight == 0) {
      flush();
    }
  }

  /** Executes the effects that the models have. Other messages, such as wakeups, are lost. */
  private void execute(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      disk.beginWrite(persist.event());
      if (persist.event() instanceof LogEvent.BatchesAppended append) {
        recordsInFlight = append.content().list().size();
      }
    } else if (effect instanceof ReplicaEffect.Send send
        && send.request() instanceof FetchRequest request) {
      lastFetch = new SentFetch(core, send.requestId(), send.to(), request);
    } else if (effect instanceof ReplicaEffect.ProposeIsr proposal) {
      lastProposal = proposal.request();
    } else if (effect instanceof ReplicaEffect.Respond respond) {
      pendingRequests.respond(respond.token(), respond.response());
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      pendingRequests.respond(read.token(), read.responseWith(readOneRecord(disk, read)));
    } else if (effect instanceof ReplicaEffect.KeepFetch fetch) {
      pendingRequests.keepForPushes(fetch);
    } else if (effect instanceof ReplicaEffect.Push push) {
      pendingRequests.push(push);
    }
  }

  String describe() {
    return describe(disk.state(), core.highWatermark());
  }

  /** Describes a durable log as the models do, where 0 stands for no epoch. */
  static String describe(LogState log, long highWatermark) {
    String epochs =
        LongStream.range(0, log.endOffset())
            .mapToObj(offset -> log.epochs().epochAt(offset) + ",")
            .collect(Collectors.joining());
    return "log=%s latest=%s hw=%s".formatted(epochs, Math.max(0, log.lastEpoch()), highWatermark);
  }
}
