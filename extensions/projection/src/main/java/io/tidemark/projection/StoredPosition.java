package io.tidemark.projection;

import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The position of the last record that an Akka Projection has processed in a partition, in the text
 * form that goes into the offset store: {@code OFFSET@LEADER_EPOCH/TOPIC_ID}.
 *
 * <p>An offset alone would point at a different record after an unclean leader election, or after
 * the topic was recreated. The optional leader epoch and topic ID let the projection detect both
 * cases when it resumes.
 *
 * @param leaderEpoch -1 if unknown
 * @param topicId null if unknown
 */
record StoredPosition(long offset, int leaderEpoch, @Nullable UUID topicId) {
  private static final int UNKNOWN_EPOCH = -1;
  private static final Pattern FORMAT =
      Pattern.compile(
          "(\\d{1,18})(?:@(\\d{1,9}))?(?:/(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}))?");

  StoredPosition {
    if (offset < 0 || leaderEpoch < UNKNOWN_EPOCH) {
      throw new IllegalArgumentException(
          "offset %s of epoch %s; both begin at 0, and an epoch that is not known is -1"
              .formatted(offset, leaderEpoch));
    }
  }

  /**
   * Parses the text that the offset store holds for a partition, such as {@code 41@3}.
   *
   * @throws IllegalArgumentException if the text is not a valid position
   */
  static StoredPosition parse(TopicPartition partition, String text) {
    Matcher parts = FORMAT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          ("the offset that is stored for %s is \"%s\"; it should be the last record's offset and"
                  + " leader epoch, like 41@3: update it, or clear it to begin with the earliest")
              .formatted(partition, text));
    }
    int epoch = parts.group(2) == null ? UNKNOWN_EPOCH : Integer.parseInt(parts.group(2));
    return new StoredPosition(
        Long.parseLong(parts.group(1)),
        epoch,
        parts.group(3) == null ? null : UUID.fromString(parts.group(3)));
  }

  /** Returns the position at which a consumer resumes, just after the processed record. */
  StartPosition resumePosition() {
    return new StartPosition.At(offset + 1, leaderEpoch, topicId);
  }

  @Override
  public String toString() {
    return offset
        + (leaderEpoch == UNKNOWN_EPOCH ? "" : "@" + leaderEpoch)
        + (topicId == null ? "" : "/" + topicId);
  }
}
