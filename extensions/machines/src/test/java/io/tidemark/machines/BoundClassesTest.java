package io.tidemark.machines;

import static io.tidemark.machines.Release.assertRejected;
import static io.tidemark.machines.Release.assertUnreadable;
import static io.tidemark.machines.Release.payload;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.serialization.JSerializer;
import akka.serialization.SerializerWithStringManifest;
import akka.serialization.jackson.JacksonMigration;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.serialization.internal.JsonMappers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Classes with a binding to serializers that are as lenient as usual ones. */
class BoundClassesTest {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final AtomicBoolean REPORTED = new AtomicBoolean();

  interface ByClass {}

  interface ByText {}

  record Find(String text) implements ByClass, Query<Object, Long> {}

  record Search(String text) implements ByText, Query<Object, Long> {}

  record Report(String text) {
    Report {
      REPORTED.set(true);
    }
  }

  record Meeting(ZonedDateTime at, Set<String> guests) implements ByClass {}

  interface One {
    record Account(int balance) implements ByClass {}
  }

  interface Wider {
    record Account(long balance) implements ByClass {}
  }

  interface Two {
    record Account(int balance, long points) implements ByClass {}
  }

  interface ByJackson extends Query<Object, Long> {}

  record Pay(String to, long amount) implements ByJackson {}

  interface Renamed {
    record Pay(String to, long cents) implements ByJackson {}
  }

  interface Migrated {
    record Pay(String to, long cents) implements ByJackson {}
  }

