package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.features.fixture.History;

/** An entity whose events lie next to each other recovers. One operation is one event. */
record DenseRecovery(History history) implements Feature {
  @Override
  public double measure(Metric metric) throws Exception {
    return metric.per(
        history.size(),
        () ->
            expect(
                "the last recovered event",
                history.size(),
                await(history.journal().start(history.id()).stop())));
  }
}
