package io.tidemark.archive;

import java.util.Comparator;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of an object in a partition's folder. It says what the object holds, so a listing is the
 * catalogue. Names sort by their end offsets.
 *
 * @param end the offset after its last batch
 * @param first the offset of its first batch
 * @param epoch that of its last batch. Only the parts of a base have batches of several epochs
 * @param maxTimestamp the latest timestamp of its records in ms since the epoch; 0 for none
 * @param uploadedAt time on the leader's clock, ms since the epoch
 * @param bytes the size of its batches, which is the position of its trailer
 * @param base null unless the object is a part of a base
 */
public record ObjectName(
    long end, long first, int epoch, long maxTimestamp, long uploadedAt, int bytes, Base base) {

  /**
   * A copy of a compacted log from its start to its cleaned high watermark. Parts of two bases must
   * not be mixed, because one may lack a tombstone that the other needs.
   *
   * @param leaderEpoch that of the leader that uploaded it
   * @param pass that leader's cleaning pass
   */
  public record Base(long end, int leaderEpoch, long pass) {
    /** Older bases first. */
    public static final Comparator<Base> ORDER =
        Comparator.comparingLong(Base::end)
            .thenComparingInt(Base::leaderEpoch)
            .thenComparingLong(Base::pass);
  }

  private static final Pattern FORM =
      Pattern.compile(
          "(\\d{19})-(\\d{19})-(\\d+)-(\\d+)-(\\d+)-(\\d+)(?:\\.log|-(\\d+)-(\\d+)-(\\d+)\\.base)");

  /**
   * The name of an empty object. It says that objects up to this offset and this epoch were deleted
   * on purpose.
   */
  static ObjectName deletedBelow(long offset, int epoch) {
    return new ObjectName(offset, offset, epoch, 0, 0, 0, null);
  }

  /** Returns null for the name of something else. */
  public static ObjectName parse(String name) {
    Matcher it = FORM.matcher(name);
    try {
      return !it.matches()
          ? null
          : new ObjectName(
              Long.parseLong(it.group(1)),
              Long.parseLong(it.group(2)),
              Integer.parseInt(it.group(3)),
              Long.parseLong(it.group(4)),
              Long.parseLong(it.group(5)),
              Integer.parseInt(it.group(6)),
              it.group(7) == null
                  ? null
                  : new Base(
                      Long.parseLong(it.group(7)),
                      Integer.parseInt(it.group(8)),
                      Long.parseLong(it.group(9))));
    } catch (NumberFormatException tooLarge) {
      return null;
    }
  }

  /** Returns whether the object only records a deletion. It has no content, and no trailer. */
  public boolean isDeletionMark() {
    return first == end;
  }

  /** The time from which retention counts. A timestamp in the future does not delay it. */
  public long agesFrom() {
    return maxTimestamp == 0 ? uploadedAt : Math.min(maxTimestamp, uploadedAt);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%019d-%019d-%d-%d-%d-%d%s",
        end,
        first,
        epoch,
        maxTimestamp,
        uploadedAt,
        bytes,
        base == null
            ? ".log"
            : "-" + base.end() + "-" + base.leaderEpoch() + "-" + base.pass() + ".base");
  }
}
