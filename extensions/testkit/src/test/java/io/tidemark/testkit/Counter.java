package io.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import java.io.IOException;
import java.net.InetSocketAddress;

/** An application as users write it: each HTTP request adds one to a replicated counter. */
public final class Counter {
  record Add() implements Command<Long, Long> {}

  record Added() {}

  static final MachineType<Added, Long> TYPE =
      MachineType.<Added, Long>of("counter", 0L)
          .onCommand(
              Add.class, (sum, add, effect) -> effect.persist(new Added()).thenReply(it -> it))
          .onEvent(Added.class, (sum, added) -> sum + 1)
          .withPartitions(1);

  private Counter() {}

  static MachineRef<Long> start(ActorSystem<?> system) {
    return Machines.get(system).init(TYPE).refFor("visits");
  }

  public static void main(String[] args) throws IOException {
    Config config = ConfigFactory.load("counter");
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "counter", config);
    Tidemark.get(system).joinCluster(system::terminate);
    MachineRef<Long> visits = start(system);
    HttpServer http =
        HttpServer.create(new InetSocketAddress("127.0.0.1", config.getInt("counter.port")), 0);
    http.createContext("/", exchange -> respond(exchange, visits));
    http.start();
    System.out.println(
        "Started " + config.getString("counter.name") + " " + String.join(" ", args));
  }

  private static void respond(HttpExchange exchange, MachineRef<Long> visits) throws IOException {
    try (exchange) {
      long sum = visits.ask(new Add()).toCompletableFuture().join();
      System.out.println("Counted " + sum);
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(String.valueOf(sum).getBytes(UTF_8));
    }
  }
}
