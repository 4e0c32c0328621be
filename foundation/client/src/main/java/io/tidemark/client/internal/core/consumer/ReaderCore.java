package io.tidemark.client.internal.core.consumer;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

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
import org.jspecify.annotations.Nullable;

/**
 * Decides which replica a reader of one partition sends its requests to, and when it retries. It
 * handles one request at a time, performs no I/O, and returns {@link ReaderEffect}s for its actor
 * to carry out.
 *
 * <p>Requests normally go to the leader, which may redirect the reader to an in-sync replica in the
 * reader's rack (KIP-392). If that replica fails or leaves the ISR, the reader returns to the
 * leader, which alone can decide that an offset is out of range. If the leader's disk fails, the
 * reader tries the other in-sync replicas, and gives up only when each of them has reported a
 * storage error too. A reader that was created for one specific broker fetches only from that
 * broker.
 *
 * <p>A reader that waits for a response checks five times a second whether its leader has changed.
 * That is too costly for thousands of idle readers, so their fetches are <em>parked</em>: they wait
 * at the replica for ten seconds, and the reader does nothing meanwhile. Its owner must instead
 * report each change of the partition's metadata, and call {@link #unpark} if the fetch may be
 * lost.
 *
 * <p>Invariant: the reader never fetches from a leader whose epoch is older than that of the record
 * before the read position (KIP-320), because a deposed leader's log may end too early. The reader
 * waits for a newer leader instead. It reports the position as invalid if the controller confirms
 * that the partition has never reached that epoch, as can happen with an offset from another
 * cluster.
 */
public final class ReaderCore {
  private static final long METADATA_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  /** How long a reader waits for a response before it checks whether the leader has changed. */
  private static final long SLOW_RESPONSE_NANOS = MILLISECONDS.toNanos(100);

  private static final long BACKOFF_NANOS = MILLISECONDS.toNanos(50);
  private static final int MAX_WAIT_MS = 500;

  /** Bounds how long a lost fetch goes unnoticed, and how long a stopped reader's fetch remains. */
  private static final int PARKED_WAIT_MS = 10_000;

  private static final long REQUEST_TIMEOUT_NANOS = SECONDS.toNanos(2);

  /** How long a request is pending before the reader logs a warning. A failover takes less time. */
  private static final long WARN_AFTER_NANOS = SECONDS.toNanos(5);

  /**
   * How long a missing partition is tolerated, because a topic may be created after its readers
   * start.
   */
  private static final long UNKNOWN_PARTITION_TIMEOUT_NANOS = SECONDS.toNanos(30);

  /** How long a preferred read replica is used before the leader chooses one again. */
  private static final long PREFERRED_REPLICA_EXPIRY_NANOS = SECONDS.toNanos(30);

  /** How long the leader is used after a closer replica has failed. */
  private static final long LEADER_ONLY_NANOS = SECONDS.toNanos(10);

  private final int partition;
  private final int fixedBrokerId;
  private final String rack;
  private IsolationLevel isolation = IsolationLevel.READ_UNCOMMITTED;

  /** The follower to fetch from instead of the leader, or −1 if there is none. */
  private int preferredReplica = -1;

  private long preferredUntil;
  private long leaderOnlyUntil;

  /** Replicas that have reported a storage error for the pending request. */
  private final Set<Integer> failedReplicas = new HashSet<>();

  /** Followers that have not served the pending request, and wait until the others were tried. */
  private final Set<Integer> triedFollowers = new HashSet<>();

  private @Nullable PendingRead pendingRead;
  private @Nullable UUID topicId;
  private @Nullable PartitionState state;

  /**
   * The ID of the topic that the caller's offsets belong to, or null if the caller has received
   * none yet.
   */
  private @Nullable UUID positionTopicId;

  /**
   * Whether the topic was created again since the last read, so that the caller's offsets are old.
   */
  private boolean isTopicRecreated;

  /** Whether the client has seen newer metadata than this reader, which may name another leader. */
  private boolean isMetadataOutdated;

