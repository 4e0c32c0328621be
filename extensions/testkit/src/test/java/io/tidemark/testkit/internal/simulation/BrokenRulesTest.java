package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** The shipped runtime and codec, with applications that break a rule or change their code. */
class BrokenRulesTest {
  record Put(String item) implements Command<Object, String> {}

  record Show() implements Query<Object, String> {}

  record Take() implements Query<Cart, String> {}

  record WasPut(String item) {}

  record Cart(String owner, List<String> items) {}

  private final VirtualTime time = new VirtualTime(1);
  private final Map<Integer, MachineTypeLogic<?>> code = new HashMap<>();
  private ModelCluster cluster;
  private ModelCluster.Client caller;

  private static <S> MachineType<WasPut, S> type(S empty, BiFunction<S, String, S> next) {
    return MachineType.<WasPut, S>of("cart", empty)
        .onCommand(
            Put.class, (s, it, e) -> e.persist(new WasPut(it.item())).thenReply(Object::toString))
        .onQuery(Show.class, (s, it) -> s.toString())
        .onEvent(WasPut.class, (s, it) -> next.apply(s, it.item()));
  }

  /** Starts or restarts all nodes. The first one leads. */
  private void deploy(IntFunction<MachineType<?, ?>> types) {
    ModelPartition.NODE_IDS.forEach(
        it ->
            code.put(
                it,
                MachineTypeAccess.logicOf(
                    types.apply(it), new AkkaSerializerBindings(getClass().getClassLoader()))));
    if (cluster == null) {
      cluster = new ModelCluster(time, code::get);
      cluster.stopFaults();
      caller = cluster.new Client(-1);
    } else {
      pass();
      ModelPartition.NODE_IDS.forEach(it -> cluster.node(it).log.compact());
      ModelPartition.NODE_IDS.forEach(cluster::restart);
    }
    cluster.elect(1);
    pass();
  }

  private void pass() {
    long end = time.nowNanos() + SECONDS.toNanos(3);
    time.runUntil("time has passed", () -> time.nowNanos() >= end);
  }

  private List<MachineReply> send(String id, Object... calls) {
    List<MachineReply> replies = new ArrayList<>();
    for (Object it : calls) {
      caller.send(
          it instanceof Command ? OperationKind.COMMAND : OperationKind.READ,
          new MachineCall(id, "", code.get(1).encodeCall(it)),
          (reply, position) -> replies.add(reply));
    }
    time.runUntil("the replies", () -> replies.size() == calls.length);
    return replies;
  }

  private String ask(String id, Object call) {
    MachineReply reply = send(id, call).get(0);
    return reply.value() == null
        ? reply.reason()
        : (String) code.get(1).decodeReply(call, reply.value());
  }

  private MachinesStatus statusOn(int node) {
    pass();
    return (MachinesStatus) cluster.node(node).status().state();
  }

