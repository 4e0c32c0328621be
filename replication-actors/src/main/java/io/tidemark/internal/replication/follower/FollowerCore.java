package io.tidemark.internal.replication.follower;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.replication.follower.DivergenceResolver.Resolution;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchProducerIdsResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FetchScheduler.Phase;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;

/**
 * The follower's side of log replication during one leader epoch, for a partition or for the
 * controller quorum's metadata log. The follower repeats this loop:
 *
 * <ol>
 *   <li>It fetches from its own log end offset ({@link FetchScheduler}).
 *   <li>It validates the response and its batches ({@link FollowerLogRules}).
 *   <li>It appends the batches, unless it must first delete records that retention or compaction
 *       has removed on the leader ({@link LeaderCleanupTracker}).
 *   <li>When they are durable, it updates its high watermark ({@link FollowerHighWatermark}).
 *   <li>If the leader reports a divergence instead, it truncates ({@link DivergenceResolver}).
 * </ol>
 *
 * <p>Invariant: a fetch response is applied only to the log for which it was requested, without any
 * other append or truncation in between. Only the response to the one outstanding request counts,
 * and that response is held back until the follower's previous append is durable. The exception is Tidemark's internal topics, whose leaders also <em>push</em> records, that is, send them without waiting for a fetch. {@link PushedRecordBuffer} explains why that is safe.
 */
public final class FollowerCore {
  private final FollowerIdentity who;
  private final LogWriter writer;
  private final FollowerHighWatermark highWatermark;
  private final FetchScheduler fetcher;
  private final PushedRecordBuffer pushed;
  private final LeaderCleanupTracker cleanup;
  private final DivergenceResolver divergence;
  private final FollowerInvariants invariants;
  private long badBatches;
  /** Why the log's state could not be read from the object store; null unless the last attempt failed. */
  private @Nullable String trailerFailure;
  private boolean cleans;

  /** A response that has arrived while the previous append is still in flight; null if there is none. */
  private @Nullable FetchResponse fetchedAhead;

  public FollowerCore(
      FollowerIdentity who,
      ReplicaSettings settings,
      LogWriter writer,
      long initialHighWatermark,
      RequestIdGenerator ids) {
    this.who = who;
    this.writer = writer;
    this.highWatermark = new FollowerHighWatermark(initialHighWatermark);
    this.fetcher = new FetchScheduler(who, settings, writer, highWatermark, ids);
    this.pushed = fetcher.pushed();
    this.cleanup = new LeaderCleanupTracker(who);
    this.divergence = new DivergenceResolver(who, writer, highWatermark);
    this.invariants = new FollowerInvariants(initialHighWatermark);
  }

  // The fetch loop: fetch, validate, append, and update the high watermark

  /** Sends the first fetch. */
  public void start(ReplicaStep step) {
    fetcher.start(step);
  }

  /** Handles a fetch response from the leader. The response to the outstanding fetch is applied as soon as the previous append is durable. Any other response is ignored, unless it has pushed records that may continue the log. */
  public void fetchAnswered(long answeredId, FetchResponse response, ReplicaStep step) {
    invariants.observe(response);
    Phase phase = fetcher.phase();
    if (phase != Phase.FETCHING && phase != Phase.WRITING) {
      return;
    }
    List<RecordBatch> batches = pushed.received(answeredId, response, writer.log());
    // A push carries the ID of the fetch, and may overtake the actual response to that fetch.
boolean skips =
        batches != null
            && !batches.isEmpty()
            && batches.get(0).baseOffset() > fetcher.lastFetch().fetchOffset();
    boolean isAwaited = fetcher.awaits(answeredId) && fetchedAhead == null && !skips;
    if (isAwaited && phase == Phase.FETCHING) {
      handle(response, step);
    } else if (isAwaited) {
      // The previous append is not durable yet.
fetchedAhead = response;
    } else if (batches != null) {
      // Buffer the pushed records until the log has reached their offset.
pushed.keep(response, batches);
      highWatermark.setLeader(Math.max(highWatermark.leader(), pushed.highWatermark()));
      highWatermark.followLeader(writer.log());
      takePushed(step);
    }
  }

