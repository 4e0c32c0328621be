package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkProcesses;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends HTTP requests to random nodes. It never retries a write, so any duplicate in the bank's
 * data is the bank's fault.
 */
final class Client {
  static final String PORT = "bank.port";

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final TidemarkProcesses site;

  Client(TidemarkProcesses site) {
    this.site = site;
  }

  HttpResponse<String> call(String request, long id) throws IOException, InterruptedException {
    List<Integer> nodes = site.ids();
    int port = site.port(nodes.get(ThreadLocalRandom.current().nextInt(nodes.size())), PORT);
    return HTTP.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + request + "/" + id))
            .POST(HttpRequest.BodyPublishers.noBody())
            .timeout(Duration.ofSeconds(20))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** The lines of all accounts, customers and topics. Each balance must be the sum of its lines. */
  List<String> readBooks() throws InterruptedException {
    List<String> books = new ArrayList<>();
    for (int customer = 0; customer < Bank.CUSTOMERS; customer++) {
      List<String> statement = read("statement", customer);
      List<String> lines = statement.subList(1, statement.size());
      assertEquals(
          sum(lines, "deposited"), Long.parseLong(statement.get(0)), "balance " + customer);
      books.addAll(lines);
      books.addAll(read("notes", customer));
    }
    books.addAll(site.read(Bank.PUBLISHED, Deserializer.string(), IsolationLevel.READ_COMMITTED));
    return books;
  }

  private static long sum(List<String> lines, String word) {
    return lines.stream().filter(line -> line.startsWith(word)).mapToLong(Ledger::idOf).sum();
  }

  /** Retries the read, because Akka can lose a message to an entity that is moving. */
  private List<String> read(String request, int customer) throws InterruptedException {
    PollingDeadline deadline = new PollingDeadline();
    while (true) {
      String failure;
      try {
        HttpResponse<String> response = call(request, customer);
        if (response.statusCode() == 200) {
          return response.body().lines().toList();
        }
        failure = response.body();
      } catch (IOException e) {
        failure = e.toString();
      }
      Life.log("  reading the %s of customer %s failed: %s".formatted(request, customer, failure));
      deadline.waitFor("an answer");
    }
  }
}
