package io.tidemark.bench.chaos.fault;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.Done;
import akka.actor.AbstractExtensionId;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import java.io.FileWriter;
import java.io.IOException;
import java.io.Writer;
import java.util.concurrent.CompletableFuture;

/**
 * Runs in a node, and appends a line to a file when its actor system begins to end by itself. The
 * process then starts a new one, so the end would not show from outside.
 */
public final class ShutdownRecorder extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  /** The system property with the file. */
  static final String FILE = "tidemark.bench.shutdowns";

  @Override
  public ShutdownRecorder lookup() {
    return this;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(),
        "chaos-note-shutdown",
        () -> note(shutdown.getShutdownReason().orElseThrow()));
    return new Extension() {};
  }

  private static CompletableFuture<Done> note(CoordinatedShutdown.Reason reason) {
    if (!reason.equals(CoordinatedShutdown.jvmExitReason())) {
      // No FileChannel, which has the disk's faults.
      try (Writer file = new FileWriter(System.getProperty(FILE), UTF_8, true)) {
        file.write(reason + "\n");
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
    return CompletableFuture.completedFuture(Done.getInstance());
  }
}
