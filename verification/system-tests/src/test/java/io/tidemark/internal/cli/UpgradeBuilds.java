package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.version.BuildVersion;
import io.tidemark.jvm.ProjectTree;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * Compiles the two builds between which {@link UpgradeTest} upgrades, from edited copies of a few
 * source files. The test therefore needs neither an earlier release nor a second feature level in
 * the product.
 *
 * <p>The newer build has one more level than the sources, and assigns the request {@code
 * AlterSettings} and the metadata record {@code SettingsChanged} to that level. The older build has
 * the levels of the sources, and its decoders lack that request and that record.
 */
final class UpgradeBuilds {
  static final int OLDER_LEVEL = BuildVersion.CURRENT.maxLevel();
  static final int NEWER_LEVEL = OLDER_LEVEL + 1;
  static final String OLDER_VERSION = "0.0.0-level-" + OLDER_LEVEL;
  static final String NEWER_VERSION = "0.0.0-level-" + NEWER_LEVEL;

  private static final String NEW_KINDS = "(AlterSettings|SettingsChanged)";

  /** Replaces a regular expression in the source file with this name, which must contain it. */
  private record Edit(String fileName, String regex, String replacement) {}

  private UpgradeBuilds() {}

  /** Compiles the older build, and returns its class path. */
  static String compileOlder(Path dir, String classPath) throws IOException {
    String subtype =
        "@JsonSubTypes\\.Type\\(\\s*value = [\\w.]*\\b%s\\.class,[^)]*\\),?".formatted(NEW_KINDS);
    return compile(
        dir,
        classPath,
        OLDER_VERSION,
        new Edit("ControllerRequest.java", subtype, ""),
        new Edit("MetadataRecordCodec.java", subtype, ""));
  }

  /** Compiles the newer build, and returns its class path. */
  static String compileNewer(Path dir, String classPath) throws IOException {
    String declaration = "record " + NEW_KINDS + "\\(";
    String annotated =
        "@io.tidemark.internal.version.SinceFeatureLevel(%s) $0".formatted(NEWER_LEVEL);
    return compile(
        dir,
        classPath,
        NEWER_VERSION,
        new Edit(
            "FeatureLevel.java",
            "(?s)int MAX = %s;(.*new FeatureLevel\\(%1$s, [^)]*\\))".formatted(OLDER_LEVEL),
            "int MAX = %s;$1, new FeatureLevel(%1$s, \"%s\")"
                .formatted(NEWER_LEVEL, NEWER_VERSION)),
        // This file is only compiled again, because the compiler copies the constant into it.
        new Edit("BuildVersion.java", "FeatureLevel\\.MAX", "$0"),
        new Edit("ControllerRequest.java", declaration, annotated),
        new Edit("MetadataRecord.java", declaration, annotated));
  }

  /** Returns a class path that has the edited classes before all others. */
  private static String compile(Path dir, String classPath, String version, Edit... edits)
      throws IOException {
    Path classes = dir.resolve("classes");
    Path versionFolder = Files.createDirectories(classes.resolve("io/tidemark/internal/version"));
    Files.writeString(versionFolder.resolve("version.txt"), version);
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-nowarn", "-parameters", "-encoding", "UTF-8"));
    arguments.addAll(List.of("-cp", classPath, "-d", classes.toString()));
    for (Edit edit : edits) {
      String source = readSource(edit.fileName());
      assertThat(source).as(edit.fileName()).containsPattern(edit.regex());
      String edited = source.replaceAll(edit.regex(), edit.replacement());
      arguments.add(Files.writeString(dir.resolve(edit.fileName()), edited).toString());
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int code =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertEquals(0, code, errors::toString);
    return classes + File.pathSeparator + classPath;
  }

  private static String readSource(String fileName) throws IOException {
    List<Path> files =
        ProjectTree.publishedFiles(".java").stream().filter(it -> it.endsWith(fileName)).toList();
    assertThat(files).as("the source files named " + fileName).hasSize(1);
    return Files.readString(files.get(0));
  }
}
