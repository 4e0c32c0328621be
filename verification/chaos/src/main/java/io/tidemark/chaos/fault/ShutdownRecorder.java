package io.tidemark.chaos.fault;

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
 * An Akka extension that tells the chaos test when a node's actor system shuts down on its own, for
 * example after being downed. The node's process then starts a new actor system, so watching the
 * process would not reveal the shutdown. This extension therefore appends the reason to a file,
 * which {@link Nemesis} looks for.
 */
public final class ShutdownRecorder extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  /** The system property that names the file to which the shutdown reasons are appended. */
  static final String FILE_PROPERTY = "tidemark.bench.shutdowns";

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
        () -> recordShutdown(shutdown.getShutdownReason().orElseThrow()));
    return new Extension() {};
  }

  private static CompletableFuture<Done> recordShutdown(CoordinatedShutdown.Reason reason) {
    if (!reason.equals(CoordinatedShutdown.jvmExitReason())) {
      // Avoid FileChannel, because the injected disk faults apply to it.
      try (Writer file = new FileWriter(System.getProperty(FILE_PROPERTY), UTF_8, true)) {
        file.write(reason + "\n");
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
    return CompletableFuture.completedFuture(Done.getInstance());
  }
}
