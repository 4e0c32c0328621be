package io.tidemark.simulation.spin;

import io.tidemark.common.Acks;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioDisk;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Runs a real {@link ReplicaCore} in the model's atomic steps. Writes are durable at once, and the
 * core's requests are held back until the trace delivers them.
 */
final class ReplayedReplica {
  /**
   * The model copies one record per fetch, and does not measure the speed of followers or disks.
   */
  private static final ReplicaSettings SETTINGS =
      new ReplicaSettingsBuilder().oneBatchPerFetch().build();

  private final int id;
  private final LongSupplier clock;
  private ScenarioDisk disk = new ScenarioDisk();
  private ReplicaCore core;
  private ReplicaEffect.Send lastFetch;
  private AlterPartition lastProposal;
  private long lastRequestToken;
  private ReplicaResponse lastResponse;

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
            unthrottled, () -> ReplicaInput.DiskSpace.UNLIMITED, /* uploadsFactory= */ null);
    core = new ReplicaCore(id, ReplayedController.PARTITION, SETTINGS, resources);
    handle(new ReplicaInput.LogRecovered(disk.state()));
  }

  void restart() {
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
    handle(new ReplicaInput.ViewChanged(view));
  }

  /** Makes a leader check for lagging followers, and a follower repeat its fetch. */
  void expireTimeouts() {
    handle(new ReplicaInput.TimePassed());
  }

  void produce() {
    handleRequest(
        new ProduceRequest(ReplayedController.PARTITION, Acks.ALL, ScenarioBatches.batch("value")));
  }

  /**
   * Delivers this follower's fetch to its leader, and the response to the follower. As in the
   * model, the fetch never waits, and always asks for a record, even if the real follower would
   * first ask only for the leader's offsets.
   */
  void fetch(List<ReplayedReplica> replicas) {
    expireTimeouts();
    FetchRequest sent = (FetchRequest) lastFetch.request();
    Fetcher.Follower sender = (Fetcher.Follower) sent.fetcher();
    Fetcher.Follower wantingRecords =
        new Fetcher.Follower(
            sender.replicaId(),
            sender.brokerEpoch(),
            sender.directoryId(),
            sender.ackOffset(),
            sender.logStartOffset(),
            sender.highWatermark());
    FetchRequest withoutWait =
        FetchRequest.of(
                wantingRecords,
                sent.partition(),
                sent.leaderEpoch(),
                sent.fetchOffset(),
                /* maxWaitMs= */ 0,
                sent.maxBytes())
            .withLastFetchedEpoch(sent.lastFetchedEpoch());
    ReplicaResponse response =
        replicas.get(lastFetch.to()).handleRequest(withoutWait).orElseThrow();
    handle(new ReplicaInput.ResponseReceived(lastFetch.requestId(), response));
  }

  Optional<AlterPartition> lastProposal() {
    return Optional.ofNullable(lastProposal);
  }

  ReplicaLogEnd logEnd() {
    return core.logEnd().orElseThrow();
  }

  private Optional<ReplicaResponse> handleRequest(ReplicaRequest<?> request) {
    lastRequestToken++;
    lastResponse = null;
    handle(
        new ReplicaInput.RequestReceived(
            lastRequestToken, request, /* internal= */ false, ScenarioBatches.TIMESTAMP));
    return Optional.ofNullable(lastResponse);
  }

  private void handle(ReplicaInput input) {
    core.on(input, clock.getAsLong()).forEach(this::execute);
    if (disk.isWriting()) {
      disk.persist();
      handle(new ReplicaInput.LogPersisted(disk.state()));
    }
  }

  /** Executes the effects that the model has. Other messages, such as pushed records, are lost. */
  private void execute(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      disk.beginWrite(persist.event());
    } else if (effect instanceof ReplicaEffect.Send send
        && send.request() instanceof FetchRequest) {
      lastFetch = send;
    } else if (effect instanceof ReplicaEffect.ProposeIsr proposal) {
      lastProposal = proposal.request();
    } else if (effect instanceof ReplicaEffect.Respond respond
        && respond.token() == lastRequestToken) {
      lastResponse = respond.response();
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      lastResponse =
          read.responseWith(
              disk.read(read.log(), read.fromOffset(), read.limitOffset(), read.maxBytes()));
    }
  }

  /** Describes the log as {@code actions.pml} does, where 0 stands for no epoch. */
  String describe() {
    LogState log = disk.state();
    String epochs =
        LongStream.range(0, log.endOffset())
            .mapToObj(offset -> log.epochs().epochAt(offset) + ",")
            .collect(Collectors.joining());
    return "log=%s latest=%s hw=%s"
        .formatted(epochs, Math.max(0, log.lastEpoch()), core.highWatermark());
  }
}
