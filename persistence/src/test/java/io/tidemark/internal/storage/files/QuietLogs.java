package io.tidemark.internal.storage.files;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.tidemark.internal.storage.LocalStorage;
import org.slf4j.LoggerFactory;

/** For tests that damage thousands of logs, which all report it. */
public final class QuietLogs {
  private static final Logger JOURNAL =
      (Logger) LoggerFactory.getLogger(LocalStorage.class.getPackageName());

  private QuietLogs() {}

  public static void mute() {
    JOURNAL.setLevel(Level.OFF);
  }

  public static void restore() {
    JOURNAL.setLevel(null);
  }
}
