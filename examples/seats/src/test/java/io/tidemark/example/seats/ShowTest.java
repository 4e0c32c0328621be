package io.tidemark.example.seats;

import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.example.seats.Show.Booking;
import io.tidemark.example.seats.Show.Hold;
import io.tidemark.example.seats.Show.Pay;
import io.tidemark.example.seats.Show.Seats;
import io.tidemark.machine.Command;
import io.tidemark.testkit.MachineTestKit;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ShowTest {
  @Test
  void a_sold_seat_stays_with_its_customer() {
    MachineTestKit.simulate(
        Show.type(Duration.ofMinutes(10)), ShowTest::anyCommand, ShowTest::keepsSoldSeats, 100);
  }

  private static Command<Show.Seats, ?> anyCommand(Random random) {
    int seat = random.nextInt(5);
    String customer = random.nextBoolean() ? "Ada" : "Ben";
    return random.nextBoolean() ? new Hold(seat, customer) : new Pay(seat, customer);
  }

  private static boolean keepsSoldSeats(Seats before, Seats after) {
    return before.taken().entrySet().stream()
        .filter(entry -> entry.getValue().paid())
        .allMatch(entry -> entry.getValue().equals(after.taken().get(entry.getKey())));
  }

  @Test
  void after_the_kill_only_the_paid_seats_stay_taken() throws Exception {
    SeatsExample.Result result = SeatsExample.run();

    assertEquals(
        result.paid().stream()
            .collect(toMap(Hold::seat, hold -> new Booking(hold.customer(), true))),
        result.seats().taken());
  }
}
