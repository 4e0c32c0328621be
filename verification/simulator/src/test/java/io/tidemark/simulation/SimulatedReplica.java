package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.ARCHIVE_KEEPS_NEEDED_RECORDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.model.DiskRead;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.model.SimulatedBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Runs the real {@link ReplicaCore} of one partition on a simulated node, in place of the replica's
 * actor. For each input, it calls the core, lets the checkers inspect the new state, and executes
 * the core's effects on the simulated log, network and object store.
 */
public final class SimulatedReplica {
  /** How many of the newest batches are served from memory instead of the disk. */
  private static final int CACHED_BATCHES = 8;

  public final SimulatedNode node;
  public final PartitionId partition;
  public final SimulatedLog log;
  private final Simulation sim;
  private final SimulatedBroker broker;
  private final ReplicaCore core;
  private final CoreTimer timer;
  private final PendingRequests pendingRequests = new PendingRequests();
  private final Map<Long, Runnable> rejectionsOnStop = new TreeMap<>();
  private boolean stopped;
  private BackupLogReader restored;
  private final SimulatedCompactor compactor = new SimulatedCompactor(this);
  private final SimulatedArchiver archive;
  private final SimulatedDiskReads fetches;
  private final SimulatedDiskReads lookups;

  final Seen seen = new Seen();

  /** The replica's state after its previous step, from which the checkers tell what has changed. */
  static final class Seen {
    int leaderEpoch = -1;
    boolean leads;
    long highWatermark;
    long stableAt;
    long stable;
    long logSequence = -1;

    /** The log when {@link CompactionChecker} last looked at it. */
    LogState atCompactionCheck = LogState.EMPTY;
  }

