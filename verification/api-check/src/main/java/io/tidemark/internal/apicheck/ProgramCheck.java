package io.tidemark.internal.apicheck;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.tidemark.internal.apicheck.Compilers.CompileError;
import io.tidemark.internal.apicheck.ReleasedTexts.CodeBlock;
import io.tidemark.internal.apicheck.SourceIndex.Lines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compiles the released examples and the snippets of the released guides against the current build.
 *
 * <p>A snippet is a fragment, so the check compiles the released source file from which it was
 * copied. That file is often a test, which may also use internal classes. Only the errors in the
 * snippet's own lines therefore count, whereas each error in an example counts.
 */
final class ProgramCheck {
  /** These blocks are build definitions for sbt, which use no class of Tidemark. */
  private static final Set<String> NOT_PROGRAMS =
      Set.of("docs/how-to/install.md:50", "docs/how-to/install.md:68", "docs/how-to/pekko.md:31");

  /** The code around each snippet that is in no source file. The README's program is complete. */
  private static final Map<String, String> FRAMES =
      Map.of(
          "README.md:68",
          "%s",
          "docs/how-to/security.md:87",
          """
          import static io.tidemark.common.Acl.Operation.*;
          import static io.tidemark.common.Acl.Resource.*;
          import io.tidemark.client.*;
          import io.tidemark.common.*;
          import java.util.List;
          class Main { void run(TidemarkClient tidemark) { %s } }
          """,
          "docs/reference/metrics.md:15",
          """
          import akka.actor.typed.ActorSystem;
          import io.micrometer.core.instrument.MeterRegistry;
          import io.tidemark.cluster.*;
          import io.tidemark.management.*;
          class Main { void run(ActorSystem<?> system, MeterRegistry registry) { %s } }
          """);

  private static final List<Lines> WHOLE_FILE = List.of(new Lines(1, Integer.MAX_VALUE));

  /** A snippet or an example's file, with the lines in which an error breaks it. */
  private record Program(String name, Path file, List<Lines> lines) {
    boolean contains(CompileError error) {
      return error.file().equals(file) && lines.stream().anyMatch(it -> it.contains(error.line()));
    }
  }

  private final Path root;
  private final ReleasedTexts texts;
  private final Path workFolder;
  private final Map<Path, SourceIndex> sources = new LinkedHashMap<>();

  ProgramCheck(Path root, ReleasedTexts texts, Path workFolder) {
    this.root = root;
    this.texts = texts;
    this.workFolder = workFolder;
    for (Map<String, String> files : List.of(texts.examples(), texts.tests())) {
      for (var file : files.entrySet()) {
        if (isSource(file.getKey())) {
          sources.put(root.resolve(file.getKey()), new SourceIndex(file.getValue()));
        }
      }
    }
  }

  List<Findings> compileAgainst(Build current) throws IOException, InterruptedException {
    List<Program> examples =
        texts.examples().keySet().stream()
            .filter(ProgramCheck::isSource)
            .map(path -> new Program("example " + path, root.resolve(path), WHOLE_FILE))
            .toList();
    List<Program> snippets = locateSnippets();
    List<Path> files =
        Stream.concat(examples.stream(), snippets.stream()).map(Program::file).distinct().toList();
    List<CompileError> errors =
        compile(files, new Compilers(current.classPath(), workFolder.resolve("classes")));
    return List.of(
        findBreaks("source files of examples", examples, errors),
        findBreaks("Java and Scala blocks of guides", snippets, errors));
  }

  private List<Program> locateSnippets() throws IOException {
    List<Program> snippets = new ArrayList<>();
    List<String> homeless = new ArrayList<>();
    for (CodeBlock block : texts.codeBlocks("java", "scala")) {
      if (!NOT_PROGRAMS.contains(block.location())) {
        locate(block).ifPresentOrElse(snippets::add, () -> homeless.add(block.location()));
      }
    }
    if (!homeless.isEmpty()) {
      throw new IllegalStateException(
          "No released example or test contains the code blocks at %s. Add them to FRAMES or NOT_PROGRAMS in ProgramCheck."
              .formatted(homeless));
    }
    return snippets;
  }

  private Optional<Program> locate(CodeBlock block) throws IOException {
    String name = "snippet " + block.location();
    String frame = FRAMES.get(block.location());
    if (frame != null) {
      Path folder = Files.createDirectories(workFolder.resolve(block.location().replace(':', '-')));
      Path file = Files.writeString(folder.resolve("Main.java"), frame.formatted(block.code()));
      return Optional.of(new Program(name, file, WHOLE_FILE));
    }
    for (var source : sources.entrySet()) {
      if (source.getKey().toString().endsWith("." + block.language())) {
        Optional<List<Lines>> lines = source.getValue().find(block.code());
        if (lines.isPresent()) {
          return Optional.of(new Program(name, source.getKey(), lines.get()));
        }
      }
    }
    return Optional.empty();
  }

  private List<CompileError> compile(List<Path> files, Compilers compilers)
      throws IOException, InterruptedException {
    List<Path> scalaFiles = files.stream().filter(file -> !isJava(file)).toList();
    List<CompileError> errors = new ArrayList<>(compilers.compileScala(scalaFiles));
    List<Path> allFolders =
        sources.keySet().stream()
            .map(ProgramCheck::sourceFolderOf)
            .filter(it -> it.endsWith("java"))
            .distinct()
            .toList();
    // Each folder is compiled by itself, because some folders declare the same classes.
    Map<Path, List<Path>> filesByFolder =
        files.stream()
            .filter(ProgramCheck::isJava)
            .collect(groupingBy(ProgramCheck::sourceFolderOf));
    for (var folder : filesByFolder.entrySet()) {
      List<Path> sourcePath =
          Stream.concat(Stream.of(folder.getKey()), allFolders.stream()).toList();
      errors.addAll(compilers.compileJava(folder.getValue(), sourcePath));
    }
    return errors;
  }

  private static Findings findBreaks(
      String subject, List<Program> programs, List<CompileError> errors) {
    List<Break> breaks = new ArrayList<>();
    for (Program program : programs) {
      String messages =
          errors.stream()
              .filter(program::contains)
              .map(it -> it.file().getFileName() + ":" + it.line() + ": " + it.message())
              .distinct()
              .collect(joining("\n"));
      if (!messages.isEmpty()) {
        breaks.add(Break.documented(program.name(), messages));
      }
    }
    return new Findings(subject, programs.size(), breaks);
  }

  /**
   * Returns the folder such as {@code src/test/java} above a file, or else the file's own folder.
   */
  private static Path sourceFolderOf(Path file) {
    return Path.of(file.toString().replaceFirst("^(.*/src/\\w+/java(?=/)|.*(?=/)).*", "$1"));
  }

  private static boolean isSource(String path) {
    return path.endsWith(".java") || path.endsWith(".scala");
  }

  private static boolean isJava(Path file) {
    return file.toString().endsWith(".java");
  }
}
