package io.tidemark.internal.log.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.log.index.LeaderEpochs.Entry;
import io.tidemark.internal.log.index.LeaderEpochs.OffsetsForLeaderEpoch;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class LeaderEpochsTest {
  private static final LeaderEpochs SIX_EPOCHS =
      LeaderEpochs.EMPTY
          .assign(0, 0)
          .assign(3, 2)
          .assign(4, 8)
          .assign(7, 13)
          .assign(9, 14)
          .assign(10, 17);

  @Test
  void decoding_the_encoded_epochs_returns_the_same_epochs() {
    assertEquals(SIX_EPOCHS, LeaderEpochs.decode(SIX_EPOCHS.encode()));
    assertEquals(LeaderEpochs.EMPTY, LeaderEpochs.decode(LeaderEpochs.EMPTY.encode()));
  }

  @Test
  void s05_the_end_of_an_epoch_is_the_start_of_the_next() {
    assertEquals(new OffsetsForLeaderEpoch(0, 2), SIX_EPOCHS.endOffsetFor(2, 17));
    assertEquals(new OffsetsForLeaderEpoch(4, 13), SIX_EPOCHS.endOffsetFor(6, 17));
    assertEquals(new OffsetsForLeaderEpoch(10, 17), SIX_EPOCHS.endOffsetFor(10, 17));
    assertEquals(OffsetsForLeaderEpoch.UNDEFINED, SIX_EPOCHS.endOffsetFor(11, 17));
    assertEquals(new OffsetsForLeaderEpoch(7, 14), SIX_EPOCHS.endOffsetFor(7, 17));
  }

  @Test
  void s06_an_epoch_older_than_all_cached_epochs_ends_at_the_log_start_offset() {
    LeaderEpochs trimmed = SIX_EPOCHS.truncateFromStart(5);

    assertEquals(new OffsetsForLeaderEpoch(2, 5), trimmed.endOffsetFor(2, 17));
    assertEquals(new OffsetsForLeaderEpoch(0, 5), trimmed.endOffsetFor(0, 17));
  }

  @Test
  void the_end_offset_is_undefined_for_an_empty_cache_or_an_undefined_epoch() {
    assertEquals(OffsetsForLeaderEpoch.UNDEFINED, LeaderEpochs.EMPTY.endOffsetFor(0, 0));
    assertEquals(OffsetsForLeaderEpoch.UNDEFINED, SIX_EPOCHS.endOffsetFor(-1, 17));
  }

  @Test
  void assigning_the_current_epoch_again_at_a_later_offset_changes_nothing() {
    assertEquals(SIX_EPOCHS, SIX_EPOCHS.assign(10, 20));
  }

  @Test
  void an_epoch_that_wrote_nothing_is_replaced_by_the_next() {
    assertEquals(
        List.of(new Entry(1, 0), new Entry(3, 5)),
        LeaderEpochs.EMPTY.assign(1, 0).assign(2, 5).assign(3, 5).entries());
  }

  @Test
  void truncation_removes_the_epochs_that_start_at_or_after_the_new_log_end() {
    assertEquals(4, SIX_EPOCHS.truncateFromEnd(13).latest());
    assertEquals(7, SIX_EPOCHS.truncateFromEnd(14).latest());
  }

  @Test
  void the_epoch_of_an_offset_is_the_latest_epoch_that_starts_at_or_before_it() {
    assertEquals(3, SIX_EPOCHS.epochAt(7));
    assertEquals(4, SIX_EPOCHS.epochAt(8));
    assertEquals(-1, SIX_EPOCHS.truncateFromStart(5).epochAt(4));
  }

  @Test
  void entries_with_a_duplicate_epoch_are_rejected() {
    List<Entry> twice = List.of(new Entry(1, 0), new Entry(1, 5));

    assertThrows(IllegalArgumentException.class, () -> LeaderEpochs.of(twice));
  }

  private enum Kind {
    ASSIGN,
    TRUNCATE_END,
    TRUNCATE_START
  }

  private record Change(Kind kind, int epoch, long offset) {
    LeaderEpochs on(LeaderEpochs epochs) {
      return switch (kind) {
        case ASSIGN -> epochs.assign(epoch, offset);
        case TRUNCATE_END -> epochs.truncateFromEnd(offset);
        case TRUNCATE_START -> epochs.truncateFromStart(offset);
      };
    }
  }

  @Provide
  Arbitrary<List<Change>> changes() {
    return Combinators.combine(
            Arbitraries.of(Kind.class),
            Arbitraries.integers().between(0, 12),
            Arbitraries.longs().between(0, 30))
        .as(Change::new)
        .list()
        .ofMaxSize(40);
  }

  @Property
  void epochs_and_start_offsets_keep_increasing_after_random_assignments_and_truncations(
      @ForAll("changes") List<Change> changes) {
    LeaderEpochs epochs = LeaderEpochs.EMPTY;
    for (Change change : changes) {
      epochs = change.on(epochs);

      assertEquals(epochs, LeaderEpochs.of(epochs.entries()));
    }
  }

  @Property
  void after_random_changes_an_epoch_ends_at_the_start_offset_of_the_next_higher_epoch(
      @ForAll("changes") List<Change> changes, @ForAll("epoch") int requestedEpoch) {
    LeaderEpochs epochs = LeaderEpochs.EMPTY;
    for (Change change : changes) {
      epochs = change.on(epochs);
    }
    long end = 100;
    long expected =
        epochs.isEmpty() || requestedEpoch > epochs.latest()
            ? -1
            : epochs.entries().stream()
                .filter(entry -> entry.epoch() > requestedEpoch)
                .mapToLong(Entry::startOffset)
                .findFirst()
                .orElse(end);

    assertEquals(expected, epochs.endOffsetFor(requestedEpoch, end).endOffset());
  }

  @Provide
  Arbitrary<Integer> epoch() {
    return Arbitraries.integers().between(0, 13);
  }
}