  /** When brokers first reported that the partition does not exist; −1 while it exists. */
  private long missingSince = -1;

  private final RetryState retryState = new RetryState(new RequestIdGenerator(1));
  private int targetBroker;
  private long nextMetadataRequestAt;
  private long pendingSince;

  /**
   * Since when the reader has waited for a result, including the time of cancelled requests; −1
   * after a result.
   */
  private long awaitingResultSince = -1;

  /** The offset at which the last request has waited in vain for a record, or else −1. */
  private long idleOffset = -1;

  private boolean isParked;

  /** Whether the last parked fetch has returned at once, because too many wait at its replica. */
  private boolean wasParkingRefused;

  private boolean hasMetadataSinceRequestStart;
  private boolean hasWarned;

  /** Whether any broker has responded to a metadata request. */
  private boolean hasReceivedMetadata;

  /** Whether the latest metadata has told this reader to wait for the end of a restore. */
  private boolean awaitsRestore;

  /** The last error after which the current request was retried. */
  private ErrorCode lastError = ErrorCode.NONE;

  /**
   * Creates an idle reader for one partition.
   *
   * @param fixedBrokerId the replica to read from; −1 for the leader
   * @param rack the reader's rack; empty to read from the leader
   */
  public ReaderCore(int partition, int fixedBrokerId, String rack) {
    this.partition = partition;
    this.fixedBrokerId = fixedBrokerId;
    this.rack = rack;
  }

  /** Starts a fetch that waits {@linkplain FetchWait#BRIEF briefly} for records. */
  public List<ReaderEffect> read(long offset, int lastEpoch, int maxBytes, long now) {
    return read(offset, lastEpoch, maxBytes, FetchWait.BRIEF, now);
  }

  /**
   * Starts a fetch at an offset. The offset is reported as out of range if the topic has been
   * recreated since the caller obtained it.
   *
   * @param lastEpoch leader epoch of the record before the offset; −1 when unknown
   */
  public List<ReaderEffect> read(
      long offset, int lastEpoch, int maxBytes, FetchWait waiting, long now) {
    if (positionTopicId != null && !positionTopicId.equals(topicId)) {
      positionTopicId = null;
      return List.of(new ReaderEffect.OutOfRange(offset));
    }
    pendingRead = new PendingRead.Fetch(offset, lastEpoch, maxBytes, waiting);
    return startRequest(now);
  }

  /**
   * Records that the client has newer metadata than this reader. The reader's leader may then be
   * deposed, so it is trusted about offsets only after another lookup. Fetches need not wait for
   * that, because even a deposed leader serves only committed records.
   */
  public void markMetadataOutdated() {
    if (!isMetadataOutdated) {
      isMetadataOutdated = true;
      nextMetadataRequestAt = 0;
    }
  }

  public void setIsolation(IsolationLevel level) {
    isolation = level;
  }

  /**
   * Starts a lookup of the earliest offset, the latest offset, or the offset for a timestamp.
   *
   * @param timestamp only for {@link Position#AT_TIME}, in ms since the epoch
   */
  public List<ReaderEffect> listOffset(Position position, long timestamp, long now) {
    pendingRead = new PendingRead.OffsetLookup(position, timestamp);
    return startRequest(now);
  }

  /** Deletes the records before the offset; −1 deletes all committed records. */
  public List<ReaderEffect> deleteBefore(long offset, long now) {
    if (isTopicRecreated) {
      // The offset may belong to the old topic, and must not delete records of the new topic.
      return List.of(new ReaderEffect.OutOfRange(offset));
    }
    pendingRead = new PendingRead.Deletion(offset);
    return startRequest(now);
  }

