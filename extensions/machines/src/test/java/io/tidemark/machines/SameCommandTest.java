package io.tidemark.machines;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.Payload;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which commands may share an idempotency key. */
class SameCommandTest {
  record Ship(Set<String> items, List<String> stops, byte[] label) implements Command<Long, Long> {}

  record Debit(long amount) implements Command<Long, Long> {}

  record Credit(long amount) implements Command<Long, Long> {}

  record Withdraw(long cents, String note) implements Command<Long, Long> {}

  private final MachineTypeLogic<Long> logic =
      logicOf(
          MachineType.of("shop", 0L)
              .onCommand(Ship.class, (state, it, effect) -> effect.reply(state))
              .onCommand(Debit.class, (state, it, effect) -> effect.reply(state))
              .onCommand(Credit.class, (state, it, effect) -> effect.reply(state)));

  private static MachineTypeLogic<Long> logicOf(MachineType<?, Long> type) {
    return type.createLogic(new AkkaSerializerBindings(SameCommandTest.class.getClassLoader()));
  }

  private Payload ship(List<String> items, List<String> stops) {
    return logic.encodeCall(new Ship(new LinkedHashSet<>(items), stops, new byte[] {1}));
  }

  @Test
  void command_comparison_respects_list_order_and_ignores_set_order() {
    Payload original = ship(List.of("a", "b"), List.of("x", "y"));
    Payload reorderedSet = ship(List.of("b", "a"), List.of("x", "y"));
    Payload reorderedList = ship(List.of("a", "b"), List.of("y", "x"));

    assertNotEquals(original, reorderedSet);
    assertTrue(logic.isSameCommand(original, reorderedSet));
    assertFalse(logic.isSameCommand(original, reorderedList));
  }

  @Test
  void commands_with_different_classes_or_field_values_are_not_the_same() {
    Payload debit = logic.encodeCall(new Debit(30));

    assertFalse(logic.isSameCommand(debit, logic.encodeCall(new Credit(30))));
    assertFalse(logic.isSameCommand(debit, logic.encodeCall(new Debit(31))));
  }

  @Test
  void a_retried_command_is_recognized_as_the_same_after_a_schema_change_of_its_class() {
    MachineTypeLogic<Long> later =
        logicOf(
            MachineType.of("shop", 0L)
                .onCommand(Withdraw.class, (state, it, effect) -> effect.reply(state))
                .withSchemaChange(
                    SchemaChange.toVersion(2)
                        .renameClass("Debit", Withdraw.class)
                        .renameField(Withdraw.class, "amount", "cents")
                        .addField(Withdraw.class, "note", "")));
    Payload first = logic.encodeCall(new Debit(30));

    assertTrue(later.isSameCommand(first, later.encodeCall(new Withdraw(30, ""))));
    assertFalse(later.isSameCommand(first, later.encodeCall(new Withdraw(30, "again"))));
  }
}
