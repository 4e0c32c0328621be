package io.tidemark.testkit;

import static io.tidemark.common.Acl.Operation.READ;
import static io.tidemark.common.Acl.Operation.WRITE;
import static io.tidemark.common.Acl.Resource.TOPIC;
import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.Acl;
import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Callers outside of the cluster, and the sizes that a node's transport allows. */
@Tag("long")
class MachineAccessTest {
  @RegisterExtension
  static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode().withSettings("tidemark.security.authorization = on");

  /** Stores an event, and gives a reply, of these sizes. */
  record Write(String padding, int eventBytes, int replyBytes)
      implements Command<Integer, String> {}

  record Read(int bytes) implements Query<Integer, String> {}

  record Writes() implements Query<Integer, Integer> {}

  record Written(String text) {}

  private static final Write SMALL_WRITE =
      new Write(/* padding= */ "", /* eventBytes= */ 1, /* replyBytes= */ 1);

  private static final MachineType<Written, Integer> TEXTS =
      MachineType.<Written, Integer>of("texts", 0)
          .withPartitions(1)
          .onCommand(
              Write.class,
              (count, write, effect) ->
                  effect
                      .persist(new Written("e".repeat(write.eventBytes())))
                      .thenReply(after -> "r".repeat(write.replyBytes()) + after))
          .onQuery(Read.class, (count, read) -> "a".repeat(read.bytes()))
          .onQuery(Writes.class, (count, query) -> count)
          .onEvent(Written.class, (count, written) -> count + 1);

  private static MachineRef<Integer> inside(String id) {
    return Machines.get(TIDEMARK.node(1)).init(TEXTS).refFor(id);
  }

  /** Also checks that a failure says that the call has changed nothing. */
  private static ErrorCode errorOf(CompletionStage<?> call) {
    Throwable failure = await(call.handle((it, e) -> e));
    if (failure == null) {
      return ErrorCode.NONE;
    }
    MachineException cause = assertInstanceOf(MachineException.class, failure.getCause());
    assertFalse(cause.isOutcomeUnknown(), cause::getMessage);
    return cause.error();
  }

  private static void allow(Acl.Operation operation) {
    await(
        TIDEMARK
            .client()
            .admin()
            .acls()
            .create(List.of(Acl.allow("User:ANONYMOUS", operation, TOPIC, TEXTS.topic()))));
  }

  @Test
  void an_external_client_needs_read_permission_for_queries_and_write_permission_for_commands() {
    await(inside("guarded").ask(SMALL_WRITE));
    MachineRef<Integer> outside =
        Machines.connect(TIDEMARK.system(), TIDEMARK.addresses()).init(TEXTS).refFor("guarded");
    assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorOf(outside.ask(new Writes())));

    allow(READ);
    Awaitility.await().until(() -> errorOf(outside.ask(new Writes())) == ErrorCode.NONE);
    assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorOf(outside.ask(SMALL_WRITE)));

    allow(WRITE);
    Awaitility.await().until(() -> errorOf(outside.ask(SMALL_WRITE)) == ErrorCode.NONE);
    assertEquals(2, await(outside.ask(new Writes())));
  }

  @Test
  void an_oversized_command_event_reply_or_query_result_fails_only_its_own_request() {
    MachineRef<Integer> machine = inside("large");
    int tooLarge = 1 << 20;

    for (CompletionStage<?> call :
        List.of(
            machine.ask(new Write("p".repeat(tooLarge), 1, 1)),
            machine.ask(new Write("", tooLarge, 1)),
            machine.ask(new Write("", 1, tooLarge)),
            machine.ask(new Read(tooLarge)))) {
      assertEquals(ErrorCode.MESSAGE_TOO_LARGE, errorOf(call));
    }
    assertEquals(
        "1",
        await(machine.ask(new Write(/* padding= */ "", /* eventBytes= */ 1, /* replyBytes= */ 0))));
  }

  @Test
  void many_small_requests_with_large_replies_all_succeed_and_commands_keep_their_order() {
    MachineRef<Integer> machine = inside("many");
    int bytes = 80_000;

    List<CompletionStage<String>> replies =
        IntStream.range(0, 80).mapToObj(i -> machine.ask(new Write("", bytes, bytes))).toList();
    List<CompletionStage<String>> queryResults =
        IntStream.range(0, 80).mapToObj(i -> machine.ask(new Read(bytes + i))).toList();

    for (int i = 0; i < 80; i++) {
      assertEquals(String.valueOf(i + 1), await(replies.get(i)).substring(bytes));
      assertEquals(bytes + i, await(queryResults.get(i)).length());
    }
  }
}
