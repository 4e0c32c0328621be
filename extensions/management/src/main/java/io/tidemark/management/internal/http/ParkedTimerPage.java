package io.tidemark.management.internal.http;

import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.status.Figure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One page of a state machine type's parked timers, partition by partition. One faulty handler can
 * park the timers of all state machines of a type, which no single response could hold.
 *
 * @param next the value of the parameter {@code from} for the next page; null on the last page
 * @param unavailable the partitions that this page has skipped, because no leader responds
 * @param total the number of all parked timers, including those that the leaders do not list
 */
record ParkedTimerPage(
    List<ParkedWorkEntry> parked, @Nullable String next, List<Integer> unavailable, Figure total) {
  /**
   * The partitions of a type.
   *
   * @param hasLeader tells which partitions are worth asking
   * @param read returns the timers that a partition's leader lists
   */
  record Partitions(
      int count,
      IntPredicate hasLeader,
      IntFunction<CompletionStage<List<ParkedWorkEntry>>> read,
      Figure parkedTotal) {}

  /** The place at which a page begins: a partition, and how many of its timers to skip. */
  record Cursor(int partition, int skip) {
    /** Returns the cursor that a page has named, the first for "", or null for any other text. */
    static @Nullable Cursor parse(String text) {
      if (text.isEmpty()) {
        return new Cursor(0, 0);
      }
      if (!text.matches("\\d{1,9}-\\d{1,9}")) {
        return null;
      }
      int dash = text.indexOf('-');
      return new Cursor(
          Integer.parseInt(text.substring(0, dash)), Integer.parseInt(text.substring(dash + 1)));
    }

    String format() {
      return partition + "-" + skip;
    }
  }

  /** Reads up to {@code limit} timers, beginning at the cursor. */
  static CompletionStage<ParkedTimerPage> read(Partitions partitions, Cursor from, int limit) {
    return new Reader(partitions, limit).readFrom(from);
  }

  /** Collects one page from one partition after another. */
  private static final class Reader {
    private final Partitions partitions;
    private final int limit;
    private final List<ParkedWorkEntry> timers = new ArrayList<>();
    private final List<Integer> unavailable = new ArrayList<>();

    Reader(Partitions partitions, int limit) {
      this.partitions = partitions;
      this.limit = limit;
    }

    CompletionStage<ParkedTimerPage> readFrom(Cursor from) {
      Cursor cursor = from;
      while (cursor.partition() < partitions.count()
          && !partitions.hasLeader().test(cursor.partition())) {
        unavailable.add(cursor.partition());
        cursor = new Cursor(cursor.partition() + 1, 0);
      }
      if (cursor.partition() >= partitions.count()) {
        return endAt(cursor);
      }
      Cursor start = cursor;
      return partitions
          .read()
          .apply(start.partition())
          .handle((found, failure) -> failure == null ? add(start, found) : skip(start))
          .thenCompose(page -> page);
    }

    private CompletionStage<ParkedTimerPage> add(Cursor start, List<ParkedWorkEntry> found) {
      int room = limit - timers.size();
      found.stream().skip(start.skip()).limit(room).forEach(timers::add);
      return found.size() > start.skip() + room
          ? endAt(new Cursor(start.partition(), start.skip() + room))
          : readFrom(new Cursor(start.partition() + 1, 0));
    }

    /** Ends the page, because a second timeout would make the caller's request time out. */
    private CompletionStage<ParkedTimerPage> skip(Cursor start) {
      unavailable.add(start.partition());
      return endAt(new Cursor(start.partition() + 1, 0));
    }

    private CompletionStage<ParkedTimerPage> endAt(Cursor next) {
      return CompletableFuture.completedFuture(
          new ParkedTimerPage(
              timers,
              next.partition() < partitions.count() ? next.format() : null,
              unavailable,
              partitions.parkedTotal()));
    }
  }
}
