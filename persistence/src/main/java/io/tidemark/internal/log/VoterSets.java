package io.tidemark.internal.log;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the voting members of the controller quorum, which are changed by control records in the
 * quorum's own log (KIP-853). A voter set is valid as soon as its record is in the log, even before
 * it is committed. If that record is truncated, the previous set is valid again.
 *
 * @param entries voter sets by rising offset; of the sets that are certainly committed, only the
 *     last one is kept
 */
public record VoterSets(List<Entry> entries) {
  static final VoterSets NONE = new VoterSets(List.of());

  /**
   * The offset given to a voter set that has no record in the log, because it comes from the
   * quorum's formation, a snapshot or another member.
   */
  static final long BEFORE_THE_LOG = -1;

  /**
   * One version of the voter set.
   *
   * @param offset offset of the record with this voter set
   */
  record Entry(long offset, List<Voter> voters) {
    Entry {
      voters = List.copyOf(voters);
    }
  }

  public VoterSets {
    entries = List.copyOf(entries);
  }

  /** Returns the current voters, or an empty list if they are unknown. */
  public List<Voter> latest() {
    return entries.isEmpty() ? List.of() : entries.get(entries.size() - 1).voters();
  }

  /**
   * Returns the offset of the record with the current voters, or −1 if they do not come from a
   * record.
   */
  public long latestOffset() {
    return entries.isEmpty() ? BEFORE_THE_LOG : entries.get(entries.size() - 1).offset();
  }

  /** Returns the voters according to the records below an offset. */
  public List<Voter> votersBefore(long offset) {
    return truncateFromEnd(offset).latest();
  }

  static VoterSets of(List<Voter> voters) {
    return new VoterSets(List.of(new Entry(BEFORE_THE_LOG, voters)));
  }

  /** Adds the voter set in a newly appended batch, if the batch contains one. */
  VoterSets append(RecordBatch batch) {
    List<Voter> voters = batch.isControl() ? VotersRecord.read(batch) : List.of();
    if (voters.isEmpty()) {
      return this;
    }
    List<Entry> newEntries = new ArrayList<>(entries);
    newEntries.add(new Entry(batch.baseOffset(), voters));
    return new VoterSets(newEntries);
  }

  /** Drops the voter sets whose records are at or above the log's new end offset. */
  VoterSets truncateFromEnd(long endOffset) {
    return latestOffset() < endOffset
        ? this
        : new VoterSets(entries.stream().filter(entry -> entry.offset() < endOffset).toList());
  }

  /** Drops the voter sets before the last committed one, because no truncation can restore them. */
  VoterSets dropSuperseded(long highWatermark) {
    int firstKept = 0;
    while (firstKept + 1 < entries.size() && entries.get(firstKept + 1).offset() < highWatermark) {
      firstKept++;
    }
    return firstKept == 0 ? this : new VoterSets(entries.subList(firstKept, entries.size()));
  }
}
