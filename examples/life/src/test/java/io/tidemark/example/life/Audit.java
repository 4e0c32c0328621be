package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.TidemarkAdmin;
import io.tidemark.testkit.ClusterStatus;
import io.tidemark.testkit.Operator;
import io.tidemark.testkit.TidemarkProcesses;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Compares the running bank with the ledger, and its status with the facts. The load continues
 * meanwhile.
 */
final class Audit {
  private final TidemarkProcesses site;
  private final Operator operator;
  private final Client client;
  private final Ledger ledger;

  private final List<Integer> downedWithoutReason = new CopyOnWriteArrayList<>();
  private volatile int victim;

  Audit(TidemarkProcesses site, Ledger ledger) {
    this.site = site;
    this.operator = Operator.of(site);
    this.client = new Client(site);
    this.ledger = ledger;
    operator.supervise(this::downed);
  }

  /** This node's process may end, until the status is healthy again. */
  void excuse(int node) {
    victim = node;
  }

  private void downed(int node) {
    Life.log("  node " + node + " was downed");
    if (node != victim) {
      downedWithoutReason.add(node);
    }
  }

  /** The status must name the fault, and is not healthy while that lasts. Writes must continue. */
  void duringFault(int witness, String... problems) throws InterruptedException {
    for (String problem : problems) {
      Life.log(
          "  "
              + operator
                  .awaitStatus(witness, it -> it.problems().containsKey(problem))
                  .problems()
                  .get(problem));
    }
    awaitWrites(
        5,
        () ->
            assertFalse(
                operator.status(witness).healthy(), "healthy despite " + List.of(problems)));
  }

  /** The status must become healthy, and that must be true at once. */
  void afterStep(int witness) throws InterruptedException {
    if (site.ids().size() == 1) {
      assertFalse(
          operator
              .awaitStatus(witness, it -> it.problems().keySet().equals(Set.of("SINGLE_NODE")))
              .healthy());
    } else {
      Life.log("  " + operator.awaitStatus(witness, ClusterStatus::healthy).summary());
      checkRedundancy();
    }
    victim = 0;
    site.ids().forEach(site::awaitReady);
    awaitWrites(2);
    checkBooks();
    assertEquals(List.of(), downedWithoutReason, "nodes that ended without a fault");
    Life.log("  the ledger agrees: " + ledger);
  }

  private void checkRedundancy() {
    TidemarkAdmin admin = site.client().admin();
    var voters = admin.describeQuorum().toCompletableFuture().join().voters();
    assertTrue(
        voters.stream().filter(it -> site.ids().contains(it.brokerId())).count() >= 3,
        "healthy with " + voters);
    for (String topic : admin.listTopics().toCompletableFuture().join().keySet()) {
      for (var it : admin.describeTopic(topic).toCompletableFuture().join().partitions()) {
        assertTrue(
            it.replicas().size() >= 3 && site.ids().containsAll(it.replicas()),
            "healthy with " + topic + " " + it);
      }
    }
  }

  /**
   * A lost or doubled line fails at once. Only messages, timers, the projection and the outbox get
   * time.
   */
  void checkBooks() throws InterruptedException {
    Set<String> awaited = ledger.completed(checkedBooks());
    Patience patience = new Patience();
    do {
      patience.waitFor(awaited.size() + " lines, such as " + awaited.stream().limit(20).toList());
      checkedBooks().forEach(awaited::remove);
    } while (!awaited.isEmpty());
  }

  List<String> checkedBooks() throws InterruptedException {
    long readAt = ledger.now();
    List<String> books = client.readBooks();
    ledger.check(books, readAt);
    return books;
  }

  /** Waits until so many new writes of each kind are acknowledged. */
  void awaitWrites(int count) throws InterruptedException {
    awaitWrites(count, () -> {});
  }

  private void awaitWrites(int count, Runnable check) throws InterruptedException {
    long since = ledger.now();
    Patience patience = new Patience();
    for (List<Kind> slow; !(slow = ledger.kindsWithFewer(count, since)).isEmpty(); ) {
      patience.waitFor("acknowledgements of " + slow);
      check.run();
    }
  }
}
