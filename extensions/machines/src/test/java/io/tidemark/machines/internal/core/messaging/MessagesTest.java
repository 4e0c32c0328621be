package io.tidemark.machines.internal.core.messaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.MemoryFiller;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.state.Leaders;
import io.tidemark.machines.internal.core.state.Leaders.Partition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the rules E1 to E7. A state machine's state is a text. The receiver of a message appends
 * the message's text, and replies with the new length. The sender appends that result, or a marker
 * if the message has failed.
 */
class MessagesTest {
  record Send(String type, String to, String text, int times) implements Command<String, Boolean> {}

  record Write(String text) implements Command<String, Integer> {}

  record Shout() implements Command<String, Boolean> {}

  record Announce(String to) implements Command<String, Boolean> {}

  record ShoutLater() implements Command<String, Boolean> {}

  record Clear() implements Command<String, Boolean> {}

  record Became(String text) {}

  /** What a state machine appends to its state when it handles {@link Shout}. */
  private static final String SHOUTED = "!";

  private final Set<String> poison = new HashSet<>();
  private final Map<String, MachineType<Became, String>> types =
      Map.of("a", newer("a"), "b", newer("b"), "c", newer("c"));
  private final Leaders leaders = new Leaders();
  private final Partition a = leaders.start(types.get("a"), 1);
  private final Partition b = leaders.start(types.get("b"), 1);

  private MachineType<Became, String> older(String name) {
    return MachineType.<Became, String>of(name, "")
        .onCommand(Send.class, (s, it, e) -> send(it, e.none()).thenReply(now -> true))
        .onCommand(
            Write.class,
            (s, it, e) ->
                it.text().isEmpty()
                    ? e.reply(0)
                    : e.persist(written(s, it)).thenReply(String::length))
        .onResult(
            Write.class,
            (s, sent, length, e) -> length == 0 ? e.none() : e.persist(new Became(s + length)))
        .onCommand(Clear.class, (s, it, e) -> e.persist(new Became("")).thenReply(now -> true))
        .onEvent(Became.class, (s, it) -> it.text());
  }

  private MachineType<Became, String> newer(String name) {
    return older(name)
        .onFailure(
            Write.class, (s, sent, failure, e) -> e.persist(new Became(s + failureOf(sent.text()))))
        .onCommand(
            Shout.class, (s, it, e) -> e.persist(new Became(s + SHOUTED)).thenReply(now -> true))
        .onCommand(
            Announce.class,
            (s, it, e) ->
                e.none().send(types.get("b"), it.to(), new Shout()).thenReply(now -> true))
        .onCommand(
            ShoutLater.class,
            (s, it, e) ->
                e.none()
                    .startTimer("shout", new Shout(), Duration.ofSeconds(1))
                    .thenReply(now -> true));
  }

  private Effect.Builder<Became, String> send(Send it, Effect.Builder<Became, String> none) {
    Effect.Builder<Became, String> effect = none;
    for (int i = 0; i < it.times(); i++) {
      effect = effect.send(types.get(it.type()), it.to(), new Write(it.text()));
    }
    return effect;
  }

  private Became written(String before, Write it) {
    if (poison.contains(it.text())) {
      throw new StackOverflowError("as the test says");
    }
    return new Became(before + it.text());
  }

  private void send(String from, String to, String... texts) {
    for (String text : texts) {
      assertEquals("", a.command(from, new Send("b", to, text, 1)).reason());
    }
  }

  /** Returns the state of a sender that has received these results, in this order. */
  private static String results(int... lengths) {
    return IntStream.of(lengths).mapToObj(Integer::toString).collect(Collectors.joining());
  }

  /** Returns what a sender appends to its state when its message with this text has failed. */
  private static String failureOf(String text) {
    return "-" + text;
  }

  private void assertSettled() {
    assertEquals(MessagesStatus.NONE, a.status().messages());
    assertEquals(MessagesStatus.NONE, b.status().messages());
  }

  @Test
  void messages_and_their_results_are_delivered_in_batches_without_waiting_for_a_tick() {
    a.command("x", new Send("b", "y", "m", 9));
    leaders.advanceMillis(0);

    assertEquals(results(1, 2, 3, 4, 5, 6, 7, 8, 9), a.state("x"));
    assertEquals(2, leaders.deliveries.size());
    assertSettled();
  }