  private List<ReaderEffect> startRequest(long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    // Fetching again at once after a refusal would be a busy loop.
    retryState.complete(wasParkingRefused ? now + BACKOFF_NANOS : now);
    isParked = !wasParkingRefused && isPartitionIdle() && selectBroker(now) >= 0;
    wasParkingRefused = false;
    idleOffset = -1;
    pendingSince = now;
    if (awaitingResultSince < 0) {
      awaitingResultSince = now;
    }
    hasMetadataSinceRequestStart = false;
    lastError = ErrorCode.NONE;
    failedReplicas.clear();
    triedFollowers.clear();
    maybeSend(now, effects);
    return effects;
  }

  private boolean isPartitionIdle() {
    return pendingRead instanceof PendingRead.Fetch fetch
        && fetch.waiting() == FetchWait.PARK_IF_IDLE
        && fetch.offset() == idleOffset;
  }

  /** Returns whether a fetch is parked, so that nothing is due before {@link #parkedUntil}. */
  public boolean isParked() {
    return isParked;
  }

  /** Returns the time at which the parked fetch counts as lost. */
  public long parkedUntil() {
    return retryState.nextSendAt();
  }

  /** Returns the broker to which the last request was sent. */
  public int targetBroker() {
    return targetBroker;
  }

  /**
   * Replaces a parked fetch with an ordinary one, because it may be lost, or another request waits
   * for it to end. Does nothing if no fetch is parked.
   */
  public List<ReaderEffect> unpark(long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    if (isParked) {
      abandonParkedFetch(now);
      maybeSend(now, effects);
    }
    return effects;
  }

  /** Makes an ordinary fetch due instead of a parked one, whose wait does not count as a delay. */
  private void abandonParkedFetch(long now) {
    if (isParked) {
      isParked = false;
      pendingSince = now;
      awaitingResultSince = now;
      retryState.complete(now);
    }
  }

  /** Drops the current request, because the caller no longer waits. */
  public void cancelRead() {
    pendingRead = null;
    if (isParked) {
      isParked = false;
      awaitingResultSince = -1;
    }
    retryState.complete(NEVER);
  }

  private void completeRequest() {
    pendingRead = null;
    awaitingResultSince = -1;
    hasWarned = false;
  }

  /**
   * Sends the pending request if an attempt is due. If no suitable replica is known, it requests
   * metadata instead.
   */
  private void maybeSend(long now, List<ReaderEffect> effects) {
    if (pendingRead == null || !retryState.isDue(now)) {
      return;
    }
    int broker = selectBroker(now);
    if (broker < 0) {
      maybeRequestMetadata(now, effects);
      // Usually the metadata is only late, so allow time for news of a failover first.
      if (isPositionAhead() && now - awaitingResultSince >= WARN_AFTER_NANOS) {
        effects.add(
            new ReaderEffect.CheckEpochWithController(
                retryState.beginAttempt(now + REQUEST_TIMEOUT_NANOS),
                partitionId(),
                positionEpoch()));
      }
      return;
    }
    if (broker != targetBroker) {
      retryState.complete(now);
    }
    targetBroker = broker;
    long waitNanos = MILLISECONDS.toNanos(isParked ? PARKED_WAIT_MS : MAX_WAIT_MS);
    long requestId = retryState.beginAttempt(now + REQUEST_TIMEOUT_NANOS + waitNanos);
    effects.add(new ReaderEffect.Send(requestId, broker, buildRequest(broker, now)));
  }

  private ReplicaRequest<?> buildRequest(int broker, long now) {
    PartitionId id = partitionId();
    int epoch = requireState().leaderEpoch();
    boolean isLeader = broker == requireState().leader();
    return switch (requireNonNull(pendingRead, "a request is sent only for a pending read")) {
      case PendingRead.Fetch pendingFetch -> {
        boolean acceptsRedirect = now >= leaderOnlyUntil && isLeader;
        var consumer = new Fetcher.Consumer(acceptsRedirect ? rack : "", isolation);
        yield FetchRequest.of(
                consumer,
                id,
                epoch,
                pendingFetch.offset(),
                maxWaitMs(pendingFetch),
                pendingFetch.maxBytes())
            .withLastFetchedEpoch(isLeader ? pendingFetch.lastEpoch() : -1);
      }
      case PendingRead.OffsetLookup offset ->
          new ListOffsetsRequest(id, epoch, offset.position(), offset.timestamp(), isolation);
      case PendingRead.Deletion deletion -> new DeleteRecordsRequest(id, epoch, deletion.offset());
    };
  }

