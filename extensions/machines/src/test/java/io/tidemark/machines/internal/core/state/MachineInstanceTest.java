package io.tidemark.machines.internal.core.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.StateChangeHash;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How a follower computes one machine from records that it has not written. */
class MachineInstanceTest {
  /** Its state is its events in a row. It cannot apply the event "!". */
  private record Letters() implements MachineLogic<String> {
    @Override
    public String name() {
      return "letters";
    }

    @Override
    public MachineSettings settings() {
      return MachineSettings.DEFAULT;
    }

    @Override
    public String empty() {
      return "";
    }

    @Override
    public Object decodeCall(Payload call) {
      return call;
    }

    @Override
    public Decision<String> decide(String state, Payload command, Context context) {
      throw new UnsupportedOperationException("a follower runs no commands");
    }

    @Override
    public String apply(String state, Payload event) {
      if (restore(event).equals("!")) {
        throw new NoClassDefFoundError("Exclamation");
      }
      return state + restore(event);
    }

    @Override
    public Payload query(String state, Payload query) {
      return snapshot(state);
    }

    @Override
    public Payload snapshot(String state) {
      return new Payload("text", MachineRecords.key(state));
    }

    @Override
    public String restore(Payload snapshot) {
      return MachineRecords.decodeUtf8(snapshot.bytes());
    }

    @Override
    public boolean matchesSnapshot(String state, Payload snapshot) {
      return state.equals(restore(snapshot));
    }
  }

  private final List<StreamWalk> walks = new ArrayList<>();
  private final List<Consumer<ReadStreamResponse>> readers = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final MachineHost<String> follower =
      new MachineHost<>(new Letters(), host(), new UUID(1, 2));
  private long next;
  private String leaders = "";

