package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.bench.features.fixture.Checks.take;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.persistence.query.Offset;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import io.tidemark.bench.features.fixture.Journal;
import io.tidemark.bench.features.fixture.NumberedEvents;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * An entity persists an event a given time after the live queries have emitted its previous event.
 * The operation lasts from the command until all queries have emitted the new event.
 */
final class LiveQuery implements Feature {
  private final int queries;
  private final Duration pause;
  private final Journal.Entity entity;
  private final BlockingQueue<String> emitted = new LinkedBlockingQueue<>();
  private final SharedKillSwitch killSwitch = KillSwitches.shared("live-queries");

  LiveQuery(Journal journal, int queries, Duration pause) {
    this.queries = queries;
    this.pause = pause;
    String type = "Live" + UUID.randomUUID();
    this.entity = journal.start(type + "|1");
    for (int i = 0; i < queries; i++) {
      journal
          .queries()
          .<String>eventsBySlices(type, 0, Journal.MAX_SLICE, Offset.noOffset())
          .via(killSwitch.flow())
          .runForeach(envelope -> emitted.add(envelope.event()), journal.node());
    }
  }

  @Override
  public double measure(Metric metric) throws Exception {
    persistAndAwaitQueries();
    Thread.sleep(pause);
    return metric.per(1, this::persistAndAwaitQueries);
  }

  private void persistAndAwaitQueries() throws Exception {
    long sequenceNr = await(entity.persist(1));
    for (int i = 0; i < queries; i++) {
      expect("the emitted event", sequenceNr, NumberedEvents.numberOf(take("an event", emitted)));
    }
  }

  @Override
  public void cleanUp() throws Exception {
    killSwitch.shutdown();
    await(entity.stop());
  }
}
