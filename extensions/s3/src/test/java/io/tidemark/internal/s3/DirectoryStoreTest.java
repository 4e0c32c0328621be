package io.tidemark.internal.s3;

import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends ObjectStoreContract {
  @TempDir private Path dir;

  @Override
  ObjectStore open() {
    return ObjectStores.open(dir.resolve("backups").toString(), ConfigFactory.empty());
  }
}
