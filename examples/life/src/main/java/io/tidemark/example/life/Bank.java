package io.tidemark.example.life;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.persistence.query.typed.EventEnvelope;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.recipes.FencedLock;
import io.tidemark.recipes.Locks;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Runs one node of a sample banking application, which a test subjects to crashes, deployments and
 * restores in order to find lost or duplicated writes. The node's HTTP API responds with 200 if a
 * request succeeded, 409 if the request was refused and changed nothing, and 503 if the outcome is
 * unknown.
 */
public final class Bank {
  static final int CUSTOMERS = 6;
  static final String PUBLISHED = "published";

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_NOTES_IN_FLIGHT = 100;

  private final MachineSet<?, Account> accounts;
  private final Locks locks;
  private final ClusterSharding sharding;
  private final Semaphore notePermits = new Semaphore(MAX_NOTES_IN_FLIGHT);

  private Bank(ActorSystem<?> system) {
    accounts = Machines.get(system).init(Account.TYPE);
    locks = Locks.get(system);
    sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(Customer.TYPE, entity -> new Customer(entity.getEntityId())));

    TidemarkClient client = Tidemark.get(system).client();
    client.ensureTopic(NewTopic.of(PUBLISHED, 1)).toCompletableFuture().join();
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    new EventReader<Customer.Noted>(
            system, PUBLISHED, "Customer", envelope -> publish(producer, envelope))
        .start();
  }

  private static CompletionStage<Done> publish(
      Producer<String, String> producer, EventEnvelope<Customer.Noted> envelope) {
    String line = Lines.of(PUBLISHED, envelope.event().id());
    return producer
        .send(new ProducerRecord<>(PUBLISHED, envelope.persistenceId(), line))
        .thenApply(metadata -> Done.done());
  }

  public static void main(String[] args) throws IOException {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "bank");
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    node.whenFailed().thenRun(system::terminate);
    TidemarkManagement.start(system);
    Bank bank = new Bank(system);

    int port = system.settings().config().getInt("bank.port");
    HttpServer http = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    http.createContext(
        "/",
        request -> {
          String[] path = request.getRequestURI().getPath().split("/");
          bank.run(path[1], Long.parseLong(path[2]))
              .whenCompleteAsync(
                  (reply, failure) -> respond(request, reply, failure), http.getExecutor());
        });
    http.setExecutor(Executors.newFixedThreadPool(4));
    http.start();
    node.markApplicationStarted();
  }

  /**
   * Runs the named operation, such as {@code DEPOSIT}, and returns its reply. The ID selects the
   * customer, and for a deposit also the amount.
   */
  private CompletionStage<?> run(String request, long id) {
    String name = "c" + id % CUSTOMERS;
    var customer = sharding.entityRefFor(Customer.TYPE, name);
    return switch (request) {
      case "DEPOSIT" -> accounts.refFor(name).ask(new Account.Deposit(id, id));
      case "NOTE" -> note(customer, id);
      case "LOCK" -> nextToken();
      case "statement" -> accounts.refFor(name).ask(new Account.Statement());
      case "notes" -> customer.ask(Customer.Read::new, TIMEOUT);
      default -> CompletableFuture.failedFuture(new IllegalArgumentException(request));
    };
  }

  /**
   * Sends a note to a customer, unless too many notes are in flight. Without this limit, an
   * overloaded entity would spend its time on commands whose callers have already given up.
   */
  private CompletionStage<String> note(EntityRef<Customer.Request> customer, long id) {
    if (!notePermits.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException("Too many notes are in flight. Try again later"));
    }
    return customer
        .<String>ask(replyTo -> new Customer.Note(id, replyTo), TIMEOUT)
        .whenComplete((reply, failure) -> notePermits.release());
  }

  private CompletionStage<Long> nextToken() {
    FencedLock lock = locks.acquire("vault", Duration.ofSeconds(5));
    return lock.granted()
        .toCompletableFuture()
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .whenComplete((token, failure) -> lock.release());
  }

  private static void respond(HttpExchange request, Object reply, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    boolean isRefused =
        cause instanceof RejectedExecutionException
            || cause instanceof MachineException error && !error.isOutcomeUnknown();
    try (request) {
      byte[] body = String.valueOf(cause == null ? reply : cause).getBytes(UTF_8);
      request.sendResponseHeaders(cause == null ? 200 : isRefused ? 409 : 503, body.length);
      request.getResponseBody().write(body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