  @Test
  void a_state_machine_can_send_messages_to_itself() {
    a.command("x", new Send("a", "x", "m", 2));
    leaders.advanceMillis(0);

    assertEquals("mm" + results(1, 2), a.state("x"));
  }

  @Test
  void messages_are_processed_exactly_once_if_either_leader_crashes_or_steps_down_at_any_step() {
    int run = 0;
    for (Runnable fault : List.<Runnable>of(a::restart, b::restart, a::elect, b::elect)) {
      boolean hasMore = true;
      for (int steps = 0; hasMore; steps++) {
        String id = "m" + run++;
        a.command(id, new Send("b", id, "m", 2));
        hasMore = leaders.runSteps(steps);
        fault.run();
        leaders.advanceMillis(200);

        Object received = b.state(id);
        // A fault before the first step may lose the command, which is not committed yet.
        boolean isCommandLost = steps == 0 && received.equals("");
        assertEquals(isCommandLost ? "" : "mm", received, id);
        assertEquals(isCommandLost ? "" : results(1, 2), a.state(id), id);
        assertSettled();
      }
    }
  }

  @Test
  void parked_messages_are_processed_once_and_in_order_if_the_leader_changes_at_any_step() {
    int run = 0;
    for (Runnable fault : List.<Runnable>of(b::restart, b::elect)) {
      boolean hasMore = true;
      for (int steps = 0; hasMore; steps++) {
        String id = "m" + run++;
        poison.addAll(Set.of("p", "r"));
        send(id, id, "p", "q", "r", "s");
        leaders.advanceMillis(100);
        poison.remove("p");
        b.elect();
        leaders.advanceMillis(0);
        send(id, id, "t");
        hasMore = leaders.runSteps(steps);
        fault.run();
        leaders.advanceMillis(200);
        assertEquals("pq", b.state(id));

        poison.clear();
        leaders.advanceMillis(3_000);
        assertEquals("pqrst", b.state(id));
        assertEquals(results(1, 2, 3, 4, 5), a.state(id));
        assertSettled();
      }
    }
  }

  @Test
  void replayed_deliveries_are_deduplicated_after_compaction_and_a_restart() {
    send("x", "y", "p", "q", "r");
    leaders.advanceMillis(100);
    assertEquals(1, Collections.frequency(a.compact(), PendingMessages.KIND));
    assertEquals(1, Collections.frequency(b.compact(), AcceptedMessageIds.KIND));
    a.restart();
    b.restart();
    leaders.advanceMillis(100);

    List.copyOf(leaders.deliveries)
        .forEach(it -> assertThat(((Delivered) leaders.deliver(it)).accepted()).isGreaterThan(0));

    assertEquals("pqr", b.state("y"));
    assertEquals(results(1, 2, 3), a.state("x"));
  }

  @Test
  void a_duplicate_message_does_not_recreate_a_deleted_state_machine() {
    send("x", "y", "p");
    leaders.advanceMillis(100);
    b.command("y", new Clear());
    leaders.advanceMillis(100);
    b.compact();
    b.restart();
    leaders.advanceMillis(100);

    assertEquals(1, ((Delivered) leaders.deliver(leaders.deliveries.get(0))).accepted());
    assertEquals(0, b.status().machines());
  }

  @Test
  void
      a_leader_on_an_older_release_parks_unknown_messages_and_timers_and_runs_them_after_its_upgrade() {
    b.command("timed", new ShoutLater());
    leaders.advanceMillis(0);
    assertEquals("", a.command("x", new Announce("y")).reason());
    b.update(older("b"));
    a.command("x", new Send("b", "y", "p", 200));
    send("neighbour", "y", "n");
    send("x", "neighbour", "n");
    leaders.advanceMillis(2_000);
    assertEquals("n", b.state("y"));
    assertEquals("n", b.state("neighbour"));
    assertEquals(2, b.status().parked());
    assertEquals(201, b.status().messages().parked());

    b.compact();
    b.update(types.get("b"));
    leaders.advanceMillis(2_000);

    assertEquals("n" + SHOUTED + "p".repeat(200), b.state("y"));
    assertEquals(SHOUTED, b.state("timed"));
    assertSettled();
    assertFalse(b.compact().contains(ParkedMessages.KIND));
  }

