package io.tidemark.entities;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A PostgreSQL server from Debian's package, on the loopback address, in a temporary directory. */
final class Postgres implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  private final int port = FreePorts.find(1).get(0);
  private final Path directory = Files.createTempDirectory("tidemark-postgres");
  private final String data = directory.resolve("data").toString();

  Postgres(String... databases) throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    run("initdb", "--no-sync", "-A", "trust", "-U", "test", "-D", data);
    String options = "-F -h 127.0.0.1 -p %d -k %s".formatted(port, directory);
    run("pg_ctl", "-w", "-D", data, "-l", data + "/log", "-o", options, "start");
    for (String name : databases) {
      run("createdb", "-h", "127.0.0.1", "-p", "" + port, "-U", "test", name);
    }
  }

  static boolean isInstalled() {
    return Files.isDirectory(VERSIONS);
  }

  String url(String database) {
    return "jdbc:postgresql://127.0.0.1:%d/%s".formatted(port, database);
  }

  void query(String database, String sql, Path result) throws IOException {
    Files.writeString(
        result,
        run("psql", "-At", "-h", "127.0.0.1", "-p", "" + port, "-U", "test", "-c", sql, database));
  }

  private String run(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) {
      // PostgreSQL refuses to run as root.
      command.addAll(List.of("runuser", "-u", "postgres", "--"));
    }
    try (Stream<Path> versions = Files.list(VERSIONS)) {
      command.add(
          versions
              .max(Comparator.naturalOrder())
              .orElseThrow()
              .resolve("bin/" + program)
              .toString());
    }
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.onExit().join().exitValue(), output);
    return output;
  }

  @Override
  public void close() throws IOException {
    run("pg_ctl", "-D", data, "-m", "immediate", "stop");
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(it -> it.toFile().delete());
    }
  }
}
