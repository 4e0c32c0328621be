package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.testkit.Operator;
import io.tidemark.testkit.TidemarkProcesses;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * Runs a sequence of operations and faults against a bank under load, with an {@link Audit} after
 * each step.
 */
final class Life implements AutoCloseable {
  private final Ledger ledger = new Ledger();
  private final Random random;
  private final Releases releases;
  private final String store;
  private final TidemarkProcesses site;
  private final Operator operator;
  private final Audit audit;
  private final Load load;

  Life(Random random, Path directory) {
    this.random = random;
    releases = new Releases(directory);
    store = directory.resolve("backups").toString();
    site =
        TidemarkProcesses.singleNode(Bank.class)
            .withPort(Client.PORT)
            .withManagement()
            .withSettings("bank.log = INFO, tidemark.backup.url = \"" + store + "\"")
            .withJvmOptions("-Xmx384m", "-XX:+UseSerialGC")
            // When five JVMs start on two cores, a collection pauses a node for over ten times its
            // CPU time. A small young generation keeps such pauses shorter than the node's lease.
            .withJvmOptions("-Xmn24m", "-XX:MaxTenuringThreshold=1")
            // A life starts about thirty JVMs. These options make that faster; only Linux knows the
            // last.
            .withJvmOptions(
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:MetaspaceSize=256m",
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:+UseTransparentHugePages")
            .start();
    operator = Operator.of(site);
    audit = new Audit(site, ledger);
    load = new Load(new Client(site), ledger);
  }

  void live(List<Step> steps) throws Exception {
    log("One node runs");
    audit.afterStep(1);
    for (Step step : steps) {
      log(step + " on the nodes " + site.ids());
      take(step);
      audit.afterStep(anyNode());
    }
  }

  private void take(Step step) throws Exception {
    switch (step) {
      case GROW_TO_THREE, GROW_TO_FIVE -> operator.addNodes(2);
      case SHRINK -> {
        operator.removeNode(victim());
        operator.removeNode(victim());
      }
      case DEPLOY -> operator.deploy(releases.classPath(2));
      case ROLL_BACK -> operator.deploy(releases.classPath(1));
      case DEPLOY_A_BUG -> {
        operator.deploy(releases.classPath(3));
        audit.duringFault(anyNode(), "WORK_PARKED");
        audit.checkedBooks();
        operator.deploy(releases.classPath(2));
      }
      case KILL -> fault(site::kill, "NODE_DOWN", site::restart);
      case PAUSE -> fault(site::pause, "NODE_UNREACHABLE", site::resume);
      case NETWORK_PARTITION -> fault(site::isolate, "NODE_UNREACHABLE", node -> site.heal());
      case REPLACE_A_DISK -> fault(site::loseDisk, "NODE_DOWN", site::restart);
      case WRONG_CLOCK -> {
        site.shiftClock(anyNode(), Duration.ofDays(random.nextBoolean() ? 400 : -400));
        audit.duringFault(anyNode(), "CLOCK_SKEW");
        audit.checkBooks();
        site.heal();
      }
      case TEN_TIMES_THE_LOAD -> {
        load.multiply(10);
        audit.awaitWrites(100);
        load.multiply(1);
      }
      case STAGING_COPY -> stagingCopy();
      case LOSE_THE_SITE -> {
        long earliest = backUp();
        long lostAt = loseAndRestore();
        ledger.restore(new Client(site).readBooks(), earliest, lostAt);
      }
      case PLANT_LOST_WRITES -> {
        backUp();
        loseAndRestore();
      }
    }
  }

  private void fault(IntConsumer begin, String problem, IntConsumer end)
      throws InterruptedException {
    int victim = victim();
    begin.accept(victim);
    audit.duringFault(anyOf(site.ids().stream().filter(id -> id != victim).toList()), problem);
    end.accept(victim);
  }

  /**
   * The ledger does not know the writes to the copy, so it fails if they ever reach the original.
   */
  private void stagingCopy() throws Exception {
    long earliest = backUp();
    try (TidemarkProcesses copy = operator.startRestoreDrill(store)) {
      Client tester = new Client(copy);
      ledger.checkOneInstant(tester.readBooks(), earliest);
      Operator.of(copy).awaitStatus(1, it -> it.problems().containsKey("RESTORE_UNFINISHED"));
      long id = ledger.now();
      assertEquals("Done", tester.call("DEPOSIT", id).body());
      backUp(copy);

      // The original completes later writes meanwhile. The copy must keep its own work paused.
      audit.afterStep(anyNode());
      List<String> books = tester.readBooks();
      assertFalse(books.contains("settled " + id), "The staging copy has settled a write");
    }
  }

  /**
   * Returns a time before the backup. With more writes around it, a torn backup shows more easily.
   */
  private long backUp() throws Exception {
    long before = ledger.now();
    load.multiply(10);
    backUp(site);
    load.multiply(1);
    audit.awaitWrites(2);
    return before;
  }

  private static void backUp(TidemarkProcesses cluster) throws Exception {
    cluster
        .client()
        .admin()
        .backups()
        .take(progress -> {})
        .toCompletableFuture()
        .get(2, TimeUnit.MINUTES);
  }

  /** Returns a time at which no node ran. */
  private long loseAndRestore() {
    site.loseSite();
    long lostAt = ledger.now();
    operator.restore(store);
    operator.finishRestore();
    return lostAt;
  }

  private int victim() {
    int node = anyNode();
    log("  it hits node " + node);
    audit.allowDowning(node);
    return node;
  }

  private int anyNode() {
    return anyOf(site.ids());
  }

  private int anyOf(List<Integer> nodes) {
    return nodes.get(random.nextInt(nodes.size()));
  }

  static void log(String text) {
    System.out.printf(Locale.ROOT, "%tT %s%n", LocalTime.now(), text);
  }

  @Override
  public void close() {
    load.close();
    site.close();
  }
}
