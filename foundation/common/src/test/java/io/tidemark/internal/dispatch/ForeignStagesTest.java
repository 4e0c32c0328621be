package io.tidemark.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import scala.concurrent.Promise;
import scala.jdk.javaapi.FutureConverters;

class ForeignStagesTest {
  private final Promise<String> promise = Promise.apply();
  private final CompletionStage<String> foreign = FutureConverters.asJava(promise.future());

  @Test
  void a_detached_scala_stage_runs_its_callbacks_in_the_tidemark_callback_pool() throws Exception {
    var seen = ForeignStages.detach(foreign).thenApply(it -> it + Thread.currentThread().getName());

    promise.success("reply on ");

    assertThat(seen.toCompletableFuture().get(1, TimeUnit.MINUTES))
        .startsWith("reply on tidemark-stage-callbacks");
  }

  @Test
  void a_stage_detached_inline_propagates_the_original_exception_synchronously() {
    var failure = new IllegalStateException();
    var seen = ForeignStages.detachInline(foreign).handle((value, thrown) -> thrown);

    promise.failure(failure);

    assertThat(seen.toCompletableFuture().getNow(null)).isSameAs(failure);
  }

  @Test
  void detaching_a_plain_completable_future_returns_the_same_instance() {
    var ordinary = new CompletableFuture<String>();

    assertThat(ForeignStages.detach(ordinary)).isSameAs(ordinary);
  }
}
