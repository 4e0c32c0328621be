package io.tidemark.internal.archive.store;

import com.typesafe.config.Config;
import java.net.URI;

/** A kind of store in a module of its own, which {@link java.util.ServiceLoader} finds. */
public interface ObjectStoreProvider {

  /** The scheme of its URLs, such as {@code s3}. */
  String scheme();

  /**
   * Does not contact the store, so that a node starts while the store is away.
   *
   * @param config the actor system's whole configuration
   * @throws IllegalArgumentException when the URL or a setting is wrong
   */
  ObjectStore open(URI url, Config config);
}
