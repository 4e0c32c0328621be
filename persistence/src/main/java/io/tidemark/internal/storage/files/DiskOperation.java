package io.tidemark.internal.storage.files;

import java.io.IOException;

/**
 * An action like {@link Runnable} that may throw an {@link IOException}, for passing file
 * operations as callbacks.
 */
@FunctionalInterface
public interface DiskOperation {
  void run() throws IOException;
}
