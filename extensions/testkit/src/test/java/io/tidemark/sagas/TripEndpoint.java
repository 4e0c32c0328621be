package io.tidemark.sagas;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Starts a trip for an HTTP request, and waits a limited time for the saga to end. */
record TripEndpoint(ActorSystem<?> system, MachineSet<Trip, Trip> trips) {
  /** Returns the status code of the response to {@code PUT /trips/ID}. */
  CompletionStage<Integer> put(String tripId, String customer, Duration maxWait) {
    MachineRef<Trip> trip = trips.refFor(tripId);
    return trip.ask(new Trip.Start(customer)).thenCompose(started -> awaitEnd(trip, maxWait));
  }

  private CompletionStage<Integer> awaitEnd(MachineRef<Trip> trip, Duration maxWait) {
    return trip.watch(new Trip.GetStatus())
        .filter(status -> status == Trip.Status.BOOKED || status == Trip.Status.CANCELLED)
        .map(status -> status == Trip.Status.BOOKED ? 200 : 409)
        .takeWithin(maxWait)
        .runWith(Sink.headOption(), system)
        .thenApply(statusCode -> statusCode.orElse(202));
  }
}
