package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.retry.RetryState.NEVER;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.List;
import java.util.UUID;

/**
 * Follows one leader during one epoch. It fetches from its own log end, appends the records, and
 * truncates records that the leader does not have.
 *
 * <p>Invariants: at most one request is outstanding, and only its answer counts. While the log is
 * being written, the follower fetches only the records after the append in flight, and their answer
 * waits for the disk. So an answer always fits the log for which it was requested. Further answers
 * count only by the rule of {@link PushedRecordBuffer}.
 */
public final class FollowerCore {

  /**
   * The identities of follower and leader.
   *
   * @param brokerEpoch the follower's incarnation; −1 in a quorum
   * @param directoryId the follower's directory in a quorum; null otherwise
   */
  public record Identities(
      PartitionId partition,
      int self,
      long brokerEpoch,
      UUID directoryId,
      int leader,
      int leaderEpoch) {}

  private enum Phase {
    /** A fetch is outstanding. */
    FETCHING,
    /** The fetch offset was out of range, and the follower asks the leader about its log. */
    FETCHING_EPOCH_OFFSETS,
    /**
     * The follower is behind its leader's local start, and reads the state there from the store.
     */
    READING_TRAILER,
    /** The log began after a deletion, and the follower asks who wrote before. */
    FETCHING_PRODUCERS,
    /** The log is being written. */
    WRITING,
    /** Pausing after a failure, or waiting for permission to catch up. */
    BACKING_OFF,
    /** The leader has a newer epoch, or lacks committed records; waiting for new metadata. */
    FENCED
  }

  /**
   * How long a reader counts as present after its last fetch. Idle readers fetch again within half
   * a second, busy ones less often.
   */
  private static final long READERS_STAY_NANOS = 5_000_000_000L;

  private static final long LONGEST_PAUSE_NANOS = 1_000_000_000;

  private final Identities who;
  private final ReplicaSettings settings;
  private final LogWriter writer;
  private Phase phase = Phase.BACKING_OFF;
  private final RetryState request;
  private long readersStayUntil;
  private int waitMs;
  private long highWatermark;
  private long leaderHighWatermark;
  private long leaderStart;
  private long badBatches;

  /** Null while this replica is in sync, because it is not throttled then. */
  private CatchUpThrottle catchUp;

  /** Null in a quorum. Its fetches are heartbeats, which are neither delayed nor parked. */
  private FetchRetryPacer retries;

  /** Whether the deadline leads to a retry that has not reserved its time yet. */
  private boolean retriesNext;

  /** The next fetch waits for the throttle or a turn. */
  private boolean throttled;

  private long failingSince = Long.MAX_VALUE;

  /** Whether the outstanding request is for the records after the append in flight. */
  private boolean fetchingAhead;

  /** The answer to that request, while the append is still in flight. */
  private FetchResponse fetchedAhead;

  /** The leader's cleaning pass whose result this follower copies; −1 for none. */
  private long copiedPass = -1;

  /** See {@link #keepCommittedSince}. A quorum member has its own rule. */
  private int uncleanEpoch = Integer.MAX_VALUE;

  private boolean aheadOfLeader;
  private boolean leaderForgotProducers;

  private FetchResponse.Archived archived = FetchResponse.Archived.UNKNOWN;
  private String trailerFailure;
  private boolean cleans;

  private final PushedRecordBuffer pushed;
  private boolean takesPushes;

  /** Null before the first one. */
  private FetchRequest lastFetch;

  public FollowerCore(
      Identities who,
      ReplicaSettings settings,
      LogWriter writer,
      long highWatermark,
      RequestIdGenerator ids) {
    this.who = who;
    this.settings = settings;
    this.writer = writer;
    this.request = new RetryState(ids);
    this.pushed = new PushedRecordBuffer(who.leaderEpoch(), settings.fetchMaxBytes());
    this.waitMs = settings.fetchMaxWaitMs();
    this.highWatermark = highWatermark;
    this.leaderHighWatermark = highWatermark;
  }

