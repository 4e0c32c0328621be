package io.tidemark.internal.entityjournal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.List;
import java.util.UUID;

/**
 * Says which of an entity's events compaction will remove because of a deletion. It is stored with
 * the deletion, which outlasts those events, so that a query can tell later whether it has missed
 * any of them (J19).
 *
 * <p>Invariant: a deletion that lets compaction remove an earlier deletion also covers the events
 * of that deletion's summary.
 *
 * @param probeOffset the offset of a record that is in the log until compaction has carried out the
 *     deletion, or −1 if the summary is empty
 * @param entries at most one for each selector
 */
public record DeletionSummary(long probeOffset, List<Entry> entries) {
  /** The summary of a deletion that removes no event, or that an earlier release has written. */
  public static final DeletionSummary NONE = new DeletionSummary(-1, List.of());

  /** Selects all events. */
  public static final long ALL_EVENTS = 0;

  /** Selects the events whose tags the summary does not list, and which may have any tag. */
  public static final long UNLISTED_TAGS = 1;

  /** Stands for the offset of the deletion that has this summary, which its writer cannot know. */
  public static final long THIS_DELETION = -1;

  /**
   * The last removed write that a selector matches.
   *
   * @param selector {@link #ALL_EVENTS}, {@link #UNLISTED_TAGS} or a result of {@link #selectorOf}
   * @param writeOffset the offset of the write's record
   * @param deletionOffset the offset of the deletion that has let compaction remove the write, or
   *     {@link #THIS_DELETION}
   */
  public record Entry(long selector, long writeOffset, long deletionOffset) {
    /** Returns this entry with a real offset, given the offset of the record that it is from. */
    public Entry locatedAt(long recordOffset) {
      return deletionOffset == THIS_DELETION
          ? new Entry(selector, writeOffset, recordOffset)
          : this;
    }
  }

  /** Returns the selector of the events with a tag. It is a hash, so that its size is fixed. */
  public static long selectorOf(String tag) {
    // The variant bits of a UUID make this negative, so it differs from the constants.
    return UUID.nameUUIDFromBytes(tag.getBytes(UTF_8)).getLeastSignificantBits();
  }

  /**
   * Returns the key under which replicas index the deletions that have an entry with this selector.
   * It has the form of a tag, which a replica of an earlier release accepts and never finds.
   *
   * @param entityType only for {@link #ALL_EVENTS}
   */
  public static IndexKey indexKey(long selector, String entityType) {
    String name = selector == ALL_EVENTS ? "\0type " + entityType : "\0tag " + selector;
    return IndexKey.tag(StreamId.Kind.EVENTS, name);
  }

  void write(FieldWriter out) {
    if (!entries.isEmpty()) {
      out.writeVarlong(probeOffset)
          .writeList(
              entries,
              (fields, it) ->
                  fields
                      .writeVarlong(it.selector)
                      .writeVarlong(it.writeOffset)
                      .writeVarlong(it.deletionOffset));
    }
  }

  static DeletionSummary read(FieldReader in) {
    if (!in.remainingBytes().hasRemaining()) {
      return NONE;
    }
    return new DeletionSummary(
        in.readVarlong(),
        in.readList(it -> new Entry(it.readVarlong(), it.readVarlong(), it.readVarlong())));
  }
}
