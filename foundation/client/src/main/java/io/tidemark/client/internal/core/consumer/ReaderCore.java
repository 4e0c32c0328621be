package io.tidemark.client.internal.core.consumer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Decides which replica a reader of one partition sends its requests to, and when it retries. It
 * handles one request at a time, performs no I/O, and returns {@link ReaderEffect}s for its actor
 * to carry out.
 *
 * <p>Requests normally go to the leader, which may redirect the reader to an in-sync replica in the
 * reader's rack (KIP-392). If that replica fails, the reader returns to the leader, which alone can
 * decide that an offset is out of range. If the leader's disk fails, the reader tries the other
 * in-sync replicas. A reader that was created for one specific broker fetches only from that
 * broker.
 *
 * <p>Invariant: the reader never fetches from a leader whose epoch is older than that of the record
 * before the read position (KIP-320), because a deposed leader's log may end too early. The reader
 * waits for a newer leader instead. It reports the position as invalid if the controller confirms
 * that the partition has never reached that epoch, as can happen with an offset from another
 * cluster.
 */
public final class ReaderCore {
  private static final long LOOKUP_NANOS = MILLISECONDS.toNanos(200);

  /** How long a reader waits for a response before it checks whether the leader has changed. */
  private static final long LATE_NANOS = MILLISECONDS.toNanos(100);

  private static final long BACKOFF_NANOS = MILLISECONDS.toNanos(50);
  private static final int MAX_WAIT_MS = 500;
  private static final long ANSWER_NANOS = SECONDS.toNanos(2);

  /** How long a request is pending before the reader logs a warning. A failover takes less time. */
  private static final long WARN_AFTER_NANOS = SECONDS.toNanos(5);

  /**
   * How long a missing partition is tolerated, because a topic may be created after its readers
   * start.
   */
  private static final long MISSING_NANOS = SECONDS.toNanos(30);

  /** How long a preferred read replica is used before the leader chooses one again. */
  private static final long PREFERENCE_NANOS = SECONDS.toNanos(30);

  /** How long the leader is used after a closer replica has failed. */
  private static final long LEADER_ONLY_NANOS = SECONDS.toNanos(10);

  private final int partition;
  private final int onlyBroker;
  private final String rack;
  private IsolationLevel isolation = IsolationLevel.READ_UNCOMMITTED;
  /** The follower to fetch from instead of the leader, or −1 if there is none. */
  private int preferred = -1;
  private long preferredUntil;
  private long leaderOnlyUntil;

  /** Replicas that could not return the wanted records after the leader's disk failed. */
  private final Set<Integer> failedReplicas = new HashSet<>();

  private @Nullable PendingRead pendingRead;
  private @Nullable UUID topicId;
  private @Nullable PartitionState state;

  /**
   * The ID of the topic that the caller's offsets belong to, or null if the caller has received
   * none yet.
   */
  private @Nullable UUID readFrom;

  /**
   * Whether the topic was created again since the last read, so that the caller's offsets are old.
   */
  private boolean recreated;

  /** The newest leader epoch that is known to exist. No request is sent while the metadata has an older epoch. */
  private int leastEpoch = -1;

  /** When brokers first reported that the partition does not exist; −1 while it exists. */
  private long missingSince = -1;

  private final RetryState request = new RetryState(new RequestIdGenerator(1));
  private int askedBroker;
  private long lookupAt;
  private long pendingSince;

  /**
   * Since when the reader has waited for a result, including the time of cancelled requests; −1
   * after a result.
   */
  private long unansweredSince = -1;

  private boolean describedInThisCall;
  private boolean hasWarned;

  /** Whether any broker has responded to a metadata request. */
  private boolean hasReceivedResponse;

  /** The last error after which the current request was retried. */
  private ErrorCode lastError = ErrorCode.NONE;

  /**
   * Creates an idle reader for one partition.
   *
   * @param onlyBroker the replica to read from; −1 for the leader
   * @param rack the reader's rack; empty to read from the leader
   */
  public ReaderCore(int partition, int onlyBroker, String rack) {
    this.partition = partition;
    this.onlyBroker = onlyBroker;
    this.rack = rack;
  }

