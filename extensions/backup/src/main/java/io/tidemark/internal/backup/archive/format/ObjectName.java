package io.tidemark.internal.backup.archive.format;

import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parsed name of an object that holds a piece of a partition's log in the object store. The
 * name contains the object's offsets, leader epochs, timestamps and size, so that listing the
 * folder is enough to find a record, and no separate catalogue has to be kept consistent. Names
 * sort by end offset.
 *
 * <p>Small uploads are later merged into one object. After an unclean leader election, only the
 * beginning of such an object may still belong to the log, so the name also says at which offsets a
 * reader can stop using the object.
 *
 * @param endOffset the offset after the object's last batch
 * @param firstOffset the offset of its first batch
 * @param epoch the leader epoch of its last batch. Merged objects and the parts of a {@link Base}
 *     (a full copy of a compacted log) can also contain earlier epochs
 * @param maxTimestamp the latest timestamp of its records in ms since 1970; 0 for none
 * @param uploadedAtMs the time of the upload on the leader's clock, in ms since 1970. An object
 *     that was built from other objects has the latest of their times plus 1 ms
 * @param batchBytes the size of the object's batches, without the index that follows them
 * @param base null unless the object is a part of a base
 * @param ends where a reader can stop using the object. The first element is the lowest offset for
 *     which the state of idempotent producers is known, and the others are the end offsets of the
 *     leader epochs that follow. For an object that was never merged, the only element is the
 *     object's end
 */
