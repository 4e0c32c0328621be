package io.tidemark.ci;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** A Git repository with the real scripts of CI and no product, in which they run in a moment. */
final class TinyRepository {
  record Result(int exitCode, String output) {}

  private final Path root;

  TinyRepository(Path root) throws Exception {
    this.root = root;
    for (Path script : ProjectTree.filesBelow(ProjectTree.path(".ci")).toList()) {
      write(ProjectTree.ROOT.relativize(script).toString(), ProjectTree.read(script));
    }
    write(".gitignore", "target/\n");
    write("pom.xml", "<module>core</module>\n");
    write("core/pom.xml", "");
    output("git init -q");
    commit();
  }

  /** Writes an executable file. */
  void write(String path, String text) throws IOException {
    Path file = root.resolve(path);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /** Commits all files, and returns the commit's hash. */
  String commit() throws Exception {
    output("git add -A");
    output("git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m test");
    return output("git rev-parse HEAD").strip();
  }

  /** Returns the output of a shell command that must succeed. */
  String output(String command) throws Exception {
    Result result = run(command);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }

  Result run(String command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", command).directory(root.toFile());
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
