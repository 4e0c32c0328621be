package io.tidemark.client;

import akka.Done;
import java.util.concurrent.CompletionStage;

/** A position that a consumer group can commit. */
public interface Committable {

  /**
   * Commits that all records up to here are processed. Completes when the coordinator has committed
   * it. It also completes when the partition has moved to another member meanwhile; that member
   * reads the records again. Fails with {@link GroupException} when the coordinator does not answer
   * for a long time. Use {@link Committer} to commit in batches.
   */
  CompletionStage<Done> commit();
}
