package io.tidemark.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartupCpuWaitMeterTest {
  @TempDir private Path proc;

  @Test
  void only_the_main_threads_cpu_wait_since_the_first_reading_is_counted() throws IOException {
    StartupCpuWaitMeter starts = new StartupCpuWaitMeter(proc);
    waited("10/task/11", 500);
    waited("20/task/21", 1);
    assertEquals(0, starts.longestWaitNanos(List.of(10L, 20L, 30L)));

    waited("20/task/20", 900);
    waited("20/task/21", 81);

    assertEquals(80, starts.longestWaitNanos(List.of(10L, 20L, 30L)));
  }

  private void waited(String thread, long nanos) throws IOException {
    Path stats = Files.createDirectories(proc.resolve(thread)).resolve("schedstat");
    Files.writeString(stats, "4 " + nanos + " 7\n");
  }
}