  /**
   * Starts a fetch at an offset. The offset is reported as out of range if the topic has been recreated since the caller obtained it.
   *
   * @param lastEpoch leader epoch of the record before the offset; −1 when unknown
   */
  public List<ReaderEffect> read(long offset, int lastEpoch, int maxBytes, long now) {
    if (readFrom != null && !readFrom.equals(topicId)) {
      readFrom = null;
      return List.of(new ReaderEffect.OutOfRange(offset));
    }
    pendingRead = new PendingRead.Records(offset, lastEpoch, maxBytes);
    return step(now);
  }

  /**
   * Records that this leader epoch has appeared in metadata, here or at another reader. Leaders of
   * older epochs are then ignored.
   */
  public void notBefore(int leaderEpoch) {
    leastEpoch = Math.max(leastEpoch, leaderEpoch);
    if (isLeaderEpochStale()) {
      request.end(request.dueAt());
    }
  }

  public void setIsolation(IsolationLevel level) {
    isolation = level;
  }

  /**
   * Cancels the current request if the topic ID has changed, which means that the topic was created
   * again. Call this method before reporting the topic's leader epochs, because they start over in
   * a new topic.
   */
  public void topicIs(UUID id) {
    if (topicId != null && !topicId.equals(id)) {
      cancelRead();
      leastEpoch = -1;
      recreated = true;
    }
  }

  public int leastEpoch() {
    return leastEpoch;
  }

  /**
   * Starts a lookup of the earliest offset, the latest offset, or the offset for a timestamp.
   *
   * @param timestamp only for {@link Position#AT_TIME}, in ms since the epoch
   */
  public List<ReaderEffect> find(Position position, long timestamp, long now) {
    pendingRead = new PendingRead.Offset(position, timestamp);
    return step(now);
  }

  /** Deletes the records before the offset; −1 deletes all committed records. */
  public List<ReaderEffect> deleteBefore(long offset, long now) {
    if (recreated) {
// The offset may belong to the old topic, and must not delete records of the new topic.
      return List.of(new ReaderEffect.OutOfRange(offset));
    }
    pendingRead = new PendingRead.Deletion(offset);
    return step(now);
  }

  private List<ReaderEffect> step(long now) {
    List<ReaderEffect> out = new ArrayList<>();
    request.end(now);
    pendingSince = now;
    if (unansweredSince < 0) { unansweredSince = now; }
    describedInThisCall = false;
    lastError = ErrorCode.NONE;
    failedReplicas.clear();
    send(now, out);
    return out;
  }

  /** Drops the current request, because the caller no longer waits. */
  public void cancelRead() {
    pendingRead = null;
    request.end(NEVER);
  }

  private void settled() {
    pendingRead = null;
    unansweredSince = -1;
    hasWarned = false;
  }

  /** Sends the pending request if an attempt is due. If no suitable replica is known, it requests metadata instead. */
  private void send(long now, List<ReaderEffect> out) {
    if (pendingRead == null || !request.isDue(now)) {
      return;
    }
    int broker = broker(now);
    if (broker < 0) {
      lookUp(now, out);
      // Usually the metadata is only late, so allow time for news of a failover first.
      if (isPositionAhead() && now - unansweredSince >= WARN_AFTER_NANOS) {
        out.add(
            new ReaderEffect.AskController(
                request.send(now + ANSWER_NANOS),
                partitionId(),
                positionEpoch()));
      }
      return;
    }
    if (broker != askedBroker) {
      request.end(now);
    }
    askedBroker = broker;
    long requestId = request.send(now + ANSWER_NANOS + MILLISECONDS.toNanos(MAX_WAIT_MS));
    out.add(new ReaderEffect.Send(requestId, broker, request(broker, now)));
  }

