package io.tidemark.internal.storage.directory;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.LogFolderNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Maintains a text file that lists the folders of all logs in the local journal, one per line.
 * Without this list, a log whose folder was removed by hand would look like a new log, and the loss
 * of its records would go unnoticed. If the flush of already acknowledged entries fails, the folder
 * is listed again as {@code !name}, which means that the log may lack those entries.
 *
 * <p>The file is not flushed when a new folder is added. If a power loss removes such lines, the
 * next start adds them again from the existing folders.
 */
public final class LogFolderManifest {
  /** The leading dot keeps this name from colliding with the folder of any persistence ID. */
  public static final String FILE = ".manifest";

  private static final String SUSPECT_PREFIX = "!";

  private LogFolderManifest() {}

  /** Adds the folder of a new log. */
  public static synchronized void add(Path folder) throws IOException {
    append(folder, "", /* flush= */ false);
  }

  /** Records that the log may lack entries, even if a later flush succeeds. Flushes the file. */
  public static synchronized void markSuspect(Path folder) throws IOException {
    append(folder, SUSPECT_PREFIX, /* flush= */ true);
  }

  private static void append(Path folder, String prefix, boolean flush) throws IOException {
    byte[] line = (prefix + folder.getFileName() + "\n").getBytes(StandardCharsets.US_ASCII);
    try (FileChannel file = DurableFiles.openOrCreate(folder.resolveSibling(FILE))) {
      DurableFiles.writeFully(file, ByteBuffer.wrap(line), file.size());
      if (flush) {
        file.force(true);
      }
    }
  }

  /** Records that all acknowledged entries of the log were found and are on disk. */
  public static synchronized void clearSuspect(Path folder) throws IOException {
    Path file = folder.resolveSibling(FILE);
    String line = SUSPECT_PREFIX + folder.getFileName() + "\n";
    String content = read(file);
    if (content.contains(line)) {
      write(file, content.replace(line, ""));
    }
  }

  /** Removes the lines of a log that is about to be deleted. */
  public static synchronized void remove(Path folder) throws IOException {
    Path file = folder.resolveSibling(FILE);
    String name = folder.getFileName().toString();
    List<String> lines = new ArrayList<>(read(file).lines().toList());
    if (lines.removeIf(line -> folderNameOf(line).equals(name))) {
      write(file, joinLines(lines));
    }
  }

  private static String read(Path file) throws IOException {
    return DurableFiles.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
  }

  /**
   * Reads the list, and adds folders that are missing in it.
   *
   * @return the lines of logs that are gone or may lack entries
   */
  static synchronized List<String> reconcile(Path journalFolder) throws IOException {
    if (!DurableFiles.exists(journalFolder)) {
      return List.of();
    }
    Path file = journalFolder.resolve(FILE);
    String content = read(file);
    Collection<String> existingFolders = listFolderNames(journalFolder);
    Collection<String> allLines = new TreeSet<>(existingFolders);
    // Ignore an incomplete last line, which a crash can leave and which would look like a lost log.
    content.substring(0, content.lastIndexOf('\n') + 1).lines().forEach(allLines::add);
    String updatedContent = joinLines(allLines);
    if (!updatedContent.equals(content)) {
      write(file, updatedContent);
    }
    allLines.removeAll(existingFolders);
    return List.copyOf(allLines);
  }

  /** Returns the folder name in a line of the file, without any leading {@code !}. */
  static String folderNameOf(String line) {
    return line.startsWith(SUSPECT_PREFIX) ? line.substring(SUSPECT_PREFIX.length()) : line;
  }

  /**
   * Removes these lines, which {@link #reconcile} returned and which have been reported. Lines that
   * were added since then stay.
   */
  static synchronized void removeReported(Path journalFolder, List<String> reportedLines)
      throws IOException {
    List<String> lines = new ArrayList<>(read(journalFolder.resolve(FILE)).lines().toList());
    reportedLines.forEach(lines::remove);
    write(journalFolder.resolve(FILE), joinLines(lines));
  }

  private static Collection<String> listFolderNames(Path journalFolder) throws IOException {
    Collection<String> names = new TreeSet<>();
    for (Path folder : DurableFiles.listFolders(journalFolder)) {
      LogFolderNames.requirePortable(folder);
      names.add(folder.getFileName().toString());
    }
    return names;
  }

  private static String joinLines(Collection<String> names) {
    return names.stream().map(name -> name + "\n").collect(Collectors.joining());
  }

  private static void write(Path file, String lines) throws IOException {
    DurableFiles.replace(file, ByteBuffer.wrap(lines.getBytes(StandardCharsets.US_ASCII)));
  }
}
