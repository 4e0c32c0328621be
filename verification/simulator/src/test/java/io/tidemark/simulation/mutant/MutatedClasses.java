package io.tidemark.simulation.mutant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.invariant.Invariant;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.regex.MatchResult;
import javax.tools.ToolProvider;

/**
 * Loads a private copy of Tidemark and its tests, in which any {@link SourceMutant} can be enabled.
 *
 * <p>Compiling and loading the classes again for each mutant would take minutes. All mutants are
 * therefore compiled together, as {@code enabled == 7 ? replacement : original}. The build's own
 * classes stay unchanged, so other tests in this JVM never see a mutant.
 */
public final class MutatedClasses extends ClassLoader {
  private static final int NO_MUTANT = -1;

  /** The index of the enabled mutant. It is public because the mutated code reads it. */
  public static int enabled = NO_MUTANT;

  private final List<SourceMutant> mutants;
  private final Path directory;

  MutatedClasses(List<SourceMutant> mutants, JavaSources sources, Path directory)
      throws IOException {
    super(MutatedClasses.class.getClassLoader());
    this.mutants = mutants;
    this.directory = directory;
    if (!mutants.isEmpty()) {
      compile(sources);
    }
  }

  /** Enables one mutant while the work runs on this thread, and returns the work's result. */
  <T> T callWith(SourceMutant mutant, Callable<T> work)
      throws ExecutionException, InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    enabled = mutants.indexOf(mutant);
    if (mutant.violatesClusterInvariant()) {
      // This mutant tests the simulator's checkers, so the nodes must not stop it first.
      Invariant.suppressDuring(task);
    } else {
      task.run();
    }
    enabled = NO_MUTANT;
    return task.get();
  }

  private void compile(JavaSources sources) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-encoding", "UTF-8", "-d", directory.toString()));
    for (String name : mutants.stream().map(SourceMutant::mutatedClass).distinct().toList()) {
      String mutated = mutate(name, Files.readString(sources.find(name).file()), mutants);
      arguments.add(Files.writeString(directory.resolve(name + ".java"), mutated).toString());
    }
    var errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, arguments.toArray(String[]::new));
    if (status != 0) {
      throw new IllegalArgumentException(
          "An entry of " + SourceMutant.FILE + " does not compile:\n" + errors.toString(UTF_8));
    }
  }

  private static String mutate(String name, String source, List<SourceMutant> mutants) {
    // If two mutants begin at the same position, the longer one must enclose the shorter one.
    List<SourceMutant> outermostFirst =
        mutants.stream()
            .filter(it -> it.mutatedClass().equals(name))
            .sorted(Comparator.comparingInt(it -> -it.locateIn(source).end(1)))
            .toList();
    NavigableMap<Integer, String> insertions = new TreeMap<>();
    for (SourceMutant mutant : outermostFirst) {
      MatchResult place = mutant.locateIn(source);
      String isEnabled = MutatedClasses.class.getName() + ".enabled == " + mutants.indexOf(mutant);
      boolean isStatement = place.group(1).endsWith(";");
      String choice = isStatement ? "if (%s) { %s } else " : "(%s ? %s : ";
      insertions.merge(
          place.start(1), choice.formatted(isEnabled, mutant.replacement()), String::concat);
      insertions.merge(place.end(1), isStatement ? "" : ")", String::concat);
    }
    StringBuilder mutated = new StringBuilder(source);
    insertions.descendingMap().forEach(mutated::insert);
    return mutated.toString();
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    // The copy shares the classes through which a mutant is enabled and checks are suppressed.
    boolean isShared =
        name.equals(MutatedClasses.class.getName())
            || name.startsWith(Invariant.class.getPackageName() + ".");
    if (isShared || !name.startsWith("io.tidemark.")) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : define(name);
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    String file = name.replace('.', '/') + ".class";
    Path mutated = directory.resolve(file);
    try (InputStream in =
        Files.exists(mutated) ? Files.newInputStream(mutated) : getResourceAsStream(file)) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = in.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }
}
