package io.tidemark.internal.backup.archive.store;

import java.util.regex.Pattern;

/**
 * The limits on names and reads that every {@link ObjectStore} applies. Others may be able to write
 * to the store, so a name that is read from the store must not be a path to somewhere outside, such
 * as {@code ../x}, and the size of an object must not decide how much memory a node allocates.
 */
public final class StoreLimits {
  /** The maximum amount of heap that one listing, or the bytes of one backup manifest, may take. */
  public static final int MAX_METADATA_BYTES =
      (int) Math.max(16 << 20, Math.min(512 << 20, Runtime.getRuntime().maxMemory() / 16));

  private static final int MAX_READ_BYTES = 2 * MAX_METADATA_BYTES;
  private static final String NAME_PART_REGEX = "(?!\\.)[ -~&&[^/\\\\]]{1,255}+";
  private static final Pattern NAME_PATTERN =
      Pattern.compile("(?:%1$s/){0,8}(?:%1$s)?".formatted(NAME_PART_REGEX));

  private StoreLimits() {}

  /**
   * Returns whether an object or a folder may have this name. A valid name is at most eight folders
   * deep and consists of printable ASCII without backslashes. No part of it is empty, longer than
   * 255 characters, or begins with a dot.
   */
  public static boolean isValidName(String name) {
    return NAME_PATTERN.matcher(name).matches();
  }

  /** Returns the name, or throws an {@link IllegalArgumentException} if it is not valid. */
  public static String requireValidName(String name) {
    if (!isValidName(name)) {
      throw new IllegalArgumentException(
          "'%.200s' is not a valid name in an object store".formatted(name));
    }
    return name;
  }

  /**
   * Returns the size of a read, or throws if the heap is too small for it. The exception does not
   * mark the object as missing or damaged, because such objects are deleted, and a node with a
   * larger heap may be able to read this one.
   */
  public static int requireReadable(long bytes, String url) {
    if (bytes > MAX_READ_BYTES) {
      throw new ObjectStoreException(
          "the object %s is damaged, or too large for this node: a read needs %s bytes, and the limit is %s. Put an intact copy back, or give the node a larger heap"
              .formatted(url, bytes, MAX_READ_BYTES),
          null);
    }
    return (int) bytes;
  }

  /**
   * Returns how many bytes to read from a response of unknown length: as many as were requested,
   * but at most one more than {@link #requireReadable} accepts, so that an oversized object is
   * detected.
   */
  public static int bytesToRead(int maxBytes) {
    return Math.min(maxBytes, MAX_READ_BYTES + 1);
  }
}