public record ObjectName(
    long endOffset,
    long firstOffset,
    int epoch,
    long maxTimestamp,
    long uploadedAtMs,
    int batchBytes,
    @Nullable Base base,
    List<End> ends) {

  /** An offset at which a reader can stop, and the leader epoch of the batches just before it. */
  public record End(long offset, int epoch) {}

  /** Creates the name of an original upload, which has not been merged. */
  public ObjectName(
      long endOffset,
      long firstOffset,
      int epoch,
      long maxTimestamp,
      long uploadedAtMs,
      int batchBytes,
      @Nullable Base base) {
    this(
        endOffset,
        firstOffset,
        epoch,
        maxTimestamp,
        uploadedAtMs,
        batchBytes,
        base,
        List.of(new End(endOffset, epoch)));
  }

  /**
   * A copy of a compacted log from its start to its cleaned high watermark. Parts of two bases must
   * not be mixed, because one may lack a tombstone that the other needs.
   *
   * @param leaderEpoch the epoch of the leader that uploaded the base
   * @param compactedAtMs when that leader last compacted its log, in ms since 1970; 0 if it copied
   *     the compacted log instead
   */
  public record Base(long endOffset, int leaderEpoch, long compactedAtMs) {
    /** Sorts bases from the oldest to the newest. */
    public static final Comparator<Base> ORDER =
        Comparator.comparingLong(Base::endOffset)
            .thenComparingInt(Base::leaderEpoch)
            .thenComparingLong(Base::compactedAtMs);
  }

  private static final Pattern SEPARATOR = Pattern.compile("[_-]");
  private static final Pattern NAME_PATTERN =
      Pattern.compile(
          "(\\d{19})-(\\d{19})-(\\d+)-(\\d+)-(\\d+)-(\\d+)"
              + "(?:-(\\d+)-(\\d+)-(\\d+)\\.base|((?:_\\d+-\\d+)*)\\.log)");

  /**
   * Returns the name of a deletion marker: an empty object which records that the objects up to
   * this offset and epoch were deleted on purpose.
   */
  public static ObjectName deletionMarker(long offset, int epoch) {
    return new ObjectName(
        offset,
        offset,
        epoch,
        /* maxTimestamp= */ 0,
        /* uploadedAtMs= */ 0,
        /* batchBytes= */ 0,
        /* base= */ null);
  }

  /**
   * Parses an object's name. Returns null unless the name has exactly the form that {@link
   * #toString} produces, so that files of other programs are ignored.
   */
  public static @Nullable ObjectName parse(String name) {
    ObjectName parsed = parseFields(name);
    if (parsed == null) {
      return null;
    }
    boolean hasValidOffsets = parsed.ends.stream().allMatch(it -> it.offset >= parsed.firstOffset);
    return hasValidOffsets && parsed.toString().equals(name) ? parsed : null;
  }

  /**
   * Parses a name without checking that its fields are consistent. Returns null if it is malformed.
   */
  private static @Nullable ObjectName parseFields(String name) {
    Matcher matcher = NAME_PATTERN.matcher(name);
    if (!matcher.matches()) {
      return null;
    }
    try {
      return new ObjectName(
          Long.parseLong(matcher.group(1)),
          Long.parseLong(matcher.group(2)),
          Integer.parseInt(matcher.group(3)),
          Long.parseLong(matcher.group(4)),
          Long.parseLong(matcher.group(5)),
          Integer.parseInt(matcher.group(6)),
          parseBase(matcher),
          parseEnds(matcher));
    } catch (NumberFormatException tooLarge) {
      return null;
    }
  }

  /** Returns the base that the name refers to, or null if the object is not a part of a base. */
  private static @Nullable Base parseBase(Matcher name) {
    if (name.group(7) == null) {
      return null;
    }
    return new Base(
        Long.parseLong(name.group(7)),
        Integer.parseInt(name.group(8)),
        Long.parseLong(name.group(9)));
  }

  /**
   * Decodes the offsets at which a reader can stop, which {@link #formatEnds} has encoded in the
   * name.
   */
  private static List<End> parseEnds(Matcher name) {
    List<End> ends = new ArrayList<>();
    ends.add(new End(Long.parseLong(name.group(1)), Integer.parseInt(name.group(3))));
    String[] deltas = name.group(10) == null ? new String[0] : SEPARATOR.split(name.group(10), -1);
    for (int i = 1; i < deltas.length; i += 2) {
      End later = ends.get(0);
      ends.add(
          0,
          new End(
              later.offset - Long.parseLong(deltas[i]),
              later.epoch - Integer.parseInt(deltas[i + 1])));
    }
    return List.copyOf(ends);
  }

  /**
   * Encodes the ends for an object's name, from the last back to the first. It writes the
   * differences between neighbours, which are shorter than the full offsets and epochs.
   */
  public static String formatEnds(List<End> ends) {
    StringBuilder text = new StringBuilder();
    for (int i = ends.size() - 1; i > 0; i--) {
      text.append('_').append(ends.get(i).offset - ends.get(i - 1).offset);
      text.append('-').append(ends.get(i).epoch - ends.get(i - 1).epoch);
    }
    return text.toString();
  }

  /** Returns the leader epoch that the name gives for one of the object's offsets. */
  public int epochAt(long offset) {
    return ends.get(BinarySearch.firstIndex(ends, it -> it.offset > offset)).epoch;
  }

  /** Returns whether a reader can stop at this offset, which requires the producer state there. */
  public boolean canEndAt(long offset) {
    return firstOffset < offset && ends.get(0).offset <= offset && offset <= endOffset;
  }

  /**
   * Returns a name that refers to only those of this object's batches that are below the offset.
   */
  public ObjectName upTo(long offset) {
    if (offset == endOffset) {
      return this;
    }
    return new ObjectName(
        offset,
        firstOffset,
        epochAt(offset - 1),
        maxTimestamp,
        uploadedAtMs,
        batchBytes,
        base,
        ends);
  }

  /**
   * Returns the name of the whole stored object, even if {@link #upTo} has limited this name to a
   * part of it.
   */
  public ObjectName whole() {
    return upTo(ends.get(ends.size() - 1).offset);
  }

  /**
   * Returns whether each log that can use the other object from this offset on can use this one
   * instead. Two objects never replace each other, so two controllers cannot delete both.
   */
  public boolean replaces(ObjectName other, long fromOffset) {
    return endOffset >= other.endOffset
        && firstOffset <= Math.max(other.firstOffset, fromOffset)
        && firstOffset < other.endOffset
        && ends.get(0).offset <= Math.max(other.ends.get(0).offset, fromOffset)
        && epochAt(other.endOffset - 1) == other.epoch
        && Objects.equals(base, other.base)
        && uploadedAtMs > other.uploadedAtMs;
  }

  /** Returns whether the object only records a deletion. It has no content, and no trailer. */
  public boolean isDeletionMarker() {
    return firstOffset == endOffset;
  }

  @Override
  public String toString() {
    End last = ends.get(ends.size() - 1);
    return formatOffset(last.offset)
        + "-"
        + formatOffset(firstOffset)
        + "-"
        + last.epoch
        + "-"
        + maxTimestamp
        + "-"
        + uploadedAtMs
        + "-"
        + batchBytes
        + formatSuffix();
  }

  private String formatSuffix() {
    if (base == null) {
      return formatEnds(ends) + ".log";
    }
    return "-" + base.endOffset() + "-" + base.leaderEpoch() + "-" + base.compactedAtMs() + ".base";
  }

  /** Formats an offset with leading zeros, so that names sort by offset. */
  static String formatOffset(long offset) {
    String digits = Long.toString(offset);
    return "0".repeat(19 - digits.length()) + digits;
  }
}