  @Test
  void
      a_replica_that_cannot_decode_a_result_declines_to_lead_until_the_replying_type_starts_on_its_node() {
    leaders.replicas = List.of(1, 2);
    leaders.hasMoreCapablePeer = true;
    a.elect();
    leaders.advanceMillis(100);
    send("x", "y", "p");
    var replier = leaders.codec.startedTypes().remove("b");
    leaders.advanceMillis(2_000);
    assertFalse(a.isFitToLead());

    leaders.codec.startedTypes().put("b", replier);
    leaders.advanceMillis(2_000);

    assertTrue(a.isFitToLead());
  }

  @Test
  void discarding_a_parked_message_notifies_the_sender_and_unblocks_later_messages() {
    poison.add("p");
    send("x", "y", "p", "q");
    leaders.advanceMillis(100);
    String key = b.status().oldestParked().key();
    MachineCall discard = new MachineCall(MachineOperation.DISCARD_TIMER, "y", key, Payload.NONE);

    assertEquals("true", b.call(discard).value().type());
    assertEquals("false", b.call(discard).value().type());
    leaders.advanceMillis(100);

    assertEquals("q", b.state("y"));
    assertEquals(failureOf("p") + results(1), a.state("x"));
    assertSettled();
  }

  @Test
  void a_discarded_result_is_delivered_to_the_failure_handler_of_the_sender() {
    send("x", "y", "p");
    leaders.isNetworkPartitioned = true;
    leaders.advanceMillis(100);
    a.update(MachineType.<Became, String>of("a", ""));
    leaders.isNetworkPartitioned = false;
    leaders.advanceMillis(500);

    a.call(
        new MachineCall(
            MachineOperation.DISCARD_TIMER, "x", a.status().oldestParked().key(), Payload.NONE));
    leaders.advanceMillis(100);
    assertThat(a.status().oldestParked().reason()).contains("onFailure");
    a.update(types.get("a"));
    leaders.advanceMillis(200);

    assertEquals(failureOf("p"), a.state("x"));
    assertSettled();
  }

  @Test
  void each_discarded_message_to_a_removed_type_fails_once_even_without_the_code_of_that_type() {
    leaders.remove(b);
    a.command("x", new Send("b", "y", "", 500));
    leaders.advanceMillis(100);
    leaders.codec.startedTypes().remove("b");

    assertThat(discardTo("b").value().bytes().hasRemaining()).isTrue();
    assertThat(discardTo("b").value().bytes().hasRemaining()).isFalse();
    leaders.advanceMillis(500);

    assertEquals(failureOf("").repeat(500), a.state("x"));
  }

  @Test
  void messages_reload_passivated_state_machines() {
    b.update(types.get("b").withMaxInMemory(1));
    for (String text : List.of("p", "q")) {
      IntStream.range(0, 50).forEach(i -> send("x", "y" + i, text));
      leaders.advanceMillis(200);
    }

    assertSettled();
    IntStream.range(0, 50).forEach(i -> assertEquals("pq", b.state("y" + i)));
  }

  @Test
  void messages_wait_until_the_target_type_is_started_and_are_then_routed_to_its_partitions() {
    for (int partitions : List.of(3, 2)) {
      IntStream.range(0, 20)
          .forEach(i -> a.command("x", new Send("c", "y" + i % 10, "" + i / 10, 1)));
      leaders.advanceMillis(6_000);
      assertThat(a.status().messages().waiting().get("c")).contains("no node has started");
      assertEquals(6_000, a.status().messages().oldestPendingMs());
      a.compact();
      a.restart();

      Partition c = leaders.start(types.get("c"), partitions);
      leaders.advanceMillis(200);

      IntStream.range(0, 10).forEach(i -> assertEquals("01", c.state("y" + i)));
      leaders.remove(c);
    }
  }

