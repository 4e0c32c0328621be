package io.tidemark.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.std.ToStringSerializer;

/** An application that uses Jackson 3. This has the example of docs/producing-and-consuming.md. */
class Jackson3Test {
  @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
  record Reading(String deviceId, double speedKmh) {}

  record Trip(List<Reading> readings) {}

  record Price(@JsonSerialize(using = ToStringSerializer.class) long cents) {}

  record Raw(JsonNode details) {}

  private static void assertRefused(Class<?> type, String path) {
    for (Executable creation :
        List.<Executable>of(() -> Serializer.json(type), () -> Deserializer.json(type))) {
      String message = assertThrows(IllegalArgumentException.class, creation).getMessage();
      assertTrue(message.contains(" at " + path + ": it uses Jackson 3"), message);
    }
  }

  @Test
  void jackson_3s_annotations_and_classes_are_refused_wherever_they_are() {
    assertRefused(Reading.class, "Reading");
    assertRefused(Trip.class, "Trip.readings[]");
    assertRefused(Price.class, "Price");
    assertRefused(Raw.class, "Raw.details");
  }

  @Test
  void the_applications_own_mapper_writes_and_reads_its_classes() throws Exception {
    JsonMapper mapper = new JsonMapper();
    Serializer<Reading> serializer =
        (topic, reading) -> ByteBuffer.wrap(mapper.writeValueAsBytes(reading));
    Deserializer<Reading> deserializer =
        (topic, data) ->
            mapper.readValue(Deserializer.bytes().deserialize(topic, data), Reading.class);

    ByteBuffer json = serializer.serialize("readings", new Reading("van", 140));

    assertEquals(
        "{\"device_id\":\"van\",\"speed_kmh\":140.0}", UTF_8.decode(json.duplicate()).toString());
    assertEquals(new Reading("van", 140), deserializer.deserialize("readings", json));
  }
}
