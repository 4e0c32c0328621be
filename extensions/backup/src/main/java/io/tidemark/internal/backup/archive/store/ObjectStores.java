package io.tidemark.internal.backup.archive.store;

import com.typesafe.config.Config;
import java.net.URI;
import java.nio.file.Path;
import java.util.ServiceLoader;

/**
 * Opens the {@link ObjectStore} for a configured URL: a shared directory for a path or a {@code
 * file:} URL, and otherwise the store of the matching {@link ObjectStoreProvider}.
 */
public final class ObjectStores {
  private ObjectStores() {}

  /**
   * Opens the store without contacting it.
   *
   * @param url a directory's path, a {@code file:} URL, or the URL of a provider
   * @param config the actor system's whole configuration
   * @throws IllegalArgumentException when the URL is wrong, or its module is missing
   */
  public static ObjectStore open(String url, Config config) {
    if (!url.matches("[A-Za-z][A-Za-z0-9+.-]+:.*")) {
      return new DirectoryObjectStore(Path.of(url));
    }
    URI uri = URI.create(url);
    if (uri.getScheme().equals("file")) {
      return new DirectoryObjectStore(Path.of(uri));
    }
    for (ObjectStoreProvider provider :
        ServiceLoader.load(ObjectStoreProvider.class, ObjectStores.class.getClassLoader())) {
      if (provider.scheme().equals(uri.getScheme())) {
        return provider.open(uri, config);
      }
    }
    if (uri.getScheme().equals("s3")) {
      throw new IllegalArgumentException(
          "a store in S3 needs the dependency tidemark-s3; add it to the application");
    }
    throw new IllegalArgumentException(
        "no store has the scheme %s; use a directory or s3://BUCKET/PREFIX"
            .formatted(uri.getScheme()));
  }
}
