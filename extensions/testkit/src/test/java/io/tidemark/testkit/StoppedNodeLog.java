package io.tidemark.testkit;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.PartitionLog;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;

/** Writes into a log of the controller quorum while its node is stopped. */
public final class StoppedNodeLog {
  private final Path directory;

  public StoppedNodeLog(Path directory) {
    this.directory = directory;
  }

  /** Appends the event that the function makes of the log; returns the log with it. */
  public LogState change(String persistenceId, Function<LogState, LogEvent> event) {
    ActorTestKit kit =
        ActorTestKit.create(
            "writer",
            ConfigFactory.parseMap(
                    Map.of(
                        "tidemark.storage.directory", directory.toString(),
                        "akka.actor.provider", "local",
                        "akka.actor.testkit.typed.single-expect-default", "60s"))
                .withFallback(ConfigFactory.load()));
    try {
      TestProbe<PartitionLog.Notice> notices = kit.createTestProbe();
      ActorRef<PartitionLog.Command> log =
          kit.spawn(
              PartitionLog.create(
                  persistenceId,
                  "tidemark.journal.quorum",
                  "tidemark.log-snapshot-store",
                  notices.ref()));
      LogState recovered = notices.expectMessageClass(PartitionLog.Recovered.class).state();
      log.tell(new PartitionLog.Persist(event.apply(recovered)));
      return notices.expectMessageClass(PartitionLog.Persisted.class).state();
    } finally {
      kit.shutdownTestKit();
    }
  }
}
