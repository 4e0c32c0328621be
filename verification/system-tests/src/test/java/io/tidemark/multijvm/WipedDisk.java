package io.tidemark.multijvm;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.cli.Main;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** A node that follows, and votes, comes back with an empty directory. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WipedDisk {
  private static final String TOPIC = "orders";

  private ConductedCluster cluster;
  private Ledger ledger;
  private Ledger.Writer writer;
  private int wiped;
  private List<Integer> others;

  @BeforeAll
  void start() throws Exception {
    cluster = new ConductedCluster(Map.of());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  @Order(1)
  void a_follower_with_an_empty_directory_replicates_everything_again() throws Exception {
    cluster.conduct(
        "the wiped node is in sync",
        () -> {
          TopicDescription topic = cluster.createTopic(TOPIC, 1);
          int leader = topic.partitions().get(0).leader();
          int controller = controllerSeenBy(ConductedCluster.IDS);
          wiped =
              ConductedCluster.without(leader).stream()
                  .filter(id -> id != controller)
                  .findFirst()
                  .orElseThrow();
          others = ConductedCluster.without(wiped);
          ledger = new Ledger(cluster, TOPIC, 0);
          writer = ledger.writer("client", cluster.clientAt(others));
          await(writer.write(300));

          cluster.exit(wiped);
          await(writer.write(300));
          String before = directoryIdOf(wiped);
          TemporaryDirectories.delete(ConductedCluster.directoryOf(wiped));
          restart(wiped);
          cluster.awaitTopic(
              cluster.clientAt(others), TOPIC, it -> it.partitions().get(0).isr().size() == 3);
          await(writer.write(300));

          assertNotEquals(before, directoryIdOf(wiped));
          ledger.assertAllStoredOn(ConductedCluster.IDS);
          assertEquals(900, ledger.size());
        });
  }

  @Test
  @Order(2)
  void a_wiped_voter_votes_again_after_the_controller_has_recorded_its_new_directory()
      throws Exception {
    cluster.conduct(
        "a controller is elected with the vote of the wiped node",
        () -> {
          int controller = controllerSeenBy(others);
          int voter = others.stream().filter(id -> id != controller).findFirst().orElseThrow();

          String directory = directoryIdOf(wiped);
          TidemarkAdmin admin = cluster.clientAt(others).admin();
          Polling.until(
              "the new directory among the voters",
              () -> await(admin.describeQuorum()),
              quorum ->
                  quorum.voters().stream()
                      .anyMatch(
                          it ->
                              it.directoryId().toString().equals(directory)
                                  && it.endOffset() >= quorum.highWatermark()));

          cluster.exit(controller);
          cluster.awaitTopic(
              cluster.clientAt(List.of(voter)),
              TOPIC,
              it -> it.controllerId() >= 0 && it.controllerId() != controller);
          restart(controller);
          cluster.awaitTopic(
              cluster.clientAt(List.of(voter)),
              TOPIC,
              it -> it.controllerId() >= 0 && it.unfenced().size() == 3);
          cluster.awaitInSync(TOPIC);
          await(writer.write(300));

          ledger.assertAllStoredOn(ConductedCluster.IDS);
          assertEquals(1_200, ledger.size());
          assertNotEquals(Set.of(), votesOf(wiped));
        });
  }

  private int controllerSeenBy(List<Integer> nodes) {
    return cluster
        .awaitTopic(cluster.clientAt(nodes), TOPIC, it -> it.controllerId() >= 0)
        .controllerId();
  }

  private static String directoryIdOf(int node) throws IOException {
    return (String)
        StorageInspection.open(ConductedCluster.directoryOf(node)).identity().get("directoryId");
  }

  /** For whom the node's disk says that it voted. */
  private static Set<Integer> votesOf(int node) throws IOException {
    Set<Integer> votes = new TreeSet<>();
    StorageInspection.open(ConductedCluster.directoryOf(node))
        .inspect(
            PartitionReplica.persistenceId(PartitionId.METADATA, node),
            new StorageInspection.Listener() {
              @Override
              public void onEntry(InspectedEntry entry) {
                if (entry.event().equals("vote-recorded")) {
                  votes.add(((Number) entry.fields().get("votedFor")).intValue());
                }
              }
            });
    votes.remove(-1);
    return votes;
  }

  /** Starts a node that has exited, as the command line does, with what is in its directory. */
  private void restart(int node) throws IOException, InterruptedException {
    String address = cluster.addresses().get(node - 1);
    List<String> command = ForkedJava.production();
    command.addAll(
        List.of(
            "-Xmx256m",
            Main.class.getName(),
            "node",
            "--application-settings",
            "--id=" + node,
            "--dir=" + ConductedCluster.directoryOf(node),
            "--port=" + address.substring(address.indexOf(':') + 1),
            "--parent-pid=" + ProcessHandle.current().pid(),
            "--seed"));
    command.addAll(cluster.addresses());
    cluster.restart(node, command);
  }
}
