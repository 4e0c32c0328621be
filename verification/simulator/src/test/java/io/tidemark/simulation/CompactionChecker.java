package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPACTION_ALTERS_NO_RECORD;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPACTION_FINISHES;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPACTION_KEEPS_LATEST_VALUES;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPACTION_KEEPS_PRODUCER_STATE;

import io.tidemark.client.internal.core.producer.SimProducer;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.CompactedTopicModel;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.model.UncompactedBatches;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * Checks that log compaction in a simulation removes only what it may. The simulator remembers
 * every batch as its leader wrote it, and this class compares those originals with the compacted
 * batches that a replica serves.
 *
 * <p>The latest values, the offsets and leader epochs, and the producers' sequence numbers must
 * survive. After the faults end, every compaction pass must finish. The class also requests passes
 * at random times.
 */
public final class CompactionChecker implements Workload {
  private final Simulation sim;
  private final Map<PartitionId, UncompactedBatches> written = new HashMap<>();

  CompactionChecker(Simulation sim) {
    this.sim = sim;
  }

  SimulatedLog newLog(PartitionId id) {
    return sim.mix.rewritesLogs()
        ? new SimulatedLog(id, written.computeIfAbsent(id, it -> new UncompactedBatches()))
        : new SimulatedLog(id);
  }

  void assignKeys(SimProducer producer) {
    if (sim.mix.rewritesLogs()) {
      producer.keyAssigner = CompactedTopicModel::keyed;
    }
  }

  /**
   * Returns limits so small that passes need several rounds and writes, and sometimes run out of
   * memory for marking obsolete records.
   */
  CompactionSizes drawCompactorSizes() {
    SeededRandom random = sim.random;
    return sim.mix.rewritesLogs() && sim.mix.hasTinyLimits()
        ? new CompactionSizes(
            24 * (4 + random.below(16)),
            random.happens(0.2) ? 2 : 4_096,
            300 + random.below(3_000),
            1 + random.below(800),
            1 + random.below(400))
        : CompactionSizes.DEFAULT;
  }

  /**
   * Starts requesting compaction passes. Most runs with an object store skip this, because a
   * requested pass does not wait long for uploads.
   */
  @Override
  public void start(SeededRandom random) {
    if (!sim.mix.has(SimulationFeature.ARCHIVE) || random.happens(0.4)) {
      requestPasses();
    }
  }

  /**
   * Keeps requesting compaction passes from random replicas until fault injection ends. Such passes
   * do not wait for replicas that are out of sync.
   */
  private void requestPasses() {
    List<PartitionId> ids = List.copyOf(sim.invariants.partitions().keySet());
    if (!ids.isEmpty()) {
      sim.sendToReplica(
          CLIENT_ENDPOINT,
          sim.random.oneOf(sim.nodes()).id,
          new CompactRequest(sim.random.oneOf(ids), ANY_LEADER_EPOCH),
          it -> sim.coverage.count("compact-" + it.error()));
    }
    if (!sim.faults.isHealed()) {
      sim.clients.after(sim.random.below(150 * MS), "compact now", this::requestPasses);
    }
  }

  /**
   * Checks a log when a pass, a copy or a truncation has changed it, and when it begins to lead.
   */
  void checkStep(SimulatedReplica replica) {
    if (replica.core().log() == null) {
      return;
    }
    LogState before = replica.seen.atCompactionCheck;
    LogState log = replica.log.state();
    replica.seen.atCompactionCheck = log;
    count(before, log);
    boolean leads = replica.core().isLeader();
    boolean changed =
        log.compaction().passEndSequenceNr() != before.compaction().passEndSequenceNr()
            || before.isPartiallyCopied()
            || log.endOffset() < before.endOffset()
            || leads && !replica.seen.leads;
    if (log.isPartiallyCopied() && !leads) {
      sim.faults.partitions().compaction.observeCopy(replica);
    } else if (changed && log.compaction().highWatermark() > 0) {
      check(replica.log, replica.node);
    }
  }

  private void count(LogState before, LogState log) {
    if (log.sequenceNr() != before.sequenceNr() + 1) {
      return;
    }
    CompactedRange range = log.compaction().range();
    boolean switched = log.compaction().passEndSequenceNr() == log.sequenceNr();
    if (switched && log.compaction().passStartSequenceNr() > 0) {
      sim.coverage.count("sweep-finished");
      if (range.tombstonesRemovedBelow() > before.compaction().range().tombstonesRemovedBelow()) {
        sim.coverage.count("tombstones-removed");
      }
    } else if (switched) {
      sim.coverage.count(before.isPartiallyCopied() ? "copy-begun-again" : "copy-begun");
    } else if (range.highWatermark() < before.compaction().highWatermark()) {
      sim.coverage.count(before.isPartiallyCopied() ? "half-copy-dropped" : "cleaned-log-dropped");
    } else if (before.compaction().runningPass() != null && log.endOffset() < before.endOffset()) {
      sim.coverage.count("pass-truncated");
    }
  }

  private void check(SimulatedLog log, SimulatedNode holder) {
    LogState state = log.state();
    long start = state.startOffset();
    List<RecordBatch> served = servedBy(log);
    long next = start;
    for (RecordBatch batch : served) {
      if (batch.baseOffset() > next || batch.baseOffset() < next && next > start) {
        break;
      }
      batch.validate();
      checkOnlyWrittenRecords(batch, start, log::batchContaining, holder);
      next = batch.nextOffset();
    }
    if (next != state.endOffset()) {
      throw new InvariantViolation(
          COMPACTION_ALTERS_NO_RECORD,
          "%s serves no batch for offset %s of %s".formatted(holder, next, log));
    }
    List<RecordBatch> originals = log.batches().stream().map(SimulatedBatch::batch).toList();
    List<Long> expected = CompactedTopicModel.liveOffsets(originals, start);
    List<Long> found = CompactedTopicModel.liveOffsets(served, start);
    if (!expected.equals(found)) {
      throw new InvariantViolation(
          COMPACTION_KEEPS_LATEST_VALUES,
          "%s has the values at %s, but those at %s were written last: %s"
              .formatted(holder, found, expected, log));
    }
    // Deleted records and unclean elections make a log forget producers without any cleaning.
    if (start == 0 && !sim.invariants.partition(log.partition()).wasUnclean()) {
      checkProducerState(log, originals, holder);
    }
  }