  /** A reader has fetched from this replica, and will probably do so again soon. */
  public void readerAsked(long now) {
    readersStayUntil = now + READERS_STAY_NANOS;
  }

  public void start(ReplicaStep step) {
    readersStayUntil = step.now();
    fetch(step);
  }

  /** Sets whether this replica is in sync. An in-sync replica is not throttled. */
  public void setInSync(boolean inSync, ReplicationThrottle throttle, long now) {
    retries = throttle.retries();
    if (!inSync && catchUp == null) {
      catchUp = new CatchUpThrottle(throttle);
      // A leader adds only a follower that has fetched recently.
      request.retryAt(isParked() ? Math.min(request.dueAt(), now) : request.dueAt());
    } else if (inSync && catchUp != null) {
      end();
      catchUp = null;
      request.retryAt(phase == Phase.BACKING_OFF ? now : request.dueAt());
    }
  }

  /** From now on, it never truncates records that were committed in this epoch or a later one. */
  public void keepCommittedSince(int lastUncleanEpoch) {
    uncleanEpoch = lastUncleanEpoch;
  }

  /** Returns whether it has stopped following, because the leader lacks committed records. */
  public boolean isAheadOfLeader() {
    return aheadOfLeader;
  }

  /** The leader misses this follower's fetch, so the parked one or its answer was lost. */
  public void wakeUp(ReplicaStep step) {
    if (isParked()) {
      waitMs = settings.fetchMaxWaitMs();
      fetch(step);
    }
  }

  private boolean isParked() {
    return phase == Phase.FETCHING && lastFetch.isParked();
  }

  /** Stops following or pauses, so that other replicas can catch up. */
  public void end() {
    if (catchUp != null) {
      catchUp.leave();
    }
  }

  public Identities following() {
    return who;
  }

  public long highWatermark() {
    return highWatermark;
  }

  /** What the leader has last said about the object store. */
  public FetchResponse.Archived archived() {
    return archived;
  }

  /** Why this follower cannot take over its leader's remote part; null if it can, or need not. */
  public String trailerFailure() {
    return trailerFailure;
  }

  /** Number of fetched batches that were rejected. */
  public long badBatches() {
    return badBatches;
  }

  public boolean isAnswerTo(long answeredId) {
    return request.awaits(answeredId) && phase != Phase.WRITING;
  }

  /**
   * Returns whether the request is outstanding, including one for the records after the append in
   * flight.
   */
  public boolean awaits(long answeredId) {
    return request.awaits(answeredId);
  }

  /** See {@code FetchPolicy.pushesTo}. */
  public void setTakesPushes(boolean takes) {
    takesPushes = takes;
  }

  public void fetchAnswered(long answeredId, FetchResponse response, ReplicaStep step) {
    if (phase != Phase.FETCHING && phase != Phase.WRITING) {
      return;
    }
    List<RecordBatch> batches = pushed.received(answeredId, response, writer.log());
    boolean skips =
        batches != null
            && !batches.isEmpty()
            && batches.get(0).baseOffset() > lastFetch.fetchOffset();
    boolean isAwaited = request.awaits(answeredId) && fetchedAhead == null && !skips;
    if (isAwaited && phase == Phase.FETCHING) {
      answered(response, step);
    } else if (isAwaited) {
      fetchedAhead = response;
    } else if (batches != null) {
      pushed.keep(response, batches);
      leaderHighWatermark = Math.max(leaderHighWatermark, pushed.highWatermark());
      highWatermark = clamp(leaderHighWatermark);
      takePushed(step);
    }
  }

  /** Pushed records replace the answer to the outstanding fetch. */
  private void takePushed(ReplicaStep step) {
    if (phase != Phase.FETCHING) {
      return;
    }
    FetchResponse next = pushed.take(writer.log().endOffset());
    if (next != null) {
      answered(next, step);
    } else if (pushed.areMissing(writer.log().endOffset()) && lastFetch.maxWaitMs() > 0) {
      fetch(step);
    }
  }

