package io.tidemark.client.internal.consumer;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The scenarios for {@link FetchMemoryLimiter} that {@code InterleavingsTest} explores. */
public final class FetchMemoryLimiterRaces {
  private static final int LIMIT = 100;
  private static final long FIRST_OFFSET = 0;
  private static final long SECOND_OFFSET = 1;

  private final FetchMemoryLimiter memory = new FetchMemoryLimiter(LIMIT);
  private final FetchMemoryLimiter.Share share = memory.openShare();

  public static List<Runnable> scenarios() {
    return List.of(
        () ->
            new FetchMemoryLimiterRaces()
                .fetching_resumes_after_a_response_has_raced_with_the_emission_of_the_previous_one());
  }

  private void fetching_resumes_after_a_response_has_raced_with_the_emission_of_the_previous_one() {
    share.addResponse(FIRST_OFFSET, LIMIT);

    race(() -> share.markEmitted(FIRST_OFFSET), () -> share.addResponse(SECOND_OFFSET, LIMIT));
    CompletableFuture<?> nextFetch = share.whenFetchAllowed().toCompletableFuture();
    require(!nextFetch.isDone(), "the next fetch waits while the memory is full");
    share.markEmitted(SECOND_OFFSET);

    require(
        nextFetch.isDone() && memory.bufferedBytes() == 0, "all memory is free for the next fetch");
  }
}
