package io.tidemark.entities.internal.journal;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import java.util.concurrent.CompletableFuture;

/**
 * Holds the stream of the projection that is currently started under one name on this node. This
 * class is thread-safe.
 *
 * <p>A projection runs in a cluster singleton, and Akka keeps a singleton's first behavior until
 * the actor system terminates. To let an application stop a projection and start it again with
 * another handler, the singleton runs whatever this slot holds, and waits while the slot is empty.
 */
public final class ProjectionSlot {
  private CompletableFuture<Source<Object, NotUsed>> current = new CompletableFuture<>();

  /** Returns false if the slot is already occupied. */
  public synchronized boolean occupy(Source<Object, NotUsed> stream) {
    return current.complete(stream);
  }

  /** Empties the slot if it holds this stream. Call it before completing the stream. */
  public synchronized void vacate(Source<Object, NotUsed> stream) {
    if (current.isDone() && current.join().equals(stream)) {
      current = new CompletableFuture<>();
    }
  }

  /** Returns an endless source that runs the slot's streams one after another. */
  public Source<Object, NotUsed> streams() {
    return Source.repeat(NotUsed.getInstance())
        .flatMapConcat(
            turn -> Source.lazyCompletionStage(this::next).flatMapConcat(stream -> stream));
  }

  private synchronized CompletableFuture<Source<Object, NotUsed>> next() {
    return current;
  }
}