  private void answered(FetchResponse response, ReplicaStep step) {
    request.end(NEVER);
    switch (response.error()) {
      case NONE -> {
        if (response.logStartOffset() > response.highWatermark()) {
          // No leader's log can start there, and following it would delete this log.
          refuse("a log start offset above the high watermark", step);
          return;
        }
        if (response.cleaned().highWatermark() > response.highWatermark()) {
          refuse("a cleaned high watermark above the high watermark", step);
          return;
        }
        if (response.archived().localStartOffset() > response.highWatermark()) {
          refuse("a local start offset above the high watermark", step);
          return;
        }
        FetchResponse.Diverging diverging = response.diverging();
        if (diverging != null) {
          truncate(diverging.epoch(), diverging.endOffset(), response.logStartOffset(), step);
        } else {
          take(response, step);
        }
      }
      case FENCED_LEADER_EPOCH -> fenced();
      case OFFSET_OUT_OF_RANGE -> askForEpochOffsets(step);
      default -> backOff(step.now());
    }
  }

  private void askForEpochOffsets(ReplicaStep step) {
    pushed.reset();
    phase = Phase.FETCHING_EPOCH_OFFSETS;
    int epoch = Math.max(0, writer.log().lastEpoch());
    ask(new OffsetsForLeaderEpochRequest(who.partition(), who.leaderEpoch(), epoch), 0, step);
  }

  /** Appends the fetched batches. Other work can continue while the valid batches are written. */
  private void take(FetchResponse response, ReplicaStep step) {
    leaderHighWatermark = Math.max(response.highWatermark(), pushed.highWatermark());
    leaderStart = response.logStartOffset();
    archived = response.archived();
    if (archived.localStartOffset() > writer.log().endOffset()) {
      readTrailer(step);
      return;
    }
    trailerFailure = null;
    failingSince = Long.MAX_VALUE;
    if (catchUp != null) {
      catchUp.received(response.records().remaining(), step.now());
    }
    if (beginCopy(response.cleaned(), step) || advanceStart(step)) {
      return;
    }
    if (archived.localStartOffset() > writer.log().localStartOffset()) {
      write(new LogEvent.LocalStartAdvanced(archived.localStartOffset()), step);
      return;
    }
    FollowerLogRules.ValidatedBatches checked =
        FollowerLogRules.check(writer.log(), response.records(), who.leaderEpoch());
    if (checked.problem() != null) {
      badBatches++;
      step.add(
          new Report(
              true,
              "rejected records from broker %s in epoch %s: %s"
                  .formatted(who.leader(), who.leaderEpoch(), checked.problem())));
    }
    if (!checked.good().list().isEmpty()) {
      waitMs = settings.fetchMaxWaitMs();
      List<RecordBatch> batches = checked.good().list();
      long end = batches.get(batches.size() - 1).nextOffset();
      long committed = Math.max(writer.log().startOffset(), Math.min(leaderHighWatermark, end));
      write(new BatchesAppended(checked.good(), committed), step);
      if (checked.problem() == null && end < leaderHighWatermark) {
        fetchAhead(step);
      }
    } else if (checked.problem() != null) {
      backOff(step.now());
    } else {
      if (lastFetch.maxWaitMs() == 0) {
        pushed.forgetMissing();
      }
      // A lagging replica gets no records only while the leader throttles it.
      boolean isBehind = missing(writer.log()) > 0;
      boolean news = fetchingAhead || isBehind || clamp(leaderHighWatermark) != highWatermark;
      highWatermark = clamp(leaderHighWatermark);
      waitMs = news ? settings.fetchMaxWaitMs() : Math.min(2 * waitMs, settings.idleWaitMaxMs());
      if (!news && mayPark()) {
        send(writer.log(), FetchRequest.PARKED_WAIT_MS, step);
      } else {
        fetch(step);
      }
    }
  }

