package io.tidemark.bench.machines;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.opensearch.cluster.coordination.LinearizabilityChecker;

/**
 * Records the operations that test clients performed on each map key or lock, with their start and
 * end times, and checks that they are linearizable (Herlihy and Wing, 1990). It uses OpenSearch's
 * checker, so that the verdict comes from code that is independent of Tidemark. This class is
 * thread-safe.
 */
final class OperationHistory {
  /** The end of an operation with an unknown outcome. It may take effect at any later time. */
  static final long NEVER = Long.MAX_VALUE;

  /** The search can take exponential time. A history that it cannot decide counts as wrong. */
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** A call with its result. Each key has a state, which is 0 at first. */
  interface Operation {
    /** Returns the next state, or nothing if this result is impossible in this state. */
    Optional<Long> after(long state);
  }

  private record Moment(long nanos, boolean isEnd, int index) {}

  private record Timed(Operation operation, long start, long end) {}

  private static final LinearizabilityChecker.SequentialSpec SPEC =
      new LinearizabilityChecker.SequentialSpec() {
        @Override
        public Object initialState() {
          return 0L;
        }

        @Override
        public Optional<Object> nextState(Object state, Object input, Object output) {
          return ((Operation) input).after((Long) state).map(it -> it);
        }
      };

  static {
    // Otherwise the checker's Log4j reports that it has no implementation.
    System.setProperty("log4j.provider", "org.apache.logging.log4j.simple.internal.SimpleProvider");
  }

  private final Map<String, List<Timed>> byKey = new TreeMap<>();

  /** The times are those of {@link System#nanoTime}. */
  synchronized void add(String key, Operation operation, long start, long end) {
    byKey.computeIfAbsent(key, it -> new ArrayList<>()).add(new Timed(operation, start, end));
  }

  synchronized List<String> keys() {
    return List.copyOf(byKey.keySet());
  }

  synchronized long size() {
    return byKey.values().stream().mapToLong(List::size).sum();
  }

  /** Returns each key that is not linearizable, with its operations and their times. */
  synchronized Map<String, String> violations() {
    Map<String, String> found = new TreeMap<>();
    byKey.forEach(
        (key, operations) -> {
          if (!isLinearizable(operations)) {
            found.put(key, operations.toString());
          }
        });
    return found;
  }

  private static boolean isLinearizable(List<Timed> operations) {
    List<Moment> moments = new ArrayList<>();
    for (int i = 0; i < operations.size(); i++) {
      moments.add(new Moment(operations.get(i).start(), false, i));
      moments.add(new Moment(operations.get(i).end(), true, i));
    }
    moments.sort(Comparator.comparingLong(Moment::nanos).thenComparing(Moment::isEnd));
    LinearizabilityChecker.History history = new LinearizabilityChecker.History();
    int[] ids = new int[operations.size()];
    for (Moment moment : moments) {
      Operation operation = operations.get(moment.index()).operation();
      if (moment.isEnd()) {
        history.respond(ids[moment.index()], operation);
      } else {
        ids[moment.index()] = history.invoke(operation);
      }
    }
    long began = System.nanoTime();
    return new LinearizabilityChecker()
        .isLinearizable(SPEC, history, it -> it, () -> System.nanoTime() - began > SEARCH_NANOS);
  }
}
