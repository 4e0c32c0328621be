package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.Backlog;
import io.tidemark.bench.features.fixture.Backlog.Placement;
import io.tidemark.client.StartPosition;

/** An actor or a stream reads a partition from its beginning. One operation is one record. */
record BacklogRead(int records, Metric.Action read) implements Feature {
  static Feature withActor(Backlog backlog, Placement placement) {
    return new BacklogRead(
        backlog.size(), () -> backlog.readWithActor(placement, StartPosition.BEGINNING));
  }

  static Feature withStream(Backlog backlog, Placement placement) {
    return new BacklogRead(backlog.size(), () -> backlog.readWithStream(placement));
  }

  @Override
  public double measure(Metric metric) throws Exception {
    return metric.per(records, read);
  }
}
