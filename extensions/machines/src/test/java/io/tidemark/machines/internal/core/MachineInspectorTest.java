package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.state.Leaders;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class MachineInspectorTest {
  record Append(String text) implements Command<String, Integer> {}

  private static final MachineType<Append, String> DIARY =
      MachineType.<Append, String>of("diary", "")
          .onCommand(
              Append.class,
              (text, command, effects) -> effects.persist(command).thenReply(String::length))
          .onEvent(Append.class, (text, event) -> text + event.text())
          .withMaxInMemory(2);

  private final Leaders leaders = new Leaders();
  private final Leaders.Partition leader = leaders.start(DIARY, 1);

  private MachineReply inspect(String id) {
    leaders.advanceMillis(200);
    return leader.read(MachineView.request(id));
  }

  private String stateOf(String id) {
    return MachineView.decode(inspect(id).value()).state();
  }

  @Test
  void inspection_loads_a_passivated_state_machine() {
    List.of("a", "b", "c", "d").forEach(id -> leader.command(id, new Append(id)));

    assertEquals("\"a\"", stateOf("a"));
  }

  @Test
  void an_unused_id_shows_the_empty_state() {
    assertEquals("\"\"", stateOf("nobody"));
  }

  @Test
  void a_long_state_is_truncated_and_a_very_large_one_is_rejected() {
    leader.command("a", new Append("x".repeat(500_000)));
    assertThat(stateOf("a")).hasSizeLessThan(70_000).endsWith("(500002 bytes)");

    for (int i = 0; i < 9; i++) {
      leader.command("a", new Append("x".repeat(500_000)));
      leaders.advanceMillis(50);
    }

    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, inspect("a").error());
  }

  @Test
  void inspection_says_why_the_running_release_cannot_load_a_state_machine() {
    leader.command("a", new Append("a"));
    leaders.advanceMillis(0);
    leader.update(MachineType.<Append, String>of("diary", ""));

    assertThat(inspect("a").reason()).contains("cannot serve");
  }

  @Test
  void a_third_concurrent_inspection_is_told_to_retry() {
    leader.command("a", new Append("a"));
    leaders.advanceMillis(200);
    List<ByteBuffer> firstTwo = new ArrayList<>();
    List<ByteBuffer> third = new ArrayList<>();

    leader.startRead(MachineView.request("a"), firstTwo::add);
    leader.startRead(MachineView.request("a"), firstTwo::add);
    leader.startRead(MachineView.request("a"), third::add);

    assertEquals(List.of(), firstTwo);
    assertEquals(Collections.singletonList(null), third, "null makes the client ask again");
    leaders.advanceMillis(50);
    assertThat(firstTwo)
        .map(it -> MachineView.decode(MachineReply.decode(it).value()).state())
        .containsExactly("\"a\"", "\"a\"");
    assertEquals("\"a\"", stateOf("a"));
  }
}