  private ReplicaRequest<?> request(int broker, long now) {
    PartitionId id = partitionId();
    int epoch = requireState().leaderEpoch();
boolean isLeader = broker == requireState().leader();
    if (pendingRead instanceof PendingRead.Records records) {
      boolean acceptsRedirect = now >= leaderOnlyUntil && isLeader;
      var consumer = new Fetcher.Consumer(acceptsRedirect ? rack : "", isolation);
      return FetchRequest.of(consumer, id, epoch, records.offset(), MAX_WAIT_MS, records.maxBytes())
          .after(isLeader ? records.lastEpoch() : -1);
    } else if (pendingRead instanceof PendingRead.Offset offset) {
      return new ListOffsetsRequest(id, epoch, offset.position(), offset.timestamp(), isolation);
    } else if (pendingRead instanceof PendingRead.Deletion deletion) {
      return new DeleteRecordsRequest(id, epoch, deletion.offset());
    }
    throw new IllegalStateException("unknown request " + pendingRead);
  }

  private boolean isLeaderEpochStale() {
    return state != null && state.leaderEpoch() < leastEpoch;
  }

  /** Returns the leader epoch of the record before the fetch offset, or −1 if it is unknown or no fetch is pending. */
  private int positionEpoch() {
    return pendingRead instanceof PendingRead.Records records ? records.lastEpoch() : -1;
  }

  /** Returns whether the caller's position has a newer epoch than the known leader. */
  private boolean isPositionAhead() {
    return state != null && state.leaderEpoch() < positionEpoch();
  }

  /** Returns the broker that should get the pending request, or −1 if newer metadata is needed first. */
  private int broker(long now) {
    if (state == null || isLeaderEpochStale() || isPositionAhead()) {
      return -1;
    }
    if (isFixed()) {
      return state.replicas().contains(onlyBroker) ? onlyBroker : -1;
    }
    boolean isPreferred =
        preferred >= 0 && now < preferredUntil && pendingRead instanceof PendingRead.Records;
    return isPreferred ? preferred : state.leader();
  }

  /** Returns whether the pending request must go to the broker for which this reader was created. This applies only to fetches, because all other requests need the leader. */
  private boolean isFixed() {
    return onlyBroker >= 0 && pendingRead instanceof PendingRead.Records;
  }

  private boolean askedPreferred() {
    return preferred >= 0 && askedBroker == preferred;
  }

  /** Returns to the leader after the preferred read replica has failed, and accepts no new redirect for ten seconds. */
  private void dropPreferred(long now) {
    if (!failedReplicas.isEmpty()) {
      failedReplicas.add(preferred);
    }
    preferred = -1;
    leaderOnlyUntil = now + LEADER_ONLY_NANOS;
  }

  private void lookUp(long now, List<ReaderEffect> out) {
    if (now >= lookupAt) {
      lookupAt = now + LOOKUP_NANOS;
      out.add(new ReaderEffect.AskTopic(request.isOpen() && !request.isDue(now)));
    }
  }

  /**
   * Applies a broker's metadata for the partition unless it is outdated, and sends the pending request if it was waiting for metadata or the leader has changed.
   *
   * @param id the topic's ID, or null if the broker does not know the topic
   * @param newState null if the broker does not know the topic or the partition
   */
  public List<ReaderEffect> described(@Nullable UUID id, @Nullable PartitionState newState, long now) {
    List<ReaderEffect> out = new ArrayList<>();
    hasReceivedResponse = true;
    describedInThisCall = true;
    if (id == null || newState == null) {
      if (missingSince < 0) { missingSince = now; }
      return out;
    }
    missingSince = -1;
    boolean moved =
        state == null || state.leaderEpoch() < newState.leaderEpoch() || !id.equals(topicId);
    topicId = id;
    if (moved) {
      preferred = -1;
      request.end(now);
    }
    if (moved || requireState().partitionEpoch() < newState.partitionEpoch()) {
      state = newState;
    }
    if (!request.isOpen()) {
      send(now, out);
    }
    return out;
  }

