package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.Command;
import io.tidemark.machines.CommandHandler;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.pcollections.HashTreePMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;

/** The kit finds each bug, for the right reason, and passes the sound machines. */
@Tag("long")
@Tag("state-machines")
class PlantedBugsTest {
  record Do(int n) implements Command<Object, Integer> {}

  record Expire(int n) implements Command<Object, Integer> {}

  record Look() implements Query<Object, Integer> {}

  record Did(int n) {}

  record Names(List<String> all) {}

  record Book(TreePMap<Integer, Integer> bids) {}

  record Waiting(PSet<String> names) {}

  record Loose(Map<String, Object> all) {}

  record Zoned(ZonedDateTime at) {}

  record Seats(PMap<Integer, Boolean> paid) {}

  sealed interface Phase {}

  record Open(int n) implements Phase {}

  record Order(Phase phase) {}

  static int shared;

  static <S> MachineType<Did, S> machine(S empty, BiFunction<S, Integer, S> next) {
    return MachineType.<Did, S>of("planted", empty)
        .onCommand(Do.class, (s, it, effect) -> effect.persist(new Did(it.n())).thenReply(now -> 0))
        .onEvent(Did.class, (s, it) -> next.apply(s, it.n()));
  }

  static MachineType<Did, Long> sum(CommandHandler<Did, Long, Do, Integer> handler) {
    return MachineType.<Did, Long>of("planted", 0L)
        .onCommand(Do.class, handler)
        .onEvent(Did.class, (s, it) -> s + it.n());
  }

  static MachineType<Did, Seats> seats(boolean cancels) {
    return MachineType.<Did, Seats>of("planted", new Seats(HashTreePMap.empty()))
        .onCommand(
            Do.class,
            (s, it, effect) ->
                (s.paid().containsKey(it.n())
                        ? effect
                            .persist(new Did(it.n()))
                            .cancelTimer(cancels ? "seat" + it.n() : "wrong")
                        : effect
                            .persist(new Did(it.n()))
                            .startTimer("seat" + it.n(), new Expire(it.n()), Duration.ofDays(30)))
                    .thenReply(now -> 0))
        .onCommand(
            Expire.class, (s, it, effect) -> effect.persist(new Did(-it.n())).thenReply(now -> 0))
        .onEvent(
            Did.class,
            (s, it) ->
                new Seats(
                    it.n() < 0
                        ? s.paid().minus(-it.n())
                        : s.paid().plus(it.n(), s.paid().containsKey(it.n()))));
  }

  record Share(int parts) implements Query<Object, Long> {}

  interface First {
    record Purse(long amount) {}
  }

  interface Second {
    record Purse(long cents, long points) {}
  }

  record Award() implements Command<Object, Boolean> {}

  record Awarded() {}

  private static final BiPredicate<Seats, Seats> PAID_STAYS =
      (before, after) ->
          before.paid().keySet().stream()
              .allMatch(it -> !before.paid().get(it) || after.paid().containsKey(it));
  private static final MachineType<Did, Long> SUM = machine(0L, (s, n) -> s + n);
  private static final SchemaChange PURSE =
      SchemaChange.toVersion(2)
          .renameField(Second.Purse.class, "amount", "cents")
          .addField(Second.Purse.class, "points", 0L);

  private static <S> MachineSimulation<S> of(MachineType<?, S> type) {
    return MachineTestKit.simulation(type, random -> new Do(1 + random.nextInt(9)));
  }

  private static <S> MachineSimulation<S> of(S empty, BiFunction<S, Integer, S> next) {
    return of(machine(empty, next));
  }

  private static MachineSimulation<?> secondRelease(SchemaChange migration, int factor) {
    var type =
        MachineType.<Object, Second.Purse>of("planted", new Second.Purse(0, 0))
            .onCommand(Do.class, (s, it, e) -> e.persist(new Did(it.n())).thenReply(now -> 0))
            .onCommand(Award.class, (s, it, e) -> e.persist(new Awarded()).thenReply(now -> true))
            .onEvent(
                Did.class, (s, it) -> new Second.Purse(s.cents() + factor * it.n(), s.points()))
            .onEvent(Awarded.class, (s, it) -> new Second.Purse(s.cents(), s.points() + 1))
            .withSchemaChange(migration);
    return MachineTestKit.simulation(
            type, random -> random.nextInt(5) == 0 ? new Award() : new Do(1))
        .withOlderRelease(of(new First.Purse(0), (s, n) -> new First.Purse(s.amount() + n)));
  }

  private static DynamicTest bug(String name, String expected, MachineSimulation<?> simulation) {
    return DynamicTest.dynamicTest(
        name,
        () -> {
          String message = assertThrows(AssertionError.class, simulation::run).getMessage();
          assertTrue(message.lines().findFirst().orElseThrow().contains(expected), message);
        });
  }

  private static DynamicTest sound(String name, MachineSimulation<?> simulation) {
    return DynamicTest.dynamicTest(
        name, simulation.withSeeds(Integer.getInteger("tidemark.kit.runs", 40))::run);
  }

