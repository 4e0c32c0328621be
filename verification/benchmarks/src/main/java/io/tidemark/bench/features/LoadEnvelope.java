package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.features.fixture.History;
import io.tidemark.bench.features.fixture.NumberedEvents;

/**
 * Loads single events of a long history by their sequence numbers. One operation is one event, of
 * four that are spread evenly from the oldest to the newest.
 */
record LoadEnvelope(History history) implements Feature {
  private static final int EVENTS = 4;

  @Override
  public double measure(Metric metric) throws Exception {
    return metric.per(
        EVENTS,
        () -> {
          for (long i = 0; i < EVENTS; i++) {
            long sequenceNr = 1 + i * (history.size() - 1) / (EVENTS - 1);
            var envelope =
                await(history.journal().queries().<String>loadEnvelope(history.id(), sequenceNr));
            expect("the loaded event", sequenceNr, NumberedEvents.numberOf(envelope.event()));
          }
        });
  }
}
