package tickets;

import io.tidemark.testkit.MachineTestKit;
import org.junit.jupiter.api.Test;

class ShowTest {
  @Test
  void a_sold_seat_keeps_its_owner() {
    MachineTestKit.simulate(
        Show.TYPE,
        random -> new Show.Buy(random.nextInt(10), "customer-" + random.nextInt(3)),
        (before, after) -> after.owners().entrySet().containsAll(before.owners().entrySet()),
        100);
  }
}
