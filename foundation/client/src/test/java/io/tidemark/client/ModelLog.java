package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * What a partition's leaders agree on: the tokens of its records in their order, and for the rules
 * of idempotence the batches that they came in. What is not committed may be lost with a leader.
 */
public final class ModelLog {
  private static final int BATCHES_PER_PRODUCER = 5;

  /** A leader knows this many batches of each producer. */
  private record Appended(long producerId, short epoch, int sequence, int count, long offset) {}

  private final List<Long> tokens = new ArrayList<>();
  private final List<Appended> batches = new ArrayList<>();
  private int committedBatches;
  public int leader;
  public int epoch = 1;

  public ModelLog(int leader) {
    this.leader = leader;
  }

  /**
   * @param error NONE when the batch is in the log
   * @param end the offset behind it
   */
  public record AppendResult(ErrorCode error, long offset, long end) {}

  public AppendResult append(RecordBatch batch, List<Long> batchTokens) {
    List<Appended> known =
        batches.stream().filter(it -> it.producerId() == batch.producerId()).toList();
    if (batch.hasProducerId() && !known.isEmpty()) {
      short lastEpoch = known.getLast().epoch();
      if (batch.producerEpoch() < lastEpoch) {
        return new AppendResult(ErrorCode.INVALID_PRODUCER_EPOCH, -1, -1);
      }
      for (Appended it :
          known.subList(Math.max(0, known.size() - BATCHES_PER_PRODUCER), known.size())) {
        if (it.epoch() == batch.producerEpoch()
            && it.sequence() == batch.baseSequence()
            && it.count() == batch.recordCount()) {
          return new AppendResult(ErrorCode.NONE, it.offset(), it.offset() + it.count());
        }
      }
      Appended last = known.get(known.size() - 1);
      int expected = batch.producerEpoch() > lastEpoch ? 0 : last.sequence() + last.count();
      if (batch.baseSequence() != expected) {
        return new AppendResult(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, -1, -1);
      }
    }
    long offset = tokens.size();
    batches.add(
        new Appended(
            batch.producerId(),
            batch.producerEpoch(),
            batch.baseSequence(),
            batch.recordCount(),
            offset));
    tokens.addAll(batchTokens);
    return new AppendResult(ErrorCode.NONE, offset, tokens.size());
  }

  public void commit() {
    committedBatches = batches.size();
  }

  public long committed() {
    return committedBatches == batches.size()
        ? tokens.size()
        : batches.get(committedBatches).offset();
  }

  public int uncommittedBatches() {
    return batches.size() - committedBatches;
  }

  /**
   * @param lostBatches how many of the youngest batches, none of them committed, the new leader
   *     lacks
   */
  public void changeLeader(int newLeader, int lostBatches) {
    leader = newLeader;
    epoch++;
    for (int i = 0; i < lostBatches; i++) {
      Appended last = batches.remove(batches.size() - 1);
      tokens.subList((int) last.offset(), tokens.size()).clear();
    }
  }

  public List<Long> tokens() {
    return tokens;
  }
}
