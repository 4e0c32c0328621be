package io.tidemark.internal.backup.context;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to many partition replicas at once, and calls back with all of the responses. One
 * such exchange is called a round. Backups and restores use rounds, for example to ask every leader
 * for its high watermark.
 *
 * <p>Unanswered requests can be retried, and finally get a timeout error. The callback therefore
 * always receives exactly one response per request, in the order of the requests.
 */
public final class ReplicaRequestRounds {
  private static final int MAX_ATTEMPTS = 25;
  private static final int MAX_TIMED_ATTEMPTS = 8;

  /** Creates the request for a partition's current leader. */
  @FunctionalInterface
  public interface RequestFactory {
    BackupRequest create(PartitionId partition, int leaderEpoch);
  }

  /**
   * A request together with the broker to which it is sent.
   *
   * @param broker −1 for a partition without a leader
   */
  public record AddressedRequest(int broker, ReplicaRequest<?> request) {

    /** Creates one request for the leader of each partition, in the order of the partitions. */
    public static List<AddressedRequest> toLeaders(
        List<PartitionId> partitions, MetadataImage image, RequestFactory factory) {
      List<AddressedRequest> requests = new ArrayList<>();
      for (PartitionId id : partitions) {
        PartitionState state = image.requirePartition(id);
        requests.add(new AddressedRequest(state.leader(), factory.create(id, state.leaderEpoch())));
      }
      return requests;
    }
  }

  private final class Round<A extends ReplicaResponse> {
    private final long firstId = nextRequestId;
    private final List<AddressedRequest> requests;
    private final Class<A> responseType;
    private final Consumer<List<A>> onComplete;
    private final List<A> responses;
    private final MetadataImage image = port.image();
    private final long timeoutMs;
    private final long startedAtMs = port.nowMs();
    private Map<Integer, Long> latenciesMs = new HashMap<>();
    private long deadlineMs;
    private int attemptsLeft;
    private int missingResponses;

    Round(
        List<AddressedRequest> requests,
        Class<A> responseType,
        long timeoutMs,
        Consumer<List<A>> onComplete) {
      this.requests = requests;
      this.responseType = responseType;
      this.onComplete = onComplete;
      this.responses = new ArrayList<>(Collections.nCopies(requests.size(), null));
      this.missingResponses = requests.size();
      this.timeoutMs = timeoutMs;
    }

    /**
     * Sends the unanswered requests. A retry keeps its request ID, so that the response to any
     * attempt counts.
     */
    void send() {
      attemptsLeft--;
      deadlineMs = port.nowMs() + timeoutMs;
      for (int i = 0; i < requests.size(); i++) {
        AddressedRequest addressed = requests.get(i);
        if (addressed.broker() == PartitionState.NO_LEADER) {
          handleResponse(
              firstId + i,
              addressed
                  .request()
                  .errorResponse(ErrorCode.LEADER_NOT_AVAILABLE, "it has no leader"));
        } else if (responses.get(i) == null) {
          port.send(addressed.broker(), firstId + i, addressed.request());
        }
      }
    }

    /**
     * Returns whether to retry. Retries stop when the metadata of brokers or partitions changes,
     * because the requests may then be addressed to the wrong brokers.
     */
    boolean mayRetry() {
      return attemptsLeft > 0
          && image.brokers().equals(port.image().brokers())
          && image.partitions().equals(port.image().partitions());
    }

    /** Records a response, unless it is a duplicate or belongs to another round. */
    void handleResponse(long requestId, ReplicaResponse response) {
      long index = requestId - firstId;
      if (index >= 0 && index < responses.size() && responses.get((int) index) == null) {
        responses.set((int) index, responseType.cast(response));
        missingResponses--;
        if (response.error() == ErrorCode.NONE) {
          latenciesMs.put(requests.get((int) index).broker(), port.nowMs() - startedAtMs);
        }
      }
    }

