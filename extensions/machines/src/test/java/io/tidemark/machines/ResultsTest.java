package io.tidemark.machines;

import static io.tidemark.machines.Release.assertUnreadable;
import static io.tidemark.machines.Release.payload;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.machines.internal.CodecContext;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import org.junit.jupiter.api.Test;

class ResultsTest {
  record Debit(long cents) implements Command<Long, Long> {}

  private static final MachineType<Object, Long> WALLET =
      MachineType.of("wallet", 0L)
          .onCommand(Debit.class, (sum, it, e) -> e.reply(sum))
          .withSchemaChange(SchemaChange.toVersion(2).renameField(Debit.class, "amount", "cents"));
  private static final MachineType<Object, String> ORDER =
      MachineType.of("order", "").onResult(Debit.class, (order, sent, left, e) -> e.none());

  @Test
  void decoding_a_message_result_requires_the_schema_changes_of_the_machine_type_that_replied() {
    CodecContext node = new CodecContext(getClass().getClassLoader());
    MachineTypeLogic<String> order = MachineTypeAccess.logicOf(ORDER, node);
    Payload stored =
        new ResultCommand(0, "wallet", payload("Debit", "{\"amount\":5}"), payload("", "7"))
            .toCommand();
    assertUnreadable(() -> order.decodeCall(stored), "'wallet'", "Machines.init");

    MachineTypeAccess.logicOf(WALLET, node);

    assertEquals(new MachineTypeLogic.RequestWithReply(new Debit(5), 7L), order.decodeCall(stored));
  }
}
