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
 * Checks, while the load continues, that the bank's data agrees with the client's {@link Ledger},
 * and that the cluster's status reports faults and recovery truthfully.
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

  /** Allows this node to be downed until the cluster is healthy again. */
  void allowDowning(int node) {
    victim = node;
  }

  private void downed(int node) {
    Life.log("  node " + node + " was downed");
    if (node != victim) {
      downedWithoutReason.add(node);
    }
  }

  /** Checks that the status reports these problems, and that writes still succeed meanwhile. */
  void duringFault(int witness, String... problems) throws InterruptedException {
    for (String problem : problems) {
      Life.log(
          "  "
              + operator
                  .awaitStatus(witness, status -> status.problems().containsKey(problem))
                  .problems()
                  .get(problem));
    }
    awaitWrites(
        5,
        () ->
            assertFalse(
                operator.status(witness).healthy(), "healthy despite " + List.of(problems)));
  }

  /**
   * Waits for a healthy status, and then checks that the replicas and the data really are intact.
   */
  void afterStep(int witness) throws InterruptedException {
    if (site.ids().size() == 1) {
      assertFalse(
          operator
              .awaitStatus(
                  witness, status -> status.problems().keySet().equals(Set.of("SINGLE_NODE")))
              .healthy());
    } else {
      // One node's word is not enough: a node that has just been resumed still reports the status
      // from before its pause, until it notices that the others have removed it.
      site.ids().forEach(node -> operator.awaitStatus(node, ClusterStatus::healthy));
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
        voters.stream().filter(voter -> site.ids().contains(voter.brokerId())).count() >= 3,
        "healthy with " + voters);
    for (String topic : admin.listTopics().toCompletableFuture().join().keySet()) {
      for (var partition : admin.describeTopic(topic).toCompletableFuture().join().partitions()) {
        assertTrue(
            partition.replicas().size() >= 3 && site.ids().containsAll(partition.replicas()),
            "healthy with " + topic + " " + partition);
      }
    }
  }

  /**
   * Fails immediately if a line is lost or duplicated. Waits for the lines that timers and the
   * reader of events write asynchronously.
   */
  void checkBooks() throws InterruptedException {
    Set<String> awaited = ledger.completed(checkedBooks());
    PollingDeadline deadline = new PollingDeadline();
    do {
      deadline.waitFor(awaited.size() + " lines, such as " + awaited.stream().limit(20).toList());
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
    PollingDeadline deadline = new PollingDeadline();
    for (List<WriteKind> slow; !(slow = ledger.kindsWithFewer(count, since)).isEmpty(); ) {
      deadline.waitFor("acknowledgements of " + slow);
      check.run();
    }
  }
}
