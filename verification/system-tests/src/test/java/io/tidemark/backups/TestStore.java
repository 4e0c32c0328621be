package io.tidemark.backups;

import java.nio.file.Path;
import java.util.UUID;

/** Chooses the store of a test, so that the same tests run with a directory and with S3. */
public final class TestStore {
  private TestStore() {}

  /** An empty store: in the bucket that {@code .ci/seaweedfs} provides, or else below the path. */
  public static String url(Path dir) {
    return System.getenv().getOrDefault("TIDEMARK_TEST_STORE", dir.toString())
        + "/"
        + UUID.randomUUID();
  }
}
