package io.tidemark.internal.entityjournal.store;

import static io.tidemark.internal.entityjournal.DeletionSummary.ALL_EVENTS;
import static io.tidemark.internal.entityjournal.DeletionSummary.THIS_DELETION;
import static io.tidemark.internal.entityjournal.DeletionSummary.UNLISTED_TAGS;
import static io.tidemark.internal.entityjournal.DeletionSummary.selectorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.entityjournal.DeletionSummary;
import io.tidemark.internal.entityjournal.DeletionSummary.Entry;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.Record;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeletionSummarizerTest {
  private final DeletionSummarizer summarizer = new DeletionSummarizer();

  private boolean add(long offset, JournalRecord value) {
    return summarizer.add(new Record(offset, 0, null, value.encode(), List.of()));
  }

  private boolean addWrite(long offset, String... tags) {
    return add(offset, new JournalRecord.LargeValueCommit(0, 0, List.of(tags)));
  }

  @Test
  void a_summary_has_the_last_write_of_each_tag_including_those_of_replaced_deletions() {
    var earlier =
        List.of(
            new Entry(ALL_EVENTS, 3, THIS_DELETION),
            new Entry(selectorOf("old"), 2, THIS_DELETION),
            new Entry(selectorOf("new"), 3, THIS_DELETION));
    add(9, new JournalRecord.EventsDeleted(1, new DeletionSummary(3, earlier)));
    addWrite(8);
    addWrite(7, "new");

    DeletionSummary summary = summarizer.finish();

    assertThat(summary.probeOffset()).isEqualTo(9);
    assertThat(summary.entries())
        .containsExactly(
            new Entry(ALL_EVENTS, 8, THIS_DELETION),
            new Entry(selectorOf("new"), 7, THIS_DELETION),
            new Entry(selectorOf("old"), 2, 9));
  }

  @Test
  void one_entry_covers_the_oldest_tags_if_there_are_too_many() {
    for (int offset = 100; offset > 0; offset--) {
      addWrite(offset, "tag " + offset);
    }

    assertThat(summarizer.finish().entries())
        .hasSize(DeletionSummarizer.MAX_TAGS + 2)
        .endsWith(new Entry(UNLISTED_TAGS, 100 - DeletionSummarizer.MAX_TAGS, THIS_DELETION));
  }

  @Test
  void the_unread_part_of_a_long_history_may_have_any_tag() {
    long offset = 50_000;
    while (addWrite(offset)) {
      offset--;
    }

    assertThat(summarizer.finish().entries())
        .endsWith(new Entry(UNLISTED_TAGS, 50_000 - DeletionSummarizer.MAX_RECORDS, THIS_DELETION));
  }

  @Test
  void a_deletion_of_the_first_release_has_no_summary() {
    var stored = new FieldWriter().writeVarlong(2).writeVarlong(7).toBuffer();

    assertThat(JournalRecord.decode(stored))
        .isEqualTo(new JournalRecord.EventsDeleted(7, DeletionSummary.NONE));
  }
}