  /** Other replicas may catch up meanwhile. The read always ends, so it needs no deadline. */
  private void readTrailer(ReplicaStep step) {
    end();
    pushed.reset();
    phase = Phase.READING_TRAILER;
    fetchingAhead = false;
    long id = request.send(NEVER);
    step.add(
        new ReplicaEffect.ReadTrailer(
            id, leaderStart, archived.localStartOffset(), archived.lastRemoteEpoch()));
  }

  /**
   * Replaces the log by the leader's remote part, so that only the local part is copied (KIP-405).
   *
   * @param event null if the read has failed
   */
  public void trailerRead(long answeredId, LogEvent event, String failure, ReplicaStep step) {
    if (!request.awaits(answeredId) || phase != Phase.READING_TRAILER) {
      return;
    }
    if (event != null) {
      write(event, step);
    } else {
      if (trailerFailure == null) {
        step.add(new Report(true, "cannot catch up, and retries: " + failure));
      }
      backOff(step.now());
    }
    trailerFailure = failure;
  }

  /** A repair can raise both offsets without a new pass. */
  private static boolean hasRangeOf(FetchResponse.Cleaned cleaned, LogState log) {
    return log.cleaning().highWatermark() == cleaned.highWatermark()
        && log.cleaning().range().tombstonesRemovedBelow() == cleaned.tombstonesRemovedBelow();
  }

  /**
   * An idle partition should cost nothing. Only new records or deletions concern an in-sync
   * follower whose records are all committed. The leader wakes it if it does not acknowledge those.
   */
  private boolean mayPark() {
    boolean awaitsUpload = cleans && archived.offset() < highWatermark;
    return retries != null
        && catchUp == null
        && highWatermark == writer.log().endOffset()
        && !awaitsUpload;
  }

  /** A follower that cleans its log does not park before the upload, whose news could be lost. */
  public void setCleans(boolean isCompacted) {
    cleans = isCompacted;
  }

  /**
   * Below its cleaned high watermark, the leader may have removed tombstones and markers that this
   * log lacks. So a log that ends there is dropped, and copies the whole result of one pass.
   */
  private boolean beginCopy(FetchResponse.Cleaned cleaned, ReplicaStep step) {
    LogState log = writer.log();
    if (log.endOffset() >= cleaned.highWatermark()
        || log.isHalfCopied() && copiedPass == cleaned.pass() && hasRangeOf(cleaned, log)) {
      return false;
    }
    copiedPass = cleaned.pass();
    step.add(
        new Report(
            !log.isEmpty(),
            "copying the whole log from broker %s, which has compacted it up to offset %s; this log ended at %s"
                .formatted(who.leader(), cleaned.highWatermark(), log.endOffset())));
    write(
        new LogRestarted(leaderStart, cleaned.highWatermark(), cleaned.tombstonesRemovedBelow()),
        step);
    return true;
  }

  /**
   * Deletes records that the leader has already deleted. They may differ from the leader's old
   * records, which can no longer be compared. The leader's next batches may also begin before this
   * log's end.
   */
  private boolean advanceStart(ReplicaStep step) {
    long start = Math.min(leaderStart, writer.log().endOffset());
    if (start <= writer.log().startOffset()) {
      return false;
    }
    waitMs = settings.fetchMaxWaitMs();
    write(FollowerLogRules.startAt(writer.log(), start, highWatermark, who.leaderEpoch()), step);
    return true;
  }

  /**
   * Truncates the log, and ignores the high watermark in the answer, because it refers to a
   * different log.
   *
   * @param epoch the highest epoch that both logs may have in common
   * @param endOffset end of that epoch in the leader's log
   */
  private void truncate(int epoch, long endOffset, long startOfLeader, ReplicaStep step) {
    LogState log = writer.log();
    boolean endsBefore = endOffset < log.startOffset();
    if (endsBefore || (endOffset <= startOfLeader && log.startOffset() < startOfLeader)) {
      // The leader has none of this log's records, but has other records before this log's
      // start.
      restart(startOfLeader, step);
      return;
    }
    leaderHighWatermark = highWatermark;
    cut(FollowerLogRules.cutAt(log, highWatermark, epoch, endOffset), startOfLeader, step);
  }

