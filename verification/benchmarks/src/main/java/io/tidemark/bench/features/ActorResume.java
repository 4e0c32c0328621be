package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.Backlog;
import io.tidemark.bench.features.fixture.Backlog.Placement;
import io.tidemark.client.StartPosition;

/**
 * An actor resumes from a stored position at or near the end of its partition, as it does after a
 * restart, and waits for {@code CaughtUp}.
 */
final class ActorResume implements Feature {
  private final Backlog backlog;
  private final Placement placement;
  private final StartPosition.At position;

  ActorResume(Backlog backlog, Placement placement, int recordsBehind) throws Exception {
    this.backlog = backlog;
    this.placement = placement;
    this.position = backlog.storedPositionAt(backlog.size() - recordsBehind);
  }

  @Override
  public double measure(Metric metric) throws Exception {
    return metric.per(1, () -> backlog.readWithActor(placement, position));
  }
}