  /** Acts on the awaited fetch response, which contains an error, a divergence, or the records that continue the log. */
  private void handle(FetchResponse response, ReplicaStep step) {
    fetcher.answered();
    String problem = FollowerLogRules.problemOfOffsets(response);
    FetchResponse.Diverging diverging = response.diverging();
    if (response.error() == ErrorCode.OFFSET_OUT_OF_RANGE) {
      // The leader's offsets will show whether this log is too far behind, or has diverged.
fetcher.askForEpochOffsets(step);
    } else if (response.error() != ErrorCode.NONE) {
      failed(response.error(), step);
    } else if (problem != null) {
      refuse(problem, step);
    } else if (diverging != null) {
      // The response's high watermark is ignored, because it refers to a different log.
handleDivergence(diverging, response.logStartOffset(), step);
    } else {
      accept(response, step);
    }
  }

  /** Notes the leader's high watermark and appends the response's records, unless the follower must first remove old records as its leader has done. */
  private void accept(FetchResponse response, ReplicaStep step) {
    LogState log = writer.log();
    highWatermark.setLeader(Math.max(response.highWatermark(), pushed.highWatermark()));
    cleanup.update(response);
    if (cleanup.needsTrailer(log)) {
      // The next records are only in the object store, so the follower skips them (KIP-405).
step.add(cleanup.readTrailer(fetcher.awaitTrailer()));
      return;
    }
    trailerFailure = null;
    fetcher.succeeded(response.records().remaining(), step.now());
    LogEvent deletion = deletionBefore(response, log, step);
    if (deletion != null) {
      // The response's records are fetched again when the deletion is durable.
      write(deletion, step);
    } else {
      append(FollowerLogRules.check(log, response.records(), who.leaderEpoch()), step);
    }
  }

  /** Appends the batches up to the first invalid one, or fetches again if there are none. */
  private void append(FollowerLogRules.ValidatedBatches checked, ReplicaStep step) {
    if (checked.problem() != null) {
      badBatches++;
      warn("rejected records from broker %s in epoch %s: %s", checked.problem(), step);
    }
    List<RecordBatch> batches = checked.good().list();
    if (!batches.isEmpty()) {
      fetcher.resetWait();
      long end = batches.get(batches.size() - 1).nextOffset();
      // The append also stores the high watermark: the leader's, as far as this log will reach.
long committed = Math.max(writer.log().startOffset(), Math.min(highWatermark.leader(), end));
      write(new BatchesAppended(checked.good(), committed), step);
      if (checked.problem() == null && end < highWatermark.leader()) {
        // The follower is catching up, so it lets the network and the disk work in parallel.
fetcher.fetchAhead(step);
      }
    } else if (checked.problem() != null) {
      fetcher.backOff(step.now());
    } else {
      boolean progressed = highWatermark.followLeader(writer.log());
      boolean awaitsUpload = cleans && archived().offset() < highWatermark.local();
      fetcher.fetchAfterEmptyResponse(progressed, awaitsUpload, step);
    }
  }

  /** Writes an event to the log, and suspends fetching until {@link #persisted} is called. */
  private void write(LogEvent event, ReplicaStep step) {
    if (event instanceof LogTruncated || event instanceof LogRestarted) {
      // Records that were pushed earlier need not continue the truncated log.
pushed.reset();
    }
    fetcher.awaitWrite();
    writer.write(event, step);
  }

  /** Continues after a write has become durable. The high watermark may now cover the new records, and the next fetch acknowledges them. */
  public void persisted(ReplicaStep step) {
    boolean writing = fetcher.phase() == Phase.WRITING;
    if (writing && writer.isBusy()) {
      // This was another write, such as compaction's. The follower's own write may be about to
// discard records that the leader lacks, which must not count as committed in the meantime.
      highWatermark.keepWithin(writer.log());
      return;
    }
    highWatermark.followLeader(writer.log());
    if (writing) {
      FetchResponse response = fetchedAhead;
      fetchedAhead = null;
      fetcher.resumeAfterWrite(step);
      if (response != null) {
        handle(response, step);
      }
      takePushed(step);
    }
  }

