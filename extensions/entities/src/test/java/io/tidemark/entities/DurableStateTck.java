package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.persistence.query.DeletedDurableState;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.UpdatedDurableState;
import akka.persistence.query.javadsl.DurableStateStoreQuery;
import akka.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.persistence.state.javadsl.GetObjectResult;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.state.javadsl.CommandHandler;
import akka.persistence.typed.state.javadsl.DurableStateBehavior;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * What Akka expects of a store of durable states. It uses only Akka's API, as Akka has no suite.
 */
final class DurableStateTck {
  private final ActorSystem<?> system;
  private final String type = "Tck" + UUID.randomUUID();
  private final String id = type + "|1";
  private final DurableStateUpdateStore<Object> store;

  private DurableStateTck(ActorSystem<?> system) {
    this.system = system;
    this.store = store(DurableStateUpdateStore.class);
  }

  static Stream<DynamicTest> tests(ActorSystem<?> system) {
    Map<String, Consumer<DurableStateTck>> all = new LinkedHashMap<>();
    all.put("an unknown entity has no state and the revision 0", DurableStateTck::unknown);
    all.put("the last upsert wins", DurableStateTck::upserts);
    all.put("a repeated or skipped revision is refused", DurableStateTck::wrongRevisions);
    all.put("a deleted state keeps its revision", DurableStateTck::deletion);
    all.put("an upsert need not wait for the deletion before it", DurableStateTck::pipelined);
    all.put("a state without a serializer changes nothing", DurableStateTck::unserializable);
    all.put("changes end with the last one, and continue at an offset", DurableStateTck::changes);
    all.put("a live query gets later changes", DurableStateTck::liveChanges);
    all.put("a behavior recovers its state", DurableStateTck::behavior);
    return all.entrySet().stream()
        .map(
            it ->
                DynamicTest.dynamicTest(
                    it.getKey(), () -> it.getValue().accept(new DurableStateTck(system))));
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  private <T> T store(Class kind) {
    return (T) DurableStateStoreRegistry.get(system).getDurableStateStoreFor(kind, "");
  }

  private void put(long revision, Object state) {
    result(store.upsertObject(id, revision, state, type));
  }

  private void assertState(long revision, Object state) {
    assertEquals(
        new GetObjectResult<>(Optional.ofNullable(state), revision), result(store.getObject(id)));
  }

  private void unknown() {
    assertState(0, null);
  }

  private void upserts() {
    put(1, "a");
    put(2, "b");
    assertState(2, "b");
  }

  private void wrongRevisions() {
    put(1, "a");
    failureOf(store.upsertObject(id, 1, "x", ""));
    failureOf(store.upsertObject(id, 3, "x", ""));
    failureOf(store.deleteObject(id, 1));
    failureOf(store.deleteObject(id, 3));
    assertState(1, "a");
  }

  private void deletion() {
    put(1, "a");
    result(store.deleteObject(id, 2));
    assertState(2, null);
    failureOf(store.upsertObject(id, 1, "x", ""));
    put(3, "c");
    assertState(3, "c");
  }

  private void pipelined() {
    put(1, "a");
    store.deleteObject(id, 2);
    put(3, "c");
    assertState(3, "c");
  }

  private void unserializable() {
    failureOf(store.upsertObject(id, 1, new Object(), ""));
    put(1, "a");
    assertState(1, "a");
  }

  private void changes() {
    DurableStateStoreQuery<Object> byTag = store(DurableStateStoreQuery.class);
    DurableStateStoreBySliceQuery<Object> bySlice = store(DurableStateStoreBySliceQuery.class);
    put(1, "a");
    result(store.upsertObject("Other" + id, 1, "x", "other"));
    DurableStateChange<Object> first = last(byTag.currentChanges(type, Offset.noOffset()));
    assertEquals("a", ((UpdatedDurableState<Object>) first).value());

    result(store.deleteObject(id, 2));

    var rest = result(byTag.currentChanges(type, first.offset()).runWith(Sink.seq(), system));
    assertEquals(1, rest.size());
    assertEquals(2, ((DeletedDurableState<Object>) rest.get(0)).revision());
    int slice = bySlice.sliceForPersistenceId(id);
    assertInstanceOf(
        DeletedDurableState.class,
        last(bySlice.currentChangesBySlices(type, slice, slice, Offset.noOffset())));
  }

  private <T> T last(Source<T, NotUsed> source) {
    return result(source.runWith(Sink.last(), system));
  }

  private void liveChanges() {
    DurableStateStoreBySliceQuery<Object> query = store(DurableStateStoreBySliceQuery.class);
    int slice = query.sliceForPersistenceId(id);
    var first =
        query.changesBySlices(type, slice, slice, Offset.noOffset()).runWith(Sink.head(), system);
    put(1, "a");
    assertEquals(id, result(first).persistenceId());
  }

  private void behavior() {
    assertEquals("x", appendOnce());
    assertEquals("xx", appendOnce());
  }

  private String appendOnce() {
    var behavior =
        new DurableStateBehavior<ActorRef<String>, String>(PersistenceId.ofUniqueId(id)) {
          @Override
          public String emptyState() {
            return "";
          }

          @Override
          public CommandHandler<ActorRef<String>, String> commandHandler() {
            return (text, replyTo) ->
                Effect().persist(text + "x").thenStop().thenReply(replyTo, it -> it);
          }
        };
    return result(
        AskPattern.<ActorRef<String>, String>ask(
            system.systemActorOf(behavior, "state-" + UUID.randomUUID(), Props.empty()),
            replyTo -> replyTo,
            Duration.ofSeconds(60),
            system.scheduler()));
  }
}
