import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Survivor BROKERS TOPIC NAME: reads the topic in the group NAME, and prints its values. For each
 * line of input, it writes one record each with an old, a new and a transactional producer, and
 * prints "trying LINE" once the new producer has talked to a node. Any exception ends the program.
 */
public class Survivor {
  /** Longer than a node waits for a controller, so that the clients see the node's error. */
  private static final int REQUEST_TIMEOUT_MS = 60_000;

  private static final int PATIENCE_MS = 600_000;
  private static final Executor THREADS = task -> new Thread(task).start();

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> exit(failure));
    String brokers = args[0];
    String topic = args[1];
    String name = args[2];
    THREADS.execute(() -> consume(brokers, topic, name));
    var old = producer(brokers, Map.of());
    var transactional =
        producer(brokers, Map.of("transactional.id", name, "transaction.timeout.ms", PATIENCE_MS));
    var transactions = CompletableFuture.runAsync(transactional::initTransactions, THREADS);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String prefix = name + "-" + line;
      var fresh = producer(brokers, Map.of());
      THREADS.execute(() -> send(fresh, topic, prefix + "-new"));
      THREADS.execute(() -> send(old, topic, prefix + "-old"));
      transactions =
          transactions
              .thenRunAsync(() -> transact(transactional, topic, prefix + "-transaction"), THREADS)
              .exceptionally(Survivor::exit);
      awaitRequests(fresh);
      System.out.println("trying " + line);
    }
  }

  private static Void exit(Throwable failure) {
    failure.printStackTrace();
    Runtime.getRuntime().halt(1);
    return null;
  }

  private static KafkaProducer<String, String> producer(String brokers, Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(more);
    settings.put("bootstrap.servers", brokers);
    settings.put("request.timeout.ms", REQUEST_TIMEOUT_MS);
    settings.put("max.block.ms", PATIENCE_MS);
    settings.put("delivery.timeout.ms", PATIENCE_MS);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  /** Waits for ApiVersions, Metadata and the next request, which asks for a producer ID. */
  private static void awaitRequests(KafkaProducer<?, ?> producer) throws InterruptedException {
    while (producer.metrics().values().stream()
        .filter(it -> it.metricName().name().equals("request-total"))
        .noneMatch(it -> (Double) it.metricValue() >= 3)) {
      Thread.sleep(50);
    }
  }

  private static void send(KafkaProducer<String, String> producer, String topic, String value) {
    producer.send(
        new ProducerRecord<>(topic, value),
        (_, failure) -> {
          if (failure != null) {
            exit(failure);
          }
        });
  }

  private static void transact(KafkaProducer<String, String> producer, String topic, String value) {
    producer.beginTransaction();
    send(producer, topic, value);
    producer.commitTransaction();
  }

  private static void consume(String brokers, String topic, String group) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", brokers);
    settings.put("request.timeout.ms", REQUEST_TIMEOUT_MS);
    settings.put("group.id", group);
    settings.put("auto.offset.reset", "earliest");
    settings.put("isolation.level", "read_committed");
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (true) {
        consumer.poll(Duration.ofSeconds(1)).forEach(it -> System.out.println(it.value()));
      }
    }
  }
}