  SimulatedReplica(SimulatedBroker broker, PartitionId partition) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    this.partition = partition;
    this.log = node.logOrNew(partition);
    this.fetches = new SimulatedDiskReads(node, () -> !stopped);
    this.lookups = new SimulatedDiskReads(node, () -> !stopped);
    this.archive = new SimulatedArchiver(this);
    var resources =
        new ReplicaCore.NodeResources(
            broker.throttle(), compactor::check, () -> node.space, sim.archive.uploads());
    this.core = new ReplicaCore(node.id, partition, sim.topology.replication(), resources);
    this.timer = new CoreTimer(node, partition, () -> handle(new ReplicaInput.TimePassed()));
  }

  void start() {
    node.after(sim.random.below(3 * MS), Kind.LOCAL, "recovered", this::recovered);
    checkRetention();
  }

  private void recovered() {
    if (node.isDamaged(partition)) {
      sim.coverage.count("recovery-failed");
      fail();
    } else if (!stopped) {
      broker.handle(new ReplicaNotice.ReplicaRecovered(partition));
      handle(new ReplicaInput.LogRecovered(log.state()));
    }
  }

  private void checkRetention() {
    if (!sim.topology.hasRetention() || sim.faults.isHealed()) {
      return;
    }
    node.after(
        ClusterTopology.RETENTION_CHECK_MS * MS,
        Kind.LOCAL,
        "retention",
        () -> {
          if (core.needsRetentionChecks()) {
            applyRetention();
          }
          checkRetention();
        });
  }

  private void readBackup(ReplicaEffect.ReadBackup read) {
    if (read.restoreToOpen() != null) {
      restored =
          new BackupLogReader(
              sim.backups.catalogs(/* faulty= */ true), read.restoreToOpen(), partition);
    }
    ReplicaInput.BackupRead result = restored.execute(read);
    if (result.lost()) {
      throw new InvariantViolation(
          ARCHIVE_KEEPS_NEEDED_RECORDS,
          "%s cannot restore %s: %s".formatted(node, log, result.failure()));
    } else if (read.log().isPartiallyCopied()) {
      sim.coverage.count("restored-from-base");
    }
    node.after(sim.backups.storeDelay(), Kind.DISK, "the backup is read", () -> handle(result));
  }

  private void applyRetention() {
    handle(
        new ReplicaInput.CheckRetention(
            sim.clocks.agreedTime(broker).reachedMs(), node.space.nearlyFull()));
  }

  private void completeErasure(long belowOffset) {
    if (node.space.nearlyFull()) {
      handle(new ReplicaInput.ErasureCompleted("the disk is full"));
    } else {
      sim.retention.recordErasure(this, belowOffset);
      handle(new ReplicaInput.ErasureCompleted(/* failure= */ null));
    }
  }

  public ReplicaCore core() {
    return core;
  }

  boolean isStopped() {
    return stopped;
  }

  void stop() {
    stopped = true;
    core.close();
    rejectionsOnStop.values().forEach(Runnable::run);
    rejectionsOnStop.clear();
  }

  void handle(ReplicaInput input) {
    if (!stopped && broker.isAlive()) {
      step(input);
    }
  }

  /** Passes the input to the core, checks the invariants, and executes the effects. */
  private void step(ReplicaInput input) {
    long now = node.clock();
    sim.archive.observeInput(this, input);
    sim.retention.observeInput(this, input);
    List<ReplicaEffect> effects = core.on(input, now);
    sim.compaction.checkStep(this);
    sim.invariants.checkReplicaStep(this);
    sim.transactions.checkStep(this);
    for (ReplicaEffect effect : effects) {
      sim.coverageRecorder.countReplicaEffect(this, input, effect);
      execute(effect);
    }
    sim.retention.checkStep(this);
    timer.set(core.nextDeadline(now));
  }

  /**
   * Passes a request to the core, or a session's request to the standby. The response goes to
   * {@code requester}.
   */
  public void handleRequest(ReplicaRequest<?> request, Consumer<ReplicaResponse> requester) {
    if (request instanceof SessionRequest call) {
      SimulatedStandby standby = broker.standby(call.partition());
      if (standby == null) {
        requester.accept(call.errorResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "no standby"));
      } else {
        standby.runtime.enqueueRequest(call, it -> requester.accept((ReplicaResponse) it));
      }
      return;
    }
    long token = pendingRequests.register(requester);
    handle(new ReplicaInput.RequestReceived(token, request, false, sim.now / MS));
  }

  /**
   * Handles a request from a coordinator in this process, which gets a response even if the replica
   * stops.
   */
  void handleInternalRequest(ReplicaRequest<?> request, Consumer<ReplicaResponse> requester) {
    long token = pendingRequests.register(requester);
    rejectionsOnStop.put(
        token,
        () -> requester.accept(request.errorResponse(ErrorCode.NOT_LEADER_OR_FOLLOWER, "stopped")));
    handle(
        new ReplicaInput.RequestReceived(
            token, request, true, sim.clocks.agreedTime(broker).latestMs()));
  }

  private void execute(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      persist(persist.event().withWriteTime(sim.retention.writeTimeOf(broker)));
    } else if (effect instanceof ReplicaEffect.Send send) {
      sendRequest(send);
    } else if (effect instanceof RunArchiveTask use) {
      archive.run(use.task());
    } else if (effect instanceof ReplicaEffect.ReadBackup read) {
      readBackup(read);
    } else if (effect instanceof ReplicaEffect.ReadAndRespond read) {
      // After the faults all reads succeed: the other checks must not wait for a record that is
      // lost.
      if (!sim.faults.isHealed()
          && log.unreadableBatches().stream()
              .anyMatch(it -> it.base() <= read.fromOffset() && read.fromOffset() < it.end())) {
        respond(read.token(), read.errorResponse(ErrorCode.KAFKA_STORAGE_ERROR));
        return;
      }
      ByteBuffer records = log.read(read.fromOffset(), read.limitOffset(), read.maxBytes());
      if (log.indexOf(read.fromOffset()) + CACHED_BATCHES >= log.batches().size()) {
        respond(read.token(), read.responseWith(records));
      } else {
        fetches.run(
            DiskRead.of(read),
            limit -> respond(read.token(), read.responseWith(batchesBelow(limit, records))),
            () -> respond(read.token(), read.errorResponse(ErrorCode.OFFSET_NOT_AVAILABLE)));
      }
      if (read.throttled()) {
        int sent = records.remaining();
        if (sent > 0) {
          long rate = sim.topology.throttleBytes();
          sim.throttledUntil =
              Math.max(sim.throttledUntil, sim.now)
                  + (rate == 0 ? 0 : sent * 1_000_000_000L / rate);
        }
        node.after(1, Kind.LOCAL, "sent", () -> handle(new ReplicaInput.RecordsSent(sent)));
      }
    } else if (effect instanceof ReplicaEffect.Respond respond) {
      respond(respond.token(), respond.response());
    } else if (effect instanceof ReplicaEffect.SearchAndRespond find) {
      respondFromDisk(
          DiskRead.of(find),
          find.token(),
          findByTimestamp(find),
          ListOffsetsResponse.failed(
              ErrorCode.OFFSET_NOT_AVAILABLE, find.notFound().currentLeader()));
    } else if (effect instanceof ReplicaEffect.ReadStreamAndRespond walk) {
      respondFromDisk(
          DiskRead.of(walk),
          walk.token(),
          readStream(walk),
          ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE));
    } else if (effect instanceof ReplicaEffect.KeepFetch fetch) {
      pendingRequests.keepForPushes(fetch);
    } else if (effect instanceof ReplicaEffect.Push push) {
      sim.coverage.count(
          push.response().sizeInBytes() > 0 ? "push-of-records" : "push-of-high-watermark");
      pendingRequests.push(push);
    } else if (effect instanceof ReplicaEffect.ProposeIsr propose) {
      broker.forwardToController(
          propose.request(),
          it -> handle(ReplicaInput.IsrResponseReceived.of(propose.requestId(), it)));
    } else if (effect instanceof ReplicaEffect.Forward forward) {
      broker.coordinators.enqueueRequest(
          forward.request(), it -> respond(forward.token(), (ReplicaResponse) it));
    } else if (effect instanceof ReplicaEffect.VerifyTransaction verify) {
      broker.coordinators.enqueueRequest(
          verify.request(), it -> handleVerification(verify, (ReplicaResponse) it));
    } else if (effect instanceof ReplicaEffect.DiskIsSlow) {
      broker.handle(new ReplicaNotice.DiskIsSlow());
    } else if (effect instanceof ReplicaEffect.CheckRetention) {
      node.after(1, Kind.LOCAL, "retention", this::applyRetention);
    } else if (effect instanceof ReplicaEffect.EraseDeletedRecords erase) {
      node.after(5 * MS, Kind.DISK, "erasure", () -> completeErasure(erase.belowOffset()));
    } else if (effect instanceof ReplicaEffect.CheckCompaction) {
      compactor.check();
    } else if (effect instanceof ReplicaEffect.RunCompactionStep compact) {
      compactor.scheduleStep(compact.compactor());
    } else if (effect instanceof ReplicaEffect.Report report) {
      if (sim.trace.isLive()) {
        sim.trace.note(node + " " + partition.partition() + ": " + report.message());
      }
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void handleVerification(
      ReplicaEffect.VerifyTransaction verify, ReplicaResponse response) {
    ReplicaInput input = new ReplicaInput.ResponseReceived(verify.requestId(), response);
    if (!sim.network.maybeHold(input, () -> handle(input))) {
      node.after(1, Kind.LOCAL, response, () -> handle(input));
    }
  }

  private ReadStreamResponse readStream(ReplicaEffect.ReadStreamAndRespond walk) {
    try {
      return ReadStreamResponse.of(walk.walk().readPage(log.randomAccess()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ListOffsetsResponse findByTimestamp(ReplicaEffect.SearchAndRespond find) {
    for (int i = log.indexOf(find.log().startOffset()); i < log.batches().size(); i++) {
      SimulatedBatch batch = log.batches().get(i);
      if (batch.base() >= find.limitOffset()) {
        break;
      }
      for (Record record : batch.batch().records()) {
        if (record.timestamp() >= find.timestamp() && record.offset() >= find.log().startOffset()) {
          return new ListOffsetsResponse(
              ErrorCode.NONE, record.offset(), record.timestamp(), find.notFound().currentLeader());
        }
      }
    }
    return find.notFound();
  }

  private void persist(LogEvent event) {
    sim.archive.checkLogEvent(this, event);
    sim.retention.checkLogEvent(this, event);
    if (event instanceof LogEvent.LogStartAdvanced deletion && core.isLeader()) {
      sim.invariants.partition(partition).recordDeletion(this, deletion.startOffset());
    }
    node.persist(
        log,
        event,
        state -> {
          if (!stopped) {
            handle(new ReplicaInput.LogPersisted(state));
          }
        },
        this::fail);
  }

  void fail() {
    if (stopped) {
      return;
    }
    handle(new ReplicaInput.LogFailed());
    stop();
    broker.handle(core.failureNotice("its disk failed", node.isDamaged(partition)));
  }

  private void sendRequest(ReplicaEffect.Send send) {
    if (sim.faults.partitions().isStalled(this)) {
      return;
    }
    int to = send.to();
    if (sim.second.maybeSendToOtherCluster(node, to, send.request())) {
      return;
    }
    sim.network.send(
        node.id,
        to,
        send.request(),
        () -> {
          SimulatedReplica recipient = sim.replicaAt(to, partition);
          if (recipient != null) {
            recipient.handleRequest(
                send.request(), response -> reply(to, send.requestId(), response));
          } else if (sim.node(to).isUp()) {
            reply(to, send.requestId(), ReplicaCore.rejectionWithoutReplica(send.request()));
          }
        });
  }

  private void reply(int from, long requestId, ReplicaResponse response) {
    ReplicaResponse sent = (ReplicaResponse) sim.faults.maybeCorrupt(response);
    sim.network.send(
        from, node.id, sent, () -> handle(new ReplicaInput.ResponseReceived(requestId, sent)));
  }

  private void respondFromDisk(
      DiskRead read, long token, ReplicaResponse response, ReplicaResponse dropped) {
    lookups.run(read, limit -> respond(token, response), () -> respond(token, dropped));
  }

  /**
   * Returns the batches that begin below the limit. A fetch that shares an earlier fetch's disk
   * read gets only the batches below that read's limit.
   */
  private static ByteBuffer batchesBelow(long limit, ByteBuffer records) {
    int bytes =
        RecordBatches.parse(records).stream()
            .filter(it -> it.baseOffset() < limit)
            .mapToInt(RecordBatch::sizeInBytes)
            .sum();
    return records.slice(records.position(), bytes);
  }

  private void respond(long token, ReplicaResponse response) {
    rejectionsOnStop.remove(token);
    sim.coverageRecorder.countResponse(response);
    pendingRequests.respond(token, response);
  }
}
