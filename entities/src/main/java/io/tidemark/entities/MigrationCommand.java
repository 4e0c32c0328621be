package io.tidemark.entities;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Source;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.internal.Failures;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalMigration.Plugins;
import io.tidemark.entities.JournalMigration.Progress;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The command line of {@link JournalMigration}. Start it in place of the application, with its
 * class path and its configuration. The process is then that node of the cluster.
 */
public final class MigrationCommand {
  private static final String USAGE =
      """
      usage: MigrationCommand FROM TO [@FILE] [TAG...]   copies all events, checks them, and ends
             MigrationCommand serve                      on each other node, until you stop it
      FROM and TO: "tidemark", or the IDs of three plugins as JOURNAL,QUERY,SNAPSHOT-STORE
      FILE: the persistence IDs to copy, one in each line; without it, those that FROM lists""";

  private static final int BAR = 30;

  private MigrationCommand() {}

  /**
   * Ends with 0 when all events are checked, with 1 after a failure, and with 2 for wrong
   * arguments.
   */
  public static void main(String[] args) {
    System.exit(run(List.of(args), ConfigFactory.load(), System.out));
  }

  static int run(List<String> args, Config config, PrintStream out) {
    if (args.equals(List.of("serve"))) {
      start(config).getWhenTerminated().toCompletableFuture().join();
      return 0;
    }
    Plugins from = args.size() < 2 ? null : pluginsOf(args.get(0));
    Plugins to = args.size() < 2 ? null : pluginsOf(args.get(1));
    if (from == null || to == null) {
      out.println(USAGE);
      return 2;
    }
    ActorSystem<Void> system = start(withoutAdapters(withoutAdapters(config, from), to));
    String result;
    int code = 0;
    try {
      result = copy(system, from, to, args.subList(2, args.size()), out);
    } catch (RuntimeException e) {
      result = "The migration has stopped: " + Failures.cause(e);
      code = 1;
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
    // After the node's last lines of log, so that they do not hide it.
    out.printf("%n%s%n", result);
    return code;
  }

  private static String copy(
      ActorSystem<?> system, Plugins from, Plugins to, List<String> options, PrintStream out) {
    Tidemark.get(system).whenReady().toCompletableFuture().join();
    boolean hasFile = !options.isEmpty() && options.get(0).startsWith("@");
    Set<String> tags = new TreeSet<>(options.subList(hasFile ? 1 : 0, options.size()));
    Source<String, NotUsed> ids =
        hasFile
            ? linesOf(Path.of(options.get(0).substring(1)))
            : JournalMigration.idsOf(system, from);
    Progress all =
        JournalMigration.run(system, from, to, ids, tags, it -> show(it, out))
            .toCompletableFuture()
            .join();
    return ("Done: %d entities, %d events and %d snapshots are checked. This run has copied %d"
            + " events. They keep no other tags than %s.")
        .formatted(all.entities(), all.events(), all.snapshots(), all.copiedEvents(), tags);
  }

  private static ActorSystem<Void> start(Config config) {
    // Seed nodes would name the application's actor system.
    Config own = ConfigFactory.parseString("akka.cluster.seed-nodes = []").withFallback(config);
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "migration", own);
    Tidemark.get(system).joinCluster(system::terminate);
    return system;
  }

  @SuppressWarnings("StreamResourceLeak") // The source closes it.
  private static Source<String, NotUsed> linesOf(Path file) {
    return Source.fromJavaStream(() -> Files.lines(file)).filter(it -> !it.isEmpty());
  }

  private static @Nullable Plugins pluginsOf(String argument) {
    String[] ids = argument.split(",", -1);
    if (ids.length == 3) {
      return new Plugins(ids[0], ids[1], ids[2]);
    }
    return argument.equals("tidemark") ? Plugins.TIDEMARK : null;
  }

  private static Config withoutAdapters(Config config, Plugins plugins) {
    return config
        .withoutPath(plugins.journal() + ".event-adapters")
        .withoutPath(plugins.journal() + ".event-adapter-bindings");
  }

  /** Redraws the line at each thousandth of the work. */
  private static void show(Progress it, PrintStream out) {
    long all = Math.max(it.entities(), it.allEntities());
    if (it.entities() * 1_000 / all != (it.entities() - 1) * 1_000 / all) {
      int filled = (int) (it.entities() * BAR / all);
      out.printf(
          "\r[%s%s] %d of %d entities, %d events",
          "#".repeat(filled), "-".repeat(BAR - filled), it.entities(), all, it.events());
      out.flush();
    }
  }
}
