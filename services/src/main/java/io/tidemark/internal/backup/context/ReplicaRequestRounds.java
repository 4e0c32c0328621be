package io.tidemark.internal.backup.context;

import org.jspecify.annotations.Nullable;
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

/**
 * Sends requests to many partition replicas at once, and calls back with all of the responses. One
 * such exchange is called a round. Backups and restores use rounds, for example to ask every leader
 * for its high watermark.
 *
 * <p>Unanswered requests can be retried, and finally get a timeout error. The callback therefore
 * always receives exactly one response per request, in the order of the requests.
 */
public final class ReplicaRequestRounds {
  private static final int ATTEMPTS = 25;
  private static final int TIMED_ATTEMPTS = 8;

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

    public static AddressedRequest toLeader(
        PartitionId id, MetadataImage image, RequestFactory factory) {
      PartitionState state = image.requirePartition(id);
      return new AddressedRequest(state.leader(), factory.create(id, state.leaderEpoch()));
    }
  }

  private final class Round<A extends ReplicaResponse> {
    private final long firstId = nextRequestId;
    private final List<AddressedRequest> requests;
    private final Class<A> type;
    private final Consumer<List<A>> done;
    private final List<A> answers;
    private final MetadataImage image = port.image();
    private final long timeoutMs;
    private final long startedAt = port.nowMs();
    private Map<Integer, Long> delays = new HashMap<>();
    private long deadline;
    private int attemptsLeft;
    private int missing;

    Round(List<AddressedRequest> requests, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
      this.requests = requests;
      this.type = type;
      this.done = done;
      this.answers = new ArrayList<>(Collections.nCopies(requests.size(), null));
      this.missing = requests.size();
      this.timeoutMs = timeoutMs;
    }

    /**
     * Sends the unanswered requests. A retry keeps its request ID, so that the response to any
     * attempt counts.
     */
    void send() {
      attemptsLeft--;
      deadline = port.nowMs() + timeoutMs;
      for (int i = 0; i < requests.size(); i++) {
        AddressedRequest addressed = requests.get(i);
        if (addressed.broker() == PartitionState.NO_LEADER) {
          answered(
              firstId + i,
              addressed.request().refused(ErrorCode.LEADER_NOT_AVAILABLE, "it has no leader"));
        } else if (answers.get(i) == null) {
          port.send(addressed.broker(), firstId + i, addressed.request());
        }
      }
    }

    /**
     * Returns whether to retry. Retries stop when the metadata of brokers or partitions changes,
     * because the requests may then be addressed to the wrong brokers.
     */
    boolean mayRepeat() {
      return attemptsLeft > 0
          && image.brokers().equals(port.image().brokers())
          && image.partitions().equals(port.image().partitions());
    }

    /** Records a response, unless it is a duplicate or belongs to another round. */
void answered(long requestId, ReplicaResponse response) {
      long index = requestId - firstId;
      if (index >= 0 && index < answers.size() && answers.get((int) index) == null) {
        answers.set((int) index, type.cast(response));
        missing--;
        if (response.error() == ErrorCode.NONE) {
          delays.put(requests.get((int) index).broker(), port.nowMs() - startedAt);
        }
      }
    }

    /** Fills in a timeout error for each missing response, and calls the round's callback. */
    void end() {
      for (int i = 0; i < requests.size() && missing > 0; i++) {
        String reason = "broker %s does not answer".formatted(requests.get(i).broker());
        answered(
            firstId + i, requests.get(i).request().refused(ErrorCode.REQUEST_TIMED_OUT, reason));
      }
      done.accept(answers);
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
   * @param done receives one response per request, in order, with a timeout error for each request
   *     that stayed unanswered
   */
  public <A extends ReplicaResponse> void ask(
      List<AddressedRequest> requests, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
    start(new Round<>(requests, type, timeoutMs, done), ATTEMPTS);
  }

  /**
   * Starts a round that measures how long each broker takes to respond. It makes fewer attempts than {@link #ask}.
   *
   * @param delays receives, by broker ID, the milliseconds until the broker's last successful response
   */
  public void askTimed(
      List<AddressedRequest> requests,
      long timeoutMs,
      Map<Integer, Long> delays,
      Consumer<List<BackupResponse>> done) {
    Round<BackupResponse> round = new Round<>(requests, BackupResponse.class, timeoutMs, done);
    round.delays = delays;
    start(round, TIMED_ATTEMPTS);
  }

  /**
   * Sends each request only once. Use this when a late response is useless, as when leaders pause
   * their high watermarks.
   */
  public <A extends ReplicaResponse> void askOnce(
      List<AddressedRequest> requests, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
    start(new Round<>(requests, type, timeoutMs, done), 1);
  }

  private void start(Round<?> round, int attempts) {
    nextRequestId += round.requests.size();
    rounds.add(round);
    round.attemptsLeft = attempts;
    round.send();
    endRounds();
  }

  public void answered(long requestId, ReplicaResponse response) {
    rounds.forEach(it -> it.answered(requestId, response));
    endRounds();
  }

  public boolean isIdle() {
    return rounds.isEmpty();
  }

  /**
   * Completes the rounds that have all responses, and retries or completes those that have timed
   * out.
   */
  public void endRounds() {
    for (Round<?> round : List.copyOf(rounds)) {
      boolean isLate = round.missing > 0 && port.nowMs() >= round.deadline;
      if (isLate && round.mayRepeat()) {
        round.send();
      } else if ((round.missing == 0 || isLate) && rounds.remove(round)) {
        round.end();
      }
    }
  }

  /** Describes the first error among the responses, with the name of its partition, or returns null if there is none. */
  public static @Nullable String problemOf(
      List<PartitionId> asked, List<BackupResponse> answers, MetadataImage image) {
    for (int i = 0; i < asked.size(); i++) {
      if (answers.get(i) instanceof BackupResponse.Failed answer) {
        String reason = switch (answer.error()) {
case REQUEST_TIMED_OUT, LEADER_NOT_AVAILABLE, OFFSET_NOT_AVAILABLE -> answer.message();
default -> "its leader is changing"; };
return "%s: %s".formatted(image.nameOf(asked.get(i)), reason);
      }
    }
    return null;
  }
}
