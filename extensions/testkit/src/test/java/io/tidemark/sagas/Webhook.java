package io.tidemark.sagas;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RequestFailure;
import io.tidemark.machines.RetryPolicy;
import java.net.MalformedURLException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** A customer's webhook, which tries five times to deliver each notification. */
record Webhook(int delivered, int abandoned) {
  interface Client {
    CompletionStage<Done> post(String url, String body, String idempotencyKey);
  }

  record Notify(String url, String body) implements Command<Webhook, Done> {}

  record Post(String url, String body) implements ExternalCall<Done> {}

  static final MachineType<Webhook, Webhook> TYPE =
      MachineType.<Webhook, Webhook>of("webhook", new Webhook(0, 0))
          .onCommand(Notify.class, Webhook::send)
          .onResult(Post.class, Webhook::posted)
          .onFailure(Post.class, Webhook::giveUp)
          .onEvent(Webhook.class, (webhook, next) -> next);

  static ExternalCalls calls(Client client) {
    RetryPolicy policy =
        RetryPolicy.defaults()
            .withMaxAttempts(5)
            .withTimeout(Duration.ofSeconds(10))
            .withBackoff(Duration.ofMinutes(1), Duration.ofHours(1))
            .withNonRetryable(MalformedURLException.class);
    return ExternalCalls.on(
        Post.class,
        policy,
        (post, attempt) -> client.post(post.url(), post.body(), attempt.callId()));
  }

  Effect<Webhook, Webhook, Done> send(Notify command, Effects<Webhook, Webhook> effects) {
    return effects
        .none()
        .call(new Post(command.url(), command.body()))
        .thenReply(webhook -> Done.done());
  }

  Effect.Builder<Webhook, Webhook> posted(
      Post call, Done result, Effects<Webhook, Webhook> effects) {
    return effects.persist(new Webhook(delivered + 1, abandoned));
  }

  Effect.Builder<Webhook, Webhook> giveUp(
      Post call, RequestFailure failure, Effects<Webhook, Webhook> effects) {
    return effects.persist(new Webhook(delivered, abandoned + 1));
  }
}
