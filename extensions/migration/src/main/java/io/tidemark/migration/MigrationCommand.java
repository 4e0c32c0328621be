package io.tidemark.migration;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.annotation.ApiMayChange;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.internal.text.UntrustedText;
import io.tidemark.migration.JournalMigration.Options;
import io.tidemark.migration.JournalMigration.Plugins;
import io.tidemark.migration.JournalMigration.Progress;
import io.tidemark.migration.JournalMigration.Risk;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link JournalMigration}, which copies entities from one Akka Persistence journal to
 * another, from the command line.
 *
 * <p>Start it in place of the application, with the class path, configuration and data directory of
 * one of the application's Tidemark nodes. The process joins the cluster as that node. Run the copy
 * on one node, and pass the single argument {@code serve} on all other nodes, which then only host
 * their replicas. Without arguments, the command prints its options.
 */
@ApiMayChange
public final class MigrationCommand {
  private static final String USAGE =
      """
      usage: MigrationCommand FROM TO [OPTION...]   copies a journal, checks it, and exits
             MigrationCommand serve                 on each other node, until you stop it
      FROM and TO: tidemark, jdbc, r2dbc, or the IDs of plugins as JOURNAL,QUERY,SNAPSHOT-STORE
        --projections=NAME,...     required: those that keep their read model, or none
        --until=FILE               copies while the old application works; finishes when FILE appears
        --unordered-tags           accepts that a tag of JDBC loses its order across entities
        --ignore-projection=NAME   accepts that this projection is behind
        --deleted-without-snapshot accepts deleted events that no snapshot covers
        --leave-source-open        for a trial: the source still accepts writes afterwards
        --tag=TAG                  keeps this tag of another source than tidemark, jdbc and r2dbc
        @FILE                      copies only these persistence IDs, one in each line""";

  private static final String OPTION_PATTERN =
      "--unordered-tags|--leave-source-open|--deleted-without-snapshot|(--projections=|--until=|--ignore-projection=|--tag=|@).+";
  private static final Map<String, Plugins> PLUGINS_BY_NAME =
      Map.of("tidemark", Plugins.TIDEMARK, "jdbc", Plugins.JDBC, "r2dbc", Plugins.R2DBC);

  /**
   * How long the source must stay unchanged before the migration finishes. The last round of
   * copying alone can be too short to notice that the application is still writing.
   */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

  /** The pause between rounds of copying, and the minimum interval between progress lines. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final List<String> options;
  private final EscapingPrinter out;
  private long progressPrintedAtNanos = System.nanoTime();

  private MigrationCommand(List<String> options, PrintStream out) {
    this.options = options;
    this.out = new EscapingPrinter(out);
  }

  /**
   * Runs the command and exits the JVM. The exit code is 0 if both journals are equal, 1 after a
   * failure, and 2 for invalid arguments.
   *
   * @param args the source, the target and the options, such as {@code r2dbc tidemark
   *     --projections=none}
   */
  public static void main(String[] args) {
    System.exit(run(List.of(args), ConfigFactory.load(), System.out));
  }

  /** Runs the command, and returns its exit code. */
  static int run(List<String> args, Config config, PrintStream out) {
    if (args.equals(List.of("serve"))) {
      ForeignStages.detach(startNode(config).getWhenTerminated()).toCompletableFuture().join();
      return 0;
    }
    Plugins source = args.size() < 2 ? null : parsePlugins(args.get(0));
    Plugins target = args.size() < 2 ? null : parsePlugins(args.get(1));
    if (source == null
        || target == null
        || !args.stream().skip(2).allMatch(it -> it.matches(OPTION_PATTERN))) {
      out.println(USAGE);
      return 2;
    }
    if (args.stream().noneMatch(it -> it.startsWith("--projections="))) {
      out.println(
          "A projection that is behind would skip events. Add --projections=NAME,... with the names of all that keep their read model, or --projections=none");
      return 2;
    }
    if (!adaptedEventClasses(config, target).containsAll(adaptedEventClasses(config, source))) {
      out.printf(
          Locale.ROOT,
          "The application could not read its events. Copy event-adapters and event-adapter-bindings from %s to %s%n",
          source.journal(),
          target.journal());
      return 1;
    }
    ActorSystem<Void> system =
        startNode(adjustForMigration(adjustForMigration(config, source), target));
    String result;
    int exitCode = 0;
    try {
      result =
          new MigrationCommand(args.subList(2, args.size()), out).migrate(system, source, target);
    } catch (IOException | RuntimeException e) {
      Throwable cause = FailureCauses.unwrap(e);
      result =
          "The migration is NOT complete. "
              + UntrustedText.escape(
                  String.valueOf(cause instanceof JournalException ? cause.getMessage() : cause));
      exitCode = 1;
    } finally {
      system.terminate();
      ForeignStages.detach(system.getWhenTerminated()).toCompletableFuture().join();
    }
    // Print the result after the shutdown, so that the node's last log lines do not bury it.
    out.printf(Locale.ROOT, "%n%s%n", result);
    return exitCode;
  }

