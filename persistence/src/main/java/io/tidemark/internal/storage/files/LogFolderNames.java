package io.tidemark.internal.storage.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Encodes persistence IDs as folder names that are safe on every file system, including those that
 * ignore case. All characters except {@code [a-z0-9_~.-]} are percent-encoded in lower-case hex; so
 * are a leading or trailing dot, and the first letter of a name that Windows or a file manager
 * reserves. A name longer than 200 bytes becomes {@code =} and the ID's SHA-256, and a file in the
 * folder stores the ID.
 */
public final class LogFolderNames {
  private static final int MAX_NAME_LENGTH = 200;
  private static final String ID_FILE = "id";

  private static final Pattern WINDOWS_DEVICE =
      Pattern.compile("(con|prn|aux|nul|com\\d|lpt\\d)(\\..*)?", Pattern.DOTALL);

  private LogFolderNames() {}

  public static String encode(String persistenceId) {
    if (persistenceId.isEmpty()) {
      throw new IllegalArgumentException("A persistence id must not be empty");
    }
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(persistenceId)) {
      // UTF-8 encoding turns an unpaired surrogate into a question mark, so two different IDs could
      // get the same folder.
      throw new IllegalArgumentException(
          "A persistence id must be valid Unicode; this one contains half of a surrogate pair: "
              + persistenceId.codePoints().limit(50).mapToObj(Integer::toHexString).toList());
    }
    byte[] utf8 = persistenceId.getBytes(StandardCharsets.UTF_8);
    StringBuilder name = new StringBuilder(utf8.length + 8);
    for (int i = 0; i < utf8.length; i++) {
      char c = (char) (utf8[i] & 0xff);
      // Windows drops a trailing dot, so "a." would share the folder of "a".
      boolean mustEscape =
          (i == 0 && isReserved(persistenceId)) || (i == utf8.length - 1 && c == '.');
      if (isSafeCharacter(c) && !mustEscape) {
        name.append(c);
      } else {
        name.append('%').append(HexFormat.of().toHexDigits(utf8[i]));
      }
    }
    return name.length() <= MAX_NAME_LENGTH ? name.toString() : "=" + sha256(utf8);
  }

  private static boolean isReserved(String name) {
    return StrayFiles.isStray(name) || WINDOWS_DEVICE.matcher(name).matches();
  }

  /**
   * Rejects a folder with a name that should have been percent-encoded. The journal looks under the
   * encoded name, so the log would appear empty.
   */
  public static void requirePortable(Path folder) throws IOException {
    String name = folder.getFileName().toString();
    if (isReserved(name) || name.endsWith(".")) {
      throw new IOException(
          "the folder %s has a name that is not portable. Rename it, and the snapshots' folder of the same name, to %s"
              .formatted(folder, encode(decode(name))));
    }
  }

  private static boolean isSafeCharacter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || "-_.~".indexOf(c) >= 0;
  }

  private static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java platform must support SHA-256", e);
    }
  }

  /**
   * Creates a persistence ID's folder durably. If the folder's name is a hash, also stores the ID
   * in a file inside it.
   */
  public static void createFolder(Path folder, String persistenceId) throws IOException {
    createFolder(folder, persistenceId, /* flush= */ true);
  }

  /**
   * Creates a persistence ID's folder. If the folder's name is a hash, also stores the ID in a file
   * inside it.
   *
   * @param flush whether to flush the folder before returning; if false, the parent must exist, and
   *     the caller flushes it
   */
  public static void createFolder(Path folder, String persistenceId, boolean flush)
      throws IOException {
    if (flush) {
      DurableFiles.createDirectory(folder);
    } else {
      DurableFiles.createDirectoryWithoutFlush(folder);
    }
    if (folder.getFileName().toString().startsWith("=")
        && !DurableFiles.exists(folder.resolve(ID_FILE))) {
      DurableFiles.replace(
          folder.resolve(ID_FILE), ByteBuffer.wrap(persistenceId.getBytes(StandardCharsets.UTF_8)));
    }
  }

  /**
   * Lists the persistence IDs that have a folder in the parent, or none if the parent does not
   * exist.
   */
  public static List<String> listPersistenceIds(Path parent) throws IOException {
    List<String> ids = new ArrayList<>();
    for (Path folder : DurableFiles.listFolders(parent)) {
      persistenceIdOf(folder).ifPresent(ids::add);
    }
    return ids;
  }

  /**
   * Returns the folder's persistence ID, or empty if the journal did not create the folder or was
   * interrupted while doing so.
   */
  private static Optional<String> persistenceIdOf(Path folder) throws IOException {
    String name = folder.getFileName().toString();
    String id;
    if (!name.startsWith("=")) {
      id = decode(name);
    } else if (DurableFiles.exists(folder.resolve(ID_FILE))) {
      byte[] utf8 = Files.readAllBytes(folder.resolve(ID_FILE));
      id = new String(utf8, StandardCharsets.UTF_8);
    } else {
      return Optional.empty();
    }
    return !id.isEmpty() && encode(id).equals(name) ? Optional.of(id) : Optional.empty();
  }

  /** Decodes a folder name to its ID; returns a name that contains a hash unchanged. */
  public static String decode(String name) {
    byte[] utf8 = new byte[name.length()];
    int length = 0;
    for (int i = 0; i < name.length(); i++) {
      if (name.startsWith("%", i) && isHexDigitAt(name, i + 1) && isHexDigitAt(name, i + 2)) {
        utf8[length++] = (byte) HexFormat.fromHexDigits(name, i + 1, i + 3);
        i += 2;
      } else {
        utf8[length++] = (byte) name.charAt(i);
      }
    }
    return new String(utf8, 0, length, StandardCharsets.UTF_8);
  }

  private static boolean isHexDigitAt(String name, int index) {
    return index < name.length() && HexFormat.isHexDigit(name.charAt(index));
  }
}
