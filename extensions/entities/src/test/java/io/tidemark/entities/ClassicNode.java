package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A node in a classic actor system, which Akka's performance suite needs. */
record ClassicNode(ActorSystem system) implements AutoCloseable {
  /**
   * @param like a node whose settings it takes
   * @param alone whether it is a cluster of its own, or else the fourth node of that one
   */
  static ClassicNode start(akka.actor.typed.ActorSystem<?> like, Path directory, boolean alone) {
    List<Integer> ports = FreePorts.find(1);
    Map<String, Object> own = new HashMap<>();
    own.put("akka.remote.artery.canonical.port", ports.get(0));
    own.put("tidemark.broker.id", 4);
    own.put("tidemark.ports.client", 0);
    own.put("tidemark.storage.directory", directory.toString());
    if (alone) {
      own.put("tidemark.controller.voters", List.of("127.0.0.1:" + ports.get(0)));
    }
    ActorSystem system =
        ActorSystem.create(
            like.name(), ConfigFactory.parseMap(own).withFallback(like.settings().config()));
    Tidemark.get(Adapter.toTyped(system)).joinCluster(() -> {});
    return new ClassicNode(system);
  }

  @Override
  public void close() {
    system.terminate();
    SharedNode.result(system.getWhenTerminated());
  }
}
