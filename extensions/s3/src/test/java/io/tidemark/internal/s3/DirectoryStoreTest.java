package io.tidemark.internal.s3;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends ObjectStoreContract {
  @TempDir private Path dir;

  @Override
  String url() {
    return dir.resolve("backups").toString();
  }
}