  @Test
  void removing_a_sender_type_deletes_its_last_accepted_ids_and_rejects_its_late_deliveries() {
    send("x", "y", "p");
    leaders.advanceMillis(100);
    leaders.remove(a);
    leaders.advanceMillis(100);

    assertFalse(b.compact().contains(AcceptedMessageIds.KIND));
    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, leaders.deliver(leaders.deliveries.get(0)).error());
  }

  @Test
  void discarding_messages_never_reports_a_failure_for_a_message_whose_result_has_arrived() {
    Partition receiver = b;
    boolean hasMore = true;
    for (int steps = 0; hasMore; steps++) {
      String id = "m" + steps;
      send(id, id, "p");
      hasMore = leaders.runSteps(steps);
      leaders.remove(receiver);
      a.restart();
      leaders.advanceMillis(200);
      discardTo("b");
      leaders.advanceMillis(200);

      assertThat(a.state(id))
          .isIn(hasMore ? List.of("", results(1), failureOf("p")) : List.of(results(1)));
      receiver = leaders.start(types.get("b"), 1);
      leaders.advanceMillis(200);
    }
  }

  private MachineReply discardTo(String type) {
    return a.call(new MachineCall(MachineOperation.DISCARD_MESSAGES, "*", type, Payload.NONE));
  }

  @Test
  void
      messages_can_be_discarded_only_for_a_removed_type_and_an_uncommitted_discard_has_no_effect() {
    assertEquals(ErrorCode.INVALID_REQUEST, discardTo("b").error());
    leaders.remove(b);
    send("x", "y", "p", "q");
    leaders.advanceMillis(100);
    discardTo("b");
    a.elect();
    leaders.advanceMillis(6_000);
    assertEquals("2", discardTo("b").value().type());
    leaders.advanceMillis(0);
    assertEquals(MessagesStatus.NONE, a.status().messages());

    send("x", "y", "r");
    leaders.advanceMillis(100);
    a.restart();
    Partition again = leaders.start(types.get("b"), 3);
    leaders.advanceMillis(200);
    assertEquals("r", again.state("y"));
  }

  @Test
  void a_recreated_type_receives_no_results_addressed_to_the_removed_type_of_the_same_name() {
    poison.add("p");
    send("x", "y", "p");
    leaders.advanceMillis(100);
    leaders.remove(a);
    Partition again = leaders.start(types.get("a"), 1);
    poison.clear();
    leaders.advanceMillis(3_000);
    assertEquals("p", b.state("y"));
    assertEquals("", again.state("x"));
    assertEquals(MessagesStatus.NONE, b.status().messages());
  }

  @Test
  @Tag("long")
  void
      messages_that_create_state_machines_are_parked_while_memory_is_full_and_all_run_with_more_memory() {
    leaders.memory = new MemoryBudget(256 << 10);
    b.update(types.get("b").withList("all", it -> true));
    for (int i = 0; i < 2_500; i++) {
      a.command("x", new Announce(i + "y".repeat(200)));
      leaders.advanceMillis(i % 100 == 0 ? 50 : 0);
    }
    leaders.advanceMillis(1_000);
    assertThat(b.status().machines()).as(b.status().machines() + " machines").isLessThan(1_500);
    assertThat(b.status().oldestParked().reason()).contains("no memory");

    leaders.memory = MemoryBudget.unlimited();
    b.restart();
    leaders.advanceMillis(20_000);
    assertSettled();
    assertEquals(2_500, b.status().machines());
  }

  @Test
  void a_runaway_message_loop_pauses_when_memory_is_full_and_loses_no_message_after_the_fix() {
    int[] left = {10_000};
    leaders.memory = new MemoryBudget(256 << 10);
    b.update(
        older("b")
            .onCommand(
                Shout.class,
                (s, it, e) ->
                    left[0]-- <= 0
                        ? e.reply(true)
                        : e.none()
                            .send(types.get("b"), "y", it)
                            .send(types.get("b"), "y", it)
                            .thenReply(now -> true)));
    a.command("x", new Announce("y"));
    leaders.advanceMillis(8_000);
    assertThat(left[0]).isGreaterThan(0);
    assertThat(b.status().messages().waiting().get("b")).contains("no memory");

    long sent = 1 + 2 * (b.status().commands() - b.status().failedCommands());
    left[0] = 0;
    leaders.advanceMillis(20_000);
    assertSettled();
    assertEquals(sent, b.status().commands() - b.status().failedCommands());
  }

  @Test
  void new_messages_are_still_delivered_after_the_sending_partition_has_lost_records() {
    int batches = a.log.size();
    a.command("x", new Send("b", "y", "p", 9));
    leaders.advanceMillis(100);
    a.log.subList(batches, a.log.size()).clear();
    a.restart();
    leaders.advanceMillis(100);

    send("x", "z", "q");
    leaders.advanceMillis(100);

    assertEquals("q", b.state("z"));
  }

  @Test
  void malformed_deliveries_and_deliveries_from_another_cluster_are_rejected() {
    leaders.isNetworkPartitioned = true;
    send("x", "y", "p");
    leaders.advanceMillis(0);
    SessionRequest request = leaders.deliveries.get(0);
    Delivery own = Delivery.decode(request.payload().slice());
    ByteBuffer foreign =
        new Delivery(new UUID(7, 7), own.from(), "a", own.messages(), own.accepted()).encode();

    for (ByteBuffer payload : List.of(foreign, LengthPrefixedList.EMPTY)) {
      assertEquals(
          ErrorCode.INVALID_REQUEST, leaders.deliver(request.withPayload(payload)).error());
    }
    assertEquals("", b.state("y"));
  }

  @Test
  void a_message_that_is_too_large_fails_its_command() {
    MachineReply reply = a.command("x", new Send("b", "y", "p".repeat(500_000), 1));
    leaders.advanceMillis(100);

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, reply.error());
    assertTrue(reply.reason().contains("to state machine 'y' of type 'b'"), reply.reason());
    assertFalse(a.compact().contains(PendingMessages.KIND));
  }

  @Test
  @Tag("long")
  void
      partitions_at_the_pending_message_limit_reject_sends_by_clients_but_accept_messages_from_each_other() {
    leaders.isNetworkPartitioned = true;
    for (int i = 0; i < 1_000; i++) {
      assertEquals("", a.command("x", new Send("b", "x", "", 100)).reason());
      assertEquals("", b.command("x", new Send("a", "x", "", 100)).reason());
      leaders.advanceMillis(0);
    }
    assertEquals(ErrorCode.OVERLOADED, a.command("x", new Send("b", "x", "", 1)).error());
    assertEquals(ErrorCode.NONE, a.command("x", new Write("p")).error());

    leaders.isNetworkPartitioned = false;
    leaders.advanceMillis(2_000);

    assertSettled();
    assertEquals(201_000, b.status().commands());
    assertEquals(1, Collections.frequency(a.compact(), PendingMessages.KIND));
    assertEquals(0, a.pendingMessageBytes());
  }

  @Test
  void messages_stay_pending_at_the_sender_while_the_disk_of_the_receiver_is_full() {
    send("x", "y", "m");
    leaders.diskFull = "the disk is full";
    leaders.advanceMillis(1_000);
    assertEquals(ErrorCode.DISK_FULL, leaders.deliver(leaders.deliveries.get(0)).error());
    assertEquals("", b.state("y"));
    assertEquals(1, a.status().messages().pending());

    leaders.diskFull = null;
    leaders.advanceMillis(60_000);
    assertEquals("m", b.state("y"));
    assertSettled();
  }

  @Test
  void a_command_is_rejected_unless_all_of_its_messages_fit_into_memory() {
    int bytesPerMessage = 64;
    leaders.memory = new MemoryBudget(1 << 20);
    a.restart();
    leaders.advanceMillis(100);
    MemoryAccount filler = leaders.memory.open(MemoryCategory.TIMERS, types.get("a").topic());
    Send threeMessages = new Send("b", "y", "m", 3);

    MemoryFiller.leaveRoomFor(3 * bytesPerMessage - 1, filler);
    assertEquals(ErrorCode.MEMORY_FULL, a.command("x", threeMessages).error());

    MemoryFiller.leaveRoomFor(3 * bytesPerMessage, filler);
    assertEquals(ErrorCode.NONE, a.command("x", threeMessages).error());

    filler.close();
    leaders.advanceMillis(100);
    assertEquals("mmm", b.state("y"));
  }
}