  /**
   * Only an unclean election removes committed markers, or records in the object store. The
   * follower then copies the whole log again, to learn which transactions are open.
   */
  private void cut(long end, long startOfLeader, ReplicaStep step) {
    if (refusesToLose(end, step)) {
      return;
    }
    reportCut(writer.log(), end, step);
    if (end
        < Math.max(writer.log().transactions().undoableFrom(), writer.log().localStartOffset())) {
      leaderHighWatermark = startOfLeader;
      write(new LogRestarted(startOfLeader), step);
    } else {
      write(new LogTruncated(end), step);
    }
  }

  /**
   * Only an unclean election may lose committed records. Without one, the leader's disk has gone
   * back in time, and this log may be the last copy.
   */
  private boolean refusesToLose(long from, ReplicaStep step) {
    LogState log = writer.log();
    aheadOfLeader =
        Math.max(from, log.startOffset()) < highWatermark
            && log.epochs().epochAt(highWatermark - 1) >= uncleanEpoch;
    if (aheadOfLeader) {
      String message =
          "broker %s leads epoch %s, but lacks the committed records from offset %s to %s; it may run on an old copy of its directory. This replica keeps its log, and does not follow. See 'A leader lacks committed records' in docs/how-to/operating.md";
      step.add(
          new Report(
              true, message.formatted(who.leader(), who.leaderEpoch(), from, highWatermark)));
      fenced();
    }
    return aheadOfLeader;
  }

  private void reportCut(LogState log, long end, ReplicaStep step) {
    if (end == log.endOffset()) {
      return;
    }
    long lost = Math.max(0, highWatermark - end);
    step.add(
        new Report(
            lost > 0,
            "truncating the log from offset %s to %s to follow broker %s in epoch %s%s"
                .formatted(
                    log.endOffset(),
                    end,
                    who.leader(),
                    who.leaderEpoch(),
                    lost > 0 ? ": " + lost + " records below the high watermark are lost" : "")));
  }

  public void offsetsForLeaderEpochAnswered(
      long answeredId, OffsetsForLeaderEpochResponse response, ReplicaStep step) {
    if (request.awaits(answeredId) && phase == Phase.FETCHING_PRODUCERS) {
      producersAnswered(response, step);
      return;
    }
    if (!request.awaits(answeredId) || phase != Phase.FETCHING_EPOCH_OFFSETS) {
      return;
    }
    LogState log = writer.log();
    if (response.error() == ErrorCode.FENCED_LEADER_EPOCH) {
      fenced();
    } else if (response.error() != ErrorCode.NONE) {
      backOff(step.now());
    } else if (response.logStartOffset() > response.logEndOffset()) {
      refuse("a log start offset above the log end offset", step);
    } else if (response.logEndOffset() < log.startOffset()
        || (log.epochs().isEmpty() && log.startOffset() != response.logStartOffset())) {
      restart(response.logStartOffset(), step);
    } else if (response.logEndOffset() < log.endOffset() && response.endOffset() >= 0) {
      // The end of an epoch is always the end of a batch. The leader's log end may be inside a
      // batch of this log.
      truncate(response.epoch(), response.endOffset(), response.logStartOffset(), step);
    } else if (response.logStartOffset() > log.endOffset()) {
      restart(response.logStartOffset(), step);
    } else if (response.endOffset() < 0 && !log.epochs().isEmpty()) {
      // The leader never had this log's last epoch, so it has none of these records.
      leaderHighWatermark = highWatermark;
      List<LeaderEpochs.Entry> epochs = log.epochs().entries();
      long end = Math.max(log.startOffset(), epochs.get(epochs.size() - 1).startOffset());
      cut(end, response.logStartOffset(), step);
    } else {
      backOff(step.now());
    }
  }

