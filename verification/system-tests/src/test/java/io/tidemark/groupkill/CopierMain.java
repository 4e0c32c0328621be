package io.tidemark.groupkill;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.RestartSettings;
import akka.stream.javadsl.RestartSource;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.Transactional;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** An application that squares numbers exactly once. It ends with its standard input. */
public final class CopierMain {
  static final String INPUT = "numbers";
  static final String OUTPUT = "squares";
  static final String GROUP = "copiers";

  private CopierMain() {}

  /**
   * @param args the transactional id, then the brokers' addresses
   */
  public static void main(String[] args) throws IOException {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), ProcessCluster.SYSTEM_NAME);
    TidemarkClient client = TidemarkClient.connect(system, List.of(args).subList(1, args.length));
    var reading =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId(GROUP)
            .withHeartbeatInterval(Duration.ofMillis(300))
            .withSessionTimeout(Duration.ofSeconds(3));
    // Without a pause between transactions, most kills hit an open one.
    var writing =
        ProducerSettings.create(client, Serializer.string(), Serializer.string())
            .withEosCommitInterval(Duration.ofMillis(1));
    RestartSource.onFailuresWithBackoff(
            RestartSettings.create(Duration.ofMillis(100), Duration.ofSeconds(1), 0.2),
            () ->
                Transactional.source(reading, Subscriptions.topics(INPUT))
                    .map(it -> it.produce(square(it.record().value())))
                    .via(Transactional.flow(writing, args[0])))
        .run(system);
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  private static ProducerRecord<String, String> square(String number) {
    String square = String.valueOf(Long.parseLong(number) * Long.parseLong(number));
    return new ProducerRecord<>(OUTPUT, square, square);
  }
}
