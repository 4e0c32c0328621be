package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.InMemoryJournal.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.entityjournal.store.EventReplay;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How many records the replay of an entity's events reads. */
class ReplayReadsTest {
  private static final String ID = "A|1/2";

  private final InMemoryJournal journal = new InMemoryJournal();

  private EventReplay replay(long from, long to) {
    return journal.events.replay(ID, result(journal.events.readReplayStart(ID, to)), from, to);
  }

  private List<Long> sequenceNrsOf(EventReplay replay) {
    journal.walkedRecords = 0;
    List<Long> found = new ArrayList<>();
    while (replay.hasNext()) {
      result(replay.next()).forEach(it -> found.add(it.sequenceNr()));
    }
    return found;
  }

  private static List<Long> range(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  @Test
  void a_replay_reads_only_those_pages_twice_for_which_it_has_no_memory() {
    journal.writeOneByOne(ID, 2_000);
    AtomicInteger pages = new AtomicInteger();

    assertThat(sequenceNrsOf(replay(1, 2_000).keepingPages(_ -> true))).isEqualTo(range(1, 2_000));
    assertThat(journal.walkedRecords).isLessThan(2_010);

    assertThat(sequenceNrsOf(replay(1, 2_000).keepingPages(_ -> pages.incrementAndGet() % 2 == 0)))
        .isEqualTo(range(1, 2_000));
    assertThat(journal.walkedRecords).isBetween(2_500, 3_500);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 63, 64, 65, 700, 1_000})
  void loading_one_event_reads_few_records_even_after_a_restart(long sequenceNr) {
    journal.writeOneByOne(ID, 1_000);
    journal.restart(/* hasOptionalIndexes= */ true);

    assertThat(sequenceNrsOf(replay(sequenceNr, sequenceNr))).containsExactly(sequenceNr);
    assertThat(journal.walkedRecords).isLessThanOrEqualTo(65);
  }

  @Test
  void an_early_event_is_loaded_from_a_replica_that_does_not_know_waypoints() {
    journal.writeOneByOne(ID, 200);
    journal.knowsWaypoints = false;

    assertThat(sequenceNrsOf(replay(3, 3))).containsExactly(3L);
  }

  @Test
  void a_replay_from_a_waypoint_finds_the_same_events_despite_deletions_purges_and_rollbacks() {
    Random random = new Random(1);
    long highest = 0;
    long deletedTo = 0;
    for (int step = 0; step < 1_500; step++) {
      switch (random.nextInt(60)) {
        case 0 -> {
          long to = random.nextLong(highest + 1);
          result(journal.events.delete(ID, to));
          deletedTo = Math.max(deletedTo, to);
        }
        case 1 -> {
          result(journal.events.purge(ID, ""));
          highest = 0;
          deletedTo = 0;
        }
        case 2, 3 -> journal.restart(random.nextBoolean());
        default -> {
          int count = 1 + random.nextInt(random.nextInt(10) == 0 ? 150 : 10);
          journal.write(ID, count, step, 1);
          highest += count;
        }
      }
      long from = 1 + random.nextLong(highest + 1);
      long to = from + random.nextInt(100);

      assertThat(sequenceNrsOf(replay(from, to)))
          .isEqualTo(range(Math.max(from, deletedTo + 1), Math.min(to, highest)));
    }
  }
}