    /** Fills in a timeout error for each missing response, and calls the round's callback. */
    void complete() {
      for (int i = 0; i < requests.size() && missingResponses > 0; i++) {
        String reason = "broker %s does not answer".formatted(requests.get(i).broker());
        handleResponse(
            firstId + i,
            requests.get(i).request().errorResponse(ErrorCode.REQUEST_TIMED_OUT, reason));
      }
      onComplete.accept(responses);
    }
  }

  private final BackupPort port;
  private final List<Round<?>> rounds = new ArrayList<>();
  private long nextRequestId;

  public ReplicaRequestRounds(BackupPort port) {
    this.port = port;
  }

  /**
   * Starts a round that resends its unanswered requests after each timeout.
   *
   * @param onComplete receives one response per request, in order, with a timeout error for each
   *     request that stayed unanswered
   */
  public <A extends ReplicaResponse> void sendWithRetries(
      List<AddressedRequest> requests,
      Class<A> responseType,
      long timeoutMs,
      Consumer<List<A>> onComplete) {
    start(new Round<>(requests, responseType, timeoutMs, onComplete), MAX_ATTEMPTS);
  }

  /**
   * Starts a round that measures how long each broker takes to respond. It makes fewer attempts
   * than {@link #sendWithRetries}.
   *
   * @param latenciesMs receives, by broker ID, the milliseconds until the broker's last successful
   *     response
   */
  public void sendTimed(
      List<AddressedRequest> requests,
      long timeoutMs,
      Map<Integer, Long> latenciesMs,
      Consumer<List<BackupResponse>> onComplete) {
    Round<BackupResponse> round =
        new Round<>(requests, BackupResponse.class, timeoutMs, onComplete);
    round.latenciesMs = latenciesMs;
    start(round, MAX_TIMED_ATTEMPTS);
  }

  /**
   * Sends each request only once. Use this when a late response is useless, as when leaders pause
   * their high watermarks.
   */
  public <A extends ReplicaResponse> void sendOnce(
      List<AddressedRequest> requests,
      Class<A> responseType,
      long timeoutMs,
      Consumer<List<A>> onComplete) {
    start(new Round<>(requests, responseType, timeoutMs, onComplete), 1);
  }

  private void start(Round<?> round, int attempts) {
    nextRequestId += round.requests.size();
    rounds.add(round);
    round.attemptsLeft = attempts;
    round.send();
    completeOrRetryRounds();
  }

  public void handleResponse(long requestId, ReplicaResponse response) {
    rounds.forEach(it -> it.handleResponse(requestId, response));
    completeOrRetryRounds();
  }

  public boolean isIdle() {
    return rounds.isEmpty();
  }

  /**
   * Completes the rounds that have all responses, and retries or completes those that have timed
   * out.
   */
  public void completeOrRetryRounds() {
    for (Round<?> round : List.copyOf(rounds)) {
      boolean hasTimedOut = round.missingResponses > 0 && port.nowMs() >= round.deadlineMs;
      if (hasTimedOut && round.mayRetry()) {
        round.send();
      } else if ((round.missingResponses == 0 || hasTimedOut) && rounds.remove(round)) {
        round.complete();
      }
    }
  }

  /**
   * Describes the first error among the responses, with the name of its partition, or returns null
   * if there is none.
   */
  public static @Nullable String describeFirstError(
      List<PartitionId> partitions, List<BackupResponse> responses, MetadataImage image) {
    for (int i = 0; i < partitions.size(); i++) {
      if (responses.get(i) instanceof BackupResponse.Failed failure) {
        String reason =
            switch (failure.error()) {
              case REQUEST_TIMED_OUT, LEADER_NOT_AVAILABLE, OFFSET_NOT_AVAILABLE ->
                  failure.message();
              default -> "its leader is changing";
            };
        return "%s: %s".formatted(image.nameOf(partitions.get(i)), reason);
      }
    }
    return null;
  }
}