  public static List<RecordBatch> servedBy(SimulatedLog log) {
    LogState state = log.state();
    return RecordBatches.parse(log.read(state.startOffset(), state.endOffset(), Integer.MAX_VALUE));
  }

  /**
   * Checks that, from the given offset on, the batch has only records that were written, in their
   * original leader epoch.
   */
  static void checkOnlyWrittenRecords(
      RecordBatch batch, long from, LongFunction<SimulatedBatch> written, Object holder) {
    for (long offset : List.of(Math.max(from, batch.baseOffset()), batch.lastOffset())) {
      SimulatedBatch original = written.apply(offset);
      if (original == null || original.epoch() != batch.leaderEpoch()) {
        throw new InvariantViolation(
            COMPACTION_ALTERS_NO_RECORD,
            "%s has epoch %s at offset %s, where %s was written"
                .formatted(holder, batch.leaderEpoch(), offset, original));
      }
    }
    if (written.apply(batch.lastOffset()).batch().buffer().equals(batch.buffer())) {
      return;
    }
    for (Record record : batch.records()) {
      if (record.offset() >= from
          && !written.apply(record.offset()).batch().records().contains(record)) {
        throw new InvariantViolation(
            COMPACTION_ALTERS_NO_RECORD,
            "%s has another record at offset %s".formatted(holder, record.offset()));
      }
    }
  }

  private static void checkProducerState(
      SimulatedLog log, List<RecordBatch> originals, SimulatedNode holder) {
    ProducerStates all = ProducerStates.EMPTY;
    for (RecordBatch batch : originals) {
      all = all.append(batch, batch.baseOffset(), Long.MAX_VALUE);
    }
    List<Object> known = summaryOf(log.state().producers());
    if (!summaryOf(all).equals(known)) {
      throw new InvariantViolation(
          COMPACTION_KEEPS_PRODUCER_STATE,
          "%s knows the producers %s, but %s was written: %s"
              .formatted(holder, known, summaryOf(all), log));
    }
  }

  private static List<Object> summaryOf(ProducerStates producers) {
    Map<Long, Object> last = new TreeMap<>();
    producers
        .asMap()
        .forEach(
            (id, batches) -> {
              ProducerStates.Batch batch = batches.get(batches.size() - 1);
              last.put(
                  id, List.of(batch.baseOffset(), batch.producerEpoch(), batch.lastSequence()));
            });
    LogTransactions transactions = producers.transactions();
    return List.of(
        last, new TreeMap<>(transactions.markers()), new TreeMap<>(transactions.open()).keySet());
  }

  /** Checks that every pass ends, and that with a maximum lag every log loses all dead records. */
  @Override
  public void checkAfterRecovery() {
    long end = sim.now + sim.recoveryTimeoutNanos();
    for (SimulatedNode node : sim.nodes()) {
      for (PartitionId id : sim.invariants.image().partitionsOn(node.id)) {
        long reached = 0;
        long minBytes = Long.MAX_VALUE;
        while (!hasFinishedCompaction(node, id)) {
          // A cleaner with tiny limits needs many passes. It has time while they get further,
          // or free bytes: a pass that has used up its marks keeps the first dirty offset.
          LogState log = node.log(id).state();
          long firstDirty = log.compaction().range().firstDirtyOffset();
          boolean advances = firstDirty > reached || log.liveBytes() < minBytes;
          end = advances ? sim.now + sim.recoveryTimeoutNanos() : end;
          minBytes = Math.min(minBytes, log.liveBytes());
          reached = Math.max(reached, firstDirty);
          if (sim.now > end) {
            throw new InvariantViolation(
                COMPACTION_FINISHES, "%s never finishes cleaning %s".formatted(node, node.log(id)));
          }
          for (long until = sim.now + 100 * MS; sim.now < until; ) {
            sim.step();
          }
        }
      }
    }
  }

  private boolean hasFinishedCompaction(SimulatedNode node, PartitionId id) {
    MetadataImage image = sim.invariants.image();
    CompactionSettings settings = image.topicsById().get(id.topicId()).config().compaction();
    // The controller may have moved the replica meanwhile.
    if (settings == null
        || image.partition(id).leader() == PartitionState.NO_LEADER
        || !image.partition(id).replicas().contains(node.id)) {
      return true;
    }
    SimulatedLog log = node.log(id);
    LogState state = log.state();
    if (state.compaction().runningPass() != null || state.isPartiallyCopied()) {
      return false;
    }
    check(log, node);
    if (!settings.hasMaxLag() || !state.transactions().open().isEmpty()) {
      return true;
    }
    List<RecordBatch> served = servedBy(log);
    int records = served.stream().mapToInt(it -> it.isControl() ? 0 : it.recordCount()).sum();
    return records == CompactedTopicModel.liveOffsets(served, state.startOffset()).size()
        && !state.mayHaveRemovedRecordsOnDisk();
  }

  void inherit(CompactionChecker source) {
    source.written.forEach((id, batches) -> written.put(id, batches.copy()));
  }
}
