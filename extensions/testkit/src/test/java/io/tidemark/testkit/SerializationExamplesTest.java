package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.ValueConverter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The examples of docs/stored-classes.md. */
class SerializationExamplesTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  static final ValueConverter<JsonNode, String> JSON_TREES =
      ValueConverter.of(JsonNode.class, String.class, JsonNode::toString, text -> parse(text));

  static JsonNode parse(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  record Save(JsonNode content) implements Command<Document, Document> {}

  record Saved(JsonNode content) {}

  record Document(Optional<JsonNode> content) {}

  static final MachineType<Saved, Document> DOCUMENT =
      MachineType.<Saved, Document>of("document", new Document(Optional.empty()))
          .withConverter(JSON_TREES)
          .onCommand(
              Save.class,
              (document, save, effects) ->
                  effects.persist(new Saved(save.content())).thenReply(after -> after))
          .onEvent(Saved.class, (document, saved) -> new Document(Optional.of(saved.content())));

  /** Fills an ordinary field on demand, as many libraries' classes do. */
  static final class Name {
    final String text;
    private int length;

    Name(String text) {
      this.text = text;
    }

    int length() {
      length = text.length();
      return length;
    }
  }

  record Rename(Name name) implements Command<Name, Integer> {}

  @Test
  void a_converter_lets_a_json_node_be_used_in_commands_events_states_and_replies() {
    JsonNode content = parse("{\"tags\":[1,null,\"a\"]}");

    assertThat(MachineTestKit.of(DOCUMENT).ask(DOCUMENT, "a", new Save(content)).content())
        .contains(content);
  }

  @Test
  @Tag("long")
  void a_cache_in_a_converted_class_is_not_mistaken_for_a_modified_state() {
    MachineType<Rename, Name> type =
        MachineType.<Rename, Name>of("name", new Name(""))
            .withConverter(
                ValueConverter.of(Name.class, String.class, name -> name.text, Name::new))
            .onCommand(
                Rename.class,
                (name, rename, effects) -> effects.persist(rename).thenReply(Name::length))
            .onEvent(Rename.class, (name, rename) -> rename.name());

    MachineTestKit.simulate(
        type, random -> new Rename(new Name("n" + random.nextInt(50))), (before, after) -> true, 3);
  }
}
