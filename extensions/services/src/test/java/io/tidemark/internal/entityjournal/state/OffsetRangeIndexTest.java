package io.tidemark.internal.entityjournal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class OffsetRangeIndexTest {
  private static IndexKey termAt(int record) {
    String tag = record % 2 == 0 ? "frequent" + record % 50 : "once" + record;
    return IndexKey.tag(StreamId.Kind.EVENTS, record % 50_000 == 0 ? "rare" : tag);
  }

  @Test
  void a_full_index_stays_small_misses_no_record_and_keeps_exact_offsets_for_a_rare_tag() {
    OffsetRangeIndex written = new OffsetRangeIndex();
    for (int i = 0; i < 200_000; i++) {
      written.add(termAt(i), 100L * i);
    }
    FieldWriter out = new FieldWriter();
    written.writeCheckpoint(out);
    OffsetRangeIndex index = new OffsetRangeIndex();
    index.readCheckpoint(new FieldReader(out.toBuffer()));

    assertThat(out.toBuffer().remaining()).isLessThan(12 * OffsetRangeIndex.MAX_RANGES);
    for (int i = 0; i < 200_000; i++) {
      assertEquals(100L * i, index.nextRange(List.of(termAt(i)), 100L * i).start());
    }
    assertEquals(
        new OffsetRangeIndex.Range(5_000_000, 5_000_001), index.nextRange(List.of(termAt(0)), 1));
  }
}