  private int maxWaitMs(PendingRead.Fetch fetch) {
    return switch (fetch.waiting()) {
      case NONE -> 0;
      case BRIEF, PARK_IF_IDLE -> isParked ? PARKED_WAIT_MS : MAX_WAIT_MS;
    };
  }

  /**
   * Returns the leader epoch of the record before the fetch offset, or −1 if it is unknown or no
   * fetch is pending.
   */
  private int positionEpoch() {
    return pendingRead instanceof PendingRead.Fetch pendingFetch ? pendingFetch.lastEpoch() : -1;
  }

  private boolean awaitsNewerMetadata() {
    return isMetadataOutdated && !(pendingRead instanceof PendingRead.Fetch);
  }

  /** Returns whether the caller's position has a newer epoch than the known leader. */
  private boolean isPositionAhead() {
    return state != null && state.leaderEpoch() < positionEpoch();
  }

  /**
   * Returns the broker that should get the pending request, or −1 if newer metadata is needed
   * first.
   */
  private int selectBroker(long now) {
    if (state == null || isPositionAhead() || awaitsNewerMetadata()) {
      return -1;
    }
    if (usesFixedBroker()) {
      return state.replicas().contains(fixedBrokerId) ? fixedBrokerId : -1;
    }
    boolean isPreferred =
        preferredReplica >= 0 && now < preferredUntil && pendingRead instanceof PendingRead.Fetch;
    return isPreferred ? preferredReplica : state.leader();
  }

  /**
   * Returns whether the pending request must go to the broker for which this reader was created.
   * This applies only to fetches, because all other requests need the leader.
   */
  private boolean usesFixedBroker() {
    return fixedBrokerId >= 0 && pendingRead instanceof PendingRead.Fetch;
  }

  private boolean wasSentToPreferredReplica() {
    return preferredReplica >= 0 && targetBroker == preferredReplica;
  }

  /**
   * Returns to the leader after the preferred read replica has failed, and accepts no new redirect
   * for ten seconds.
   */
  private void clearPreferredReplica(long now) {
    triedFollowers.add(preferredReplica);
    preferredReplica = -1;
    leaderOnlyUntil = now + LEADER_ONLY_NANOS;
  }

  private void maybeRequestMetadata(long now, List<ReaderEffect> effects) {
    if (now >= nextMetadataRequestAt) {
      nextMetadataRequestAt = now + METADATA_INTERVAL_NANOS;
      effects.add(new ReaderEffect.RequestMetadata(retryState.isOpen() && !retryState.isDue(now)));
    }
  }

  /**
   * Applies the partition's metadata, which the client has put in order, and sends the pending
   * request if it was waiting for metadata or the leader has changed. If the topic was created
   * again, the request is cancelled instead, and the caller must repeat it.
   *
   * @param newTopicId the topic's ID, or null if the broker does not know the topic
   * @param newState null if the broker does not know the topic or the partition
   */
  public List<ReaderEffect> handleMetadata(
      @Nullable UUID newTopicId, @Nullable PartitionState newState, long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    awaitsRestore = false;
    hasReceivedMetadata = true;
    isMetadataOutdated = false;
    hasMetadataSinceRequestStart = true;
    if (newTopicId == null || newState == null) {
      abandonParkedFetch(now);
      if (missingSince < 0) {
        missingSince = now;
      }
      return effects;
    }
    missingSince = -1;
    if (topicId != null && !topicId.equals(newTopicId)) {
      cancelRead();
      isTopicRecreated = true;
    }
    boolean hasLeaderChanged =
        state == null
            || state.leaderEpoch() != newState.leaderEpoch()
            || !newTopicId.equals(topicId);
    topicId = newTopicId;
    if (hasLeaderChanged) {
      preferredReplica = -1;
      retryState.complete(now);
    }
    state = newState;
    if (preferredReplica >= 0 && !newState.isr().contains(preferredReplica)) {
      // The replica still responds, but may receive no more records.
      if (wasSentToPreferredReplica()) {
        retryState.complete(now);
      }
      clearPreferredReplica(now);
    }
    if (!retryState.isOpen()) {
      abandonParkedFetch(now);
      maybeSend(now, effects);
    }
    return effects;
  }

