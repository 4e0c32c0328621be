package io.tidemark.sagas;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.RequestFailure;

/** A saga that books a flight, a car and a hotel, or else cancels the bookings in reverse order. */
record Trip(String customer, Status status) {
  enum Status {
    NEW,
    BOOKING,
    COMPENSATING,
    BOOKED,
    CANCELLED
  }

  enum Part {
    FLIGHT,
    CAR,
    HOTEL
  }

  enum Booking {
    CONFIRMED,
    SOLD_OUT
  }

  record Start(String customer) implements Command<Trip, Status> {}

  record Cancel() implements Command<Trip, Status> {}

  record GetStatus() implements Query<Trip, Status> {}

  record Book(String tripId, Part part, String customer) implements ExternalCall<Booking> {}

  record CancelBooking(String tripId, Part part) implements ExternalCall<Done> {}

  static final MachineType<Trip, Trip> TYPE =
      MachineType.<Trip, Trip>of("trip", new Trip("", Status.NEW))
          .onCommand(Start.class, Trip::start)
          .onCommand(Cancel.class, Trip::cancel)
          .onResult(Book.class, Trip::booked)
          .onFailure(Book.class, Trip::bookingFailed)
          .onResult(CancelBooking.class, Trip::bookingCancelled)
          .onQuery(GetStatus.class, (trip, query) -> trip.status())
          .onEvent(Trip.class, (trip, next) -> next);

  Effect<Trip, Trip, Status> start(Start command, Effects<Trip, Trip> effects) {
    if (status != Status.NEW) {
      return effects.reply(status);
    }
    return effects
        .persist(new Trip(command.customer(), Status.BOOKING))
        .call(new Book(effects.machineId(), Part.FLIGHT, command.customer()))
        .thenReply(Trip::status);
  }

  /** Only notes the request. The compensation begins when the current booking has ended. */
  Effect<Trip, Trip, Status> cancel(Cancel command, Effects<Trip, Trip> effects) {
    if (status != Status.BOOKING) {
      return effects.reply(status);
    }
    return effects.persist(new Trip(customer, Status.COMPENSATING)).thenReply(Trip::status);
  }

  Effect.Builder<Trip, Trip> booked(Book call, Booking result, Effects<Trip, Trip> effects) {
    if (result == Booking.SOLD_OUT || status == Status.COMPENSATING) {
      return compensate(call, effects);
    }
    return switch (call.part()) {
      case FLIGHT -> effects.none().call(new Book(call.tripId(), Part.CAR, customer));
      case CAR -> effects.none().call(new Book(call.tripId(), Part.HOTEL, customer));
      case HOTEL -> effects.persist(new Trip(customer, Status.BOOKED));
    };
  }

  Effect.Builder<Trip, Trip> bookingFailed(
      Book call, RequestFailure failure, Effects<Trip, Trip> effects) {
    return compensate(call, effects);
  }

  /** Begins with the last booking itself, because even a failed call may have taken effect. */
  private Effect.Builder<Trip, Trip> compensate(Book last, Effects<Trip, Trip> effects) {
    return effects
        .persist(new Trip(customer, Status.COMPENSATING))
        .call(new CancelBooking(last.tripId(), last.part()));
  }

  Effect.Builder<Trip, Trip> bookingCancelled(
      CancelBooking call, Done result, Effects<Trip, Trip> effects) {
    return switch (call.part()) {
      case HOTEL -> effects.none().call(new CancelBooking(call.tripId(), Part.CAR));
      case CAR -> effects.none().call(new CancelBooking(call.tripId(), Part.FLIGHT));
      case FLIGHT -> effects.persist(new Trip(customer, Status.CANCELLED));
    };
  }
}