  private void producersAnswered(OffsetsForLeaderEpochResponse response, ReplicaStep step) {
    if (response.error() == ErrorCode.FENCED_LEADER_EPOCH) {
      fenced();
    } else if (response.error() != ErrorCode.NONE) {
      backOff(step.now());
    } else if (response.producers().areKnown()) {
      write(new LogEvent.ProducersLearned(response.producers()), step);
    } else {
      leaderForgotProducers = true;
      fetch(step);
    }
  }

  private void refuse(String what, ReplicaStep step) {
    step.add(
        new Report(
            true,
            "ignored an invalid answer from broker %s in epoch %s: %s; asking again"
                .formatted(who.leader(), who.leaderEpoch(), what)));
    backOff(step.now());
  }

  /** The two logs have no offset in common, so this log starts again at the leader's. */
  private void restart(long offset, ReplicaStep step) {
    if (refusesToLose(offset, step)) {
      return;
    }
    leaderHighWatermark = offset;
    LogState log = writer.log();
    step.add(
        new Report(
            true,
            "restarting the log at offset %s to follow broker %s, which has none of the records in this log [%s, %s)"
                .formatted(offset, who.leader(), log.startOffset(), log.endOffset())));
    write(new LogRestarted(offset), step);
  }

  private void write(LogEvent event, ReplicaStep step) {
    if (event instanceof LogTruncated || event instanceof LogRestarted) {
      pushed.reset();
    }
    phase = Phase.WRITING;
    fetchingAhead = false;
    request.end(NEVER);
    writer.write(event, step);
  }

  /** The append is durable. It counts from now on, and the next fetch acknowledges it. */
  public void persisted(ReplicaStep step) {
    // A cleaner's event may come before the restart of a log whose end the leader does not have.
    boolean waits = phase == Phase.WRITING && writer.isBusy();
    highWatermark = clamp(waits ? highWatermark : leaderHighWatermark);
    if (phase != Phase.WRITING || waits) {
      return;
    }
    FetchResponse response = fetchedAhead;
    fetchedAhead = null;
    if (fetchingAhead) {
      phase = Phase.FETCHING;
    } else {
      fetch(step);
    }
    if (response != null) {
      answered(response, step);
    }
    takePushed(step);
  }

  /**
   * Fetches the next records while the disk writes the last ones, so that network and disk work in
   * parallel. Only a lagging replica does this. An in-sync replica must acknowledge with its next
   * fetch that all its records are durable. Lagging replicas get an immediate answer, because the
   * leader has the records already.
   */
  private void fetchAhead(ReplicaStep step) {
    LogState withInFlight = writer.withInFlight();
    if (withInFlight != writer.log() && mayFetchAt(withInFlight, step.now()) <= step.now()) {
      fetchingAhead = true;
      send(withInFlight, 0, step);
    }
  }

  private long clamp(long hw) {
    return Math.max(writer.log().localStartOffset(), Math.min(hw, writer.log().endOffset()));
  }

  /** Ends pauses, and repeats a request without an answer. The log has not changed since. */
  public void timePassed(ReplicaStep step) {
    if (step.now() < nextDeadline()) {
      return;
    }
    if (retriesNext && retries != null) {
      retriesNext = false;
      request.retryAt(retries.reserve(who.leader(), step.now()));
      if (step.now() < nextDeadline()) {
        return;
      }
    }
    if ((phase == Phase.FETCHING && !throttled)
        || phase == Phase.FETCHING_EPOCH_OFFSETS
        || phase == Phase.FETCHING_PRODUCERS) {
      waitMs = settings.fetchMaxWaitMs();
      end();
    }
    if (phase == Phase.FETCHING_EPOCH_OFFSETS) {
      askForEpochOffsets(step);
    } else {
      attemptFetch(step);
    }
  }