  // Truncating a log that has diverged from the leader's

  /** Discards the records that the leader does not have, after the leader has reported where the last common epoch ends. */
private void handleDivergence(FetchResponse.Diverging diverging, long leaderStartOffset, ReplicaStep step) {
Resolution decision = divergence.diverged(diverging.epoch(), diverging.endOffset(), leaderStartOffset, step);
TruncationInvariants.checkDivergence(writer.log(), highWatermark(), diverging, leaderStartOffset, decision);
truncate(decision, step); }

  /** Compares the log with the leader's offsets after a fetch was out of range, and truncates or empties it if necessary. */
  public void offsetsForLeaderEpochAnswered(
      long answeredId, OffsetsForLeaderEpochResponse response, ReplicaStep step) {
    if (!awaits(answeredId) || fetcher.phase() != Phase.FETCHING_EPOCH_OFFSETS) {
      return;
    }
    if (response.error() != ErrorCode.NONE) {
      failed(response.error(), step);
    } else if (response.logStartOffset() > response.logEndOffset()) {
      refuse("a log start offset above the log end offset", step);
    } else {
      Resolution decision = divergence.outOfRange(response, step);
      TruncationInvariants.checkOutOfRange(writer.log(), response, decision);
      truncate(decision, step);
    }
  }

  /** Carries out the decision about a log that does not match the leader's. */
private void truncate(Resolution resolution, ReplicaStep step) {
if (resolution instanceof Resolution.Discard discard) { write(discard.truncation(), step);
} else if (resolution instanceof Resolution.LeaderLacksCommittedRecords) { fetcher.fenced();
} else if (resolution instanceof Resolution.FetchAgain) { fetcher.backOff(step.now());
} else { throw new IllegalArgumentException("unknown resolution " + resolution); }
  }

  /** Forbids truncating records that were committed in this epoch or a later one. */
  public void keepCommittedSince(int lastUncleanEpoch) {
    divergence.keepCommittedSince(lastUncleanEpoch);
  }

  /** Returns whether the follower has stopped, because the leader lacks committed records. */
  public boolean isAheadOfLeader() {
    return divergence.isAheadOfLeader();
  }

  // Errors and timeouts

  /** Retries after an error, unless the error shows that this leader epoch is over. The follower then waits for new metadata. */
  private void failed(ErrorCode error, ReplicaStep step) {
    if (error == ErrorCode.FENCED_LEADER_EPOCH) {
      fetcher.fenced();
    } else {
      fetcher.backOff(step.now());
    }
  }

  /** Warns of a response whose offsets no leader's log can have, and fetches again after a backoff. */
  private void refuse(String problem, ReplicaStep step) {
    warn("ignored an invalid answer from broker %s in epoch %s: %s; asking again", problem, step);
    fetcher.backOff(step.now());
  }

  private void warn(String format, String problem, ReplicaStep step) {
    step.add(Report.warning(format.formatted(who.leader(), who.leaderEpoch(), problem)));
  }

  /** Ends a pause, or repeats a request that has timed out. */
  public void timePassed(ReplicaStep step) {
    fetcher.timePassed(step);
  }

  public long nextDeadline() {
    return fetcher.nextDeadline();
  }

  /**
   * Repeats a long-waiting fetch at the leader's request, because that fetch or its response was
   * lost.
   */
  public void wakeUp(ReplicaStep step) {
    fetcher.wakeUp(step);
  }

  // Following a leader that has removed old records

  /** Returns the event that follows the leader's compaction, retention or tiering, and must be written before the next append. Returns null if there is nothing to delete. */
  private @Nullable LogEvent deletionBefore(FetchResponse response, LogState log, ReplicaStep step) {
    LogEvent restart = cleanup.followCompaction(log, response.cleaned(), step);
    if (restart != null) {
      return restart;
    }
    LogEvent newStart = cleanup.followLogStart(log, highWatermark.local());
    if (newStart != null) {
      fetcher.resetWait();
      return newStart;
    }
    return cleanup.followLocalStart(log);
  }

