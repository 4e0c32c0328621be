package io.tidemark.internal.storage.files;

import java.util.Locale;
import java.util.Set;

/**
 * Recognizes the files that file managers and copy tools leave in any directory, so that listings
 * can skip them. Checking the suffix of a name is not enough, because macOS puts a file such as
 * {@code ._1.seg} beside {@code 1.seg}.
 *
 * <p>Invariant: no log's folder has such a name, because {@link LogFolderNames} escapes persistence
 * IDs that look like one.
 */
public final class StrayFiles {
  private static final Set<String> NAMES = Set.of("thumbs.db", "desktop.ini", "icon\r");

  private StrayFiles() {}

  public static boolean isStray(String fileName) {
    return fileName.startsWith(".") || NAMES.contains(fileName.toLowerCase(Locale.ROOT));
  }
}
