import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Follow BROKERS TOPIC: prints the values of partition 0, with the smallest and usual fetches. */
public class Follow {
  public static void main(String[] args) {
    for (int bytes : List.of(1, 1 << 20)) {
      new Thread(() -> follow(args[0], new TopicPartition(args[1], 0), bytes)).start();
    }
  }

  private static void follow(String brokers, TopicPartition partition, int bytes) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", brokers, "max.partition.fetch.bytes", bytes);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.assign(List.of(partition));
    consumer.seek(partition, 0);
    while (true) {
      consumer.poll(Duration.ofSeconds(1)).forEach(it -> System.out.println(bytes + " " + it.value()));
    }
  }
}
