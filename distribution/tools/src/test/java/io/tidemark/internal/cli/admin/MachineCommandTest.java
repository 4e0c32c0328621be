package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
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
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.Schedule;
import io.tidemark.recipes.ScheduledJob;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    restartNode();
    return Machines.get(TIDEMARK.node(1)).init(release);
  }

  private void restartNode() {
    TIDEMARK.kill(1);
    TIDEMARK.restart(1);
    var node = TIDEMARK.node(1);
    var server =
        Http.get(node)
            .newServerAt("127.0.0.1", 0)
            .bind(new TidemarkDashboard(node).routes("ada", false));
    at = "127.0.0.1:" + join(server).localAddress().getPort();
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

  private String awaitStatus(String text) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> execute(code -> {}, "status", "--at", at), it -> it.contains(text));
  }

  @Test
  void the_cli_pages_through_state_machine_ids_and_lists_at_most_1000_parked_timers() {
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
                // No single partition then has more parked timers than its leader lists.
                .withPartitions(3));
    List<String> ids = IntStream.range(1_000, 2_100).mapToObj(it -> "i" + it).toList();
    ids.stream().map(id -> invoices.refFor(id).ask(new Plan(0))).toList().forEach(it -> join(it));

    assertThat(run(0, "--list", "all").lines()).isEqualTo(ids.subList(0, 50));
    assertThat(run(0, "--list", "all", "--from=i1049").lines()).isEqualTo(ids.subList(50, 100));
    assertThat(run(0, "--list", "all", "--prefix", "i129").lines()).hasSize(10);
    run(Main.USAGE_EXIT_CODE, "i1000", "--list", "all");
    run(Main.USAGE_EXIT_CODE, "i1000", "--from=i1049");

    assertThat(awaitStatus("1,100 timers of type 'invoices' are parked"))
        .contains("For example, timer 'pay' (Charge) of state machine 'i", "cannot charge");
    assertThat(run(0).lines()).hasSize(1_000).allMatch(line -> line.contains("cannot charge"));
    assertThat(run(0, "--from=2-0").lines()).isNotEmpty().hasSizeLessThan(1_000);
    assertThat(run(0, "i1001").lines())
        .satisfiesExactly(
            line -> assertThat(line).isEqualTo("State: Long 1"),
            line -> assertThat(line).isEqualTo("Parked timers:"),
            line -> assertThat(line).matches("  i1001  pay  Charge  attempt .*charge i1001.*"));

    run(0, "i1001", "--discard", "pay");
    assertThat(run(0, "i1001")).doesNotContain("Parked");
    awaitStatus("1,099 timers of type 'invoices' are parked");
  }

  @Test
  void retrying_an_overdue_job_repeats_its_run_and_a_failing_job_does_not_hide_it() {
    type = "tidemark.jobs";
    restartNode();
    Locks locks = Locks.get(TIDEMARK.node(1));
    Schedule schedule = Schedule.every(Duration.ofSeconds(1));
    CompletableFuture<Instant> hungRun = new CompletableFuture<>();
    CompletableFuture<Instant> nextRun = new CompletableFuture<>();
    ScheduledJob.start(
        locks, "export", schedule, run -> failedFuture(new IOException("the disk is full")));
    ScheduledJob.start(
        locks,
        "report",
        schedule,
        run ->
            hungRun.complete(run.due())
                ? new CompletableFuture<>()
                : completedFuture(nextRun.complete(run.due())));

    assertThat(awaitStatus("scheduled job is overdue"))
        .contains("job 'report'", "scheduled job is failing", "the disk is full");
    assertThat(run(0)).contains("export  run  FailedRun", "report  overdue  OverdueRun");

    run(0, "report", "--retry", "overdue");
    assertThat(nextRun).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(join(hungRun));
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
    assertShows("ann", "ann  pay  Charge  attempt ", "a bug");
    assertShows(GONE, "Parked timers:");
    assertShows("@pom.xml", "Parked timers:");
    assertThat(run(0, "later")).startsWith("State: ").doesNotContain("Parked");
    assertThat(run(0, "--json").lines())
        .hasSize(5)
        .anyMatch(
            line ->
                line.matches(
                    "\\{\"id\":\"ann\",\"key\":\"pay\",\"command\":\"Charge\",\"attempts\":\\d+,\"reason\":\".*a bug.*\"}"));

    deploy(OLDER);
    awaitParked(5);
    String listed = run(0);
    kept.forEach(id -> assertTrue(listed.contains(id + "  pay  Charge  attempt "), listed));
    run(0, "ann", "--retry", "pay");
    run(0, GONE, "--discard", "pay");
    run(1, "later", "--discard", "pay");
    run(Main.USAGE_EXIT_CODE, "--discard", "pay");

    MachineSet<?, Long> fixed = deploy(newer(false));
    for (String id : kept) {
      await().atMost(Duration.ofMinutes(1)).until(() -> join(fixed.refFor(id).ask(new Get())) == 1);
    }
    awaitParked(0);
    assertThat(run(0, "ann", "--json")).contains("\"state\":\"1\"", "\"parked\":[]");
    assertEquals(0, join(fixed.refFor(GONE).ask(new Get())));

    // A release without the event's handler cannot compute the state.
    deploy(MachineType.of("billing", 0L));
    assertThat(run(1, "ann")).isEmpty();
  }
}
