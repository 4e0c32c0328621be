package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class OutboxEventTypeTest {
  @TempDir Path directory;

  @Test
  void an_outbox_function_with_the_wrong_event_type_does_not_compile() throws IOException {
    assertThat(compilerErrorsFor("Ordered")).isEmpty();
    assertThat(compilerErrorsFor("Shipped")).contains("Shipped", "Ordered");
  }

  private String compilerErrorsFor(String event) throws IOException {
    Path source =
        Files.writeString(
            directory.resolve("Shop.java"),
            """
            import io.tidemark.client.ProducerSettings;
            import io.tidemark.entities.Outbox;
            import io.tidemark.machines.*;
            import java.util.List;
            class Shop {
              record Ordered() {}
              record Shipped() {}
              void start(Machines all, MachineType<Ordered, Long> type, ProducerSettings<?, ?> out) {
                Outbox.start(all.init(type), "out", out, (String id, %s event) -> List.of());
              }
            }
            """
                .formatted(event));
    var errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, "-proc:none", source.toString());
    return status == 0 ? "" : errors.toString(StandardCharsets.UTF_8);
  }
}
