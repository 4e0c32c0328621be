package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.http.javadsl.Http;
import io.tidemark.internal.cli.Main;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.management.TidemarkDashboard;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class MachineCommandTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  record Plan(long delayMs) implements Command<Long, Long> {}

  record Charge() implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Charged() {}

  private static final MachineType<Charged, Long> OLDER =
      MachineType.<Charged, Long>of("billing", 0L)
          .onQuery(Get.class, (count, get) -> count)
          .onEvent(Charged.class, (count, it) -> count + 1);

  /** Too long for a URI. */
  private static final String GONE = "gone & a=b+" + "語".repeat(989);

  private String at;
  private String type = "billing";

  private static MachineType<Charged, Long> newer(boolean hasBug) {
    return OLDER
        .onCommand(
            Plan.class,
            (count, it, effect) ->
                effect
                    .none()
                    .startTimer("pay", new Charge(), Duration.ofMillis(it.delayMs()))
                    .thenReply(same -> same))
        .onCommand(
            Charge.class,
            (count, it, effect) -> {
              if (hasBug) {
                throw new IllegalStateException("a bug");
              }
              return effect.persist(new Charged()).thenReply(after -> after);
            });
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private MachineSet<?, Long> deploy(MachineType<Charged, Long> release) {
    TIDEMARK.kill(1);
    TIDEMARK.restart(1);
    var node = TIDEMARK.node(1);
    var server =
        Http.get(node)
            .newServerAt("127.0.0.1", 0)
            .bind(new TidemarkDashboard(node).routes("ada", false));
    at = "127.0.0.1:" + join(server).localAddress().getPort();
    return Machines.get(node).init(release);
  }

  private void awaitParked(int count) {
    var parked = Machines.get(TIDEMARK.node(1)).parkedWork("billing");
    await().atMost(Duration.ofMinutes(1)).until(() -> join(parked.list()).size() == count);
  }

  private String run(int exitCode, String... options) {
    Stream<String> all = Stream.concat(Stream.of("machine", "--at", at, type), Stream.of(options));
    return execute(code -> assertEquals(exitCode, code), all.toArray(String[]::new));
  }

  private static String execute(IntConsumer exitCode, String... arguments) {
    PrintStream usual = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      exitCode.accept(Main.execute(arguments));
    } finally {
      System.setOut(usual);
    }
    return printed.toString(UTF_8);
  }

  private void assertShows(String id, String... texts) {
    String shown = run(0, id);
    assertTrue(Stream.of(texts).allMatch(shown::contains), shown);
  }

  @Test
  void
      the_cli_pages_through_state_machine_ids_sends_a_command_and_discards_failed_timers_by_cause() {
    type = "invoices";
    MachineSet<?, Long> invoices =
        deploy(
            MachineType.<Charged, Long>of(type, 0L)
                .onCommand(
                    Plan.class,
                    (count, it, effect) ->
                        effect
                            .persist(new Charged())
                            .startTimer("pay", new Charge(), Duration.ofMillis(it.delayMs()))
                            .thenReply(after -> after))
                .onCommand(
                    Charge.class,
                    (count, it, effect) -> {
                      throw new IllegalStateException("cannot charge " + effect.machineId());
                    })
                .onEvent(Charged.class, (count, it) -> count + 1)
                .withList("all", count -> true)
                .withOperatorCommand(Plan.class));
    List<String> ids = IntStream.range(100, 300).mapToObj(it -> "i" + it).toList();
    ids.stream().map(id -> invoices.refFor(id).ask(new Plan(0))).toList().forEach(it -> join(it));

    assertThat(run(0, "--describe")).contains("Lists: all", "Plan {\"delayMs\":0}");
    assertThat(run(0, "--list", "all").lines()).isEqualTo(ids.subList(0, 50));
    assertThat(run(0, "--list", "all", "--from=i149").lines()).isEqualTo(ids.subList(50, 100));
    assertThat(run(0, "--list", "all", "--prefix", "i29").lines()).hasSize(10);
    assertThat(run(0, "i100", "--send", "Plan", "--body", "{\"delayMs\": 3600000}"))
        .contains("Reply: 2");
    run(1, "i100", "--send", "Charge");

    String status =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> execute(code -> {}, "status", "--at", at),
                it -> it.contains("199 timers (Charge) of type 'invoices'"));
    String cause = status.replaceAll("(?s).*invoices --cause (\\w+).*", "$1");
    run(Main.USAGE_EXIT_CODE, "--discard-all");
    run(Main.USAGE_EXIT_CODE, "i101", "--cause", cause, "--discard-all");
    assertThat(run(0, "--cause", cause)).contains("cannot charge");
    assertThat(run(0, "--cause", cause, "--retry-all")).contains("Retried 199 items");
    assertThat(run(0, "--cause", cause, "--discard-all")).contains("Discarded 199 items");
    assertShows("i101", "Waiting for: nothing", "timer 'pay' discarded by an operator");
  }

  @Test
  void
      failing_timers_survive_a_rollback_and_fire_after_the_bug_fix_unless_an_operator_discards_them() {
    MachineSet<?, Long> faulty = deploy(newer(true));
    List<String> kept = List.of("ann", "ben", "cem & co", "@pom.xml");
    kept.forEach(id -> join(faulty.refFor(id).ask(new Plan(0))));
    join(faulty.refFor(GONE).ask(new Plan(0)));
    join(faulty.refFor("later").ask(new Plan(3_600_000)));
    awaitParked(5);
    assertShows(
        "ann",
        "timer 'pay': Charge",
        "PARKED",
        "a bug",
        "  at io.tidemark.internal.cli.admin.MachineCommandTest");
    assertShows(GONE, "PARKED");
    assertShows("@pom.xml", "PARKED");
    assertShows("later", "pending, stored ", ", runs ");

    deploy(OLDER);
    awaitParked(5);
    String listed = run(0);
    kept.forEach(id -> assertTrue(listed.contains(id + "  pay  Charge  attempt "), listed));
    run(0, "ann", "--retry", "pay");
    run(0, GONE, "--discard", "pay");
    run(1, "later", "--discard", "pay");
    run(Main.USAGE_EXIT_CODE, "--discard", "pay");
    run(Main.USAGE_EXIT_CODE, "ann", "--discard-messages-to", "removed");
    assertThat(run(0, "--discard-messages-to", "removed")).contains("Discarded 0 messages");

    MachineSet<?, Long> fixed = deploy(newer(false));
    for (String id : kept) {
      await().atMost(Duration.ofMinutes(1)).until(() -> join(fixed.refFor(id).ask(new Get())) == 1);
    }
    awaitParked(0);
    assertShows("ann", "Waiting for: nothing", "Charged {}", "timer 'pay' fired");
    assertThat(run(0, "ann", "--json")).contains("\"state\":\"1\"");
    assertEquals(0, join(fixed.refFor(GONE).ask(new Get())));
  }
}