  /** Handles a replica's response. Responses to earlier requests are ignored. */
  public List<ReaderEffect> answered(long answeredId, ReplicaResponse response, long now) {
    if (!request.awaits(answeredId)) {
      return List.of();
    }
    request.end(now);
    if (response instanceof FetchResponse fetch
        && pendingRead instanceof PendingRead.Records asked) {
      return fetched(asked, fetch, now);
    } else if (response instanceof ListOffsetsResponse list) {
      return listed(list, now);
    } else if (response instanceof DeleteRecordsResponse deletion
        && pendingRead instanceof PendingRead.Deletion asked) {
      return deleted(asked, deletion, now);
    }
    throw new IllegalArgumentException("unexpected answer " + response);
  }

  /**
   * Handles the response to {@link ReaderEffect.AskController}. Only a confirmation marks the
   * position as invalid, so an error never causes an offset reset.
   */
  public List<ReaderEffect> controllerAnswered(long answeredId, ErrorCode error, long now) {
    if (!request.awaits(answeredId) || !(pendingRead instanceof PendingRead.Records asked)) {
      return List.of();
    }
    if (error != ErrorCode.NONE && error != ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      return List.of(); // The request is repeated until a newer leader appears.
    }
    request.end(now);
    settled();
    return List.of(
        error == ErrorCode.NONE
            ? new ReaderEffect.ForeignOffset(asked.offset(), asked.lastEpoch())
            : new ReaderEffect.Rejected(error));
  }

  private List<ReaderEffect> fetched(PendingRead.Records records, FetchResponse answer, long now) {
    List<ReaderEffect> out = new ArrayList<>();
    FetchResponse response = records.withoutGap(answer);
    if (response.error() != ErrorCode.NONE && askedPreferred()) {
      dropPreferred(now);
      if (response.error() != ErrorCode.OFFSET_OUT_OF_RANGE) {
        lookUp(now, out);
      }
      send(now, out);
      return out;
    }
    switch (response.error()) {
      case NONE -> {
        if (response.diverging() != null) {
          settled();
          out.add(
              new ReaderEffect.Truncated(
                  records.offset(),
                  response.diverging().endOffset(),
                  response.diverging().epoch()));
        } else if (response.preferredReadReplica() >= 0 && !response.records().hasRemaining()) {
          preferred = response.preferredReadReplica();
          preferredUntil = now + PREFERENCE_NANOS;
          send(now, out);
        } else {
          settled();
          readFrom = topicId;
          recreated = false;
          out.add(new ReaderEffect.Deliver(response, askedBroker));
        }
      }
      case OFFSET_OUT_OF_RANGE -> {
        settled();
        out.add(new ReaderEffect.OutOfRange(records.offset()));
      }
      case KAFKA_STORAGE_ERROR -> {
        if (onlyBroker < 0) {
          readFromFollower(now);
        }
        if (preferred >= 0) {
          send(now, out);
        } else if (onlyBroker < 0
            && !describedInThisCall
            && isUnderReplicated()) {
          // Other replicas may have come into sync since the last lookup.
          retry(response.error(), now, out);
        } else {
          retryOrFail(response.error(), now, out);
        }
      }
      default -> retryOrFail(response.error(), now, out);
    }
    return out;
  }

  /** Selects an in-sync replica that has not failed yet, if any, for the next fetch after a storage error. Every in-sync replica has all committed records. */
  private void readFromFollower(long now) {
    failedReplicas.add(askedBroker);
    preferred =
        requireState().isr().stream().filter(id -> !failedReplicas.contains(id)).findFirst().orElse(-1);
    preferredUntil = now + PREFERENCE_NANOS;
  }

  private List<ReaderEffect> listed(ListOffsetsResponse response, long now) {
    List<ReaderEffect> out = new ArrayList<>();
    switch (response.error()) {
      case NONE -> {
        settled();
        if (readFrom == null) { readFrom = topicId; }
        out.add(new ReaderEffect.DeliverOffset(response.offset()));
      }
      default -> retryOrFail(response.error(), now, out);
    }
    return out;
  }

