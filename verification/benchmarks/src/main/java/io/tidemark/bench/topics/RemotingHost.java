package io.tidemark.bench.topics;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.Props;
import akka.cluster.Cluster;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * A cluster member for {@link RemotingCommand}. For each number on its standard input, it exchanges
 * messages with the seed node for that many seconds, and prints the rate and its thread count.
 */
public final class RemotingHost {
  static final String RESULT = "RESULT ";

  private static final int IN_FLIGHT = 500;
  private static final int MESSAGE_BYTES = 100;
  private static final LongAdder RECEIVED = new LongAdder();
  private static volatile boolean paused;

  private static final class Echo extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder().match(byte[].class, this::echo).build();
    }

    private void echo(byte[] message) {
      if (!paused) {
        RECEIVED.increment();
        sender().tell(message, self());
      }
    }
  }

  private RemotingHost() {}

  /** Takes the actor system's settings. */
  public static void main(String[] args) {
    try {
      run(ConfigFactory.load(ConfigFactory.parseString(args[0])));
    } catch (InterruptedException | RuntimeException e) {
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }

  private static void run(Config config) throws InterruptedException {
    ActorSystem system = ActorSystem.create("host", config);
    ActorRef local = system.actorOf(Props.create(Echo.class, Echo::new), "echo");
    String protocol = Cluster.get(system).selfAddress().protocol();
    Address seed = new Address(protocol, system.name(), "127.0.0.1", config.getInt("seed-port"));
    Cluster.get(system).joinSeedNodes(List.of(seed));
    CompletableFuture<Void> joined = new CompletableFuture<>();
    Cluster.get(system).registerOnMemberUp((Runnable) () -> joined.complete(null));
    joined.orTimeout(2, TimeUnit.MINUTES).join();
    String path = seed + "/user/echo";
    Duration second = Duration.ofSeconds(1);
    ActorRef remote =
        Patterns.retry(() -> system.actorSelection(path).resolveOne(second), 60, second, system)
            .toCompletableFuture()
            .join();
    for (Scanner input = new Scanner(System.in, UTF_8); input.hasNextLine(); ) {
      int seconds = Integer.parseInt(input.nextLine());
      RECEIVED.reset();
      paused = false;
      long start = System.nanoTime();
      for (int i = 0; i < IN_FLIGHT; i++) {
        remote.tell(new byte[MESSAGE_BYTES], local);
      }
      TimeUnit.SECONDS.sleep(seconds);
      paused = true;
      double rate = RECEIVED.sum() * 1e9 / (System.nanoTime() - start);
      System.out.println(RESULT + rate + " " + Thread.activeCount());
    }
  }
}
