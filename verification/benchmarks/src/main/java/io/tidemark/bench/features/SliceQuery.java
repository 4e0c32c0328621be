package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.bench.features.fixture.Journal.MAX_SLICE;

import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Source;
import io.tidemark.bench.features.fixture.Accounts;
import io.tidemark.bench.features.fixture.NumberedEvents;

/**
 * A query by slices reads all entities of a journal. One operation is one entity.
 *
 * @param firstSequenceNr the sequence number of the first envelope that each entity must have
 */
record SliceQuery(Accounts accounts, Source<EventEnvelope<String>, ?> query, int firstSequenceNr)
    implements Feature {

  static Feature allEvents(Accounts accounts) {
    var queries = accounts.journal().queries();
    return new SliceQuery(
        accounts, queries.currentEventsBySlices(Accounts.TYPE, 0, MAX_SLICE, Offset.noOffset()), 1);
  }

  // <!-- akka -->
  static Feature fromSnapshots(Accounts accounts) {
    var queries = accounts.journal().queries();
    return new SliceQuery(
        accounts,
        queries.currentEventsBySlicesStartingFromSnapshots(
            Accounts.TYPE, 0, MAX_SLICE, Offset.noOffset(), (String lastEvent) -> lastEvent),
        Accounts.EVENTS);
  }

  // <!-- /akka -->

  @Override
  public double measure(Metric metric) throws Exception {
    long expected = (long) accounts.size() * (Accounts.EVENTS - firstSequenceNr + 1);
    var envelopes =
        query
            .filter(envelope -> !Accounts.isVisitor(envelope.persistenceId()))
            .fold(0L, (count, envelope) -> check(envelope, count));
    return metric.per(
        accounts.size(),
        () -> expect("the envelopes", expected, accounts.journal().run(envelopes).getFirst()));
  }

  private long check(EventEnvelope<String> envelope, long earlierEnvelopes) {
    expect(
        "the event",
        Math.max(firstSequenceNr, envelope.sequenceNr()),
        NumberedEvents.numberOf(envelope.event()));
    return earlierEnvelopes + 1;
  }
}
