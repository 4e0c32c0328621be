package io.tidemark.bench.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Evicts files from Linux's page cache, so that a benchmark reads from the disk even on a host with
 * much memory. It uses GNU {@code dd}, which needs no privileges. Memory-mapped pages stay cached.
 */
final class PageCache {
  /** Each file needs a process of its own, and a node has hundreds of files. */
  private static final int PROCESSES = 16;

  private PageCache() {}

  /** Evicts all files below a directory. */
  static void evict(File directory) throws ExecutionException, InterruptedException {
    ExecutorService threads = Executors.newFixedThreadPool(PROCESSES);
    try {
      List<Callable<File>> tasks =
          filesBelow(directory)
              .<Callable<File>>map(
                  file ->
                      () -> {
                        evictFile(file);
                        return file;
                      })
              .toList();
      for (Future<File> result : threads.invokeAll(tasks)) {
        result.get();
      }
    } finally {
      threads.shutdown();
    }
  }

  private static Stream<File> filesBelow(File file) {
    File[] children = file.listFiles();
    return children == null ? Stream.of(file) : Stream.of(children).flatMap(PageCache::filesBelow);
  }

  private static void evictFile(File file) throws IOException, InterruptedException {
    // This writes nothing. It flushes the file first, because Linux evicts only clean pages.
    Process dd =
        new ProcessBuilder(
                "dd", "of=" + file, "oflag=nocache", "conv=nocreat,notrunc,fdatasync", "count=0")
            .redirectErrorStream(true)
            .start();
    String output = new String(dd.getInputStream().readAllBytes(), UTF_8);
    // A running node may have deleted the file in the meantime.
    if (dd.waitFor() != 0 && file.exists()) {
      throw new IOException(
          "cannot evict %s from the page cache, which needs GNU dd: %s".formatted(file, output));
    }
  }
}
