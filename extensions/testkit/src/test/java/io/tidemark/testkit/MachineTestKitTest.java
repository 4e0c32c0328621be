package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.serialization.JSerializer;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.typesafe.config.ConfigFactory;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MachineTestKitTest {
  record Add(int number) implements Command<Object, List<Integer>> {}

  record Clear() implements Command<Object, Boolean> {}

  record Added(int number) {}

  record Cleared() {}

  record Numbers(List<Integer> all) {
    Numbers plus(int number) {
      return new Numbers(Stream.concat(all.stream(), Stream.of(number)).toList());
    }
  }

  record Tagged(int number, @JsonIgnore String tag) {}

  /** A timer clears it a week after its last number. */
  private static MachineType<Object, Numbers> list(BiFunction<Numbers, Added, Numbers> added) {
    return MachineType.<Object, Numbers>of("list", new Numbers(new ArrayList<>()))
        .onCommand(
            Add.class,
            (state, add, effect) ->
                effect
                    .persist(new Added(add.number()))
                    .startTimer("clear", new Clear(), Duration.ofDays(7))
                    .thenReply(Numbers::all))
        .onCommand(
            Clear.class,
            (state, clear, effect) -> effect.persist(new Cleared()).thenReply(after -> true))
        .onEvent(Added.class, added)
        .onEvent(Cleared.class, (state, cleared) -> new Numbers(List.of()));
  }

  private static final MachineType<Object, Numbers> LIST =
      list((state, it) -> state.plus(it.number()));

  private static <S> String failureOf(
      MachineType<?, S> type, BiPredicate<S, S> invariant, String expected) {
    String message =
        assertThrows(
                AssertionError.class,
                () ->
                    MachineTestKit.simulate(
                        type, random -> new Add(random.nextInt(100)), invariant))
            .getMessage();
    assertTrue(message.lines().findFirst().orElseThrow().contains(expected), message);
    return message;
  }

  @Test
  @Tag("long")
  void a_correct_state_machine_passes_the_simulation_even_with_frequent_passivation() {
    MachineTestKit.simulate(
        LIST.withMaxInMemory(1),
        random -> new Add(random.nextInt(100)),
        (before, after) -> after.all().isEmpty() || after.all().size() == before.all().size() + 1,
        Integer.getInteger("tidemark.kit.runs", 100));
  }

  @Test
  void an_invariant_violation_after_a_week_long_timer_is_detected_and_reproducible_from_its_seed() {
    BiPredicate<Numbers, Numbers> neverShrinks =
        (before, after) -> after.all().size() > before.all().size();
    String message = failureOf(LIST, neverShrinks, "The invariant is false after Clear[]");
    assertTrue(
        message.contains("604800000 ms pass") && message.contains("runs Add[number="), message);

    System.setProperty(
        MachineTestKit.SEED,
        Pattern.compile("seed (\\d+)")
            .matcher(message)
            .results()
            .findFirst()
            .orElseThrow()
            .group(1));
    try {
      assertEquals(message, failureOf(LIST, neverShrinks, "The invariant"));
    } finally {
      System.clearProperty(MachineTestKit.SEED);
    }
  }

  @Test
  void the_simulation_detects_an_event_handler_that_mutates_the_state() {
    failureOf(
        list(
            (state, it) -> {
              state.all().add(it.number());
              return state;
            }),
        (before, after) -> true,
        "has changed its state");
  }

  @Test
  void the_simulation_detects_an_event_handler_that_reads_the_clock() {
    failureOf(
        list((state, it) -> state.plus((int) System.currentTimeMillis())),
        (before, after) -> true,
        "is not deterministic");
  }

  @Test
  void the_simulation_detects_an_event_handler_that_throws() {
    failureOf(
        list((state, it) -> state.plus(100 / it.number())),
        (before, after) -> true,
        "Added[number=0] has failed: java.lang.Arithmetic");
  }

  @Test
  void the_simulation_detects_a_serializer_that_loses_a_field_of_an_event() {
    failureOf(
        MachineType.<Tagged, Integer>of("event", 0)
            .onCommand(
                Add.class,
                (sum, add, effect) ->
                    effect.persist(new Tagged(1, "red")).thenReply(after -> List.of()))
            .onEvent(Tagged.class, (sum, it) -> sum + it.number()),
        (before, after) -> true,
        "The serializer changes Tagged");
  }

  @Test
  void the_simulation_detects_a_serializer_that_loses_a_field_of_the_state() {
    failureOf(
        MachineType.<Added, Tagged>of("state", new Tagged(0, null))
            .onCommand(
                Add.class,
                (state, add, effect) -> effect.persist(new Added(1)).thenReply(after -> List.of()))
            .onEvent(Added.class, (state, it) -> new Tagged(state.number() + 1, "red")),
        (before, after) -> true,
        "A snapshot has failed");
  }

  /** Keeps only the lowest byte of the number. */
  public static final class OneByte extends JSerializer {
    @Override
    public int identifier() {
      return 4_711;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object event) {
      return new byte[] {(byte) ((Added) event).number()};
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      return new Added(bytes[0]);
    }
  }

  @Test
  void the_simulation_detects_a_lossy_serializer_bound_in_the_given_actor_system() {
    String bindings =
        "akka.actor { serializers.one-byte = \"%s\", serialization-bindings { \"%s\" = one-byte } }"
            .formatted(OneByte.class.getName(), Added.class.getName());
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "serializers",
            ConfigFactory.parseString(bindings).withFallback(ConfigFactory.defaultReference()));
    try {
      MachineTestKit.simulate(LIST, random -> new Add(127), (before, after) -> true, 1, system);
      AssertionError found =
          assertThrows(
              AssertionError.class,
              () ->
                  MachineTestKit.simulate(
                      LIST, random -> new Add(128), (before, after) -> true, 1, system));
      assertTrue(
          found.getMessage().contains("changes Added in the fields [number]"), found::getMessage);
    } finally {
      system.terminate();
    }
  }
}
