package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.CleanedRange;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesCleaned;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.log.compaction.CleanerProgress.Erasable;
import io.tidemark.internal.log.compaction.CleanerSizes;
import io.tidemark.internal.log.compaction.CompactionPassPlan;
import io.tidemark.internal.log.compaction.LogCleaner;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.leader.SimReplica;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedReplica;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.pcollections.HashTreePMap;

/**
 * Deliberate bugs in compacting a log and in replicating a compacted log, such as letting an
 * aborted record replace a committed one. Tests enable one {@link Mutant} at a time, to prove that
 * the simulator detects it.
 */
final class CompactionMutants {
  /** Positions in a batch's header. */
  private static final int LEADER_EPOCH = 12;

  private static final int LOW_ATTRIBUTES = 22;
  private static final int TRANSACTIONAL = 0x10;

  private CompactionMutants() {}

  private static CleanedRange withHighWatermark(CleanedRange range, long highWatermark) {
    return new CleanedRange(
        range.start(),
        range.end(),
        highWatermark,
        range.firstDirty(),
        range.tombstonesRemovedBelow(),
        range.expiring());
  }

  /** Changes a copy of each batch that the cleaner reads; the cleaner checks no checksum. */
  private static BatchSource changing(BatchSource source, Consumer<ByteBuffer> change) {
    return (from, limit, bytes) -> {
      ByteBuffer read = source.read(from, limit, bytes);
      ByteBuffer copy = ByteBuffer.allocate(read.remaining()).put(read).flip();
      for (int at = 0; at < copy.limit(); at += RecordBatch.at(copy, at).sizeInBytes()) {
        change.accept(copy.slice(at, RecordBatch.HEADER_BYTES));
      }
      return copy;
    };
  }

  /** Runs the real cleaner with a wrong plan. */
  private abstract static class WrongPlan extends MutationPoints {
    private final Map<LogCleaner, LogCleaner> wrong = new IdentityHashMap<>();

    abstract CompactionPassPlan instead(CompactionPassPlan plan);

    @Override
    public CleanerProgress clean(LogCleaner cleaner, BatchSource source, long wallClockMs) {
      CleanerSizes sizes = new CleanerSizes(4_096, 4_096, 4_096, 200, 200);
      return wrong
          .computeIfAbsent(cleaner, it -> new LogCleaner(instead(it.plan()), sizes))
          .step(source, wallClockMs);
    }
  }

  /** As in Kafka: a follower that is behind its leader's pass continues at its own end. */
  static final class FollowerGoesOn extends MutationPoints {
    @Override
    public LogState applied(LogState log, LogEvent event) {
      if (!(event instanceof LogEvent.LogRestarted copy)
          || copy.cleanedHighWatermark() == 0
          || log.isEmpty()) {
        return log.apply(event);
      }
      CompactionState own = log.cleaning();
      CleanedRange range =
          withHighWatermark(
              own.range(), Math.max(own.highWatermark(), copy.cleanedHighWatermark()));
      return log.apply(new LogEvent.CleaningStopped())
          .with(
              new CompactionState(
                  own.layout(),
                  range,
                  own.began(),
                  own.pass(),
                  null,
                  own.lastEvent(),
                  own.deadBytes(),
                  own.history()));
    }
  }

