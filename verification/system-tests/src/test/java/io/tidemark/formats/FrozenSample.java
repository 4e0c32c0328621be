package io.tidemark.formats;

import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The two kinds of stored data that have a format version as a whole. Each version of each kind has
 * a sample in a ZIP file, such as {@code directory-12.zip}, which is never written again.
 */
enum FrozenSample {
  /** The data directories of a cluster, in the folders {@code node-1} to {@code node-3}. */
  DIRECTORY("directory", 12, DirectoryIdentity.class, "FORMAT_VERSION"),

  /** The backup store of that cluster. */
  BACKUP("backup", 9, BackupManifest.class, "VERSION");

  /** The position of the format version in a backup manifest, after the checksum. */
  private static final int MANIFEST_VERSION_POSITION = 4;

  final String label;
  final int firstReleasedVersion;
  private final Class<?> owner;
  private final String constant;

  FrozenSample(String label, int firstReleasedVersion, Class<?> owner, String constant) {
    this.label = label;
    this.firstReleasedVersion = firstReleasedVersion;
    this.owner = owner;
    this.constant = constant;
  }

  String constantName() {
    return owner.getSimpleName() + "." + constant;
  }

  /** Returns the highest format version of this build. */
  int currentVersion() {
    try {
      Field field = owner.getDeclaredField(constant);
      field.setAccessible(true);
      return field.getInt(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + constantName(), e);
    }
  }

  /** Returns the format versions that this build must open. */
  IntStream versions() {
    return IntStream.rangeClosed(firstReleasedVersion, currentVersion());
  }

  Path file(int version) {
    return Path.of("src/test/resources/formats", label + "-" + version + ".zip");
  }

  /** Unpacks the sample into a new folder below {@code parent}, and returns that folder. */
  Path unpack(int version, Path parent) throws IOException {
    Path target = parent.resolve(label);
    try (FileSystem zip = FileSystems.newFileSystem(file(version));
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      for (Path entry : entries.toList()) {
        Files.copy(entry, target.resolve(entry.toString().substring(1)));
      }
    }
    return target;
  }

  /** Returns the format version of each data directory, or of each manifest, below a folder. */
  List<Integer> versionsIn(Path folder) throws IOException {
    List<Integer> versions = new ArrayList<>();
    for (Path file : filesBelow(folder)) {
      if (this == DIRECTORY && file.endsWith(DirectoryIdentity.FILE_NAME)) {
        versions.add(DirectoryIdentity.read(file.getParent()).formatVersion());
      } else if (this == BACKUP && file.getParent().endsWith("cuts")) {
        versions.add((int) Files.readAllBytes(file)[MANIFEST_VERSION_POSITION]);
      }
    }
    return versions;
  }

  static List<Path> filesBelow(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }
}