  /**
   * Takes the place of {@link #handleMetadata} for a consumer while a restore is not finished. The
   * reader forgets the partition's replicas, so it only asks for metadata until it gets them again.
   */
  public void awaitRestore(long now) {
    abandonParkedFetch(now);
    awaitsRestore = true;
    state = null;
    missingSince = -1;
    preferredReplica = -1;
    retryState.complete(now);
  }

  /** Handles a replica's response. Responses to earlier requests are ignored. */
  public List<ReaderEffect> handleResponse(long requestId, ReplicaResponse response, long now) {
    if (!retryState.awaitsResponse(requestId)) {
      return List.of();
    }
    retryState.complete(now);
    if (response instanceof FetchResponse fetch
        && pendingRead instanceof PendingRead.Fetch pending) {
      return handleFetchResponse(pending, fetch, now);
    } else if (response instanceof ListOffsetsResponse list) {
      return handleListOffsetsResponse(list, now);
    } else if (response instanceof DeleteRecordsResponse deletion
        && pendingRead instanceof PendingRead.Deletion pending) {
      return handleDeleteRecordsResponse(pending, deletion, now);
    }
    throw new IllegalArgumentException("unexpected answer " + response);
  }

  /**
   * Handles the response to {@link ReaderEffect.CheckEpochWithController}. Only a confirmation
   * marks the position as invalid, so an error never causes an offset reset.
   */
  public List<ReaderEffect> handleControllerResponse(long requestId, ErrorCode error, long now) {
    if (!retryState.awaitsResponse(requestId)
        || !(pendingRead instanceof PendingRead.Fetch pending)) {
      return List.of();
    }
    if (error != ErrorCode.NONE && error != ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      return List.of(); // The request is repeated until a newer leader appears.
    }
    retryState.complete(now);
    completeRequest();
    return List.of(
        error == ErrorCode.NONE
            ? new ReaderEffect.ForeignOffset(pending.offset(), pending.lastEpoch())
            : new ReaderEffect.Rejected(error));
  }

  private List<ReaderEffect> handleFetchResponse(
      PendingRead.Fetch pendingFetch, FetchResponse rawResponse, long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    FetchResponse response = pendingFetch.truncateAtGap(rawResponse);
    boolean hasSkippedWait = isParked && now - pendingSince < BACKOFF_NANOS;
    abandonParkedFetch(now);
    if (response.error() == ErrorCode.KAFKA_STORAGE_ERROR) {
      failedReplicas.add(targetBroker);
    }
    if (response.error() != ErrorCode.NONE && wasSentToPreferredReplica()) {
      clearPreferredReplica(now);
      if (response.error() != ErrorCode.OFFSET_OUT_OF_RANGE) {
        maybeRequestMetadata(now, effects);
      }
      maybeSend(now, effects);
      return effects;
    }
    switch (response.error()) {
      case NONE -> {
        if (response.diverging() != null) {
          completeRequest();
          effects.add(
              new ReaderEffect.Truncated(
                  pendingFetch.offset(),
                  response.diverging().endOffset(),
                  response.diverging().epoch()));
        } else if (response.preferredReadReplica() >= 0 && !response.records().hasRemaining()) {
          preferredReplica = response.preferredReadReplica();
          preferredUntil = now + PREFERRED_REPLICA_EXPIRY_NANOS;
          maybeSend(now, effects);
        } else {
          completeRequest();
          positionTopicId = topicId;
          isTopicRecreated = false;
          if (!response.records().hasRemaining() && pendingFetch.waiting() != FetchWait.NONE) {
            idleOffset = pendingFetch.offset();
            wasParkingRefused = hasSkippedWait;
          }
          effects.add(new ReaderEffect.Deliver(response, targetBroker));
        }
      }
      case OFFSET_OUT_OF_RANGE -> handleOutOfRange(pendingFetch.offset(), now, effects);
      case KAFKA_STORAGE_ERROR -> {
        if (fixedBrokerId < 0) {
          selectFallbackReplica(now);
        }
        if (preferredReplica >= 0) {
          maybeSend(now, effects);
        } else if (fixedBrokerId < 0 && mayBeReadableElsewhere()) {
          triedFollowers.clear();
          scheduleRetry(response.error(), now, effects);
        } else {
          retryOrFail(response.error(), now, effects);
        }
      }
      default -> retryOrFail(response.error(), now, effects);
    }
    return effects;
  }

