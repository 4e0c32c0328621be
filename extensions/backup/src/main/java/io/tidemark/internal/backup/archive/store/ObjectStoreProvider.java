package io.tidemark.internal.backup.archive.store;

import com.typesafe.config.Config;
import java.net.URI;

/**
 * Creates the {@link ObjectStore} for URLs with one scheme, such as {@code s3}. Providers are found
 * through {@link java.util.ServiceLoader}, so that support for a store can live in an optional
 * module.
 */
public interface ObjectStoreProvider {

  /** Returns the URL scheme that this provider handles, such as {@code s3}. */
  String scheme();

  /**
   * Opens the store without contacting it, so that a node can start while it is unreachable.
   *
   * @param config the actor system's whole configuration
   * @throws IllegalArgumentException when the URL or a setting is wrong
   */
  ObjectStore open(URI url, Config config);
}
