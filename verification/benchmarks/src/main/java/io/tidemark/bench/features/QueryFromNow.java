package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expectEqual;

import akka.persistence.query.Offset;
import io.tidemark.bench.features.fixture.Accounts;
import io.tidemark.bench.features.fixture.Journal;
import java.time.Instant;
import java.util.List;

/** A query by slices starts at a time after which the journal has only one event. */
record QueryFromNow(Accounts accounts) implements Feature {
  @Override
  public double measure(Metric metric) throws Exception {
    // Timestamps are whole milliseconds, and the previous event must have an earlier one.
    Thread.sleep(1);
    Offset now = Offset.timestamp(Instant.now());
    String visitor = accounts.addVisitor();
    Journal journal = accounts.journal();
    return metric.per(
        1,
        () -> {
          var query =
              journal.queries().currentEventsBySlices(Accounts.TYPE, 0, Journal.MAX_SLICE, now);
          expectEqual(
              "the events' entities",
              List.of(visitor),
              journal.run(query.map(it -> it.persistenceId())));
        });
  }
}