  /** A copy continues although its leader has finished another pass. */
  static final class PassesMixed extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (input instanceof ReplicaInput.Answered answered
          && answered.response() instanceof FetchResponse fetched) {
        FetchResponse.Cleaned part = fetched.cleaned();
        LogState log = replica.log.state();
        FetchResponse.Cleaned same =
            log.isHalfCopied() && part.highWatermark() >= log.cleaning().highWatermark()
                ? new FetchResponse.Cleaned(
                    log.cleaning().highWatermark(),
                    1,
                    log.cleaning().range().tombstonesRemovedBelow(),
                    part.end())
                : new FetchResponse.Cleaned(
                    part.highWatermark(), 1, part.tombstonesRemovedBelow(), part.end());
        super.input(replica, new ReplicaInput.Answered(answered.requestId(), fetched.with(same)));
      } else {
        super.input(replica, input);
      }
    }
  }

  /**
   * A copy counts as whole at the end of the cleaned part, before the markers that the pass has
   * read.
   */
  static final class ThresholdIsEnd extends MutationPoints {
    @Override
    public LogState applied(LogState log, LogEvent event) {
      if (event instanceof BatchesCleaned last && last.completed() != null) {
        long threshold = Math.max(last.completed().end(), log.cleaning().highWatermark());
        return log.apply(
            new BatchesCleaned(
                last.content(), last.writtenAt(), withHighWatermark(last.completed(), threshold)));
      }
      return log.apply(event);
    }
  }

  /** A pass ends as planned although its records were truncated. */
  static final class PassSurvivesTruncation extends MutationPoints {
    @Override
    public LogState applied(LogState log, LogEvent event) {
      boolean keeps =
          event instanceof LogEvent.LogTruncated cut
              && cut.endOffset() >= log.cleaning().highWatermark();
      return keeps ? log.apply(event).with(log.cleaning()) : log.apply(event);
    }
  }

  /** A truncation keeps records that were cleaned because of the truncated ones. */
  static final class TruncationKeepsCleaned extends MutationPoints {
    @Override
    public LogState applied(LogState log, LogEvent event) {
      boolean below =
          event instanceof LogEvent.LogTruncated cut
              && cut.endOffset() < log.cleaning().highWatermark();
      return below
          ? log.with(CompactionState.NONE)
              .apply(event)
              .with(log.apply(new LogEvent.CleaningStopped()).cleaning())
          : log.apply(event);
    }
  }

  static final class HalfCopyKept extends MutationPoints {
    @Override
    public ReplicaCore replica(
        int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
      return SimReplica.keepingHalfCopies(self, partition, settings, throttle);
    }
  }

  /** A pass includes open transactions. */
  static final class AboveLso extends WrongPlan {
    @Override
    CompactionPassPlan instead(CompactionPassPlan plan) {
      return new CompactionPassPlan(
          plan.log(),
          plan.highWatermark(),
          plan.highWatermark(),
          plan.retained(),
          plan.salt(),
          false);
    }
  }

  /** An aborted record replaces older ones, and is then removed itself. */
  static final class AbortedKeyCounts extends MutationPoints {
    private final Map<LogCleaner, Boolean> sweeps = new IdentityHashMap<>();

    @Override
    public CleanerProgress clean(LogCleaner cleaner, BatchSource source, long wallClockMs) {
      BatchSource plain =
          changing(
              source,
              it -> it.put(LOW_ATTRIBUTES, (byte) (it.get(LOW_ATTRIBUTES) & ~TRANSACTIONAL)));
      CleanerProgress progress =
          cleaner.step(sweeps.containsKey(cleaner) ? source : plain, wallClockMs);
      if (progress instanceof CleanerProgress.Marked) {
        sweeps.put(cleaner, true);
      }
      return progress;
    }
  }

  /** No batch keeps its producer. */
  static final class ProducersForgotten extends WrongPlan {
    @Override
    CompactionPassPlan instead(CompactionPassPlan plan) {
      LogTransactions known = plan.log().transactions();
      LogState log =
          new DiskMutants.NoProducerState()
              .reported(plan.log())
              .with(
                  new LogTransactions(
                      known.open(), HashTreePMap.empty(), List.of(), 0, known.aborted()));
      return new CompactionPassPlan(
          log, plan.end(), plan.highWatermark(), plan.retained(), plan.salt(), false);
    }
  }

  /** Records of several leader epochs share a batch. */
  static final class EpochsMerged extends MutationPoints {
    @Override
    public CleanerProgress clean(LogCleaner cleaner, BatchSource source, long wallClockMs) {
      LogState log = cleaner.plan().log();
      return cleaner.step(
          changing(source, it -> it.putInt(LEADER_EPOCH, log.epochs().epochAt(log.startOffset()))),
          wallClockMs);
    }
  }

  /**
   * A pass stops looking for obsolete records when its key map is full, but reports its whole range
   * as compacted.
   */
  static final class OneRoundOnly extends WrongPlan {
    @Override
    CompactionPassPlan instead(CompactionPassPlan plan) {
      long full = plan.log().cleaning().range().firstDirty() + 5;
      return new CompactionPassPlan(
          plan.log(),
          plan.end(),
          plan.highWatermark(),
          new CompactionPassPlan.Retained(
              full, Long.MAX_VALUE, plan.retained().tombstones(), plan.retained().isInternal()),
          plan.salt(),
          false);
    }

    @Override
    public LogState applied(LogState log, LogEvent event) {
      if (event instanceof BatchesCleaned last && last.completed() != null) {
        CleanedRange it = last.completed();
        CleanedRange whole =
            new CleanedRange(
                it.start(),
                it.end(),
                it.highWatermark(),
                it.end(),
                it.tombstonesRemovedBelow(),
                new CleanedRange.Tombstones(it.end(), last.writtenAt()));
        return log.apply(new BatchesCleaned(last.content(), last.writtenAt(), whole));
      }
      return log.apply(event);
    }
  }

  /** Changes what the mark phase reports about the records that must be erased. */
  private abstract static class WrongFindings extends MutationPoints {
    abstract Erasable instead(Erasable found);

    @Override
    public CleanerProgress clean(LogCleaner cleaner, BatchSource source, long wallClockMs) {
      CleanerProgress progress = cleaner.step(source, wallClockMs);
      return progress instanceof CleanerProgress.Marked it
          ? new CleanerProgress.Marked(
              it.firstDirty(),
              it.youngTimestamp(),
              it.partial(),
              it.bytes(),
              instead(it.erasable()))
          : progress;
    }
  }

  static final class DeadDataIgnored extends WrongFindings {
    @Override
    Erasable instead(Erasable found) {
      return new Erasable(false, false, false, found.blockedSince());
    }
  }

  static final class ExpiredTombstonesIgnored extends WrongFindings {
    @Override
    Erasable instead(Erasable found) {
      return new Erasable(found.data(), false, found.keepsTombstones(), found.blockedSince());
    }
  }

  static final class KeptTombstonesForgotten extends WrongFindings {
    @Override
    Erasable instead(Erasable found) {
      return new Erasable(found.data(), found.remains(), false, found.blockedSince());
    }
  }

  static final class EveryPassErases extends MutationPoints {
    @Override
    public LogState applied(LogState log, LogEvent event) {
      if (event instanceof LogEvent.CleaningRecorded recorded) {
        ErasureProgress real = recorded.erasure();
        var claimed =
            new ErasureProgress(
                real.since(),
                log.endOffset(),
                real.pending(),
                real.pending(),
                ErasureProgress.NONE.remains());
        return log.apply(new LogEvent.CleaningRecorded(recorded.pass(), recorded.scan(), claimed));
      }
      return log.apply(event);
    }
  }
}
