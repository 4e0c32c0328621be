package io.tidemark.client.internal.core.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.Header;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record header that tells a consumer of a state machine's topic that compaction has removed
 * neighbouring records, so that it may have missed events.
 *
 * <p>The client adds the header when it sees a gap in the offsets; it is never stored. These topics
 * have no transactions, so compaction is the only possible cause of a gap.
 */
public final class CompactionGapHeader {
  private static final String NAME = "tidemark.gap";

  private CompactionGapHeader() {}

  /**
   * Returns the headers plus a gap header, which says that the record is the only one left from
   * offset {@code from} up to, but excluding, {@code until}.
   */
  public static List<Header> addTo(List<Header> headers, int partition, long from, long until) {
    String text =
        "compaction has left one record of the offsets %s to %s in partition %s"
            .formatted(from, until - 1, partition);
    List<Header> all = new ArrayList<>(headers);
    all.add(new Header(NAME, UTF_8.encode(text)));
    return List.copyOf(all);
  }

  /** Returns the text of the gap header, or null if there is no such header. */
  public static @Nullable String textIn(List<Header> headers) {
    for (Header header : headers) {
      if (header.key().equals(NAME) && header.value() != null) {
        return UTF_8.decode(header.value().duplicate()).toString();
      }
    }
    return null;
  }
}
