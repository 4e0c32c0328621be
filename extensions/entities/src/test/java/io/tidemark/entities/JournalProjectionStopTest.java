package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.Done;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class JournalProjectionStopTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void stop_waits_for_the_handler_and_a_new_start_misses_no_event() {
    List<String> before = new CopyOnWriteArrayList<>();
    CompletableFuture<Done> handled = new CompletableFuture<>();
    JournalProjection first = start(before, handled);
    Notebook.of("Stoppable|1").write("a").write("b");
    await().atMost(TIMEOUT).until(() -> !before.isEmpty());

    var stopped = first.stop();
    assertThat(stopped).isNotDone();
    handled.complete(Done.done());
    result(stopped);
    List<String> after = new CopyOnWriteArrayList<>();
    JournalProjection second = start(after, handled);
    result(first.stop());
    result(second.awaitEventsOf("Stoppable|1", TIMEOUT));
    result(second.stop());

    assertThat(before).containsExactly("a");
    assertThat(after).endsWith("b");
  }

  private static JournalProjection start(List<String> seen, CompletableFuture<Done> handled) {
    return JournalProjection.<String>start(
        SharedNode.system.classicSystem(),
        "stoppable",
        "Stoppable",
        envelope -> {
          seen.add(envelope.event());
          return handled;
        });
  }
}
