package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expectEqual;

import io.tidemark.bench.features.fixture.Accounts;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Reads the first three pages of up to 100 persistence IDs. One operation is one page. A new entity
 * is stored before each listing, as in a journal that is in use.
 */
record PageOfIds(Accounts accounts) implements Feature {
  private static final int PAGES = 3;
  private static final int PAGE_SIZE = 100;

  @Override
  public double measure(Metric metric) throws Exception {
    accounts.addVisitor();
    int pageSize = Math.min(PAGE_SIZE, Math.max(1, accounts.size() / PAGES));
    int pages = Math.min(PAGES, accounts.size());
    return metric.per(
        pages,
        () -> {
          Optional<String> afterId = Optional.empty();
          for (int first = 0; first < pages * pageSize; first += pageSize) {
            var query = accounts.journal().queries().currentPersistenceIds(afterId, pageSize);
            List<String> page = accounts.journal().run(query);
            List<String> expected =
                IntStream.range(first, first + pageSize).mapToObj(Accounts::idOf).toList();
            expectEqual("the page of IDs", expected, page);
            afterId = Optional.of(page.getLast());
          }
        });
  }
}
