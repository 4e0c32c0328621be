package tickets;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.machines.Command;
import io.tidemark.testkit.MachineTestKit;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ShowTest {
  @Test
  void a_sold_seat_keeps_its_owner() {
    MachineTestKit.simulate(
        Show.TYPE,
        ShowTest::randomCommand,
        (before, after) -> after.owners().entrySet().containsAll(before.owners().entrySet()),
        100);
  }

  private static Command<Show.Seats, ?> randomCommand(Random random) {
    int seat = random.nextInt(10);
    String customer = "customer-" + random.nextInt(3);
    return random.nextBoolean() ? new Show.Buy(seat, customer) : new Show.Reserve(seat, customer);
  }

  @Test
  void a_reserved_seat_can_be_sold_to_another_customer_once_the_reservation_expires() {
    MachineTestKit kit = MachineTestKit.of(Show.TYPE);
    kit.ask(Show.TYPE, "hamlet", new Show.Reserve(7, "ada"));
    assertEquals(Show.Result.SEAT_TAKEN, kit.ask(Show.TYPE, "hamlet", new Show.Buy(7, "ben")));

    kit.advance(Show.RESERVATION_TIME);

    assertEquals(Show.Result.CONFIRMED, kit.ask(Show.TYPE, "hamlet", new Show.Buy(7, "ben")));
  }
}