  /** Runs the migration with the command line's options, and returns the summary for the user. */
  private String migrate(ActorSystem<?> system, Plugins source, Plugins target) throws IOException {
    Set<String> ids = new HashSet<>();
    for (String file : optionValues("@")) {
      ids.addAll(Files.readAllLines(Path.of(file)));
    }
    ids.remove("");
    Optional<Path> signalFile = optionValues("--until=").stream().findFirst().map(Path::of);
    if (signalFile.filter(Files::exists).isPresent()) {
      throw new JournalException(
          ErrorCode.INVALID_CONFIG,
          "%s exists already. Remove it, or leave out --until".formatted(signalFile.get()));
    }
    Set<String> projections = new HashSet<>();
    optionValues("--projections=").forEach(it -> projections.addAll(List.of(it.split(",", -1))));
    projections.remove("none");
    Options migrationOptions =
        Options.of(projections)
            .withTags(optionValues("--tag="))
            .withIgnoredProjections(optionValues("--ignore-projection="))
            .accepting(
                Stream.of(Risk.values())
                    .filter(
                        risk ->
                            options.contains(
                                "--" + risk.name().toLowerCase(Locale.ROOT).replace('_', '-')))
                    .toArray(Risk[]::new));
    if (!optionValues("@").isEmpty()) {
      migrationOptions = migrationOptions.withPersistenceIds(ids);
    }
    JournalMigration migration =
        JournalMigration.of(system, source, target, migrationOptions, this::printProgress);
    out.println("Waiting for the cluster's nodes");
    Tidemark.get(system).whenReady().toCompletableFuture().join();
    out.printf("Copying %s to %s%n", source.journal(), target.journal());
    Progress result =
        signalFile.isPresent() ? copyUntilSignal(migration, signalFile.get()) : finish(migration);
    String summary =
        "Done: %s entities with %s events, %s snapshots and %s durable states are equal. This run has copied %s events.%n"
            .formatted(
                result.entities(),
                result.events(),
                result.snapshots(),
                result.states(),
                result.copiedEvents());
    if (migration.isSourcePartial()) {
      summary +=
          "This source gives no durable states, and only the tags %s.%n"
              .formatted(optionValues("--tag="));
    }
    return summary
        + "Projections that have handled all their events: %s. Any other one may lack some.%n"
            .formatted(result.projections())
        + "A listed projection skips the copied events. To rebuild its read model, give it a new name.";
  }

  /**
   * Copies in rounds until the signal file appears, and then finishes the migration. If the source
   * is not ready for that, copying continues until the file appears again.
   */
  private Progress copyUntilSignal(JournalMigration migration, Path signalFile) throws IOException {
    while (true) {
      long startNanos = System.nanoTime();
      Progress progress = migration.catchUp().toCompletableFuture().join();
      long endNanos = System.nanoTime();
      out.printf(
          "Caught up in %s ms; %s events are copied. To finish, stop the application, and create the file %s%n",
          TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos),
          progress.copiedEvents(),
          signalFile.toAbsolutePath());
      while (!Files.exists(signalFile) && System.nanoTime() - endNanos < PAUSE_NANOS) {
        LockSupport.parkNanos(PAUSE_NANOS / 50);
      }
      if (Files.deleteIfExists(signalFile)) {
        try {
          return finish(migration);
        } catch (CompletionException e) {
          if (!(FailureCauses.unwrap(e) instanceof JournalException it)
              || it.error() != ErrorCode.MIGRATION_NOT_READY) {
            throw e;
          }
          out.printf("NOT finished. %s. The copy continues%n", it.getMessage());
        }
      }
    }
  }

  private static Progress finish(JournalMigration migration) {
    return migration.finish(QUIET_PERIOD).toCompletableFuture().join();
  }

  private Set<String> optionValues(String prefix) {
    return options.stream()
        .filter(it -> it.startsWith(prefix))
        .map(it -> it.substring(prefix.length()))
        .collect(Collectors.toSet());
  }

  private static ActorSystem<Void> startNode(Config config) {
    // Ignore the seed nodes, whose addresses contain the application's actor system name.
    Config nodeConfig =
        ConfigFactory.parseString("akka.cluster.seed-nodes = []").withFallback(config);
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "migration", nodeConfig);
    Tidemark.get(system).joinCluster(system::terminate);
    return system;
  }

  /**
   * Parses a journal's short name or its three comma-separated plugin IDs. Returns null for
   * anything else.
   */
  private static @Nullable Plugins parsePlugins(String argument) {
    String[] ids = argument.split(",", -1);
    return ids.length == 3 ? new Plugins(ids[0], ids[1], ids[2]) : PLUGINS_BY_NAME.get(argument);
  }

  /**
   * Returns the names of the event classes to which the journal's settings bind an event adapter.
   */
  private static Set<String> adaptedEventClasses(Config config, Plugins plugins) {
    String path = plugins.journal() + ".event-adapter-bindings";
    return config.hasPath(path) ? config.getObject(path).keySet() : Set.of();
  }

  /**
   * Removes the event adapters, so that events are compared as stored, and shrinks the connection
   * pools, so that the running application keeps most of the database's connections.
   */
  private static Config adjustForMigration(Config config, Plugins plugins) {
    Config result = config;
    Config pool =
        ConfigFactory.parseString("numThreads = 4, maxConnections = 4, minConnections = 1");
    for (String plugin :
        List.of(
            plugins.journal(),
            plugins.query(),
            plugins.snapshotStore(),
            "jdbc-durable-state-store")) {
      if (config.hasPath(plugin + ".slick.db")) {
        result = pool.atPath(plugin + ".slick.db").withFallback(result);
      }
    }
    return result
        .withoutPath(plugins.journal() + ".event-adapters")
        .withoutPath(plugins.journal() + ".event-adapter-bindings");
  }

  /** Prints the progress, at most once every five seconds. */
  private void printProgress(Progress progress) {
    if (System.nanoTime() - progressPrintedAtNanos > PAUSE_NANOS) {
      progressPrintedAtNanos = System.nanoTime();
      out.printf(
          "%s events are copied; %s of %s entities are checked%n",
          progress.copiedEvents(), progress.entities(), progress.allEntities());
    }
  }
}
