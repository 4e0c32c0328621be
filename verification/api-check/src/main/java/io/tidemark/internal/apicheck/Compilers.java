package io.tidemark.internal.apicheck;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;

/** Runs the compilers of Java and Scala, and returns their errors with file and line. */
final class Compilers {
  /** An error in a source file, whose lines count from 1. */
  record CompileError(Path file, long line, String message) {}

  private static final Pattern SCALA_ERROR =
      Pattern.compile("(?m)^(.+\\.scala):(\\d+): error: (.*)");

  private final String classPath;
  private final Path output;

  Compilers(List<Path> classPath, Path output) throws IOException {
    this.classPath = Build.joinPaths(classPath);
    this.output = Files.createDirectories(output);
  }

  /**
   * Compiles Java files.
   *
   * @param sourcePath the folders with the other classes that the files use, such as test fixtures
   */
  List<CompileError> compileJava(List<Path> files, List<Path> sourcePath) throws IOException {
    List<String> options =
        List.of(
            "-classpath",
            classPath,
            "-sourcepath",
            Build.joinPaths(sourcePath),
            "-d",
            output.toString(),
            "-proc:none",
            "-implicit:none",
            // An error outside of a snippet must not keep the compiler from checking the snippet.
            "--should-stop=ifError=FLOW",
            "-Xmaxerrs",
            String.valueOf(Integer.MAX_VALUE));
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    var diagnostics = new DiagnosticCollector<JavaFileObject>();
    boolean succeeded;
    try (var fileManager = javac.getStandardFileManager(diagnostics, Locale.ROOT, UTF_8)) {
      var sources = fileManager.getJavaFileObjectsFromPaths(files);
      succeeded = javac.getTask(null, fileManager, diagnostics, options, null, sources).call();
    }
    List<CompileError> errors = new ArrayList<>();
    for (var diagnostic : diagnostics.getDiagnostics()) {
      if (diagnostic.getKind() == Diagnostic.Kind.ERROR) {
        if (diagnostic.getSource() == null) {
          throw new IllegalStateException("The Java compiler failed: " + diagnostic);
        }
        errors.add(
            new CompileError(
                Path.of(diagnostic.getSource().toUri()),
                diagnostic.getLineNumber(),
                diagnostic.getMessage(Locale.ROOT)));
      }
    }
    if (!succeeded && errors.isEmpty()) {
      throw new IllegalStateException("The Java compiler failed without an error on " + files);
    }
    return errors;
  }

  /** Compiles Scala files in another JVM, whose class path must contain the compiler. */
  List<CompileError> compileScala(List<Path> files) throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", classPath));
    command.addAll(
        List.of("scala.tools.nsc.Main", "-usejavacp", "-Xmaxerrs", "-1", "-d", output.toString()));
    files.forEach(file -> command.add(file.toString()));
    Process scalac = new ProcessBuilder(command).redirectErrorStream(true).start();
    String messages = new String(scalac.getInputStream().readAllBytes(), UTF_8);
    List<CompileError> errors =
        SCALA_ERROR
            .matcher(messages)
            .results()
            .map(
                it ->
                    new CompileError(
                        Path.of(it.group(1)), Long.parseLong(it.group(2)), it.group(3)))
            .toList();
    if (scalac.waitFor() != 0 && errors.isEmpty()) {
      throw new IllegalStateException("The Scala compiler failed:\n" + messages);
    }
    return errors;
  }
}
