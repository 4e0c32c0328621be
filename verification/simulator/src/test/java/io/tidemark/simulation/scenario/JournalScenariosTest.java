package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.simulation.SimulatedEntities;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the replicated journal for entities with scripted races on three simulated nodes, such as a
 * timed-out write that arrives after the entity has recovered elsewhere. Every result is checked
 * against the committed log.
 */
class JournalScenariosTest {
  private static final String ID = "a";
  private static final StreamId EVENTS = StreamId.Kind.EVENTS.of(ID);

  private Simulation sim;
  private SimulatedEntities client;
  private SimulatedEntities other;
  private PartitionId partition;

  /** Starts the cluster, and stores the entity's events 1 to 3 in one atomic write. */
  @BeforeEach
  void start() {
    sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED_JOURNAL);
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    partition = sim.journal.partition(0);
    client = sim.journal.newClient('a');
    other = sim.journal.newClient('b');
    await(client.write(ID, /* highest= */ 0, /* count= */ 3));
    await(other.writeAfter("b", 0));
    runForMillis(2_000);
  }

  @AfterEach
  void recoverAndCheckReplicas() {
    dropHeld();
    sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
    runForMillis(5_000);
    sim.journal.checkAfterRecovery();
    sim.journal.probe();
  }

  private <T> T await(CompletableFuture<T> call) {
    return sim.journal.awaitSuccess(call);
  }

  private ErrorCode errorOf(CompletableFuture<?> call) {
    CompletableFuture<ErrorCode> error =
        call.handle((done, failure) -> SimulatedEntities.errorOf(failure));
    return await(error);
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    sim.journal.runUntil(() -> sim.now >= end);
  }

  private SimulatedNode leader() {
    return sim.node(sim.invariants.image().partition(partition).leader());
  }

  private SimulatedNode follower() {
    return sim.node(leader().id % 3 + 1);
  }

  private long highestCommittedSequenceNr() {
    return sim.journal.history(EVENTS).latestVersion(EVENTS).head().sequenceNr();
  }

  private void dropHeld() {
    sim.network.held.clear();
    sim.network.release();
  }

  private void compact(SimulatedNode node) {
    runForMillis(1_200);
    List<ReplicaResponse> done = new ArrayList<>();
    sim.sendToReplica(
        CLIENT_ENDPOINT, node.id, new CompactRequest(partition, ANY_LEADER_EPOCH), done::add);
    sim.journal.runUntil(() -> !done.isEmpty());
    assertEquals(ErrorCode.NONE, done.get(0).error());
  }

  private void restart(SimulatedNode node) {
    node.crash();
    node.start();
    runForMillis(3_000);
  }

  private void writeUpTo(long last) {
    for (long highest = highestCommittedSequenceNr(); highest < last; highest++) {
      await(client.writeAfter(ID, highest));
    }
  }

  @Test
  void j01_when_two_entity_instances_write_the_same_sequence_number_exactly_one_is_rejected() {
    CompletableFuture<Long> one = client.writeAfter(ID, 3);
    CompletableFuture<Long> two = other.writeAfter(ID, 3);

    List<ErrorCode> errors = Arrays.asList(errorOf(one), errorOf(two));

    assertEquals(4, highestCommittedSequenceNr());
    assertEquals(1, Collections.frequency(errors, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER));
  }

  private void holdCommandsOfClient() {
    sim.network.hold(it -> it instanceof RunCommands call && call.secret() == 'a');
  }

  @Test
  void
      j02_a_timed_out_write_delayed_in_the_network_is_not_stored_after_the_entity_recovers_elsewhere() {
    await(client.recover(ID));
    holdCommandsOfClient();
    client.port.timeoutNanos = 300 * MS;
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(client.writeAfter(ID, 3)));
    assertEquals(3, await(other.recover(ID)));

    sim.network.release();
    runForMillis(500);

    await(other.writeAfter(ID, 3));
  }

  @Test
  void j02_entity_recovery_waits_for_a_timed_out_write_that_is_appended_but_not_yet_committed() {
    await(client.recover(ID));
    sim.network.hold(FetchResponse.class::isInstance);
    client.port.timeoutNanos = 100 * MS;
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(client.writeAfter(ID, 3)));
    CompletableFuture<Long> recovery = other.recover(ID);
    runForMillis(50);

    sim.network.release();

    assertEquals(4, await(recovery));
  }

  @Test
  void entity_recovery_appends_nothing_to_the_log() {
    long end = sim.journal.history(EVENTS).end();

    assertEquals(3, await(sim.journal.newClient('c', follower().id).recover(ID)));

    assertEquals(end, sim.journal.history(EVENTS).end());
  }

  @Test
  void j02_entity_recovery_waits_for_a_write_that_the_leader_has_accepted_but_not_yet_appended() {
    await(client.recover(ID));
    sim.network.hold(ProduceRequest.class::isInstance);
    client.port.timeoutNanos = 100 * MS;
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(client.writeAfter(ID, 3)));
    CompletableFuture<Long> recovery = other.recover(ID);
    runForMillis(100);

    sim.network.release();

    await(other.writeAfter(ID, await(recovery)));
  }

  @Test
  void
      j02_a_timed_out_write_without_a_deadline_is_not_stored_after_the_entity_recovers_on_the_same_node() {
    holdCommandsOfClient();
    client.port.timeoutNanos = 300 * MS;
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, errorOf(client.writeAfter(ID, 3)));
    client.port.timeoutNanos = 5_000 * MS;
    CompletableFuture<Long> recovery = client.recover(ID);
    runForMillis(100);

    sim.network.release();

    await(client.writeAfter(ID, await(recovery)));
  }

  @Test
  void
      a_write_that_reaches_the_leader_after_its_deadline_is_retried_if_the_caller_has_not_timed_out() {
    await(client.recover(ID));
    holdCommandsOfClient();
    client.port.timeoutNanos = 1_200 * MS;
    CompletableFuture<Long> write = client.writeAfter(ID, 3);
    runForMillis(1_050);

    sim.network.release();

    assertEquals(4, await(write));
    assertEquals(1, client.port.missedDeadlines);
  }

  private void assertRejected(CompletableFuture<?> call) {
    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, errorOf(call));
  }

  @Test
  void a_sequence_number_gap_is_accepted_unless_another_writer_has_written_into_the_gap() {
    await(client.skipSequenceNr(ID, 3));
    await(client.writeAfter(ID, 4));
    await(client.skipSequenceNr(ID, 5));
    await(other.writeAfter(ID, 5));
    assertRejected(client.writeAfter(ID, 6));

    await(client.recover(ID, /* snapshotSequenceNr= */ 10));
    await(other.recover(ID, /* snapshotSequenceNr= */ 20));
    await(client.writeAfter(ID, 10));
    assertRejected(other.writeAfter(ID, 20));
  }

  @Test
  void
      an_entity_instance_from_before_a_purge_cannot_write_even_when_its_sequence_number_matches_again() {
    await(other.purge(ID));
    assertRejected(other.saveSnapshot(ID, /* sequenceNr= */ 3, /* padding= */ 300));
    await(other.recover(ID, /* snapshotSequenceNr= */ 3));
    assertRejected(other.writeAfter(ID, 3));
    await(other.write(ID, /* highest= */ 0, /* count= */ 3));
    restart(leader());

    assertRejected(client.writeAfter(ID, 3));
    assertRejected(client.saveSnapshot(ID, /* sequenceNr= */ 3, /* padding= */ 0));
    assertRejected(client.deleteEvents(ID, 3));
    await(other.saveSnapshot(ID, /* sequenceNr= */ 3, /* padding= */ 0));
  }

  @Test
  void
      a_multi_part_write_is_invisible_until_complete_and_survives_a_deletion_and_a_failover_between_parts() {
    long before = sim.journal.history(EVENTS).latestVersion(EVENTS).from();
    client.padding = 500;
    CompletableFuture<Long> write = client.write(ID, /* highest= */ 3, /* count= */ 2);
    sim.journal.runUntil(() -> sim.journal.history(EVENTS).latestVersion(EVENTS).from() > before);
    holdCommandsOfClient();
    assertEquals(3, await(other.recover(ID)));
    await(other.deleteEvents(ID, 3));
    leader().crash();
    dropHeld();

    await(write);
    await(other.deleteEvents(ID, 4));
    compact(leader());

    assertEquals(5, await(other.recover(ID)));
  }

  @Test
  void j03_a_write_is_stored_once_when_its_reply_is_lost_and_the_leader_crashes() {
    sim.network.hold(SessionResponse.class::isInstance);
    CompletableFuture<Long> write = client.write(ID, /* highest= */ 3, /* count= */ 2);
    sim.journal.runUntil(() -> highestCommittedSequenceNr() == 5);

    leader().crash();
    dropHeld();

    assertEquals(5, await(write));
    assertEquals(5, await(other.recover(ID)));
  }

  @Test
  @Tag("long")
  void
      j04_the_highest_sequence_number_survives_deletion_of_all_events_compaction_and_wiping_each_replica() {
    await(client.deleteEvents(ID, 3));
    sim.nodes().forEach(this::compact);
    for (SimulatedNode node : sim.nodes()) {
      node.crash();
      node.deleteLog(partition);
      node.start();
      runForMillis(5_000);
    }

    assertEquals(3, await(other.recover(ID)));
  }

  @Test
  void j05_deleting_part_of_an_atomic_write_keeps_its_remaining_events_through_compaction() {
    await(client.deleteEvents(ID, 2));
    sim.nodes().forEach(this::compact);

    assertEquals(3, await(other.recover(ID)));
  }

  @Test
  void j07_entity_recovery_restarts_its_read_when_compaction_has_removed_the_next_record() {
    sim.journal.pageBytes = 0;
    writeUpTo(8);
    AtomicInteger pages = new AtomicInteger();
    other.port.beforeRead =
        walk -> {
          if (pages.incrementAndGet() == 2) {
            await(client.deleteEvents(ID, 7));
            sim.nodes().forEach(this::compact);
          }
        };

    assertEquals(8, await(other.recover(ID)));

    assertThat(pages.get()).as("it has not started again").isGreaterThanOrEqualTo(4);
  }

  @Test
  void a_replay_fails_with_events_deleted_if_the_entity_is_purged_and_rewritten_meanwhile() {
    sim.journal.pageBytes = 0;
    writeUpTo(8);
    other.port.beforeRead =
        walk -> {
          boolean readsForwards = walk.maxBytes() == Integer.MAX_VALUE;
          if (readsForwards) {
            other.port.beforeRead = later -> {};
            await(client.purge(ID));
            writeUpTo(8);
            sim.nodes().forEach(this::compact);
          }
        };

    assertEquals(ErrorCode.EVENTS_DELETED, errorOf(other.recover(ID)));
  }

  @Test
  void an_entity_recovers_although_each_read_response_arrives_after_its_request_was_retried() {
    other.port.timeoutNanos = 3_000 * MS;
    var recovery = other.recover(ID);
    while (!recovery.isDone()) {
      List<Runnable> late = List.copyOf(sim.network.held);
      sim.network.held.clear();
      sim.network.hold(ReadStreamResponse.class::isInstance);
      runForMillis(300);
      sim.network.hold(it -> false);
      late.forEach(Runnable::run);
    }

    assertEquals(3, await(recovery));
  }

  @Test
  void
      j08_a_multi_part_snapshot_interrupted_by_a_failover_is_invisible_until_its_last_part_is_stored() {
    StreamId snapshots = StreamId.Kind.SNAPSHOTS.of(ID);
    CompletableFuture<Void> saved =
        client.saveSnapshot(ID, /* sequenceNr= */ 3, /* padding= */ 1_000);
    sim.journal.runUntil(() -> sim.journal.history(snapshots).latestVersion(snapshots).from() >= 0);
    holdCommandsOfClient();
    leader().crash();

    assertEquals("", await(other.loadSnapshot(ID)));
    dropHeld();
    await(saved);
    assertEquals(client.lastPayload(), await(other.loadSnapshot(ID)));
  }

  @Test
  void saving_a_snapshot_with_a_lower_sequence_number_does_not_hide_the_newer_snapshot() {
    await(client.saveSnapshot(ID, /* sequenceNr= */ 3, /* padding= */ 0));
    await(other.saveSnapshot(ID, /* sequenceNr= */ 1, /* padding= */ 300));

    assertEquals(client.lastPayload(), await(other.loadSnapshot(ID)));
  }

  @Test
  void
      a_full_disk_rejects_writes_with_an_error_naming_the_entity_but_allows_recovery_and_deletion() {
    sim.journal.diskFull = "Disk full: 0 bytes free";
    CompletableFuture<Long> write = client.writeAfter(ID, 3);

    assertEquals(ErrorCode.DISK_FULL, errorOf(write));
    assertEquals(
        "Entity a: nothing was written. Disk full: 0 bytes free",
        write.handle((done, failure) -> failure.getCause().getMessage()).join());
    assertEquals(3, await(client.recover(ID)));
    await(client.deleteEvents(ID, 3));
    await(client.purge("b"));
    sim.journal.diskFull = null;
  }

  private byte[] awaitCheckpoint(SimulatedNode node) {
    writeUpTo(40);
    runForMillis(1_000);
    return Objects.requireNonNull(node.log(partition).checkpoint);
  }

  @Test
  void j11_a_replica_with_a_corrupt_checkpoint_rebuilds_its_state_from_the_log() {
    SimulatedNode node = follower();
    awaitCheckpoint(node)[50] ^= 1;

    restart(node);

    sim.journal.runUntil(() -> node.broker().standby(partition).hasReadWholeLog);
  }

  @Test
  @Tag("long")
  void j11_a_checkpoint_that_is_older_than_a_removed_tombstone_is_not_used() {
    SimulatedNode node = follower();
    byte[] old = awaitCheckpoint(node);
    await(client.purge(ID));
    for (int i = 0; i < 3; i++) {
      compact(node);
    }
    assertThat(node.log(partition).state().compaction().range().tombstonesRemovedBelow())
        .isGreaterThan(0);

    node.crash();
    node.log(partition).checkpoint = old;
    node.start();
  }
}
