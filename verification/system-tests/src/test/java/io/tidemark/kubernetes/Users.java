package io.tidemark.kubernetes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.kubernetes.PodClient.Response;
import io.tidemark.processes.Polling;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The load: customers who reserve and buy seats through the service, and remember what they were
 * promised. They arrive at a fixed rate, also while earlier customers are waiting, and two of them
 * compete for every fourth seat. A customer repeats a failed request, and the failure is recorded.
 */
final class Users {
  private static final int MILLIS_BETWEEN_SEATS = 300;
  private static final int SHOWS = 13;
  private static final int CUSTOMERS = 15;
  private static final int MAX_WAITING_CUSTOMERS = 500;

  /** A request that did not get its answer. The pod is empty if no pod was ready. */
  record Failure(Optional<Pod> pod, String request, Response response) {}

  private final Cluster cluster;
  private final StatefulSet statefulSet;
  private final Queue<Pod> frontEnds = new ConcurrentLinkedQueue<>();
  private final Semaphore freePlaces = new Semaphore(MAX_WAITING_CUSTOMERS);
  private final AtomicInteger nextPod = new AtomicInteger();

  /** The confirmed purchases: for each ticket, such as "show3/7", its customer. */
  private final Map<String, String> owners = new ConcurrentHashMap<>();

  // These three describe the time since the last start.
  private final Queue<Failure> failures = new ConcurrentLinkedQueue<>();
  private final Map<String, Double> longestSecondsByMethod = new ConcurrentHashMap<>();
  private final AtomicInteger requests = new AtomicInteger();

  private volatile int offeredSeats;
  private int seatsAtStart;
  private volatile boolean isRunning;
  private Future<?> arrivals;

  Users(Cluster cluster, StatefulSet statefulSet) {
    this.cluster = cluster;
    this.statefulSet = statefulSet;
  }

  /** Lets a pod that does not belong to the StatefulSet receive requests while it is ready. */
  void addToService(Pod frontEnd) {
    frontEnds.add(frontEnd);
  }

  void start() {
    failures.clear();
    longestSecondsByMethod.clear();
    requests.set(0);
    seatsAtStart = offeredSeats;
    isRunning = true;
    arrivals = cluster.events.inBackground(this::arrive);
  }

  /** Waits until each customer has bought another ticket, so every entity must have answered. */
  void awaitPurchases() {
    int first = offeredSeats;
    statefulSet.await(
        "a new ticket for each customer",
        () ->
            IntStream.range(first, first + CUSTOMERS)
                .allMatch(seat -> owners.containsKey(ticketOf(seat))));
  }

  /** Waits for the remaining customers, and returns the failed requests since the start. */
  List<Failure> stop() throws Exception {
    isRunning = false;
    arrivals.get();
    statefulSet.await(
        "the last customers", () -> freePlaces.availablePermits() == MAX_WAITING_CUSTOMERS);
    return List.copyOf(failures);
  }

  /** A reservation needs only a state machine, whereas a purchase also needs an entity. */
  String summary() {
    return String.format(
        Locale.ROOT,
        "%s requests, %s failed; the slowest reservation took %.1f s, the slowest purchase %.1f s",
        requests,
        failures.size(),
        longestSecondsByMethod.get("POST"),
        longestSecondsByMethod.get("PUT"));
  }

  /** Checks the entities: each customer has exactly the confirmed tickets, and each only once. */
  void assertCustomersHaveTheirTickets() throws InterruptedException {
    for (int number = 0; number < CUSTOMERS; number++) {
      String customer = customerOf(number);
      List<String> confirmed = new ArrayList<>(owners.keySet());
      confirmed.removeIf(ticket -> !owners.get(ticket).equals(customer));
      String list = sendUntilResponse("GET", "/" + customer).body();
      assertThat(Arrays.stream(list.split("[\\[\\], ]+")).filter(ticket -> !ticket.isEmpty()))
          .as("the tickets of " + customer)
          .containsExactlyInAnyOrderElementsOf(confirmed);
    }
  }

  /** Checks the state machines: nobody else can get a seat that was sold since the start. */
  void assertSoldSeatsAreTaken() throws InterruptedException {
    for (int seat = seatsAtStart; seat < offeredSeats; seat++) {
      Response response = sendUntilResponse("PUT", "/latecomer/" + ticketOf(seat));
      assertThat(response.body()).as("the sold seat " + ticketOf(seat)).isEqualTo("taken");
    }
  }

  private void arrive() throws InterruptedException {
    for (int seat = offeredSeats; isRunning; seat++) {
      startCustomer(customerOf(seat), ticketOf(seat));
      if (seat % 4 == 0) {
        startCustomer(customerOf(seat + 1), ticketOf(seat));
      }
      offeredSeats = seat + 1;
      MILLISECONDS.sleep(MILLIS_BETWEEN_SEATS);
    }
  }

  private void startCustomer(String customer, String ticket) throws InterruptedException {
    freePlaces.acquire();
    cluster.events.inBackground(
        () -> {
          reserveAndBuy(customer, ticket);
          freePlaces.release();
        });
  }

  private void reserveAndBuy(String customer, String ticket) throws InterruptedException {
    String path = "/" + customer + "/" + ticket;
    if (sendUntilResponse("POST", path).isOk()) {
      assertThat(sendUntilResponse("PUT", path).body())
          .as("the reserved seat " + path)
          .isEqualTo("yours");
      assertThat(owners.put(ticket, customer)).as("another buyer of " + path).isNull();
    }
  }

  private Response sendUntilResponse(String method, String path) throws InterruptedException {
    while (true) {
      Optional<Pod> pod = choosePod();
      long sentAt = System.nanoTime();
      Response response = new Response(0, "the service has no ready pod");
      if (pod.isPresent()) {
        response =
            pod.get().client.send(cluster.manifests.userPort(), method, path, Polling.TIMEOUT);
      }
      requests.incrementAndGet();
      if (response.isOk() || response.body().equals("taken")) {
        longestSecondsByMethod.merge(method, Events.secondsSince(sentAt), Math::max);
        return response;
      }
      failures.add(new Failure(pod, method + " " + path, response));
      cluster.events.assertNoFailure();
      MILLISECONDS.sleep(100);
    }
  }

  /** Does the work of the service, which spreads connections over its endpoints. */
  private Optional<Pod> choosePod() {
    List<Pod> endpoints =
        Stream.concat(statefulSet.pods().stream(), frontEnds.stream())
            .filter(Pod::receivesRequests)
            .toList();
    if (endpoints.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(endpoints.get(nextPod.getAndIncrement() % endpoints.size()));
  }

  private static String customerOf(int seat) {
    return "customer" + seat % CUSTOMERS;
  }

  private static String ticketOf(int seat) {
    return "show" + seat % SHOWS + "/" + seat / SHOWS;
  }
}
