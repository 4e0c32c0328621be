package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.cluster.Tidemark;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.management.internal.ReadinessCheck;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Whether a node becomes ready after it has been restarted with another release. */
@Tag("long")
class DeploymentReadinessTest {
  /** More values than the hash in an event covers, so that only the sample shows a difference. */
  private static final int BALANCES = 5_000;

  record Pay(long amount) implements Command<Ledger, Long> {}

  record Ledger(List<Long> balances) {}

  /** The last step of the application's startup can be left out, as if the startup had failed. */
  private record Release(
      List<MachineType<Pay, Ledger>> types, String settings, boolean finishesStartup) {}

  private static final MachineType<Pay, Ledger> WALLETS = ledgers("wallets", /* bonus= */ 0);

  private final AtomicReference<Release> release =
      new AtomicReference<>(new Release(List.of(WALLETS), "", /* finishesStartup= */ true));
  private final TidemarkTestKit kit =
      TidemarkTestKit.singleNode()
          .withSettings(id -> release.get().settings())
          .onStart(
              (id, system) -> {
                new ReadinessCheck(system.classicSystem());
                release.get().types().forEach(Machines.get(system)::init);
                if (release.get().finishesStartup()) {
                  Tidemark.get(system).markApplicationStarted();
                }
              });

  private final Logger brokerLogger = (Logger) LoggerFactory.getLogger(NodeLoggerNames.BROKER);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  private static MachineType<Pay, Ledger> ledgers(String name, long bonus) {
    return MachineType.<Pay, Ledger>of(name, new Ledger(List.of()))
        .onCommand(
            Pay.class,
            (ledger, pay, effects) -> effects.persist(pay).thenReply(it -> it.balances().get(0)))
        .onEvent(
            Pay.class,
            (ledger, pay) -> new Ledger(Collections.nCopies(BALANCES, pay.amount() + bonus)))
        .withPartitions(1);
  }

  @BeforeEach
  void recordLog() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    brokerLogger.setLevel(Level.INFO);
    brokerLogger.addAppender(log);
  }

  @AfterEach
  void stopRecordingLog() {
    brokerLogger.detachAppender(log);
    brokerLogger.setLevel(null);
  }

  @Test
  void a_failed_startup_is_not_ready_but_a_rollback_to_a_release_with_fewer_types_is() {
    try (TidemarkTestKit running = kit.start()) {
      pay(WALLETS);

      deploy(new Release(List.of(), "", /* finishesStartup= */ false));
      awaitReason(reason -> reason.contains("markApplicationStarted()"));
      // The node serves requests meanwhile, which must not be mistaken for being ready.
      assertThat(Tidemark.get(running.node(1)).whenReady()).succeedsWithin(Duration.ofMinutes(1));
      running.createTopic("orders", 1);
      assertThat(Tidemark.get(running.node(1)).isReady()).isFalse();
      assertThat(hasLoggedReady()).as("the ready line while /ready fails").isFalse();
      Tidemark.get(running.node(1)).markApplicationStarted();
      awaitReadyLine();
    }
  }

  @Test
  void
      a_release_that_changes_confirmed_states_is_not_ready_even_at_its_second_start_but_its_rollback_is() {
    var changed = ledgers("wallets", /* bonus= */ 1).withVersion(2);
    try (TidemarkTestKit running = kit.start()) {
      pay(WALLETS);
      awaitReason(String::isEmpty);

      for (int start = 1; start <= 2; start++) {
        deploy(new Release(List.of(changed), "", /* finishesStartup= */ true));
        awaitReason(
            reason -> reason.contains("confirmed states of the state machine type 'wallets'"));
      }

      deploy(new Release(List.of(WALLETS), "", /* finishesStartup= */ true));
      awaitReason(String::isEmpty);

      deploy(new Release(List.of(changed), "", /* finishesStartup= */ true));
      awaitReason(reason -> reason.contains("'wallets'"));

      String skip = "tidemark.skip-release-check = [wallets]";
      deploy(new Release(List.of(changed), skip, /* finishesStartup= */ true));
      awaitReason(String::isEmpty);
      assertThat(Tidemark.get(running.node(1)).isReady()).isTrue();
    }
  }

  private void pay(MachineType<Pay, Ledger> type) {
    assertThat(Machines.get(kit.node(1)).init(type).refFor("anna").ask(new Pay(100)))
        .succeedsWithin(Duration.ofMinutes(1));
  }

  private void deploy(Release next) {
    kit.stop(1);
    log.list.clear();
    release.set(next);
    kit.restart(1);
  }

  /** Waits for the log line, after which the check of {@code /ready} must succeed at once. */
  private void awaitReadyLine() {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(this::hasLoggedReady);
    assertThat(Tidemark.get(kit.node(1)).reasonNotReady()).isEmpty();
  }

  private boolean hasLoggedReady() {
    return log.list.stream().anyMatch(it -> it.getFormattedMessage().startsWith("Node 1 ready"));
  }

  private void awaitReason(Predicate<String> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Tidemark.get(kit.node(1)).reasonNotReady().orElse(""), condition);
  }
}
