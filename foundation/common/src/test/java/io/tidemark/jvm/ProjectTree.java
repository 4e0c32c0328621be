package io.tidemark.jvm;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the project's modules and files, for the tests that check sources and documents.
 *
 * <p>A test that lists a folder to find the modules still passes after a module has moved, although
 * it no longer checks that module. This class therefore reads the modules from the root POM, and
 * throws an exception instead of returning an empty list.
 */
public final class ProjectTree {
  /** The absolute path of the folder that has the root POM. */
  public static final Path ROOT = findRoot();

  /** The modules of profiles do not match, because their paths contain a property. */
  private static final Pattern MODULE = Pattern.compile("<module>([\\w/-]+)</module>");

  /** A Maven module. Its name is the last part of its folder's path, such as {@code client}. */
  public record Module(Path folder) {
    public String name() {
      return folder.getFileName().toString();
    }

    public boolean isPublished() {
      return !read(folder.resolve("pom.xml")).contains("<maven.deploy.skip>true");
    }

    /** Returns the files below a folder such as {@code src/main}, if the module has that folder. */
    public List<Path> files(String subfolder, String suffix) {
      Path start = folder.resolve(subfolder);
      if (!Files.isDirectory(start)) {
        return List.of();
      }
      return filesBelow(start).filter(it -> it.toString().endsWith(suffix)).toList();
    }
  }

  private ProjectTree() {}

  /** Returns the modules that the root POM lists, in its order. */
  public static List<Module> modules() {
    return modulesOf(ROOT);
  }

  static List<Module> modulesOf(Path root) {
    Path pom = root.resolve("pom.xml");
    List<Module> modules = new ArrayList<>();
    for (var match : MODULE.matcher(read(pom)).results().toList()) {
      Path folder = root.resolve(match.group(1));
      if (!Files.exists(folder.resolve("pom.xml"))) {
        throw new IllegalStateException(pom + " lists " + match.group(1) + ", which has no POM");
      }
      modules.add(new Module(folder));
    }
    if (modules.isEmpty()) {
      throw new IllegalStateException(pom + " lists no modules");
    }
    return modules;
  }

  public static List<Module> publishedModules() {
    return modules().stream().filter(Module::isPublished).toList();
  }

  public static Module module(String name) {
    return modules().stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("The root POM has no module " + name));
  }

  /** Returns the files in {@code src/main} of the published modules whose names have a suffix. */
  public static List<Path> publishedFiles(String suffix) {
    List<Path> files =
        publishedModules().stream().flatMap(it -> it.files("src/main", suffix).stream()).toList();
    if (files.isEmpty()) {
      throw new IllegalStateException("No published module has a file that ends with " + suffix);
    }
    return files;
  }

  /**
   * Returns all files whose names have a suffix, also outside of the modules, but no build output.
   */
  public static List<Path> allFiles(String suffix) {
    return filesBelow(ROOT).filter(it -> it.toString().endsWith(suffix)).toList();
  }

  /** Returns the only file of the project that has a name such as {@code ThreeNodesTest.java}. */
  public static Path file(String name) {
    List<Path> found = allFiles(name).stream().filter(it -> it.endsWith(name)).toList();
    if (found.size() != 1) {
      throw new IllegalArgumentException("Expected one file " + name + ", but found " + found);
    }
    return found.get(0);
  }

  /**
   * Returns a file itself, or the files below a folder, except build output and Git's own files.
   */
  public static Stream<Path> filesBelow(Path start) {
    if (!Files.isDirectory(start)) {
      return Stream.of(start);
    }
    try (Stream<Path> entries = Files.list(start)) {
      return entries.sorted().toList().stream()
          .filter(it -> !it.endsWith("target") && !it.endsWith(".git"))
          .flatMap(ProjectTree::filesBelow);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the absolute path of an existing file or folder, given its path from the root. */
  public static Path path(String fromRoot) {
    Path path = ROOT.resolve(fromRoot);
    if (!Files.exists(path)) {
      throw new IllegalArgumentException(path + " does not exist");
    }
    return path;
  }

  /** Returns the text of a file, given its path from the root, such as {@code README.md}. */
  public static String read(String fromRoot) {
    return read(path(fromRoot));
  }

  public static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Maven and IDEs run a test in its module's folder, which may be at any depth. */
  private static Path findRoot() {
    Path start = Path.of("").toAbsolutePath();
    for (Path folder = start; folder != null; folder = folder.getParent()) {
      if (Files.exists(folder.resolve(".mvn/maven.config"))) {
        return folder;
      }
    }
    throw new IllegalStateException(start + " is not inside of Tidemark's source tree");
  }
}
