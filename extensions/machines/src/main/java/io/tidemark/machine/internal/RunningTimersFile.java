package io.tidemark.machine.internal;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import io.tidemark.internal.journal.files.WindowsFiles;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.machine.internal.core.timers.TimerCrashGuard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

/**
 * Records in a file which state machine timers are currently executing on this node, so that the
 * next start can name a timer whose handler crashed the JVM. This class is thread-safe.
 *
 * <p>The file is memory-mapped, so an update needs no system call and survives the death of the
 * process. On Windows, nothing is recorded. The next process only logs the names, because a timer
 * may have been running by coincidence. An operator can then list the timer in {@code
 * tidemark.paused-timers}, which keeps it from running. Received messages and external calls are
 * treated like timers.
 */
public final class RunningTimersFile implements TimerCrashGuard {
  private static final String FILE = "running-timers";
  private static final int SLOTS = 128;
  private static final int SLOT_CHARS = 256;
  private static final char[] EMPTY = new char[SLOT_CHARS];
  private static final String ALLOWED =
      "a list of TYPE/MACHINE/KEY; a * at the end matches any suffix";

  private final List<String> pausedPatterns;
  private final Deque<CharBuffer> freeSlots = new ConcurrentLinkedDeque<>();

  /**
   * @throws IllegalArgumentException if the setting is invalid
   */
  public RunningTimersFile(Config config, Path directory, Consumer<String> warn) {
    pausedPatterns = config.getStringList(SETTING);
    if (!pausedPatterns.stream().allMatch(it -> it.matches("(?s).*\\*|.+/.+/.+"))) {
      new SettingsReader(config).fail(SETTING, pausedPatterns, ALLOWED);
    }
    Path file = directory.resolve(FILE);
    try {
      if (Files.exists(file)) {
        report(ByteBuffer.wrap(Files.readAllBytes(file)).asCharBuffer().toString(), warn);
      }
      // Windows could not delete the directory until the garbage collector has released the
      // mapping.
      if (!WindowsFiles.isWindows(file)) {
        map(file);
      }
    } catch (IOException | UnsupportedOperationException e) {
      warn.accept(
          "Cannot use %s. Timers run, but the next start cannot identify a timer that crashes the JVM: %s"
              .formatted(file, e));
    }
  }

  private static void report(String slots, Consumer<String> warn) {
    for (String name : slots.split("\0+", -1)) {
      if (!name.isEmpty()) {
        warn.accept(
            "The last process of this node exited while the timer %1$s ran. If that happens again, start all nodes with %2$s = [%1$s], which parks the timer"
                .formatted(ConfigUtil.quoteString(name), SETTING));
      }
    }
  }

  private void map(Path file) throws IOException {
    byte[] zeros = new byte[SLOTS * SLOT_CHARS * Character.BYTES];
    // Overwrite the file with zeros. Writing to a sparse mapping would fail on a full disk, and
    // truncating the file would break an earlier mapping of it.
    Files.write(file, zeros, CREATE, WRITE);
    try (FileChannel channel = FileChannel.open(file, READ, WRITE)) {
      CharBuffer all = channel.map(FileChannel.MapMode.READ_WRITE, 0, zeros.length).asCharBuffer();
      for (int i = 0; i < SLOTS; i++) {
        freeSlots.add(all.slice(i * SLOT_CHARS, SLOT_CHARS));
      }
    }
  }

  @Override
  public boolean isPaused(String name) {
    for (String pattern : pausedPatterns) {
      if (pattern.endsWith("*")
          ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
          : name.equals(pattern)) {
        return true;
      }
    }
    return false;
  }

  /**
   * An {@code Error} deliberately leaves the timer's name in the file, because Akka exits the JVM
   * on a fatal error.
   */
  @Override
  public void run(String name, Runnable command) {
    CharBuffer slot = freeSlots.poll();
    if (slot == null) {
      command.run();
      return;
    }
    slot.put(name.length() < SLOT_CHARS ? name : name.substring(0, SLOT_CHARS - 2) + "*");
    try {
      command.run();
    } catch (RuntimeException e) {
      release(slot);
      throw e;
    }
    release(slot);
  }

  private void release(CharBuffer slot) {
    freeSlots.push(slot.put(0, EMPTY, 0, slot.position()).clear());
  }
}
