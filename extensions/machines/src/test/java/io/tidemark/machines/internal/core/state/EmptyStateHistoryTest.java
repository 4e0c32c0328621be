package io.tidemark.machines.internal.core.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.CommandExecutor;
import io.tidemark.machines.internal.core.HostedPartition;
import io.tidemark.machines.internal.core.MachineHostComponents;
import io.tidemark.machines.internal.core.model.MachineReply;
import org.junit.jupiter.api.Test;

/** A leader stores its type's empty state in a single record, which limits the state's size. */
class EmptyStateHistoryTest {
  record Put(String text) implements Command<String, Integer> {}

  private static HostedPartition<String> withEmptyState(String empty) {
    HostedPartition<String> partition = new HostedPartition<>();
    partition.lead(
        MachineType.<Put, String>of("text", empty)
            .onCommand(
                Put.class, (text, put, effect) -> effect.persist(put).thenReply(String::length))
            .onEvent(Put.class, (text, put) -> put.text()));
    return partition;
  }

  private static String longestEmptyState() {
    MachineHostComponents<String> parts = withEmptyState("").host.parts;
    int overhead = parts.logic.snapshot("").writeAsLastField(new FieldWriter()).remaining();
    return "x".repeat(parts.context.maxBytes() - CommandExecutor.RESERVED_BYTES - overhead);
  }

  @Test
  void an_empty_state_may_fill_a_whole_record() {
    MachineReply reply = withEmptyState(longestEmptyState()).run("a", new Put("text"));

    assertEquals(ErrorCode.NONE, reply.error());
  }

  @Test
  void no_machine_is_created_from_an_empty_state_that_does_not_fit_into_a_record() {
    HostedPartition<String> partition = withEmptyState(longestEmptyState() + "x");

    MachineReply reply = partition.run("a", new Put("text"));
    partition.commit();

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, reply.error());
    assertTrue(reply.reason().contains("empty state does not fit"), reply.reason());
    assertEquals(0, partition.host.parts.store.size());
  }
}
