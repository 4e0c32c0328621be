package io.tidemark.internal.standby;

import static io.tidemark.internal.invariant.Invariant.STATE_HAS_ONLY_COMMITTED_RECORDS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.coordinator.MemoryReplica;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor;
import io.tidemark.internal.invariant.InvariantError;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateExceptionGuardTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  // These commands and queries get special treatment from the state under test.
  private static final String DEFERS_ITS_REPLY = "wait";
  private static final String WRITES_OVERSIZED_RECORD = "huge";
  private static final String VIOLATES_INVARIANT = "violation";
  private static final String THROWS = "bug";

  /** The reply to a command or query that was rejected. */
  private static final String REJECTION = "refused";

  /** Stores each command as a record's key, and echoes commands and queries in its replies. */
  private class EchoState implements ReplicatedState {
    private ReplicatedStateLog log;

    @Override
    public void apply(Record record, Object attachment) {
      applied.add(text(record.key()));
    }

    @Override
    public void writeCheckpoint(CheckpointWriter out) {}

    @Override
    public void readCheckpoint(CheckpointReader in) {}

    @Override
    public void becomeLeader(ReplicatedStateLog led) {
      log = led;
    }

    @Override
    public void stepDown() {
      log = null;
    }

    @Override
    public ByteBuffer handleCommand(ByteBuffer word) {
      if (text(word).equals(DEFERS_ITS_REPLY)) {
        log.append(word.slice(), LengthPrefixedList.EMPTY, List.of(), null);
        return null;
      }
      log.append(
          word.slice(),
          ByteBuffer.allocate(text(word).equals(WRITES_OVERSIZED_RECORD) ? 2 << 20 : 0),
          List.of(),
          null);
      return echo(word);
    }

    @Override
    public void handleQuery(ByteBuffer word, Consumer<ByteBuffer> respond) {
      respond.accept(echo(word));
    }

    private ByteBuffer echo(ByteBuffer word) {
      STATE_HAS_ONLY_COMMITTED_RECORDS.check(
          !text(word).equals(VIOLATES_INVARIANT), "%s in %s", text(word), PARTITION);
      if (text(word).equals(THROWS)) {
        throw new IllegalStateException("a bug");
      }
      return word;
    }

    @Override
    public ByteBuffer encodeRejection(ErrorCode error, String reason) {
      return UTF_8.encode(REJECTION);
    }
  }

  private final List<String> applied = new ArrayList<>();
  private ReplicatedStateContext host;
  private final MemoryReplica replica = new MemoryReplica();
  private final MemoryBudget memory = new MemoryBudget(100_000);
  private final Standby standby =
      new Standby(
          new Standby.Setup(
              1,
              PARTITION,
              it -> {
                host = it;
                return new EchoState();
              },
              status -> {},
              SessionRequest.SESSION_TIMEOUT_NANOS,
              () -> null,
              memory,
              CheckpointScheduler.Setup.NONE),
          0);
  private final List<CoordinatorRuntimeEffect> effects = new ArrayList<>();
  private final long session;
  private long acknowledged;
  private long now;
  private int faults;

  StateExceptionGuardTest() {
    var state =
        new PartitionState(
            /* replicas= */ List.of(1),
            /* isr= */ List.of(1),
            /* elr= */ List.of(),
            /* leader= */ 1,
            /* leaderEpoch= */ 1,
            /* partitionEpoch= */ 1,
            /* recovering= */ false);
    effects.addAll(
        standby.handleMetadataChange(
            MetadataImage.EMPTY
                .apply(
                    0, new MetadataRecord.TopicCreated("__journal", PARTITION.topicId(), Map.of()))
                .apply(1, new MetadataRecord.PartitionChanged(PARTITION, state))));
    session = ((Opened) openSession()).session();
  }

  private static String text(ByteBuffer bytes) {
    return UTF_8.decode(bytes.duplicate()).toString();
  }

  private void step() {
    now += 1_000_000;
    effects.addAll(standby.atTime(now, AgreedTime.exactly(0)).handleTimePassed());
    for (int left = effects.size(); left > 0; left--) {
      CoordinatorRuntimeEffect effect = effects.remove(0);
      faults += effect instanceof CoordinatorRuntimeEffect.Fault ? 1 : 0;
      if (effect instanceof CoordinatorRuntimeEffect.Send it) {
        effects.addAll(standby.handleResponse(it.requestId(), replica.handle(it.request())));
      }
    }
  }

  private SessionResponse openSession() {
    return send(new OpenSession(PARTITION, 0));
  }

  private RunCommands commands(ByteBuffer batch) {
    return new RunCommands(
        PARTITION, session, 0, acknowledged, acknowledged, CommandTimeouts.UNLIMITED, batch);
  }

  private static ByteBuffer batchOf(String... words) {
    return LengthPrefixedList.join(Stream.of(words).map(UTF_8::encode).toList());
  }

  private SessionResponse call(OperationKind kind, String... words) {
    ByteBuffer batch = batchOf(words);
    return send(
        kind == OperationKind.COMMAND
            ? commands(batch)
            : new RunQueries(PARTITION, kind.isLinearizableRead(), 0, batch));
  }

  /** Retries as a client does. */
  private SessionResponse send(SessionRequest request) {
    List<Response> responses = new ArrayList<>();
    for (int i = 0; i < 100 && responses.isEmpty(); i++) {
      effects.addAll(standby.handleRequest(request, responses::add));
      step();
      if (i < 99) {
        responses.removeIf(it -> it.error().isRetriable());
      }
    }
    return (SessionResponse) responses.get(0);
  }

  private List<String> replies(OperationKind kind, String... words) {
    return LengthPrefixedList.split(call(kind, words).replies()).stream()
        .map(StateExceptionGuardTest::text)
        .toList();
  }

  @Test
  void a_violated_invariant_in_a_query_is_not_turned_into_an_error_reply() {
    assertThatThrownBy(() -> call(OperationKind.READ_LOCAL, VIOLATES_INVARIANT))
        .isInstanceOf(InvariantError.class);
  }

  /** Separate, because source mutants load the outer class without Akka's test kit. */
  @Nested
  @Tag("long")
  class InRealActor {
    @Test
    void a_violated_invariant_in_a_command_restarts_the_actor_and_leaves_no_record() {
      call(OperationKind.COMMAND, "before");
      applied.clear();
      ActorTestKit kit = ActorTestKit.create(ConfigFactory.load());
      try {
        ActorRef<CoordinatorRuntimeActor.Command> actor = spawnStandby(kit);
        retryUntilAccepted(kit, actor, "before");

        Response response =
            LoggingTestKit.error(InvariantError.class)
                .expect(kit.system(), () -> runCommands(kit, actor, "before", VIOLATES_INVARIANT));
        retryUntilAccepted(kit, actor, "before", "after");

        assertEquals(ErrorCode.NOT_COORDINATOR, response.error());
        assertThat(applied)
            .as("the restart reads the log again")
            .containsExactly("before", "before", "after");
      } finally {
        kit.shutdownTestKit();
      }
    }

    private ActorRef<CoordinatorRuntimeActor.Command> spawnStandby(ActorTestKit kit) {
      ClusterClock.get(kit.system())
          .update(
              new AgreedTimeOffsets(
                  /* earliestMs= */ 0,
                  /* latestMs= */ 0,
                  /* isKnown= */ true,
                  /* isSingleClock= */ false));
      var words =
          new Standby.Setup(
              1,
              PARTITION,
              it -> new EchoState(),
              status -> {},
              SessionRequest.SESSION_TIMEOUT_NANOS,
              /* diskFullReason= */ () -> null,
              MemoryBudget.unlimited(),
              CheckpointScheduler.Setup.NONE);
      var setup =
          new CoordinatorRuntimeActor.Setup(
              /* self= */ 1,
              firstRequestId -> new Standby(words, firstRequestId),
              (request, respond) -> respond.accept(replica.handle(request)),
              /* remote= */ null,
              /* controller= */ null,
              (partition, limit) -> {});
      var actor =
          kit.spawn(
              ActorFailurePolicy.KEEP_RESTARTING.supervise(CoordinatorRuntimeActor.create(setup)));
      actor.tell(new CoordinatorRuntimeActor.ImageChanged(host.image()));
      return actor;
    }

    private void retryUntilAccepted(
        ActorTestKit kit, ActorRef<CoordinatorRuntimeActor.Command> actor, String... words) {
      kit.createTestProbe()
          .awaitAssert(
              TIMEOUT,
              () -> assertThat(runCommands(kit, actor, words).error()).isEqualTo(ErrorCode.NONE));
    }

    private Response runCommands(
        ActorTestKit kit, ActorRef<CoordinatorRuntimeActor.Command> actor, String... words) {
      TestProbe<Response> client = kit.createTestProbe();
      actor.tell(
          new CoordinatorRuntimeActor.RequestReceived(
              commands(batchOf(words)), client.getRef()::tell));
      return client.receiveMessage(TIMEOUT);
    }
  }

  @Test
  void a_restarted_standby_ignores_a_stale_response_that_arrives_before_the_metadata() {
    var setup =
        new Standby.Setup(
            1,
            PARTITION,
            it -> new EchoState(),
            status -> {},
            SessionRequest.SESSION_TIMEOUT_NANOS,
            /* diskFullReason= */ () -> null,
            MemoryBudget.unlimited(),
            CheckpointScheduler.Setup.NONE);

    assertThat(new Standby(setup, 100).handleResponse(99, Replied.of(0, List.of()))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {THROWS, WRITES_OVERSIZED_RECORD, ""})
  void a_command_that_throws_is_rejected_without_a_record_and_the_rest_of_its_batch_is_applied(
      String bad) {
    assertEquals(List.of("a", REJECTION, "b"), replies(OperationKind.COMMAND, "a", bad, "b"));
    assertEquals(List.of("a", "b"), applied);
    assertEquals(1, faults);
  }

  @Test
  void only_the_last_thousand_failed_commands_are_rejected_without_running_again() {
    EchoState broken =
        new EchoState() {
          @Override
          public ByteBuffer handleCommand(ByteBuffer word) {
            throw new IllegalStateException("a bug");
          }
        };
    StateExceptionGuard calls = new StateExceptionGuard(broken, fault -> {});
    IntFunction<ByteBuffer> run =
        sequenceNumber ->
            calls.handleCommand(session, sequenceNumber, LengthPrefixedList.EMPTY, size -> {});
    IntStream.rangeClosed(1, 1_000)
        .forEach(it -> assertThrows(IllegalStateException.class, () -> run.apply(it)));
    assertEquals(REJECTION, text(run.apply(1)));

    assertThrows(IllegalStateException.class, () -> run.apply(1_001));

    assertEquals(REJECTION, text(run.apply(2)));
    assertEquals(REJECTION, text(run.apply(1_001)));
    assertThrows(IllegalStateException.class, () -> run.apply(1));
  }

  @Test
  void a_query_that_throws_is_rejected_and_the_rest_of_its_batch_succeeds() {
    assertEquals(List.of("a", REJECTION, "b"), replies(OperationKind.READ_LOCAL, "a", THROWS, "b"));
  }

  @Test
  void a_partial_response_to_a_batch_with_a_waiting_command_carries_a_committed_log_position() {
    List<Long> uncommitted = new ArrayList<>();
    ByteBuffer calls =
        LengthPrefixedList.join(List.of(UTF_8.encode("a"), UTF_8.encode(DEFERS_ITS_REPLY)));
    effects.addAll(
        standby.handleRequest(
            commands(calls),
            it -> uncommitted.add(((Replied) it).position() - host.appliedOffset())));
    passSeconds(3);

    assertEquals(List.of(0L), uncommitted);
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      now += 1_000_000_000;
      step();
    }
  }

  @Test
  void a_session_opens_although_stored_data_fills_the_memory() {
    replies(OperationKind.COMMAND, "x".repeat(4_500));
    memory.open(MemoryCategory.INDEXES, "__journal").set(memory.totalBytes());
    passSeconds(2);

    assertEquals(
        1.0 / SessionCommandProcessor.MAX_SESSIONS, memory.usedRatio(CapacityLimit.SESSIONS));
    assertEquals(ErrorCode.NONE, openSession().error());
  }

  @Test
  void
      opening_a_session_times_out_while_session_memory_is_full_and_succeeds_after_old_sessions_expire() {
    replies(OperationKind.COMMAND, "x".repeat(10_000));
    passSeconds(2);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, openSession().error());

    passSeconds(80);
    assertEquals(ErrorCode.NONE, openSession().error());
  }

  @Test
  void an_idle_session_keeps_even_a_small_reply_only_until_it_is_acknowledged() {
    call(OperationKind.COMMAND, "x".repeat(1_000));
    call(OperationKind.COMMAND);
    assertThat(((LogApplier) host).runtimeRecords.encodeCheckpoint().remaining())
        .isGreaterThan(1_000);

    acknowledged = 1;
    call(OperationKind.COMMAND);

    assertThat(((LogApplier) host).runtimeRecords.encodeCheckpoint().remaining()).isLessThan(1_000);
    long applied = host.appliedOffset();
    call(OperationKind.COMMAND);
    assertThat(host.appliedOffset()).as("further renewals write nothing").isEqualTo(applied);
    assertEquals(List.of("a"), replies(OperationKind.COMMAND, "a"));
  }
}
