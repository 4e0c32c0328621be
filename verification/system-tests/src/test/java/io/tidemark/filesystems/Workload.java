package io.tidemark.filesystems;

import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Writes to topics, state machines and entities at once, and later finds the acknowledged writes
 * that are missing. Each acknowledgement is appended to a file, so that another process can tell
 * exactly which writes had been acknowledged when it suspended this JVM.
 */
final class Workload {
  /** Enough for a new segment, a compaction and an entity's snapshot. */
  private static final int WRITES_FOR_PROGRESS = 80;

  private final TidemarkTestKit cluster;
  private final Path file = Files.createTempFile("acknowledged", ".txt");
  private final List<NumberWriter> writers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final Map<String, Integer> progress = new ConcurrentHashMap<>();

  Workload(TidemarkTestKit cluster) throws IOException {
    this.cluster = cluster;
    for (TopicWriter.Topic topic : TopicWriter.Topic.values()) {
      writers.addAll(TopicWriter.create(topic, cluster));
    }
    for (int id = 1; id <= 2; id++) {
      writers.add(new MachineCounter(id));
      writers.add(new EntityCounter(id));
    }
  }

  Path acknowledgementFile() {
    return file;
  }

  /** Starts the writers, and waits until all of them have made progress. */
  void start() {
    for (NumberWriter writer : writers) {
      Thread thread = new Thread(() -> writeUntilInterrupted(writer), writer.name());
      threads.add(thread);
      thread.start();
    }
    awaitProgress();
  }

  private void writeUntilInterrupted(NumberWriter writer) {
    Supplier<CompletionStage<Long>> write = writer.connect(cluster.node(1));
    try (var acknowledgements = new FileOutputStream(file.toFile(), true)) {
      while (!Thread.interrupted()) {
        String line = prefixOf(writer) + write.get().toCompletableFuture().get() + "\n";
        acknowledgements.write(line.getBytes(StandardCharsets.UTF_8));
        progress.merge(writer.name(), 1, Integer::sum);
        // Keep the fast writers from filling the disk while a slow one is still starting.
        Thread.sleep(progress.get(writer.name()) / WRITES_FOR_PROGRESS);
      }
    } catch (InterruptedException stopped) {
      // The pending write does not count as acknowledged.
    } catch (IOException | ExecutionException e) {
      throw new IllegalStateException("Cannot write to " + writer.name(), e);
    }
  }

  private static String prefixOf(NumberWriter writer) {
    return writer.name() + "=";
  }

  void awaitProgress() {
    writers.forEach(writer -> progress.put(writer.name(), 0));
    ConditionPoller.pollUntil(
        "all writers to make progress",
        () -> progress,
        counts -> Collections.min(counts.values()) >= WRITES_FOR_PROGRESS);
  }

  void stop() {
    threads.forEach(Thread::interrupt);
    ConditionPoller.pollUntil(
        "the writers to stop",
        () -> threads.stream().filter(Thread::isAlive).toList(),
        List::isEmpty);
    threads.clear();
  }

  /** Returns the lines of the acknowledgement file whose writes the cluster no longer has. */
  List<String> lostWrites() throws IOException {
    List<String> acknowledged = Files.readAllLines(file);
    List<String> lost = new ArrayList<>();
    for (NumberWriter writer : writers) {
      LongPredicate hasSurvived = writer.readBack(cluster);
      String prefix = prefixOf(writer);
      acknowledged.stream()
          .filter(line -> line.startsWith(prefix))
          .filter(line -> !hasSurvived.test(Long.parseLong(line.substring(prefix.length()))))
          .forEach(lost::add);
    }
    System.out.printf("Lost %s of %s acknowledged writes%n", lost.size(), acknowledged.size());
    return lost;
  }
}
