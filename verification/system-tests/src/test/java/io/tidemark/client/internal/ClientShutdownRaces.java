package io.tidemark.client.internal;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import akka.Done;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The scenarios for {@link ClientShutdown} that {@code InterleavingsTest} explores. */
public final class ClientShutdownRaces {
  private final ClientShutdown shutdown = new ClientShutdown();
  private volatile boolean isProducerClosed;

  public static List<Runnable> scenarios() {
    return List.of(
        () ->
            new ClientShutdownRaces()
                .a_producer_that_is_created_while_the_client_stops_is_closed());
  }

  private void a_producer_that_is_created_while_the_client_stops_is_closed() {
    var producer =
        new ClientShutdown.OpenProducer(
            () -> CompletableFuture.completedFuture(Done.done()), this::closeProducer);

    race(shutdown::stop, () -> shutdown.addProducer(producer));

    require(isProducerClosed, "the producer is closed");
  }

  private CompletionStage<Done> closeProducer() {
    isProducerClosed = true;
    return CompletableFuture.completedFuture(Done.done());
  }
}