  @SuppressWarnings("unchecked")
  private ReplicatedStateContext host() {
    return (ReplicatedStateContext)
        java.lang.reflect.Proxy.newProxyInstance(
            ReplicatedStateContext.class.getClassLoader(),
            new Class<?>[] {ReplicatedStateContext.class},
            (proxy, method, it) ->
                switch (method.getName()) {
                  case "nowNanos" -> 0L;
                  case "committedVersion" -> 1;
                  case "hosting" -> StateMachineHosts.NONE;
                  case "peers" -> List.of();
                  case "isCaughtUp", "isLoaded" -> true;
                  case "maxBytes" -> 1 << 20;
                  case "openMemoryAccount" ->
                      MemoryBudget.unlimited().open((MemoryCategory) it[0], "test");
                  case "partition" -> null;
                  case "warn" -> warnings.add((String) it[0]);
                  case "runQueryStep" -> {
                    ((Consumer<Object>) it[1]).accept(it[0]);
                    yield null;
                  }
                  case "offload" -> {
                    ((Consumer<Object>) it[1]).accept(((Supplier<?>) it[0]).get());
                    yield null;
                  }
                  case "sendToLocalReplica" ->
                      walks.add(((ReadStreamRequest) it[0]).walk())
                          && readers.add((Consumer<ReadStreamResponse>) it[1]);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private StreamLinkHeader link() {
    return new StreamLinkHeader(next - 1, 0);
  }

  private Record apply(String value, List<Header> headers) {
    Record record =
        new Record(next++, 0, MachineRecords.key("a"), MachineRecords.key(value), headers);
    follower.apply(record, null);
    return record;
  }

  private void event(String letter) {
    leaders += letter;
    MachineRecords.StateCheck check =
        new MachineRecords.StateCheck(
            1, 1, StateFingerprint.of(leaders, 0), StateChangeHash.Result.NONE);
    apply(letter, MachineRecords.eventHeaders(link(), "letter", check));
  }

  private Record part(char kind, String value) {
    return apply(
        value,
        MachineRecords.snapshotHeaders(
            link(), new MachineRecords.SnapshotPart(kind, "text", 1), next));
  }

  /** Null if the follower sends the client to the leader. */
  private String state() {
    List<ByteBuffer> replies = new ArrayList<>();
    follower.handleQuery(
        new MachineCall("a", "", new Payload("", LengthPrefixedList.EMPTY)).encode(), replies::add);
    return replies.get(0) == null
        ? null
        : MachineRecords.decodeUtf8(MachineReply.decode(replies.get(0)).value().bytes());
  }

  @Test
  void a_machine_with_a_missing_record_is_not_served_until_its_next_snapshot() {
    event("a");
    next++;
    event("c");
    follower.handleTimePassed();

    assertNull(state());
    assertFalse(follower.isHealthy());
    assertTrue(warnings.get(0).contains("offset 1 is missing"), warnings::toString);

    part(MachineRecords.SNAPSHOT_WHOLE, "abc");
    assertEquals("abc", state());
    assertTrue(follower.isHealthy());
  }

  @Test
  void a_chunked_snapshot_repairs_a_failed_state_machine_and_keeps_the_events_between_its_chunks() {
    leaders = "a";
    event("!");
    part(MachineRecords.SNAPSHOT_BEGIN, "");
    event("x");
    part(MachineRecords.SNAPSHOT_CHUNK, "a");
    event("y");
    assertNull(state());
    assertThat(follower.status().problems().get("a")).contains("NoClassDefFoundError");

    part(MachineRecords.SNAPSHOT_END, "!");

    assertEquals("a!xy", state());
  }

  @Test
  void a_snapshot_that_lacks_a_chunk_is_ignored() {
    event("!");
    part(MachineRecords.SNAPSHOT_BEGIN, "");
    next++;
    part(MachineRecords.SNAPSHOT_END, "half");

    assertNull(state());
  }

  @Test
  void
      a_follower_whose_state_differs_from_a_snapshot_reports_the_divergence_and_adopts_the_snapshot() {
    event("a");
    part(MachineRecords.SNAPSHOT_WHOLE, "a");
    assertEquals(List.of(), warnings);

    Record snapshot = part(MachineRecords.SNAPSHOT_WHOLE, "b");
    leaders = "b";
    event("c");
    RecordBatchBuilder page = new RecordBatchBuilder(Compression.NONE, 256);
    page.append(0, snapshot.key(), snapshot.value(), snapshot.headers());
    readers
        .get(0)
        .accept(
            ReadStreamResponse.of(new StreamPage(walks.get(0).offset(), -1, 0, page.build(0, -1))));

    assertEquals("bc", state());
    assertEquals(1, follower.status().divergences());
    assertTrue(warnings.get(0).contains("deterministic"), warnings::toString);
  }

  @Test
  void the_partitioning_of_ids_and_the_encoding_of_requests_are_stable() {
    ByteBuffer call = new MachineCall("a", "k", new Payload("T", MachineRecords.key("x"))).encode();

    assertEquals("\2\0\2a\2k\2Tx", MachineRecords.decodeUtf8(call));
    assertEquals(
        List.of(15, 8, 6),
        Stream.of("a", "b", "visits").map(it -> MachineCall.partitionOf(it, 16)).toList());
  }

  @Test
  void
      a_leader_releases_the_previous_uncommitted_state_of_a_state_machine_when_it_appends_another_event() {
    List<Object> replaced = new ArrayList<>();
    ReplicatedStateLog log =
        (ReplicatedStateLog)
            java.lang.reflect.Proxy.newProxyInstance(
                ReplicatedStateLog.class.getClassLoader(),
                new Class<?>[] {ReplicatedStateLog.class},
                (proxy, method, it) ->
                    method.getName().equals("replaceAttachment") ? replaced.add(it[0]) : next++);
    var writer = new MachineWriter<>(new Letters(), host(), log, new MachineProblems(host()));

    for (String id : List.of("a", "b", "a", "a")) {
      writer.appendEvent(
          MachineState.of(id, -1, 0, "", ValueConverters.NONE),
          new MachineState.Transition<>(
              new Payload("", LengthPrefixedList.EMPTY),
              MachineState.of(id, next, 1, "x", ValueConverters.NONE),
              StateChangeHash.Result.NONE));
    }

    assertEquals(List.of(0L, 2L), replaced);
  }
}
