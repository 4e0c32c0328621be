package io.tidemark.client;

import akka.Done;
import java.util.concurrent.CompletionStage;

/**
 * One or more offsets that can be committed to record a consumer group's progress. In a stream,
 * prefer {@link Committer}, which commits in batches.
 */
public interface Committable {

  /**
   * Marks all records up to this position as processed, and completes when the group's coordinator
   * has stored the offset. If the partition has moved to another member in the meantime, the stage
   * also completes, and that member reads the records again.
   *
   * <p>Fails with {@link GroupException} if the coordinator does not respond within the commit
   * timeout, or the consumer has already shut down. Fails with {@link IllegalStateException}, and
   * commits nothing, if an earlier record of the same partition has not been committed, because its
   * work may be unfinished.
   */
  CompletionStage<Done> commit();
}