  private List<ReaderEffect> deleted(
      PendingRead.Deletion deletion, DeleteRecordsResponse response, long now) {
    List<ReaderEffect> out = new ArrayList<>();
    switch (response.error()) {
      case NONE -> {
        settled();
        if (readFrom == null) { readFrom = topicId; }
        out.add(new ReaderEffect.DeliverOffset(response.logStartOffset()));
      }
      case OFFSET_OUT_OF_RANGE -> {
        settled();
        out.add(new ReaderEffect.OutOfRange(deletion.offset()));
      }
      default -> retryOrFail(response.error(), now, out);
    }
    return out;
  }

  private void retryOrFail(ErrorCode error, long now, List<ReaderEffect> out) {
    if (error.isRetriable()) {
      retry(error, now, out);
    } else {
      settled();
      out.add(new ReaderEffect.Rejected(error));
    }
  }

  private void retry(ErrorCode error, long now, List<ReaderEffect> out) {
    lastError = error;
    request.retryAt(now + BACKOFF_NANOS);
    lookUp(now, out);
  }

  /** Retries the pending request and refreshes the metadata when they are due. It warns once about a slow request, and fails the request if the partition stays unknown for 30 seconds. */
  public List<ReaderEffect> timePassed(long now) {
    List<ReaderEffect> out = new ArrayList<>();
    if (pendingRead == null) {
      return out;
    }
    if (request.isLate(now) && askedPreferred()) {
      dropPreferred(now);
    }
    boolean isMissing = state == null && missingSince >= 0;
    if (isMissing && now - Math.max(missingSince, pendingSince) >= MISSING_NANOS) {
      settled();
      out.add(new ReaderEffect.Rejected(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      return out;
    }
    if (!hasWarned && now - pendingSince >= WARN_AFTER_NANOS) {
      hasWarned = true;
      out.add(new ReaderEffect.ReportError(lastFailure()));
    }
    if (!request.isOpen() || now - unansweredSince >= LATE_NANOS) {
      lookUp(now, out);
    }
    send(now, out);
    return out;
  }

  /** Returns the most likely reason why the current request has no result yet, for warnings and timeout errors. */
  public ReaderEffect.ReadError lastFailure() {
    if (!hasReceivedResponse) {
      return new ReaderEffect.ReadError(
          ErrorCode.REQUEST_TIMED_OUT,
          "no broker answers; check the brokers' addresses and that they run");
    }
    if (state == null) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "this topic or partition does not exist; create it, or check the name");
    }
    if (isLeaderEpochStale() || isPositionAhead()) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_LEADER_EPOCH,
          ("records of leader epoch %s were read before, but the brokers that answer only know epoch %s;"
                  + " check that all brokers run and can be reached")
              .formatted(Math.max(leastEpoch, positionEpoch()), state.leaderEpoch()));
    }
    if (isFixed() && !state.replicas().contains(onlyBroker)) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "broker %s has no replica of this partition; the brokers %s have one"
              .formatted(onlyBroker, state.replicas()));
    }
    if (!isFixed() && state.leader() == PartitionState.NO_LEADER) {
      return new ReaderEffect.ReadError(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "the partition has no leader; start one of the brokers %s".formatted(candidates(state)));
    }
    int broker = isFixed() ? onlyBroker : state.leader();
    if (lastError != ErrorCode.NONE) { return new ReaderEffect.ReadError(
            lastError,
            "broker %s returned this error; see its log for the reason".formatted(broker)); }
return new ReaderEffect.ReadError(
            ErrorCode.REQUEST_TIMED_OUT,
            "the replica on broker %s does not answer; it is starting, or its node is down or unreachable"
                .formatted(broker));
  }

  /** Returns the replicas that can be elected as leader, because they have all committed records. */
  private static List<Integer> candidates(PartitionState state) {
    List<Integer> all = new ArrayList<>(state.isr());
    all.addAll(state.elr());
    return all;
  }

  public boolean isIdle() {
    return pendingRead == null;
  }

private boolean isUnderReplicated() { return !requireState().isr().containsAll(requireState().replicas()); }

private PartitionState requireState() { if (state == null) { throw new IllegalStateException("the partition's metadata is known before a request is sent"); } return state; }

private PartitionId partitionId() { if (topicId == null) { throw new IllegalStateException("the topic ID is known before a request is sent"); } return new PartitionId(topicId, partition); }
}
