package io.tidemark.bench.harness;

import io.tidemark.bench.security.ClusterSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The command-line options that the benchmarks and the chaos tests share, such as the flush policy,
 * data directory and security mode. It also has helpers that report invalid options as usage
 * errors.
 */
public final class ClusterOptions {
  private static final int MAX_RUNS = 100;

  @CommandLine.Spec(CommandLine.Spec.Target.MIXEE)
  private CommandLine.Model.CommandSpec spec;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this.")
  private boolean help;

  @Option(
      names = "--flush",
      paramLabel = "POLICY",
      description =
          "each-commit: a record is on the disk before it is acknowledged; os: it is in the kernel's memory"
              + " (default: ${DEFAULT-VALUE}).")
  private String flush = "each-commit";

  @Option(
      names = "--runs",
      paramLabel = "N",
      description =
          "Number of runs, each with a new cluster. The report has the minimum, the"
              + " maximum and the median, which is the lower middle value for an even number of"
              + " runs (default: ${DEFAULT-VALUE}).")
  private int runs = 1;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "Parent of the nodes' temporary data directories, which determines the disk that is measured"
              + " (default: below the build's target).")
  private Path directory;

  @Option(
      names = "--node-option",
      paramLabel = "OPTION",
      description =
          "An option for the nodes' JVMs, added after -Xms1g -Xmx1g. Can be repeated. Example:"
              + " --node-option=-XX:+UseParallelGC.")
  private List<String> nodeOptions = new ArrayList<>();

  @Option(
      names = "--security",
      paramLabel = "MODE",
      description =
          "none, secret or tls; the last two with ACLs enabled (default: ${DEFAULT-VALUE}).")
  private String security = "none";

  @Option(names = "--json", description = "Ends with one line of JSON.")
  private boolean json;

  /** Validates the options. Call this before using them. */
  public void check() {
    rejectOptionsOfParent();
    require(
        flush.equals("each-commit") || flush.equals("os"),
        "--flush " + flush + "; allowed: each-commit, os");
    require(
        List.of("none", "secret", "tls").contains(security),
        "--security " + security + "; allowed: none, secret, tls");
    require("--runs", runs, 1, MAX_RUNS);
    require(
        directory == null || Files.isDirectory(directory) && Files.isWritable(directory),
        "--directory " + directory + ": not a directory that can be written to");
  }

  /**
   * Rejects options that precede the subcommand's name. In {@code chaos --seconds 20 damage}, the
   * option belongs to {@code chaos}, so {@code damage} would silently run with its default.
   */
  private void rejectOptionsOfParent() {
    var misplaced = spec.parent().commandLine().getParseResult().matchedOptions();
    if (!misplaced.isEmpty()) {
      throw wrong(
          "%s has no effect before '%s'; put the options after '%s'"
              .formatted(misplaced.get(0).longestName(), name(), name()));
    }
  }

  public void require(boolean holds, String message) {
    if (!holds) {
      throw wrong(message);
    }
  }

  public void require(String option, int value, int least, int most) {
    require(
        value >= least && value <= most,
        "%s %s; allowed: %s to %s".formatted(option, value, least, most));
  }

  /** Returns the chosen names, or all known ones if the option was not given. */
  public List<String> choose(String option, @Nullable List<String> chosen, List<String> known) {
    List<String> names = chosen == null ? known : chosen;
    for (String name : names) {
      require(
          known.contains(name),
          "%s %s; allowed: %s".formatted(option, name, String.join(", ", known)));
    }
    return names;
  }

  /** Rejects an option whose data would not fit on the disk. */
  public void requireSpace(String option, double bytes) throws IOException {
    long free = Files.getFileStore(parent()).getUsableSpace();
    require(
        free >= bytes,
        String.format(
            Locale.ROOT,
            "%s; it takes %,.0f MB below %s, where %,d are free",
            option,
            bytes / 1e6,
            parent(),
            free / 1_000_000));
  }

  public ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  public void addTo(Map<String, Object> parameters) {
    parameters.put("flush", flush);
    parameters.put("security", security);
  }

  public ClusterSecurity.Mode security() {
    return ClusterSecurity.Mode.valueOf(security.toUpperCase(Locale.ROOT));
  }

  public String name() {
    return spec.name();
  }

  public String flush() {
    return flush;
  }

  public int runs() {
    return runs;
  }

  boolean json() {
    return json;
  }

  public List<String> nodeOptions() {
    return nodeOptions;
  }

  /** The command line's own class, which starts nodes too. */
  Class<?> main() {
    return spec.root().userObject().getClass();
  }

  /** Returns the directory in which the benchmark creates its files. */
  public Path parent() {
    if (directory != null) {
      return directory.toAbsolutePath();
    }
    String home = System.getProperty("tidemark.home");
    return home == null
        ? Path.of(System.getProperty("java.io.tmpdir"))
        : Path.of(home, "cluster-config", "target");
  }
}