  private static void assertHas(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  /** Changes its list in place for tea, and for milk also throws. */
  private static MachineType<WasPut, Cart> mutable() {
    return type(
            new Cart("", new ArrayList<>()),
            (cart, it) ->
                switch (it) {
                  case "tea" -> cart.items().add(it) ? cart : null;
                  case "milk" -> cart.items().add(it) ? null : cart;
                  case "jam" -> new Cart(cart.owner(), new ArrayList<>(List.of(it)));
                  default -> new Cart(it, cart.items());
                })
        .onQuery(Take.class, (cart, it) -> cart.items().remove(0));
  }

  @Test
  void
      mutating_a_state_in_place_fails_the_command_and_affects_no_state_machine_that_shares_the_object() {
    deploy(node -> mutable());
    ask("ben", new Put("Ben"));

    assertHas("must be immutable", ask("ada", new Put("tea")));

    assertEquals("Cart[owner=, items=[]]", ask("ada", new Show()));
    assertEquals("Cart[owner=Ben, items=[]]", ask("ben", new Show()));
    assertHas("must be immutable", statusOn(1).problems().get("ada"));
  }

  @Test
  void
      in_place_mutations_by_commands_on_uncommitted_state_and_by_queries_are_rejected_and_undone() {
    deploy(node -> mutable());

    List<MachineReply> replies =
        send("ada", new Put("jam"), new Put("tea"), new Put("milk"), new Put("Ada"));

    assertHas("must be immutable", replies.get(1).reason());
    assertHas("must be immutable", replies.get(2).reason());
    assertHas("must be immutable", ask("ada", new Take()));
    assertEquals("Cart[owner=Ada, items=[jam]]", ask("ada", new Show()));
    assertEquals(0, statusOn(2).divergences());
  }

  @Test
  void
      a_replica_that_diverges_after_an_event_reports_the_divergence_and_adopts_the_state_of_the_leader() {
    deploy(node -> type("", (s, it) -> it + node));

    assertEquals("tea1", ask("ada", new Put("tea")));

    assertEquals(1, statusOn(2).divergences());
    cluster.elect(2);
    assertEquals(0, statusOn(2).unavailable());
    assertEquals("tea1", ask("ada", new Show()));
  }

  @Test
  void
      a_changed_event_handler_makes_existing_state_machines_unavailable_until_the_change_is_declared() {
    deploy(node -> type("", String::concat));
    ask("ada", new Put("tea"));
    MachineType<?, ?> changed = type("", (s, it) -> s + it + ",");

    deploy(node -> changed);
    assertHas("new event class", ask("ada", new Put("jam")));
    assertEquals("jam,", ask("ben", new Put("jam")));
    assertEquals(1, statusOn(1).unavailable());

    deploy(node -> changed.withVersion(2));
    assertHas("new event class", ask("ada", new Show()));

    deploy(node -> changed.withSchemaChange(SchemaChange.toVersion(2).allowStateChanges()));
    assertEquals("tea,", ask("ada", new Show()));
  }

  @Test
  void
      a_rolled_back_release_keeps_the_events_that_the_newer_release_needs_to_recompute_its_state() {
    MachineType<?, ?> newer =
        type(0, (count, it) -> count + 1)
            .withSchemaChange(SchemaChange.toVersion(2).allowStateChanges());
    deploy(node -> newer);
    ask("deleted", new Put("tea"));
    ask("busy", new Put("tea"));

    deploy(node -> type(0, (count, it) -> it.length()));
    assertEquals("0", ask("deleted", new Put("")));
    assertEquals("5000", ask("busy", new Put("x".repeat(5_000))));

    deploy(node -> newer);
    assertEquals("2", ask("deleted", new Show()));
    assertEquals("2", ask("busy", new Show()));
  }

  private static String priceOfTea() {
    try {
      return Optional.<String>empty().orElseThrow();
    } catch (RuntimeException e) {
      throw new IllegalStateException("no price", e);
    }
  }

  @Test
  void the_reply_for_a_failed_handler_includes_the_stack_trace_and_the_causes() {
    deploy(node -> type("", (s, it) -> priceOfTea()));

    MachineReply reply = send("ada", new Put("tea")).get(0);

    assertHas("priceOfTea(BrokenRulesTest.java:", reply.reason());
    Throwable root = SerializedThrowable.toException(reply.thrown()).getCause();
    assertHas("NoSuchElementException", root.getMessage());
    assertEquals("priceOfTea", root.getStackTrace()[1].getMethodName());
  }

  record Hall(boolean[] sold) {
    @Override
    public String toString() {
      return "sold: " + sold[7];
    }
  }

  @Test
  void an_in_place_mutation_is_detected_even_in_a_state_that_is_too_large_for_a_full_fingerprint() {
    deploy(
        node ->
            type(
                new Hall(new boolean[5_000]),
                (hall, how) -> {
                  boolean[] sold = how.equals("in a copy") ? hall.sold().clone() : hall.sold();
                  sold[7] = true;
                  return new Hall(sold);
                }));

    for (int i = 0; i < 10; i++) {
      assertHas("must be immutable", ask("monday", new Put("in place")));
    }

    assertEquals("sold: true", ask("monday", new Put("in a copy")));
    assertEquals("sold: false", ask("tuesday", new Show()));
  }
}
