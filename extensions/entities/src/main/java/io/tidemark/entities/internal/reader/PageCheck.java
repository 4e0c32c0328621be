package io.tidemark.entities.internal.reader;

import akka.Done;
import io.tidemark.internal.entityjournal.ScanPage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Decides whether a query may use a page that it has read from one partition, which it may not if
 * compaction has removed events that the page should have had.
 */
public interface PageCheck {
  PageCheck NONE = (_, _, _) -> CompletableFuture.completedFuture(Done.done());

  /**
   * Returns a stage whose failure counts as the failure of the read.
   *
   * @param pageStart the offset from which the page was requested
   * @param endAtQueryStart the partition's end offset when the query started
   */
  CompletionStage<Done> check(long pageStart, ScanPage page, long endAtQueryStart);
}
