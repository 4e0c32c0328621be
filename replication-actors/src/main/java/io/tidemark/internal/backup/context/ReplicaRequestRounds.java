package io.tidemark.internal.backup.context;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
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

/** Asks many replicas at once, and collects their answers. */
public final class ReplicaRequestRounds {
  private static final int ATTEMPTS = 25;
  private static final int TIMED_ATTEMPTS = 8;

  /**
   * @param broker −1 for a partition without a leader
   */
  public record AddressedRequest(int broker, ReplicaRequest<?> request) {

    public static AddressedRequest toLeader(
        PartitionId id, MetadataImage image, BackupRequest.Kind kind, long value) {
      PartitionState state = image.partition(id);
      return new AddressedRequest(
          state.leader(), new BackupRequest(id, state.leaderEpoch(), kind, value));
    }
  }

  private final class Round<A extends ReplicaResponse> {
    private final long firstId = nextRequestId;
    private final List<AddressedRequest> questions;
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

    Round(List<AddressedRequest> questions, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
      this.questions = questions;
      this.type = type;
      this.done = done;
      this.answers = new ArrayList<>(Collections.nCopies(questions.size(), null));
      this.missing = questions.size();
      this.timeoutMs = timeoutMs;
    }

    /** Each question keeps its ID, so that the answer to any attempt counts. */
    void send() {
      attemptsLeft--;
      deadline = port.nowMs() + timeoutMs;
      for (int i = 0; i < questions.size(); i++) {
        AddressedRequest it = questions.get(i);
        if (it.broker() == PartitionState.NO_LEADER) {
          answered(
              firstId + i,
              it.request().refused(ErrorCode.LEADER_NOT_AVAILABLE, "it has no leader"));
        } else if (answers.get(i) == null) {
          port.send(it.broker(), firstId + i, it.request());
        }
      }
    }

    /** With other brokers or partitions, the questions may have the wrong receivers. */
    boolean mayRepeat() {
      return attemptsLeft > 0
          && image.brokers().equals(port.image().brokers())
          && image.partitions().equals(port.image().partitions());
    }

    void answered(long requestId, ReplicaResponse response) {
      long index = requestId - firstId;
      if (index >= 0 && index < answers.size() && answers.get((int) index) == null) {
        answers.set((int) index, type.cast(response));
        missing--;
        if (response.error() == ErrorCode.NONE) {
          delays.put(questions.get((int) index).broker(), port.nowMs() - startedAt);
        }
      }
    }

    void end() {
      for (int i = 0; i < questions.size() && missing > 0; i++) {
        String reason = "broker %s does not answer".formatted(questions.get(i).broker());
        answered(
            firstId + i, questions.get(i).request().refused(ErrorCode.REQUEST_TIMED_OUT, reason));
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
   * Repeats the questions without an answer after each time-out.
   *
   * @param done gets an answer for each question, in their order. A missing one is an error
   */
  public <A extends ReplicaResponse> void ask(
      List<AddressedRequest> questions, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
    start(new Round<>(questions, type, timeoutMs, done), ATTEMPTS);
  }

  /**
   * Waits for several time-outs.
   *
   * @param delays gets the ms until each broker's last answer without an error
   */
  public void askTimed(
      List<AddressedRequest> questions,
      long timeoutMs,
      Map<Integer, Long> delays,
      Consumer<List<BackupResponse>> done) {
    Round<BackupResponse> round = new Round<>(questions, BackupResponse.class, timeoutMs, done);
    round.delays = delays;
    start(round, TIMED_ATTEMPTS);
  }

  /** For questions whose late answers are useless, such as those of a hold. */
  public <A extends ReplicaResponse> void askOnce(
      List<AddressedRequest> questions, Class<A> type, long timeoutMs, Consumer<List<A>> done) {
    start(new Round<>(questions, type, timeoutMs, done), 1);
  }

  private void start(Round<?> round, int attempts) {
    nextRequestId += round.questions.size();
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

  /** Ends those that have all answers, or whose time is up. */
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

  /** Names the first partition with an error, and says why; null when there is none. */
  public static String problemOf(
      List<PartitionId> asked, List<BackupResponse> answers, MetadataImage image) {
    for (int i = 0; i < asked.size(); i++) {
      BackupResponse answer = answers.get(i);
      if (answer.error() != ErrorCode.NONE) {
        return "%s: %s"
            .formatted(
                image.nameOf(asked.get(i)),
                answer.error() == ErrorCode.REQUEST_TIMED_OUT
                        || answer.error() == ErrorCode.LEADER_NOT_AVAILABLE
                        || answer.error() == ErrorCode.OFFSET_NOT_AVAILABLE
                    ? answer.message()
                    : "its leader is changing");
      }
    }
    return null;
  }
}
