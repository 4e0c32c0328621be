package io.tidemark.example.seats;

import akka.stream.javadsl.Sink;
import io.tidemark.example.seats.Show.Booking;
import io.tidemark.example.seats.Show.GetSeats;
import io.tidemark.example.seats.Show.Hold;
import io.tidemark.example.seats.Show.Pay;
import io.tidemark.example.seats.Show.Seats;
import io.tidemark.machine.MachineRef;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Runs the seat reservation example, in which customers compete for the same seats through three
 * nodes. It kills the state machine's leader before they pay, to show that reservations and their
 * expiry timers survive a failover.
 */
public final class SeatsExample {
  private static final int SEATS = 10;
  private static final MachineType<?, Show.Seats> SHOW = Show.type(Duration.ofSeconds(5));

  /**
   * @param paid the holds whose payment was accepted
   * @param seats after all other holds have expired
   */
  record Result(List<Hold> paid, Seats seats) {}

  private SeatsExample() {}

  public static void main(String[] args) throws Exception {
    run();
  }

  static Result run() throws Exception {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().start()) {
      Map<Integer, MachineRef<Show.Seats>> hamlet = new HashMap<>();
      for (int id = 1; id <= 3; id++) {
        hamlet.put(id, Machines.get(nodes.node(id)).init(SHOW).refFor("hamlet"));
      }
      nodes.awaitInSync(SHOW.topic());

      List<Hold> holds = compete(hamlet);

      int killed = nodes.leader(SHOW, "hamlet");
      nodes.kill(killed);
      System.out.println("Node " + killed + ", the leader, is killed");
      int survivor = killed % 3 + 1;

      List<Hold> paid = payForEvenSeats(hamlet.get(survivor), holds);

      Seats seats =
          await(
              hamlet
                  .get(survivor)
                  .watch(new GetSeats())
                  .filter(current -> current.taken().values().stream().allMatch(Booking::paid))
                  .runWith(Sink.head(), nodes.node(survivor)));
      System.out.println(
          "The other holds have expired. Sold seats: " + new TreeMap<>(seats.taken()).keySet());
      return new Result(paid, seats);
    }
  }

  /** Asks for each seat through each node at the same time, and returns the holds that succeed. */
  private static List<Hold> compete(Map<Integer, MachineRef<Show.Seats>> hamlet) throws Exception {
    Map<Hold, CompletionStage<Show.HoldResult>> replies = new LinkedHashMap<>();
    for (int seat = 1; seat <= SEATS; seat++) {
      for (int node : hamlet.keySet()) {
        Hold hold = new Hold(seat, "Customer " + (replies.size() + 1));
        replies.put(hold, hamlet.get(node).ask(hold));
      }
    }
    List<Hold> holds = new ArrayList<>();
    for (Hold hold : replies.keySet()) {
      if (await(replies.get(hold)) == Show.HoldResult.HELD) {
        System.out.println(hold.customer() + " holds seat " + hold.seat());
        holds.add(hold);
      }
    }
    return holds;
  }

  private static List<Hold> payForEvenSeats(MachineRef<Seats> show, List<Hold> holds)
      throws Exception {
    List<Hold> paid = new ArrayList<>();
    for (Hold hold : holds) {
      if (hold.seat() % 2 != 0) {
        continue;
      }
      Show.PayResult result = await(show.ask(new Pay(hold.seat(), hold.customer())));
      if (result == Show.PayResult.PAID) {
        System.out.println(hold.customer() + " pays for seat " + hold.seat());
        paid.add(hold);
      }
    }
    return paid;
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }
}
