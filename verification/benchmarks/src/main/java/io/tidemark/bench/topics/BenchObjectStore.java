package io.tidemark.bench.topics;

import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Option;

/**
 * Provides a temporary folder for backup benchmarks, in the directory or S3 bucket that the option
 * {@code --store} names, and removes it when the process exits. It also measures the store's raw
 * read speed as a baseline.
 */
final class BenchObjectStore {
  /** One for each node. */
  private static final int READERS = BenchCluster.NODES;

  private static final int RANGE_BYTES = 4 << 20;

  @Option(
      names = "--store",
      paramLabel = "URL",
      description =
          "The object store for the backups: a directory, or s3://BUCKET/PREFIX (default:"
              + " beside the nodes).")
  private String parent;

  private String url;

  /** Chooses the folder. It is removed when the process ends, also by Ctrl-C. */
  void prepare(ClusterOptions cluster) {
    String base = parent == null ? cluster.parent().toString() : parent;
    url = base.replaceFirst("(\\?|$)", "/tidemark-bench-" + UUID.randomUUID() + "$1");
    try (ObjectStore store = open()) {
      // A wrong bucket fails here, and not after the nodes have started.
      store.list("", "", 1);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::remove, "bench-store-clean-up"));
  }

  String url() {
    return url;
  }

  /** For the report. */
  String kind() {
    return url.startsWith("s3:") ? "s3" : "directory";
  }

  String nodeOption() {
    return "-Dtidemark.backup.url=" + url;
  }

  private ObjectStore open() {
    return ObjectStores.open(url, ConfigFactory.empty());
  }

  /**
   * The store's own speed in bytes a second, without nodes and without any check.
   *
   * @param topic whose objects it reads
   */
  double readSpeed(UUID topic) throws Exception {
    ExecutorService readers = Executors.newFixedThreadPool(READERS);
    try (ObjectStore store = open()) {
      List<Callable<Long>> reads =
          store.list("", "", Integer.MAX_VALUE).stream()
              .filter(it -> it.contains(topic.toString()))
              .<Callable<Long>>map(it -> () -> read(store, it))
              .toList();
      long start = System.nanoTime();
      long bytes = 0;
      for (Future<Long> read : readers.invokeAll(reads)) {
        bytes += read.get();
      }
      return bytes * 1e9 / (System.nanoTime() - start);
    } finally {
      readers.shutdownNow();
    }
  }

  private static long read(ObjectStore store, String name) {
    long position = 0;
    ByteBuffer range;
    do {
      range = store.get(name, position, RANGE_BYTES);
      position += range.remaining();
    } while (range.remaining() == RANGE_BYTES);
    return position;
  }

  private void remove() {
    try (ObjectStore store = open()) {
      store.list("", "", Integer.MAX_VALUE).forEach(store::delete);
      if (!url.contains(":") && Files.exists(Path.of(url))) {
        TemporaryDirectories.delete(Path.of(url));
      }
    } catch (IOException | RuntimeException e) {
      System.err.println("cannot remove " + url + ": " + e.getMessage());
    }
  }
}