  /**
   * Stores the IDs of the producers that wrote before this log's start, if the leader knows them.
   */
  public void producerIdsAnswered(
      long answeredId, FetchProducerIdsResponse response, ReplicaStep step) {
    if (!awaits(answeredId) || fetcher.phase() != Phase.FETCHING_PRODUCERS) {
      return;
    }
    if (response.error() != ErrorCode.NONE) {
      failed(response.error(), step);
    } else if (response.producers().areKnown()) {
      write(new LogEvent.ProducersLearned(response.producers()), step);
    } else {
      fetcher.fetchWithoutProducers(step);
    }
  }

  /**
   * Replaces the log with a reference to the records in the object store, so that only the records
   * on the leader's disk have to be copied (KIP-405).
   *
   * @param event the log event that makes the replacement; null if the read has failed
   */
  public void trailerRead(long answeredId, @Nullable LogEvent event, @Nullable String failure, ReplicaStep step) {
    if (!awaits(answeredId) || fetcher.phase() != Phase.READING_TRAILER) {
      return;
    }
    if (event != null) {
      write(event, step);
    } else {
      if (trailerFailure == null) {
        step.add(Report.warning("cannot catch up, and retries: " + failure));
      }
      fetcher.backOff(step.now());
    }
    trailerFailure = failure;
  }

  // Pushed records and the pace of fetching

  /**
   * Handles buffered pushed records as if they were the response to the outstanding fetch, or
   * fetches again if a push was lost.
   */
  private void takePushed(ReplicaStep step) {
    if (fetcher.phase() != Phase.FETCHING) {
      return;
    }
    FetchResponse next = pushed.take(writer.log().endOffset());
    if (next != null) {
      handle(next, step);
    } else if (pushed.areMissing(writer.log().endOffset()) && fetcher.lastFetch().maxWaitMs() > 0) {
      fetcher.fetch(step);
    }
  }

  /**
   * Sets whether this follower accepts records that the leader sends without waiting for a fetch.
   */
  public void setTakesPushes(boolean takes) {
    fetcher.setTakesPushes(takes);
  }

  /** Asks the leader for prompt updates of the high watermark until the given time. */
  public void consumersWaitUntil(long until, ReplicaStep step) {
    fetcher.consumersWaitUntil(until, step);
  }

  /**
   * Sets whether the topic is compacted. Compaction waits for the leader's uploads, so the follower
   * then avoids minutes-long fetches until it has heard of the upload. A lost response would
   * otherwise delay compaction.
   */
  public void setCleans(boolean isCompacted) {
    cleans = isCompacted;
  }

  /** Sets whether this replica is in sync. An in-sync replica is not throttled. */
  public void setInSync(boolean inSync, ReplicationThrottle throttle, long now) {
    fetcher.setInSync(inSync, throttle, now);
  }

  /** Gives up this replica's turn to catch up. Only a few lagging replicas of a node fetch at a time, so another replica may be waiting for that turn. */
  public void end() {
    fetcher.releaseTurn();
  }

  // The follower's state

  public FollowerIdentity following() {
    return who;
  }

  public long highWatermark() {
    return highWatermark.local();
  }

  /** Returns how far the log is in the object store, according to the leader's last response. */
  public FetchResponse.Archived archived() {
    return cleanup.archived();
  }

  /**
   * Returns why this follower could not read the log's state from the object store, or null if the read
   * succeeded or was not needed.
   */
  public @Nullable String trailerFailure() {
    return trailerFailure;
  }

  /** Returns how many fetched batches were rejected as corrupt or misplaced. */
  public long badBatches() {
    return badBatches;
  }

  /** Returns whether the request is outstanding, even if its response must wait for the disk. */
  public boolean awaits(long answeredId) {
    return fetcher.awaits(answeredId);
  }

  /** Returns whether the request is outstanding, and its response would be applied at once. */
  public boolean isAnswerTo(long answeredId) {
    return awaits(answeredId) && fetcher.phase() != Phase.WRITING;
  }

  /** Checks this follower's state and effects. Call this at the end of each step. */
  public void checkInvariants(ReplicaStep step) {
    invariants.checkStep(highWatermark(), writer.log(), step.effects());
  }
}
