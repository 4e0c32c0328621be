package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.internal.core.MachinesStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MachineCheckpointTest {
  record Add() implements Command<Integer, Integer> {}

  record Added() {}

  record Doubled() {}

  private final AtomicInteger appliedEvents = new AtomicInteger();
  private final MachineType<Object, Integer> counter =
      MachineType.<Object, Integer>of("counter", 0)
          .onCommand(
              Add.class,
              (count, add, effects) -> effects.persist(new Added()).thenReply(sum -> sum))
          .onEvent(
              Added.class,
              (count, added) -> {
                appliedEvents.incrementAndGet();
                return count + 1;
              })
          .withPartitions(1);

  private static int add(
      TidemarkTestKit kit, MachineType<Object, Integer> type, String idempotencyKey) {
    return Machines.get(kit.node(1))
        .init(type)
        .refFor("visits")
        .ask(new Add(), idempotencyKey)
        .toCompletableFuture()
        .join();
  }

  private void restart(TidemarkTestKit kit) {
    kit.stop(1);
    appliedEvents.set(0);
    kit.restart(1);
  }

  @Test
  void a_checkpoint_from_before_a_compaction_is_deleted_even_if_its_type_is_never_started_again()
      throws IOException {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      Path directory = LogCorruption.directoryOf(kit, 1);
      add(kit, counter, "first");
      kit.stop(1);
      Path checkpoint;
      try (Stream<Path> files = Files.walk(directory)) {
        checkpoint = files.filter(it -> it.endsWith("streams")).findFirst().orElseThrow();
      }
      byte[] outdated = Files.readAllBytes(checkpoint);
      kit.restart(1);
      add(kit, counter, "second");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () ->
                  kit.client()
                      .admin()
                      .compact(counter.topic())
                      .toCompletableFuture()
                      .join()
                      .skipped()
                      .isEmpty());
      kit.stop(1);
      Files.write(checkpoint, outdated);

      kit.restart(1);

      await().atMost(Duration.ofMinutes(1)).until(() -> Files.notExists(checkpoint));
      assertThat(add(kit, counter, "third")).isEqualTo(3);
    }
  }

  private static boolean startedWithCurrentSamples(TidemarkTestKit kit) {
    return Services.of(Node.of(kit.node(1))).standbys().nodeStart().hasCurrentSamples();
  }

  private void addAndAwaitReleaseCheck(TidemarkTestKit kit, String idempotencyKey) {
    add(kit, counter, idempotencyKey);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                Services.of(Node.of(kit.node(1))).standbys().status().stream()
                    .anyMatch(
                        it ->
                            it.topic().equals(counter.topic())
                                && it.releaseCheck() == ReleaseCheckStatus.PASSED
                                && it.state() instanceof MachinesStatus machines
                                && machines.commands() > 0));
  }

  @Test
  void a_graceful_shutdown_that_cannot_write_its_checkpoint_leaves_no_current_sample()
      throws IOException {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      Path directory = LogCorruption.directoryOf(kit, 1);
      addAndAwaitReleaseCheck(kit, "first");
      restart(kit);
      assertThat(startedWithCurrentSamples(kit)).isTrue();

      addAndAwaitReleaseCheck(kit, "second");
      Path obstacle;
      try (Stream<Path> files = Files.walk(directory)) {
        Path checkpoint = files.filter(it -> it.endsWith("streams")).findFirst().orElseThrow();
        obstacle = Files.createDirectory(DurableFiles.temporaryPathFor(checkpoint));
      }
      kit.stop(1);
      Files.deleteIfExists(obstacle);
      kit.restart(1);
      assertThat(startedWithCurrentSamples(kit)).isFalse();

      addAndAwaitReleaseCheck(kit, "third");
      restart(kit);
      assertThat(startedWithCurrentSamples(kit)).isTrue();
    }
  }

  @Test
  void a_graceful_restart_replays_only_a_sample_unless_the_event_classes_have_changed() {
    int counterCount = 500;
    // The release check replays each of its 100 sampled state machines twice.
    int sampledEvents = 200;
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      add(kit, counter, "first");
      MachineSet<Object, Integer> counters = Machines.get(kit.node(1)).init(counter);
      IntStream.range(0, counterCount)
          .mapToObj(id -> counters.refFor("page-" + id).ask(new Add()).toCompletableFuture())
          .toList()
          .forEach(CompletableFuture::join);

      restart(kit);
      assertThat(add(kit, counter, "first")).isEqualTo(1);
      assertThat(appliedEvents).hasValueLessThanOrEqualTo(sampledEvents);
      assertThat(add(kit, counter, "second")).isEqualTo(2);

      restart(kit);
      assertThat(add(kit, counter.onEvent(Doubled.class, (count, it) -> 2 * count), "first"))
          .isEqualTo(1);
      assertThat(appliedEvents).hasValueGreaterThan(counterCount);
    }
  }
}
