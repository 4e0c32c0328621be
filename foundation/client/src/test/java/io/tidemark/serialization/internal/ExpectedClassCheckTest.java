package io.tidemark.serialization.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.JSerializer;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.text.RejectedValueException;
import io.tidemark.serialization.Deserializer;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExpectedClassCheckTest {
  interface Bound {}

  interface Event {}

  record Paid() implements Event, Bound {}

  record Other() implements Bound {}

  /** Would create any class that a manifest names. */
  public static final class Trusting extends JSerializer {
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
      return new byte[0];
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> type) {
      assertEquals(Paid.class, type);
      return new Paid();
    }
  }

  @Test
  void a_record_that_names_an_unexpected_class_or_serializer_is_rejected_before_deserialization()
      throws Exception {
    ActorTestKit kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                "akka.actor { serializers.own = \"%s\", serialization-bindings { \"%s\" = own } }"
                    .formatted(Trusting.class.getName(), Bound.class.getName())));
    try {
      ActorSystemCodec writer = new ActorSystemCodec(kit.system());
      Deserializer<Event> events = Deserializer.ofSystem(kit.system(), Event.class);

      assertEquals(new Paid(), events.deserialize("t", writer.encode(new Paid())));
      for (Object forged : List.of(new Other(), "a text")) {
        var rejection =
            assertThrows(
                RejectedValueException.class, () -> events.deserialize("t", writer.encode(forged)));
        assertTrue(rejection.getMessage().contains("is not for a"), rejection::getMessage);
      }
    } finally {
      kit.shutdownTestKit();
    }
  }
}