  /**
   * Selects an in-sync replica that has not failed yet, if any, for the next fetch after a storage
   * error. Every in-sync replica has all committed records.
   */
  private void selectFallbackReplica(long now) {
    preferredReplica =
        requireState().isr().stream()
            .filter(id -> !failedReplicas.contains(id) && !triedFollowers.contains(id))
            .findFirst()
            .orElse(-1);
    preferredUntil = now + PREFERRED_REPLICA_EXPIRY_NANOS;
  }

  private List<ReaderEffect> handleListOffsetsResponse(ListOffsetsResponse response, long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    switch (response.error()) {
      case NONE -> {
        completeRequest();
        if (positionTopicId == null) {
          positionTopicId = topicId;
        }
        effects.add(new ReaderEffect.DeliverOffset(response.offset()));
      }
      default -> retryOrFail(response.error(), now, effects);
    }
    return effects;
  }

  private List<ReaderEffect> handleDeleteRecordsResponse(
      PendingRead.Deletion deletion, DeleteRecordsResponse response, long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    switch (response.error()) {
      case NONE -> {
        completeRequest();
        if (positionTopicId == null) {
          positionTopicId = topicId;
        }
        effects.add(new ReaderEffect.DeliverOffset(response.logStartOffset()));
      }
      case OFFSET_OUT_OF_RANGE -> handleOutOfRange(deletion.offset(), now, effects);
      default -> retryOrFail(response.error(), now, effects);
    }
    return effects;
  }

  private void handleOutOfRange(long offset, long now, List<ReaderEffect> effects) {
    if (isMetadataOutdated) {
      // The response may come from a deposed leader, whose log ends too early.
      scheduleRetry(ErrorCode.OFFSET_OUT_OF_RANGE, now, effects);
    } else {
      completeRequest();
      effects.add(new ReaderEffect.OutOfRange(offset));
    }
  }

  private void retryOrFail(ErrorCode error, long now, List<ReaderEffect> effects) {
    if (error.isRetriable()) {
      scheduleRetry(error, now, effects);
    } else {
      completeRequest();
      effects.add(new ReaderEffect.Rejected(error));
    }
  }

  private void scheduleRetry(ErrorCode error, long now, List<ReaderEffect> effects) {
    lastError = error;
    retryState.retryAt(now + BACKOFF_NANOS);
    maybeRequestMetadata(now, effects);
  }

