package io.tidemark.machines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** One release of a type, without a node. */
record Release<S>(MachineTypeLogic<S> logic) {
  static <S> Release<S> of(MachineType<?, S> type) {
    return new Release<>(
        type.createLogic(new AkkaSerializerBindings(Release.class.getClassLoader())));
  }

  /** A release whose states have the class of this one. */
  static Release<Object> withState(Object state, SchemaChange... migrations) {
    MachineType<Object, Object> type = MachineType.of("test", state);
    for (SchemaChange each : migrations) {
      type = type.withSchemaChange(each);
    }
    return of(type);
  }

  Payload write(S state) {
    return logic.snapshot(state);
  }

  S read(Payload state) {
    return logic.restore(state);
  }

  static String text(Payload payload) {
    return payload.type() + ' ' + UTF_8.decode(payload.bytes().duplicate());
  }

  static Payload payload(String type, String json) {
    return new Payload(type, UTF_8.encode(json));
  }

  static void assertRejected(Executable code, String... parts) {
    assertNames(assertThrows(IllegalArgumentException.class, code), parts);
  }

  static void assertUnreadable(Executable code, String... parts) {
    assertNames(assertThrows(UnreadablePayloadException.class, code), parts);
  }

  private static void assertNames(Exception failure, String... parts) {
    assertTrue(Stream.of(parts).allMatch(failure.getMessage()::contains), failure.getMessage());
  }
}
