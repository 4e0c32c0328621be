package io.tidemark.machines;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.pcollections.ConsPStack;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PStack;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/** Handlers and serialization of a type, without a node. */
class MachineTypeTest {
  private static final MachineLogic.Context CONTEXT =
      new MachineLogic.Context("a", /* revision= */ 7, /* timestampMs= */ 0, /* version= */ 1);

  sealed interface Event {}

  record Held(Seat seat) implements Event {}

  record Freed() implements Event {}

  record Seat(String name, Instant since) {}

  record Hold(Seat seat) implements Command<Object, List<Seat>> {}

  enum Free implements Command<Object, Optional<Seat>> {
    ALL
  }

  record Unknown() implements Command<Object, Long> {}

  record Hall(PMap<Long, Seat> byNumber, PVector<Seat> row, PSet<Seat> set, PStack<Long> stack) {}

  private static final Seat SEAT = new Seat("A1", Instant.EPOCH);

  private static final MachineType<Event, Integer> SEATS =
      MachineType.<Event, Integer>of("seats", 0)
          .onCommand(
              Hold.class,
              (held, hold, effect) ->
                  effect.persist(new Held(hold.seat())).thenReply(after -> List.of(hold.seat())))
          .onCommand(Free.class, (held, free, effect) -> effect.reply(Optional.of(SEAT)))
          .onEvent(Event.class, (held, event) -> event instanceof Held ? held + 1 : 0);

  private static <S> MachineTypeLogic<S> logicOf(MachineType<?, S> type) {
    return MachineTypeAccess.logicOf(
        type, new AkkaSerializerBindings(MachineTypeTest.class.getClassLoader()));
  }

  private static Object replyTo(Command<Object, ?> command) {
    MachineTypeLogic<Integer> logic = logicOf(SEATS);
    return logic.decodeReply(
        command, logic.decide(0, logic.encodeCall(command), CONTEXT).reply().apply(0));
  }

  private static <S> S restored(S state) {
    MachineTypeLogic<S> logic = logicOf(MachineType.of("any", state));
    return logic.restore(logic.snapshot(state));
  }

  private static void assertRejected(
      String expected, org.junit.jupiter.api.function.Executable code) {
    String message = assertThrows(IllegalArgumentException.class, code).getMessage();
    assertTrue(message.contains(expected), message);
  }

  @Test
  void a_reply_is_deserialized_with_the_generic_type_that_its_command_declares() {
    assertEquals(List.of(SEAT), replyTo(new Hold(SEAT)));
    assertEquals(Optional.of(SEAT), replyTo(Free.ALL));
  }

  @Test
  void
      an_event_is_stored_as_json_under_its_simple_name_and_reaches_the_handler_of_its_sealed_interface() {
    MachineTypeLogic<Integer> logic = logicOf(SEATS);

    Payload event = logic.decide(0, logic.encodeCall(new Hold(SEAT)), CONTEXT).events().get(0);

    assertEquals("Held", event.type());
    assertEquals(
        "{\"seat\":{\"name\":\"A1\",\"since\":\"1970-01-01T00:00:00Z\"}}",
        StandardCharsets.UTF_8.decode(event.bytes().duplicate()).toString());
    assertEquals(1, logic.apply(0, event));
  }

  @Test
  void states_with_persistent_collections_are_restored() {
    Hall hall =
        new Hall(
            HashTreePMap.singleton(1L, SEAT),
            TreePVector.singleton(SEAT),
            HashTreePSet.singleton(SEAT),
            ConsPStack.from(List.of(1L, 2L)));

    for (Object state :
        List.of(hall, 5L, HashTreePMap.singleton("A1", "Ann"), List.of("a"), Free.ALL)) {
      assertEquals(state, restored(state));
    }
  }

  @Test
  void a_client_cannot_choose_the_class_or_the_serializer_of_a_command() {
    MachineTypeLogic<Integer> logic = logicOf(SEATS);

    assertRejected(
        "no handler",
        () -> logic.decide(0, new Payload("java.lang.Long", LengthPrefixedList.EMPTY), CONTEXT));
    assertRejected(
        "serializer 1",
        () -> logic.decide(0, new Payload("Hold#1:", LengthPrefixedList.EMPTY), CONTEXT));
  }

  @Test
  void invalid_machine_type_definitions_and_ids_are_rejected_with_descriptive_messages() {
    assertRejected(
        "no handler for the command Unknown; add it with onCommand", () -> replyTo(new Unknown()));
    assertRejected("two handlers", () -> SEATS.onEvent(Held.class, (held, event) -> held));
    assertRejected(
        "seal it",
        () -> MachineType.<Runnable, Long>of("a", 0L).onEvent(Runnable.class, (sum, it) -> sum));
    assertRejected("invalid machine type 'a b'", () -> MachineType.of("a b", 0L));
    assertRejected("partitions = 0", () -> SEATS.withPartitions(0));
    for (String id : List.of("", "a\0b", "\uD800", "x".repeat(1_001))) {
      assertRejected("invalid ID", () -> MachineCall.validateKeyPart("ID", id));
    }
  }
}