  /**
   * Retries the pending request and refreshes the metadata when they are due. It warns once about a
   * slow request, and fails the request if the partition stays unknown for 30 seconds.
   */
  public List<ReaderEffect> handleTimePassed(long now) {
    List<ReaderEffect> effects = new ArrayList<>();
    if (pendingRead == null || (isParked && !retryState.isDue(now))) {
      return effects;
    }
    if (retryState.isRetryDue(now) && wasSentToPreferredReplica()) {
      clearPreferredReplica(now);
    }
    abandonParkedFetch(now);
    boolean isMissing = state == null && missingSince >= 0;
    if (isMissing
        && now - Math.max(missingSince, pendingSince) >= UNKNOWN_PARTITION_TIMEOUT_NANOS) {
      completeRequest();
      effects.add(new ReaderEffect.Rejected(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      return effects;
    }
    if (!hasWarned && now - pendingSince >= WARN_AFTER_NANOS) {
      hasWarned = true;
      effects.add(new ReaderEffect.ReportError(lastFailure()));
    }
    if (!retryState.isOpen() || now - awaitingResultSince >= SLOW_RESPONSE_NANOS) {
      maybeRequestMetadata(now, effects);
    }
    maybeSend(now, effects);
    return effects;
  }

  /**
   * Returns the most likely reason why the current request has no result yet, for warnings and
   * timeout errors.
   */
  public ReaderEffect.ReadError lastFailure() {
    if (awaitsRestore) {
      return new ReaderEffect.ReadError(
          ErrorCode.RESTORING,
          "consumers are paused in a restored or forked cluster; unless this is a drill, make sure that the original cluster is shut down, and run bin/tidemark restore --finish");
    }
    if (!hasReceivedMetadata || awaitsNewerMetadata()) {
      return new ReaderEffect.ReadError(
          ErrorCode.REQUEST_TIMED_OUT,
          "no broker answers; check the brokers' addresses and that they run");
    }
    if (state == null) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "this topic or partition does not exist; create it, or check the name");
    }
    if (isPositionAhead()) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_LEADER_EPOCH,
          ("records of leader epoch %s were read before, but the brokers that answer only know epoch %s;"
                  + " check that all brokers run and can be reached")
              .formatted(positionEpoch(), state.leaderEpoch()));
    }
    if (usesFixedBroker() && !state.replicas().contains(fixedBrokerId)) {
      return new ReaderEffect.ReadError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "broker %s has no replica of this partition; the brokers %s have one"
              .formatted(fixedBrokerId, state.replicas()));
    }
    if (!usesFixedBroker() && state.leader() == PartitionState.NO_LEADER) {
      return new ReaderEffect.ReadError(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "the partition has no leader; start one of the brokers %s"
              .formatted(leaderCandidates(state)));
    }
    int broker = usesFixedBroker() ? fixedBrokerId : state.leader();
    if (lastError != ErrorCode.NONE) {
      return new ReaderEffect.ReadError(
          lastError, "broker %s returned this error; see its log for the reason".formatted(broker));
    }
    return new ReaderEffect.ReadError(
        ErrorCode.REQUEST_TIMED_OUT,
        "the replica on broker %s does not answer; it is starting, or its node is down or unreachable"
            .formatted(broker));
  }

  /**
   * Returns the replicas that can be elected as leader, because they have all committed records.
   */
  private static List<Integer> leaderCandidates(PartitionState state) {
    List<Integer> candidates = new ArrayList<>(state.isr());
    candidates.addAll(state.elr());
    return candidates;
  }

  public boolean isIdle() {
    return pendingRead == null;
  }

  /**
   * Returns whether an in-sync replica has not reported a storage error yet, or another replica may
   * have come into sync since the last lookup. A timeout or any other error says nothing about a
   * replica's records. For example, the leader epoch changes when a damaged leader is replaced.
   */
  private boolean mayBeReadableElsewhere() {
    List<Integer> isr = requireState().isr();
    boolean isUnderReplicated = !isr.containsAll(requireState().replicas());
    return !failedReplicas.containsAll(isr) || (isUnderReplicated && !hasMetadataSinceRequestStart);
  }

  private PartitionState requireState() {
    if (state == null) {
      throw new IllegalStateException("the partition's metadata is known before a request is sent");
    }
    return state;
  }

  private PartitionId partitionId() {
    if (topicId == null) {
      throw new IllegalStateException("the topic ID is known before a request is sent");
    }
    return new PartitionId(topicId, partition);
  }
}