  @TestFactory
  Stream<DynamicTest> the_simulation_detects_each_planted_bug_for_the_expected_reason() {
    String differs = "is not deterministic";
    return Stream.of(
        bug("a timer is not cancelled", "invariant", of(seats(false)).withInvariant(PAID_STAYS)),
        bug(
            "a limit is off by one",
            "invariant",
            of(sum(
                    (s, it, e) ->
                        s + it.n() > 51
                            ? e.reply(0)
                            : e.persist(new Did(it.n())).thenReply(now -> 1)))
                .withInvariant((before, after) -> after <= 50)),
        bug(
            "the 41st of 40 places",
            "invariant",
            of(0L, (s, n) -> s + 1).withInvariant((before, after) -> after <= 40)),
        bug(
            "the 1,001st of 1,000 places",
            "invariant",
            of(0L, (s, n) -> s + 1).withInvariant((before, after) -> after <= 1_000)),
        bug("a rare exception", "by zero", of(0L, (s, n) -> s + n / (s == 77 && n == 7 ? 0 : 1))),
        bug(
            "a mutable state",
            "changed its state",
            of(new Names(new ArrayList<>()), (s, n) -> s.all().add("x") ? s : null)),
        bug("a random number", differs, of("", (s, n) -> UUID.randomUUID().toString())),
        bug(
            "the clock's seconds",
            differs,
            of(0L, (s, n) -> Instant.now().getEpochSecond()).withSeeds(100_000)),
        bug("today's date", differs, of("", (s, n) -> LocalDate.now().toString())),
        bug(
            "the order of Set.of",
            "Set.of",
            of("", (s, n) -> Set.of("a", "b", "c" + n).iterator().next()).withSeeds(5)),
        bug(
            "the order of a pair",
            "Set.of",
            of("", (s, n) -> Set.of(1, 2).toString()).withSeeds(5)),
        bug(
            "the order of Map.of",
            "Set.of",
            of("", (s, n) -> Map.of(0, 0, 2, 2).toString()).withSeeds(5)),
        bug("a static counter", differs, of(0L, (s, n) -> s + shared++)),
        bug(
            "a comparator that cannot be stored",
            "has failed",
            of(
                new Book(null),
                (s, n) -> new Book(TreePMap.<Integer, Integer>empty((a, b) -> b - a).plus(n, 1)))),
        bug(
            "a query that always throws",
            "Look[] has failed",
            of(SUM.onQuery(Look.class, (s, it) -> Optional.<Integer>empty().orElseThrow()))),
        bug(
            "a query that throws for one argument",
            "Share[parts=0]",
            of(SUM.onQuery(Share.class, (s, it) -> s / it.parts()))
                .withQueries(random -> new Share(random.nextInt(9)))),
        bug(
            "a wrong answer",
            "rule for answers",
            of(SUM.onQuery(Look.class, (s, it) -> (int) s.byteValue()))
                .withAnswerRule(Look.class, (s, it, response) -> response == s.intValue())),
        bug(
            "a wrong reply",
            "rule for replies",
            of(SUM)
                .withReplyRule(Do.class, (before, it, reply, after) -> reply == after.intValue())),
        bug(
            "a rule that nothing reaches",
            "never checked",
            of(SUM).withAnswerRule(Share.class, (s, it, response) -> false).withSeeds(1)),
        bug(
            "the branch for version 2",
            "by zero",
            of(sum((s, it, e) -> e.reply(1 / (2 - e.version()))).withVersion(2))),
        bug(
            "the branch for version 2 of 3",
            "by zero",
            of(sum((s, it, e) -> e.reply(1 / (2 - e.version()))).withVersion(3))),
        bug(
            "a field is renamed without a migration",
            "amount",
            secondRelease(SchemaChange.toVersion(2), 1)),
        bug("an event gets another meaning", "releases disagree", secondRelease(PURSE, 100)));
  }

  @TestFactory
  Stream<DynamicTest> the_simulation_passes_each_correct_state_machine() {
    return Stream.of(
        sound("seats", of(seats(true)).withInvariant(PAID_STAYS)),
        sound(
            "a timer each 100 ms",
            of(
                sum(
                    (s, it, e) ->
                        e.persist(new Did(1))
                            .startTimer("t", it, Duration.ofMillis(100))
                            .thenReply(now -> 1)))),
        sound(
            "a Long as an Object",
            of(new Loose(Map.of()), (s, n) -> new Loose(Map.of("n", (long) n)))),
        sound(
            "a time zone",
            of(
                new Zoned(null),
                (s, n) -> new Zoned(Instant.EPOCH.atZone(ZoneId.of("Asia/Tokyo"))))),
        sound("a sealed interface", of(new Order(null), (s, n) -> new Order(new Open(n)))),
        sound(
            "a reverse order",
            of(
                new Book(TreePMap.empty(Comparator.<Integer>reverseOrder())),
                (s, n) -> new Book(s.bids().plus(n, 1)))),
        sound(
            "an order of arrival",
            of(
                new Waiting(OrderedPSet.empty()),
                (s, n) -> new Waiting(s.names().plus("guest" + n)))),
        sound(
            "sets whose order does not count",
            of(
                new Loose(Map.of()),
                (s, n) -> {
                  Map<String, Integer> colliding =
                      Map.copyOf(new HashMap<>(Map.of("Aa", n, "BB", 0)));
                  return new Loose(
                      Map.of(
                          "all",
                          colliding,
                          "view",
                          colliding.values(),
                          "sorted",
                          Set.of(0, n, 10).stream().sorted().toList()));
                })),
        sound("two releases", secondRelease(PURSE, 1)));
  }
}
