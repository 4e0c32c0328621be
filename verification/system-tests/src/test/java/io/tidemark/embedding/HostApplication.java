package io.tidemark.embedding;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The settings of an ordinary Akka application. Unlike the test kit, they do not tune Akka. */
final class HostApplication {
  private HostApplication() {}

  static String member(int port, int seed) {
    return """
        akka.actor.provider = cluster
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
        akka.cluster.seed-nodes = ["akka://shop@127.0.0.1:%s"]
        akka.cluster.jmx.enabled = off
        akka.remote.artery.bind.bind-timeout = 60 s
        akka.logger-startup-timeout = 60 s
        """
        .formatted(port, seed);
  }

  /** Returns the settings of the voter with this index. The first voter is the seed node. */
  static String node(int index, List<Integer> voters, Path directory) {
    return """
        include required(classpath("tidemark-node.conf"))
        include required(classpath("tidemark-journal.conf"))
        akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
        tidemark { broker.id = %s, controller.voters = %s, storage.directory = %s }
        tidemark.controller.single-node-bootstrap-delay = 0 s
        tidemark.entities.partitions = 2
        """
            .formatted(
                index,
                voters.stream().map(it -> "\"127.0.0.1:" + it + "\"").toList(),
                ConfigUtil.quoteString(directory.resolve("node-" + index).toString()))
        + member(voters.get(index), voters.get(0));
  }

  static Config config(String settings) {
    return ConfigFactory.load(ConfigFactory.parseString(settings));
  }

  static ActorSystem<Void> start(String settings) {
    return ActorSystem.create(Behaviors.empty(), "shop", config(settings));
  }

  static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(120, TimeUnit.SECONDS).join();
  }
}
