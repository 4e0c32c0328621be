package io.tidemark.internal.cli.client;

import akka.actor.ActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.transport.ClientPortTransport;
import io.tidemark.internal.cli.console.FailureFormatter;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * The actor system and the client of one command.
 *
 * <p>A client retries for a minute, because an application should outlast an outage. Somebody who
 * has mistyped an address or a secret should not wait for that, so a connection exists only after
 * one node has answered at the first attempt.
 */
public record ClusterConnection(ActorSystem system, TidemarkClient client)
    implements AutoCloseable {
  static final String LOGIN_VARIABLE = "TIDEMARK_LOGIN";

  private static final Duration FIRST_RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  static ClusterConnection open(List<String> bootstrap, Config settings) throws IOException {
    Config config =
        ConfigFactory.load(
            ConfigFactory.parseString("akka.actor.provider = local")
                .withFallback(settings)
                .withFallback(ConfigFactory.parseResources("tidemark-client.conf")));
    ActorSystem system = ActorSystem.create("tidemark-command", config);
    try {
      TidemarkClient client = TidemarkClient.connect(system, bootstrap);
      requireResponse(system, bootstrap);
      return new ClusterConnection(system, client);
    } catch (IOException | RuntimeException e) {
      system.terminate();
      throw e;
    }
  }

  /** Asks all addresses at the same time, and returns as soon as one of them has responded. */
  private static void requireResponse(ActorSystem system, List<String> bootstrap)
      throws IOException {
    var transport = new ClientPortTransport(Adapter.toTyped(system), bootstrap);
    CompletableFuture<Boolean> hasResponse = new CompletableFuture<>();
    List<CompletableFuture<String>> failures = new ArrayList<>();
    for (String address : bootstrap) {
      failures.add(
          transport
              .ask(
                  address,
                  (ActorRef<TopicDescribed> replyTo) -> new DescribeTopic(null, replyTo),
                  FIRST_RESPONSE_TIMEOUT)
              .thenApply(response -> hasResponse.complete(true))
              .handle((responded, failure) -> failure == null ? "" : reasonOf(address, failure))
              .toCompletableFuture());
    }
    CompletableFuture.allOf(failures.toArray(CompletableFuture[]::new))
        .thenRun(() -> hasResponse.complete(false));
    boolean isReachable = hasResponse.join();
    transport.close();
    if (!isReachable) {
      throw new IOException(
          "%s. The command connects with --bootstrap, and authenticates with --tls or the variable %s"
              .formatted(
                  String.join(". ", failures.stream().map(CompletableFuture::join).toList()),
                  LOGIN_VARIABLE));
    }
  }

  private static String reasonOf(String address, Throwable failure) {
    return failure.getCause() instanceof TimeoutException
        ? "no response from %s within %s s".formatted(address, FIRST_RESPONSE_TIMEOUT.toSeconds())
        : FailureFormatter.format(failure);
  }

  /** Waits for one of the client's requests, all of which have a timeout of their own. */
  public static <T> T await(CompletionStage<T> request) {
    return request.toCompletableFuture().join();
  }

  public Config settings() {
    return system.settings().config();
  }

  /** Begins to stop the actor system. A command has its results by then, so it need not wait. */
  @Override
  public void close() {
    system.terminate();
  }
}
