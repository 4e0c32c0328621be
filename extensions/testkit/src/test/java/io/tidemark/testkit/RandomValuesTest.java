package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.Seeds;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random values of random declared types are commands, events, snapshots and replies. */
@Tag("long")
@Tag("state-machine-crashes")
class RandomValuesTest {
  private static final int TYPES = Integer.getInteger("tidemark.values.types", 50);

  private static final String APP =
      """
      import io.tidemark.machines.*; import java.math.*; import java.time.*; import java.util.*;
      import org.pcollections.*;
      public class App {
        static <K, V> Map<K, V> zip(List<K> keys, List<V> values) {
          Map<K, V> map = new LinkedHashMap<>();
          for (int i = 0; i < keys.size(); i++) map.put(keys.get(i), values.get(i));
          return map;
        }
        sealed interface Put extends Command<Object, Boolean> {}
        record State(Put last) {}
        record Get() implements Query<Object, Put> {}
        public static final Object GET = new Get();
        // With so many events, a machine gets a snapshot.
        public static final Object TYPE = MachineType.<Put, State>of("random", new State(null))
            .onCommand(Put.class, (state, it, effect) -> effect
                .persistAll(Collections.nCopies(effect.machineId().startsWith("snapshot") ? 64 : 1, it))
                .thenReply(after -> true))
            .onQuery(Get.class, (state, it) -> state.last())
            .onEvent(Put.class, (state, it) -> new State(it))
            .withPartitions(1);
        %s
      }""";

  @Test
  @SuppressWarnings("unchecked")
  void values_of_random_types_survive_compaction_and_a_restart_unchanged_or_are_rejected_on_write(
      @TempDir Path directory) throws Exception {
    long seed = Seeds.fromProperty("tidemark.values.seed");
    System.out.println("-Dtidemark.values.seed=" + seed);
    List<String> sources = compile(new RandomTypes(new Random(seed)), directory);
    try (var loader =
            new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader());
        TidemarkTestKit node = TidemarkTestKit.singleNode().start()) {
      Class<?> app = loader.loadClass("App");
      var type = (MachineType<?, Object>) app.getField("TYPE").get(null);
      var get = (Query<Object, Object>) app.getField("GET").get(null);
      Map<String, String> expected = new LinkedHashMap<>();
      for (int i = 0; i < sources.size(); i++) {
        var put = (Command<Object, Boolean>) app.getMethod("value" + i).invoke(null);
        String id = (i % 2 == 0 ? "snapshot" : "event") + i;
        Throwable rejection =
            await(
                Machines.get(node.node(1))
                    .init(type)
                    .refFor(id)
                    .ask(put)
                    .handle((reply, failure) -> failure));
        assertTrue(
            rejection == null || sources.get(i).contains(RandomTypes.DOUBTFUL),
            seed + ": " + rejection + " for " + sources.get(i));
        expected.put(id, describe(rejection == null ? put : null));
      }

      await(node.client().admin().compact(type.topic()));
      node.kill(1);
      node.restart(1);

      MachineSet<?, Object> machines = Machines.get(node.node(1)).init(type);
      expected.forEach(
          (id, text) ->
              assertEquals(text, describe(await(machines.refFor(id).ask(get))), seed + ": " + id));
    }
  }

  private static List<String> compile(RandomTypes types, Path directory) throws IOException {
    List<String> sources = new ArrayList<>();
    StringBuilder members = new StringBuilder();
    for (int i = 0; i < TYPES; i++) {
      RandomTypes.Type type = types.root();
      members.append("record Put%s(%s value) implements Put {}%n".formatted(i, type.name()));
      for (String value : List.of(type.next(), type.next(), type.next())) {
        members.append(
            "public static Object value%s() { return new Put%s(%s); }%n"
                .formatted(sources.size(), i, value));
        sources.add(value);
      }
    }
    Path file =
        Files.writeString(
            directory.resolve("App.java"), APP.formatted(members + types.declarations()));
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(/* in= */ null, /* out= */ null, /* err= */ null, "-proc:none", file.toString()));
    return sources;
  }

  /** Content, order and classes, without the help of the codec. */
  private static String describe(Object value) {
    if (value == null) {
      return "null";
    }
    List<Object> parts = new ArrayList<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, each) -> Collections.addAll(parts, key, each));
    } else if (value instanceof Collection<?> all) {
      parts.addAll(all);
    } else if (value instanceof Optional<?> optional) {
      optional.ifPresent(parts::add);
    } else if (value instanceof Record) {
      Stream.of(value.getClass().getRecordComponents()).forEach(it -> parts.add(get(it, value)));
    } else {
      return value.getClass().getName() + Arrays.deepToString(new Object[] {value});
    }
    return classOf(value) + parts.stream().map(RandomValuesTest::describe).toList();
  }

  /** No application can name the JDK's private classes. */
  private static String classOf(Object value) {
    String name = value.getClass().getName();
    return name.startsWith("java.") && name.contains("$")
        ? Stream.of(List.class, Set.class, SortedSet.class, Map.class)
            .filter(it -> it.isInstance(value))
            .toList()
            .toString()
        : name;
  }

  private static Object get(RecordComponent field, Object owner) {
    try {
      field.getAccessor().setAccessible(true);
      return field.getAccessor().invoke(owner);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