  public static final class AmountToCents extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public JsonNode transform(int version, JsonNode json) {
      ObjectNode fields = (ObjectNode) json;
      return fields.set("cents", fields.remove("amount"));
    }
  }

  public static final class ClassManifests extends JSerializer {
    @Override
    public int identifier() {
      return 7_001;
    }

    @Override
    public boolean includeManifest() {
      return true;
    }

    @Override
    public byte[] toBinary(Object value) {
      return JSON.valueToTree(value).toString().getBytes(UTF_8);
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> type) {
      try {
        return JSON.readValue(bytes, type);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  public static final class TextManifests extends SerializerWithStringManifest {
    @Override
    public int identifier() {
      return 7_002;
    }

    @Override
    public String manifest(Object value) {
      return value.getClass().getName() + "#2";
    }

    @Override
    public byte[] toBinary(Object value) {
      return new ClassManifests().toBinary(value);
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
      return new ClassManifests()
          .fromBinaryJava(
              bytes,
              JSON.getTypeFactory().constructFromCanonical(manifest.split("#")[0]).getRawClass());
    }
  }

  private static final ActorSystem<Void> SYSTEM =
      ActorSystem.create(
          Behaviors.empty(),
          "bound",
          ConfigFactory.parseString(
              """
      akka.actor.serializers { classes = "%s", texts = "%s" }
      akka.actor.serialization-bindings { "%s" = classes, "%s" = texts, "%s" = jackson-json }
      akka.serialization.jackson.migrations { "%s" = "%s" }
      """
                  .formatted(
                      ClassManifests.class.getName(),
                      TextManifests.class.getName(),
                      ByClass.class.getName(),
                      ByText.class.getName(),
                      ByJackson.class.getName(),
                      Migrated.Pay.class.getName(),
                      AmountToCents.class.getName())));

  @BeforeEach
  void forgetEarlierReports() {
    REPORTED.set(false);
  }

  @AfterAll
  static void stop() {
    SYSTEM.terminate();
  }

  private static MachineTypeLogic<Object> logic(Object empty) {
    return MachineType.of("bound", empty)
        .onQuery(Find.class, (state, it) -> 1L)
        .onQuery(Search.class, (state, it) -> 2L)
        .createLogic(new AkkaSerializerBindings(SYSTEM));
  }

  @Test
  void a_forged_manifest_cannot_make_the_serializer_instantiate_another_class() {
    String forged = "::" + Report.class.getName() + "#2";

    for (String type : List.of("Find#7001", "Search#7002", "Find#7002")) {
      assertUnreadable(() -> logic(0L).query(0L, payload(type + forged, "{\"text\":\"a\"}")));
    }
    assertFalse(REPORTED.get());
    assertEquals(new Search("a"), logic(0L).decodeCall(logic(0L).encodeCall(new Search("a"))));
  }

  @Test
  void a_state_is_rejected_if_its_bound_serializer_loses_a_time_zone_or_the_order_of_a_set() {
    MachineTypeLogic<Object> logic = logic(new Meeting(null, Set.of("a", "b")));

    assertRejected(
        () -> logic.snapshot(new Meeting(Instant.EPOCH.atZone(ZoneId.of("Asia/Tokyo")), null)),
        "changes Meeting");
    assertRejected(
        () ->
            logic.snapshot(
                new Meeting(
                    null, Collections.unmodifiableSet(new LinkedHashSet<>(List.of("b", "a"))))),
        "changes Meeting");
  }

  @Test
  void a_snapshot_is_unreadable_if_its_bound_serializer_would_drop_or_default_a_field() {
    MachineTypeLogic<Object> one = logic(new One.Account(0));
    MachineTypeLogic<Object> two = logic(new Two.Account(0, 0));
    Payload old = one.snapshot(new One.Account(5));

    assertUnreadable(
        () -> one.restore(two.snapshot(new Two.Account(5, 500))), "balance", "manifest");
    assertUnreadable(() -> two.restore(old), "points");
    assertEquals(new Wider.Account(5), logic(new Wider.Account(0)).restore(old));
  }

  @Test
  void a_payload_with_an_older_manifest_is_left_to_the_schema_evolution_of_its_serializer() {
    assertEquals(
        new Search(null),
        logic(0L).decodeCall(payload("Search#7002:other:" + Search.class.getName(), "{}")));
  }

  /** Sends it as a state and as a call. In real releases, both classes have the same name. */
  private static Stream<Supplier<Object>> pass(ByJackson value, ByJackson readersEmpty) {
    MachineTypeLogic<Object> writer = withQuery(value);
    MachineTypeLogic<Object> reader = withQuery(readersEmpty);
    UnaryOperator<Payload> moved =
        it ->
            new Payload(
                it.type().replace(value.getClass().getName(), readersEmpty.getClass().getName()),
                it.bytes());
    return Stream.of(
        () -> reader.restore(moved.apply(writer.snapshot(value))),
        () -> reader.decodeCall(moved.apply(writer.encodeCall(value))));
  }

  private static MachineTypeLogic<Object> withQuery(ByJackson empty) {
    return MachineType.<Object, Object>of("bound", empty)
        .onQuery(empty.getClass(), (state, it) -> 1L)
        .createLogic(new AkkaSerializerBindings(SYSTEM));
  }

  @Test
  void a_renamed_field_needs_a_jackson_migration() {
    Pay old = new Pay("ann", 500);
    Migrated.Pay migrated = new Migrated.Pay("ann", 500);

    pass(old, new Renamed.Pay("", 0))
        .forEach(it -> assertUnreadable(it::get, "cents", "JacksonMigration"));
    pass(old, new Migrated.Pay("", 0)).forEach(it -> assertEquals(migrated, it.get()));
    pass(migrated, new Migrated.Pay("", 0)).forEach(it -> assertEquals(migrated, it.get()));
    pass(migrated, old).forEach(it -> assertUnreadable(it::get, "version 2"));
  }

  record Folder(List<Report> reports) implements ByClass {}

  @Test
  void a_schema_conversion_inside_a_class_with_a_serialization_binding_is_rejected() {
    MachineType<?, Folder> type =
        MachineType.of("bound", new Folder(List.of()))
            .withSchemaChange(
                SchemaChange.toVersion(2).convert(Report.class, Report.class, it -> it, it -> it));

    assertRejected(
        () -> type.createLogic(new AkkaSerializerBindings(SYSTEM)),
        "Folder",
        "conversion of Report");
  }
}
