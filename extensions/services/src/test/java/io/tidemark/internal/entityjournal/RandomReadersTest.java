package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.ReaderModel.MAX_WAIT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.JournalException;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.internal.readers.ReaderRequest.SetStatus;
import io.tidemark.internal.readers.Registration.Status;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Adds, pauses, resumes, rolls back and retires readers between writes, deletions, purges,
 * compactions and restarts. Each reader must receive every event that it is promised, and no event
 * that a purge has hidden from it. Repeat a failure with {@code -Dseed}.
 */
class RandomReadersTest {
  private static final int RUNS = 100;
  private static final int STEPS = 300;

  private final long seed = Long.getLong("seed", System.nanoTime());

  private enum Outcome {
    RECEIVED_DELETED_EVENT,
    RECEIVED_PURGED_EVENT,
    PURGED_EVENT_HIDDEN,
    EXPIRED,
    RETIRED
  }

  private enum Kind {
    DELETION,
    PURGE,
    PURGE_THAT_DROPS
  }

  private record Removal(String entity, long offset, long timeMs, Kind kind) {}

  private final Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);

  @Test
  void every_reader_receives_exactly_the_events_that_it_is_promised() {
    runAll(/* limitError= */ 0);

    assertThat(outcomes).containsExactly(Outcome.values());
  }

  @Test
  void a_compactor_that_passes_the_limit_by_one_record_is_detected() {
    assertThatThrownBy(() -> runAll(/* limitError= */ 1)).hasMessageContaining("has missed");
  }

  private void runAll(int limitError) {
    System.out.println("RandomReadersTest uses the seed " + seed);
    for (int run = 0; run < RUNS; run++) {
      new Run(new Random(seed + run), limitError).run();
    }
  }

  private static final class Reader {
    final ScanFilter filter;
    final ReaderId id;
    final long beganAt;

    /** Removals below this offset are excused: those before the start, or before a resumption. */
    long promisedFrom;

    long activeSinceMs;
    long position;
    long savedPosition;
    long limit;
    boolean isRunning = true;
    boolean isRetired;

    Reader(String name, IndexKey selection, ReaderModel partition) {
      this.id = selection.readerId(name);
      this.filter = ScanFilter.of(selection).forReader(id);
      this.beganAt = partition.endOffset();
      this.promisedFrom = beganAt;
      this.activeSinceMs = partition.nowMs;
    }
  }

  private final class Run {
    private final ReaderModel partition = new ReaderModel();
    private final NavigableMap<Long, String> writes = new TreeMap<>();
    private final List<Removal> removals = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    private final Random random;
    private final int limitError;

    Run(Random random, int limitError) {
      this.random = random;
      this.limitError = limitError;
    }

    void run() {
      addReader();
      for (int step = 0; step < STEPS; step++) {
        step("Cart|" + random.nextInt(4), readers.get(random.nextInt(readers.size())));
      }
      for (Reader reader : readers) {
        while (reader.position < partition.endOffset() && !reader.isRetired) {
          read(reader);
        }
      }
      // Stopped readers must not prevent an erasure for longer than the maximum wait.
      partition.delete("Cart|0");
      partition.advanceTime(MAX_WAIT_MS);
      assertThat(partition.state.compactionLimit(partition.endOffset()))
          .isEqualTo(partition.endOffset());
    }

    private void step(String entity, Reader reader) {
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3 -> writes.put(partition.write(entity), entity);
        case 4 ->
            removals.add(
                new Removal(entity, partition.delete(entity), partition.nowMs, Kind.DELETION));
        case 5, 6 -> purge(entity, random.nextInt(4) == 0 ? Kind.PURGE_THAT_DROPS : Kind.PURGE);
        case 7, 8 ->
            partition.compact(
                Math.min(
                    partition.endOffset(),
                    partition.state.compactionLimit(partition.endOffset()) + limitError));
        case 9 -> partition.advanceTime(random.nextLong(MAX_WAIT_MS / 5));
        case 10 -> partition.restart(/* fromCheckpoint= */ random.nextBoolean());
        case 11 -> {
          // A pause or a rollback stops a reader, which later continues from its saved offset.
          reader.isRunning = !reader.isRunning;
          reader.position = reader.savedPosition;
        }
        case 12 -> addOrRetire(reader);
        default -> {
          if (reader.isRunning) {
            read(reader);
          }
        }
      }
    }

    private void addOrRetire(Reader reader) {
      if (random.nextInt(3) == 0) {
        partition.run(new SetStatus(reader.id.name(), Status.RETIRED));
        reader.isRetired = true;
      } else if (random.nextBoolean()) {
        addReader();
      }
    }

    private void addReader() {
      IndexKey selection =
          random.nextBoolean()
              ? IndexKey.type(StreamId.Kind.EVENTS, "Cart")
              : IndexKey.tag(StreamId.Kind.EVENTS, "tag");
      Reader reader = new Reader("projection/" + readers.size(), selection, partition);
      partition.run(new Register(reader.id, 0));
      readers.add(reader);
    }

    private void purge(String entity, Kind kind) {
      long offset = partition.endOffset();
      partition.run(new JournalCommand.Purge(entity, "", kind == Kind.PURGE_THAT_DROPS));
      // A purge that has nothing to erase appends no record, but must have the same effect.
      if (partition.endOffset() > offset) {
        removals.add(new Removal(entity, offset, partition.nowMs, kind));
      } else {
        removals.add(new Removal(entity, offset - 1, /* timeMs= */ Long.MAX_VALUE, kind));
      }
    }

    private void read(Reader reader) {
      ScanPage page;
      try {
        page = partition.scan(reader.filter, reader.position, random.nextInt(2_000));
      } catch (JournalException refusal) {
        handleRefusal(reader, refusal);
        return;
      }
      assertFalse(reader.isRetired, "a retired reader has read");
      List<Long> received = page.entries().stream().map(ScannedRecord::offset).toList();
      for (long write : writes.subMap(reader.position, page.next().offset()).keySet()) {
        check(reader, write, received.contains(write));
      }
      reader.position = page.next().offset();
      if (random.nextBoolean()) {
        reader.savedPosition = reader.position;
      }
      if (random.nextBoolean()) {
        reader.limit = reader.savedPosition;
        partition.run(new Register(reader.id, reader.limit));
      }
    }

    private void check(Reader reader, long write, boolean isReceived) {
      if (isRemoved(
          write,
          it ->
              it.kind == Kind.PURGE_THAT_DROPS
                  || (it.kind == Kind.PURGE && it.offset < reader.beganAt))) {
        assertFalse(isReceived, reader.id + " has received the purged event at " + write);
        outcomes.add(Outcome.PURGED_EVENT_HIDDEN);
      } else if (!isRemoved(write, it -> it.offset < reader.promisedFrom)) {
        assertTrue(isReceived, reader.id + " has missed the event at " + write);
        if (isRemoved(write, it -> it.kind == Kind.PURGE)) {
          outcomes.add(Outcome.RECEIVED_PURGED_EVENT);
        } else if (isRemoved(write, it -> true)) {
          outcomes.add(Outcome.RECEIVED_DELETED_EVENT);
        }
      }
    }

    private boolean isRemoved(long write, Predicate<Removal> condition) {
      return removals.stream()
          .filter(it -> it.offset >= write && it.entity.equals(writes.get(write)))
          .anyMatch(condition);
    }

    private void handleRefusal(Reader reader, JournalException refusal) {
      if (reader.isRetired) {
        assertThat(refusal).hasMessageContaining("was retired");
        outcomes.add(Outcome.RETIRED);
        return;
      }
      long dueMs = partition.nowMs - MAX_WAIT_MS * 99 / 100;
      assertTrue(
          reader.activeSinceMs <= dueMs
              && removals.stream().anyMatch(it -> it.offset >= reader.limit && it.timeMs <= dueMs),
          reader.id + " has expired too early");
      outcomes.add(Outcome.EXPIRED);
      partition.run(new SetStatus(reader.id.name(), Status.ACTIVE));
      reader.promisedFrom = partition.endOffset();
      reader.activeSinceMs = partition.nowMs;
    }
  }
}
