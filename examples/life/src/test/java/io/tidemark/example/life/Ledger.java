package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records the outcome of each write on the client's side, in order to detect lost and duplicated
 * writes in the bank's <em>books</em>: the lines stored in all accounts, customers and topics.
 *
 * <p>Time is a logical counter, so no check depends on a clock. A write's ID is the time at which
 * it began. This class is thread-safe.
 */
final class Ledger {
  private record Grant(long began, long ended, long token) {}

  /** The writes that may be in the books: all that were neither refused nor lost with the site. */
  private final Map<Long, WriteKind> possible = new HashMap<>();

  /** The lines that must be in the books, and when each was acknowledged or first seen. */
  private final Map<String, Long> known = new HashMap<>();

  private final TreeMap<Long, WriteKind> acknowledged = new TreeMap<>();
  private final List<Grant> grants = new ArrayList<>();
  private long time;
  private int begun;
  private int refused;

  /** Each call returns a later time. The steps vary, so that the IDs spread over all customers. */
  synchronized long now() {
    time += ThreadLocalRandom.current().nextInt(1, 4);
    return time;
  }

  synchronized long begin(WriteKind kind) {
    long id = now();
    possible.put(id, kind);
    begun++;
    return id;
  }

  synchronized void acknowledge(long id, String reply) {
    WriteKind kind = possible.get(id);
    acknowledged.put(id, kind);
    if (kind == WriteKind.LOCK) {
      grants.add(new Grant(id, now(), Long.parseLong(reply)));
    } else {
      known.putIfAbsent(kind.lines(id).get(0), now());
    }
  }

  synchronized void refuse(long id) {
    possible.remove(id);
    refused++;
  }

  /** Returns the kinds with fewer than {@code count} acknowledged writes since the given time. */
  synchronized List<WriteKind> kindsWithFewer(int count, long since) {
    return Stream.of(WriteKind.values())
        .filter(it -> Collections.frequency(acknowledged.tailMap(since).values(), it) < count)
        .toList();
  }

  /** Checks books whose reading began at that time. Later books must have all their lines, too. */
  synchronized void check(List<String> books, long readAt) {
    checkNoSurplus(books);
    assertNone("Lost", missingIn(books).filter(it -> known.get(it) < readAt));
    checkTokens();
    long now = now();
    books.forEach(it -> known.putIfAbsent(it, now));
  }

  /** All lines that the writes in these books must leave in the end. */
  synchronized Set<String> completed(List<String> books) {
    checkNoSurplus(books);
    return books.stream()
        .map(Ledger::idOf)
        .flatMap(id -> possible.get(id).lines(id).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Checks that there is an instant after {@code earliest}, such that the books have all that was
   * known before it, and no write that began after it.
   */
  synchronized void checkOneInstant(List<String> books, long earliest) {
    checkNoSurplus(books);
    long instant = books.stream().mapToLong(Ledger::idOf).reduce(earliest, Math::max);
    assertNone(
        "Lost, although older than the backup",
        missingIn(books).filter(it -> known.get(it) < instant));
  }

  /**
   * Checks the first books after a restore. The writes that they lack must never return.
   *
   * @param lostAt later writes have reached the restored site
   */
  synchronized void restore(List<String> books, long earliest, long lostAt) {
    List<String> restored = books.stream().filter(it -> idOf(it) < lostAt).toList();
    checkOneInstant(restored, earliest);
    Set<Long> kept = restored.stream().map(Ledger::idOf).collect(Collectors.toSet());
    possible.keySet().removeIf(id -> id < lostAt && !kept.contains(id));
    known.keySet().removeIf(it -> idOf(it) < lostAt);
    restored.forEach(it -> known.put(it, lostAt));
  }

  private void checkNoSurplus(List<String> books) {
    assertNone("Refused, undone or never ordered", books.stream().filter(it -> !isPossible(it)));
    Set<String> seen = new HashSet<>();
    // The reader publishes each event at least once.
    assertNone(
        "Doubled", books.stream().filter(it -> !seen.add(it) && !it.startsWith(Bank.PUBLISHED)));
  }

  private boolean isPossible(String line) {
    long id = idOf(line);
    return possible.containsKey(id) && possible.get(id).lines(id).contains(line);
  }

  private void checkTokens() {
    grants.sort(Comparator.comparingLong(Grant::token));
    long latestBegin = 0;
    long lastToken = 0;
    for (Grant it : grants) {
      assertTrue(
          it.token > lastToken && it.ended > latestBegin,
          () -> "The fencing token has not grown after " + it);
      latestBegin = Math.max(latestBegin, it.began);
      lastToken = it.token;
    }
  }

  private Stream<String> missingIn(List<String> books) {
    Set<String> present = new HashSet<>(books);
    return known.keySet().stream().filter(it -> !present.contains(it));
  }

  private static void assertNone(String fault, Stream<String> lines) {
    List<String> first = lines.sorted(Comparator.comparingLong(Ledger::idOf)).limit(20).toList();
    if (!first.isEmpty()) {
      throw new AssertionError(fault + ": " + first);
    }
  }

  static long idOf(String line) {
    return Long.parseLong(line.substring(line.indexOf(' ') + 1));
  }

  @Override
  public synchronized String toString() {
    return "%s writes, %s acknowledged, %s refused".formatted(begun, acknowledged.size(), refused);
  }
}
