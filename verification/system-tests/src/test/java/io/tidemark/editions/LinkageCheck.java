package io.tidemark.editions;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.codehaus.mojo.animal_sniffer.SignatureBuilder;
import org.codehaus.mojo.animal_sniffer.SignatureChecker;
import org.codehaus.mojo.animal_sniffer.logging.Logger;
import org.codehaus.mojo.animal_sniffer.logging.PrintWriterLogger;

/**
 * Finds the places where Tidemark's classes would cause a {@link LinkageError} on a class path.
 *
 * <p>Tidemark is compiled against one version of the toolkit, Scala and Jackson, but runs on
 * others, and it uses internal classes that can change in any release. The JVM reports a missing
 * method only when the call runs, so no test that runs an application can find all of them.
 */
final class LinkageCheck {
  /** Matches a type of the libraries whose versions vary. HTTP and Management are optional. */
  private static final Pattern VARYING_TYPE =
      Pattern.compile("\\b((akka|pekko)[./](?!http|management)|scala[./]|fasterxml[./])");

  private LinkageCheck() {}

  /** Returns one line for each problem, which names the class that has it. */
  static List<String> problemsOf(List<Path> classPath) throws IOException {
    List<Path> ownJars =
        classPath.stream()
            .filter(it -> it.getFileName().toString().startsWith("tidemark-"))
            .toList();
    List<String> problems = new ArrayList<>(undefinedReferences(classPath, ownJars));
    problems.addAll(incompleteClasses(classPath, ownJars));
    return problems;
  }

  /** Lets Animal Sniffer compare the types, methods and fields that our code uses with the jars. */
  private static List<String> undefinedReferences(List<Path> classPath, List<Path> ownJars)
      throws IOException {
    ByteArrayOutputStream signatures = new ByteArrayOutputStream();
    Logger silent = new PrintWriterLogger(new PrintStream(OutputStream.nullOutputStream()));
    SignatureBuilder builder = new SignatureBuilder(signatures, silent);
    // Classes inherit methods from the JDK.
    builder.process(Path.of(URI.create("jrt:/java.base")));
    for (Path jar : classPath) {
      builder.process(jar.toFile());
    }
    builder.close();

    ByteArrayOutputStream report = new ByteArrayOutputStream();
    SignatureChecker checker =
        new SignatureChecker(
            new ByteArrayInputStream(signatures.toByteArray()),
            Set.of(
                "java.*",
                "javax.*",
                "akka.http.*",
                "akka.management.*",
                "org.apache.pekko.http.*",
                "org.apache.pekko.management.*"),
            new PrintWriterLogger(new PrintStream(report, true, StandardCharsets.UTF_8)));
    checker.setSourcePath(List.of());
    for (Path jar : ownJars) {
      checker.process(jar.toFile());
    }
    return report
        .toString(StandardCharsets.UTF_8)
        .lines()
        .filter(line -> VARYING_TYPE.matcher(line.replaceFirst(".*Undefined reference", "")).find())
        .toList();
  }

  /**
   * Loads each class, which finds what Animal Sniffer does not: a missing supertype, and an
   * abstract method that another version has added to a supertype.
   */
  private static List<String> incompleteClasses(List<Path> classPath, List<Path> ownJars)
      throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path jar : classPath) {
      urls.add(jar.toUri().toURL());
    }
    List<String> problems = new ArrayList<>();
    try (URLClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      for (String name : classNames(ownJars)) {
        try {
          unimplementedMethods(Class.forName(name, false, loader))
              .forEach(method -> problems.add(name + " does not implement " + method));
        } catch (NoClassDefFoundError e) {
          if (VARYING_TYPE.matcher(e.getMessage()).find()) {
            problems.add(name + ": " + e);
          }
        } catch (ClassNotFoundException | LinkageError e) {
          problems.add(name + ": " + e);
        }
      }
    }
    return problems;
  }

  private static List<Method> unimplementedMethods(Class<?> type) {
    // This call also makes the JVM verify the class.
    List<Method> methods = List.of(type.getMethods());
    if (Modifier.isAbstract(type.getModifiers())) {
      return List.of();
    }
    return methods.stream().filter(it -> Modifier.isAbstract(it.getModifiers())).toList();
  }

  private static List<String> classNames(List<Path> jars) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path jar : jars) {
      try (JarFile file = new JarFile(jar.toFile())) {
        file.stream()
            .map(JarEntry::getName)
            .filter(name -> name.matches("io/tidemark/[^-]*\\.class"))
            .forEach(name -> names.add(name.replaceFirst("\\.class$", "").replace('/', '.')));
      }
    }
    return names;
  }
}
