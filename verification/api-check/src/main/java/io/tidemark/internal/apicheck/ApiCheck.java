package io.tidemark.internal.apicheck;

import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that programs which were written for the released commit work with the current build, and
 * prints all breaks that are not accepted. The script {@code .ci/api} builds both, and then starts
 * this class in the project's root.
 */
public final class ApiCheck {
  private ApiCheck() {}

  /**
   * Runs the check, and exits with code 1 if it fails.
   *
   * @param args the folder of the released sources, and the class paths of the released jars, the
   *     current jars and the libraries
   */
  public static void main(String[] args) throws Exception {
    Path root = Path.of("").toAbsolutePath();
    List<Path> libraries = Build.splitPaths(args[3]);
    Build released = new Build(Path.of(args[0]).toRealPath(), Build.splitPaths(args[1]), libraries);
    Build current = new Build(root, Build.splitPaths(args[2]), libraries);
    ReleasedTexts texts = ReleasedTexts.read(released.sources());

    List<Break> breaks = new ArrayList<>();
    for (Findings part : compare(released, current, texts)) {
      System.out.println("API: checked " + part.checkedCount() + " " + part.subject());
      breaks.addAll(part.breaks());
    }

    String list = Files.readString(root.resolve(AcceptedBreaks.FILE));
    String changelog = Files.readString(root.resolve("CHANGELOG.md"));
    List<String> problems = new AcceptedBreaks(list, changelog, texts::shows).problemsWith(breaks);
    problems.forEach(problem -> System.out.println("\n" + problem));
    if (!problems.isEmpty()) {
      System.out.println("\nAPI: FAILED. Number of problems: " + problems.size());
      System.exit(1);
    }
    System.out.println("API: passed. Number of accepted breaks: " + breaks.size());
  }

  private static List<Findings> compare(Build released, Build current, ReleasedTexts texts)
      throws Exception {
    List<Findings> parts = new ArrayList<>();
    parts.add(SignatureCheck.compare(released, current));
    parts.add(ArtifactCheck.compare(released, current));
    try (URLClassLoader releasedLoader = released.newClassLoader()) {
      var settings = new SettingsCheck(released, releasedLoader, texts);
      parts.add(settings.checkSettings());
      parts.add(settings.checkTopicSettings());
      parts.add(settings.checkPluginIds());
      parts.add(settings.checkIncludes());
      parts.add(settings.checkConfigurations());
    }
    Path workFolder = current.sources().resolve("target/api");
    parts.addAll(new ProgramCheck(released.sources(), texts, workFolder).compileAgainst(current));
    return parts;
  }
}