  public long nextDeadline() {
    return phase == Phase.WRITING ? NEVER : request.dueAt();
  }

  private void fenced() {
    end();
    phase = Phase.FENCED;
    request.end(NEVER);
  }

  /**
   * The pause grows with the time of the failures, so it delays the next success by half at most.
   */
  private void backOff(long now) {
    end();
    phase = Phase.BACKING_OFF;
    failingSince = Math.min(failingSince, now);
    long grown = retries == null ? 0 : Math.min((now - failingSince) / 2, LONGEST_PAUSE_NANOS);
    request.end(now + Math.max(grown, settings.retryBackoffMs() * ReplicaSettings.NANOS_PER_MS));
    retriesNext = true;
  }

  private void fetch(ReplicaStep step) {
    request.end(NEVER);
    attemptFetch(step);
  }

  private void attemptFetch(ReplicaStep step) {
    fetchingAhead = false;
    // Before it can lead, it must be able to tell a new producer from one whose batches it lacks.
    boolean lacksProducers =
        catchUp != null && !leaderForgotProducers && !writer.log().producers().earlier().areKnown();
    if (request.isOpen() ? phase == Phase.FETCHING_PRODUCERS : lacksProducers) {
      phase = Phase.FETCHING_PRODUCERS;
      int producers = OffsetsForLeaderEpochRequest.PRODUCERS;
      ask(new OffsetsForLeaderEpochRequest(who.partition(), who.leaderEpoch(), producers), 0, step);
      return;
    }
    long opensAt = mayFetchAt(writer.log(), step.now());
    throttled = opensAt > step.now();
    if (throttled) {
      // While a repetition waits, the late answer to its first attempt still counts.
      phase = request.isOpen() ? Phase.FETCHING : Phase.BACKING_OFF;
      request.retryAt(opensAt);
      retriesNext = false;
      return;
    }
    phase = Phase.FETCHING;
    // The leader holds a fetch of records that it has pushed, unless the fetch may not wait.
    boolean isUrgent = fetchesOffsetsOnly() || pushed.areMissing(writer.log().endOffset());
    send(writer.log(), isUrgent ? 0 : waitMs, step);
  }

  private long mayFetchAt(LogState withInFlight, long now) {
    return catchUp == null ? now : catchUp.opensAt(missing(withInFlight), now);
  }

  private boolean fetchesOffsetsOnly() {
    return catchUp != null && catchUp.fetchesOffsetsOnly();
  }

  /** Number of committed records that the log lacks. */
  private long missing(LogState withInFlight) {
    return leaderHighWatermark - withInFlight.endOffset();
  }

  private void send(LogState withInFlight, int maxWaitMs, ReplicaStep step) {
    throttled = false;
    int minBytes = maxWaitMs == FetchRequest.PARKED_WAIT_MS ? 1 : settings.fetchMinBytes();
    lastFetch =
        new FetchRequest(
            who.self(),
            who.brokerEpoch(),
            who.directoryId(),
            maxWaitMs,
            readersStayUntil - step.now() > 0 ? 0 : minBytes,
            who.partition(),
            who.leaderEpoch(),
            withInFlight.endOffset(),
            writer.log().endOffset(),
            withInFlight.lastEpoch(),
            writer.log().startOffset(),
            fetchesOffsetsOnly() ? 0 : settings.fetchMaxBytes(),
            highWatermark,
            "");
    long id = ask(lastFetch, maxWaitMs, step);
    if (takesPushes) {
      pushed.fetchSent(id);
    }
  }

  private long ask(ReplicaRequest<?> question, int maxWaitMs, ReplicaStep step) {
    retriesNext = true;
    long timeout = (maxWaitMs + settings.requestTimeoutMs()) * ReplicaSettings.NANOS_PER_MS;
    long id = request.send(step.now() + timeout);
    step.add(new Send(id, who.leader(), question));
    return id;
  }
}
