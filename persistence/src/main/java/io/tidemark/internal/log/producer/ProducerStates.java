package io.tidemark.internal.log.producer;

import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * Remembers the sequence numbers and offsets of each idempotent producer's latest batches in a
 * partition, so that the leader can detect duplicates and gaps (KIP-98). Every replica derives this
 * state from its log, so a retry is still recognized after a failover.
 *
 * <p>A truncation can remove a producer's newest batches, and the older ones must then still be
 * known. This class therefore keeps all of a producer's batches at or above the high watermark, and
 * at least the last {@link #RETAINED_BATCHES} below it. A producer can be forgotten entirely after
 * a day without writes, or when the partition has more than about 10,000 producers. This class is
 * immutable.
 */
public final class ProducerStates {
  /**
   * Maximum number of batches that a producer has in flight. Older batches are never sent again.
   */
  public static final int RETAINED_BATCHES = 5;

  /**
   * The maximum number of producers. At this limit, {@link ProducerIds#selectForEviction} evicts a
   * hundredth of the producers that no transaction needs, so at least 10,000 remain.
   */
  static final int MAX_PRODUCERS = 10_100;

  /**
   * How long a producer must be idle before it can expire. This matches the longest delivery
   * timeout, and the default of Kafka's {@code producer.id.expiration.ms}.
   */
  private static final int EXPIRY_HOURS = 24;

  /** One batch of a producer. Sequences wrap at 2³¹−1. */
  public record Batch(
      short producerEpoch, int firstSequence, int lastSequence, long baseOffset, long lastOffset) {}

  /** How the leader must handle a batch. */
  public sealed interface Verdict {
    /** The batch has the expected sequence: append it. */
    record Accept() implements Verdict {}

    /** The batch is already in the log. */
    record Duplicate(long baseOffset, long lastOffset) implements Verdict {}

    /** The batch skips or repeats sequences. */
    record OutOfOrder(int expectedSequence) implements Verdict {}

    /** The producer has been replaced by one with a newer epoch. */
    record Fenced(short currentEpoch) implements Verdict {}
  }

  /** Whether a log knows every producer that has written to its partition. */
  public enum Completeness {
    COMPLETE,
    /** Producers were forgotten, so an unknown producer may have written before. */
    INCOMPLETE,
    /** The log has skipped batches, and its follower must ask the leader for their producers. */
    AWAITS_LEADER
  }

  public static final ProducerStates EMPTY =
      new ProducerStates(
          HashTreePMap.empty(), LogTransactions.NONE, Completeness.COMPLETE, List.of());
  private static final Verdict ACCEPT = new Verdict.Accept();

  private final PMap<Long, List<Batch>> producers;

  private final LogTransactions transactions;

  private final Completeness completeness;

  /**
   * The high watermark at the end of each of the last 24 hours that this replica has run, oldest
   * first. Comparing a producer's last offset with these shows how long it has been idle.
   */
  private final List<Long> hourlyHighWatermarks;

  private ProducerStates(
      PMap<Long, List<Batch>> producers,
      LogTransactions transactions,
      Completeness completeness,
      List<Long> hourlyHighWatermarks) {
    this.hourlyHighWatermarks = hourlyHighWatermarks;
    this.completeness = completeness;
    this.transactions = transactions;
    this.producers = producers;
  }

  public static ProducerStates of(Map<Long, List<Batch>> producers) {
    return new ProducerStates(
        HashTreePMap.from(producers), LogTransactions.NONE, Completeness.COMPLETE, List.of());
  }

  public LogTransactions transactions() {
    return transactions;
  }

  public ProducerStates with(LogTransactions replacement) {
    return new ProducerStates(producers, replacement, completeness, hourlyHighWatermarks);
  }

  /** This can differ between replicas, so {@link #equals} ignores it. */
  public Completeness completeness() {
    return completeness;
  }

  public ProducerStates with(Completeness replacement) {
    return new ProducerStates(producers, transactions, replacement, hourlyHighWatermarks);
  }

  /**
   * Returns the high watermark at the end of each of the last 24 hours that this replica has run,
   * oldest first.
   */
  public List<Long> hourlyHighWatermarks() {
    return hourlyHighWatermarks;
  }

  public ProducerStates withHourlyHighWatermarks(List<Long> highWatermarks) {
    return new ProducerStates(producers, transactions, completeness, List.copyOf(highWatermarks));
  }

  /**
   * Records that the replica has run for another hour, which is how idle producers expire.
   *
   * @param expiresIdleProducers whether to drop the producers without a batch or a marker for a day
   */
  public ProducerStates advanceHour(long highWatermark, boolean expiresIdleProducers) {
    List<Long> highWatermarks = new ArrayList<>(hourlyHighWatermarks);
    highWatermarks.add(highWatermark);
    long highWatermarkADayAgo = highWatermarks.size() > EXPIRY_HOURS ? highWatermarks.remove(0) : 0;
    return (expiresIdleProducers ? withoutIdleSince(highWatermarkADayAgo) : this)
        .withHourlyHighWatermarks(highWatermarks);
  }

  /**
   * Forgets the producers that have no batch or marker at or above the offset, unless a transaction
   * still needs them.
   */
  private ProducerStates withoutIdleSince(long offset) {
    List<Long> idleIds =
        Stream.concat(producers.keySet().stream(), transactions.markers().keySet().stream())
            .filter(id -> !transactions.needsProducer(id))
            .filter(
                id -> Math.max(lastOffsetOf(id), transactions.lastMarkerOf(id).offset()) < offset)
            .toList();
    if (idleIds.isEmpty()) {
      return this;
    }
    return new ProducerStates(
        producers.minusAll(idleIds),
        transactions.withoutMarkersOf(idleIds),
        Completeness.INCOMPLETE,
        hourlyHighWatermarks);
  }

  /** Returns the offset of the producer's last record, or −1 for an unknown producer. */
  private long lastOffsetOf(long producerId) {
    List<Batch> recentBatches = producers.get(producerId);
    return recentBatches == null ? -1 : recentBatches.get(recentBatches.size() - 1).lastOffset();
  }

  /**
   * Returns the known batches that end below the offset, without any transactions.
   *
   * @param afterProducerId only producers with higher IDs are included, the lowest first
   */
  public ProducerStates batchesBelow(long offset, long afterProducerId, int maxProducers) {
    return of(producers.entrySet().stream()
            .filter(
                it -> it.getKey() > afterProducerId && it.getValue().get(0).lastOffset() < offset)
            .sorted(Map.Entry.comparingByKey())
            .limit(maxProducers)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)))
        .truncateFromEnd(offset)
        .with(completeness == Completeness.COMPLETE ? completeness : Completeness.INCOMPLETE);
  }

  /**
   * Returns the producer's highest epoch in a batch or a transaction marker, or −1 for an unknown
   * producer.
   */
  public short epochOf(long producerId) {
    List<Batch> recentBatches = producers.get(producerId);
    short batchEpoch =
        recentBatches == null ? -1 : recentBatches.get(recentBatches.size() - 1).producerEpoch();
    return (short) Math.max(batchEpoch, transactions.lastMarkerOf(producerId).producerEpoch());
  }

  /** Returns each producer's latest batches, oldest first, by producer ID. */
  public Map<Long, List<Batch>> asMap() {
    return producers;
  }

  /**
   * Checks a batch's producer epoch and sequence numbers, and returns whether the leader must
   * append it, treat it as a duplicate or reject it. A batch of an unknown producer is accepted.
   */
  public Verdict check(RecordBatch batch) {
    List<Batch> recentBatches = batch.hasProducerId() ? producers.get(batch.producerId()) : null;
    short markerEpoch = transactions.lastMarkerOf(batch.producerId()).producerEpoch();
    if (batch.hasProducerId() && batch.producerEpoch() < markerEpoch) {
      return new Verdict.Fenced(markerEpoch);
    }
    if (recentBatches == null) {
      return ACCEPT;
    }
    Batch last = recentBatches.get(recentBatches.size() - 1);
    if (batch.producerEpoch() < last.producerEpoch()) {
      return new Verdict.Fenced(last.producerEpoch());
    }
    if (batch.producerEpoch() > last.producerEpoch()) {
      return batch.baseSequence() == 0 ? ACCEPT : new Verdict.OutOfOrder(0);
    }
    for (Batch previous : recentBatches) {
      if (previous.producerEpoch() == batch.producerEpoch()
          && previous.firstSequence() == batch.baseSequence()
          && previous.lastSequence() == batch.lastSequence()) {
        return new Verdict.Duplicate(previous.baseOffset(), previous.lastOffset());
      }
    }
    int expectedSequence = last.lastSequence() == Integer.MAX_VALUE ? 0 : last.lastSequence() + 1;
    return batch.baseSequence() == expectedSequence
        ? ACCEPT
        : new Verdict.OutOfOrder(expectedSequence);
  }

  /**
   * Returns the state after a batch was appended to the log. A new producer may evict idle ones.
   *
   * @param baseOffset offset of the batch in the log
   * @param highWatermark records below it can never be truncated
   */
  public ProducerStates append(RecordBatch batch, long baseOffset, long highWatermark) {
    if (!batch.hasProducerId()) {
      return this;
    }
    LogTransactions newTransactions =
        batch.isTransactional()
            ? transactions.append(batch, baseOffset, highWatermark, MAX_PRODUCERS)
            : transactions;
    if (batch.isControl()) {
      return with(newTransactions);
    }
    List<Batch> recentBatches = producers.getOrDefault(batch.producerId(), List.of());
    int committedCount = 0;
    while (committedCount < recentBatches.size()
        && recentBatches.get(committedCount).lastOffset() < highWatermark) {
      committedCount++;
    }
    int droppedCount = Math.max(0, committedCount - RETAINED_BATCHES);
    Batch[] newBatches = new Batch[recentBatches.size() - droppedCount + 1];
    for (int i = droppedCount; i < recentBatches.size(); i++) {
      newBatches[i - droppedCount] = recentBatches.get(i);
    }
    newBatches[newBatches.length - 1] =
        new Batch(
            batch.producerEpoch(),
            batch.baseSequence(),
            batch.lastSequence(),
            baseOffset,
            baseOffset + batch.lastOffsetDelta());
    PMap<Long, List<Batch>> keptProducers = producers;
    if (recentBatches.isEmpty() && producers.size() >= MAX_PRODUCERS) {
      keptProducers = keptProducers.minusAll(producersToEvict());
    }
    boolean isComplete =
        completeness == Completeness.COMPLETE && keptProducers.size() == producers.size();
    return new ProducerStates(
        keptProducers.plus(batch.producerId(), List.of(newBatches)),
        newTransactions,
        isComplete ? Completeness.COMPLETE : Completeness.INCOMPLETE,
        hourlyHighWatermarks);
  }

  /** Forgets the batches and transaction markers at or above the log's new end offset. */
  public ProducerStates truncateFromEnd(long endOffset) {
    PMap<Long, List<Batch>> kept = producers;
    for (Map.Entry<Long, List<Batch>> producer : producers.entrySet()) {
      List<Batch> below =
          producer.getValue().stream().filter(batch -> batch.lastOffset() < endOffset).toList();
      if (below.isEmpty()) {
        kept = kept.minus(producer.getKey());
      } else if (below.size() < producer.getValue().size()) {
        kept = kept.plus(producer.getKey(), below);
      }
    }
    return new ProducerStates(
        kept,
        transactions.truncateFromEnd(endOffset),
        completeness,
        hourlyHighWatermarks.stream()
            .map(highWatermark -> Math.min(highWatermark, endOffset))
            .toList());
  }

  /**
   * Forgets the aborted transactions that end below the log's new start. The producers' sequence
   * numbers are kept, so that retries are still recognized.
   */
  public ProducerStates truncateFromStart(long startOffset) {
    return with(transactions.truncateFromStart(startOffset));
  }

  /** Returns the IDs of the idle producers to evict when the partition has too many producers. */
  private List<Long> producersToEvict() {
    return ProducerIds.selectForEviction(
        producers.keySet().stream().filter(id -> !transactions.needsProducer(id)),
        this::lastOffsetOf);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ProducerStates that
        && producers.equals(that.producers)
        && transactions.equals(that.transactions);
  }

  @Override
  public int hashCode() {
    return producers.hashCode();
  }
}
