package io.tidemark.internal.protocol.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A record of today, and the same as a later release would have it. */
class CborCodecTest {
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Placed.class, name = "placed"))
  private interface Today {}

  private record Placed(String name, Point at) implements Today {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"x", "y"})
  private record Point(int x, int y) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = PlacedLater.class, name = "placed"),
    @JsonSubTypes.Type(value = Removed.class, name = "removed")
  })
  private interface Later {}

  private record PlacedLater(
      String name, PointLater at, @OptionalField List<String> labels, @OptionalField int weight)
      implements Later {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"x", "y", "unit"})
  private record PointLater(int x, int y, @OptionalField String unit) {}

  private record Removed(String name) implements Later {}

  private static final CborCodec<Today> TODAY = new CborCodec<>("place", Today.class, Map.of());
  private static final CborCodec<Later> LATER = new CborCodec<>("place", Later.class, Map.of());

  @Test
  void a_later_release_reads_data_that_lacks_its_new_fields() {
    byte[] old = TODAY.encode(new Placed("a", new Point(1, 2)));

    assertEquals(
        new PlacedLater(
            "a", new PointLater(1, 2, /* unit= */ ""), /* labels= */ List.of(), /* weight= */ 0),
        LATER.decode(old));
  }

  @Test
  void fields_of_a_later_release_are_skipped() {
    byte[] later =
        LATER.encode(
            new PlacedLater(
                "a",
                new PointLater(1, 2, /* unit= */ "m"),
                /* labels= */ List.of("b"),
                /* weight= */ 3));

    assertEquals(new Placed("a", new Point(1, 2)), TODAY.decode(later));
  }

  @Test
  void
      a_record_kind_from_a_later_release_fails_with_a_newer_format_exception_that_names_the_kind() {
    byte[] later = LATER.encode(new Removed("a"));

    String rejection =
        assertThrows(NewerFormatException.class, () -> TODAY.decode(later)).getMessage();

    assertTrue(rejection.contains("place record of unknown kind removed"), rejection);
  }
}
