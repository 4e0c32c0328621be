import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * JavaClient BROKERS VERSION: writes 100 records to the topic VERSION, prints them, and commits.
 */
public class JavaClient {
  public static void main(String[] args) {
    String name = args[1];
    if (!KafkaProducer.class.getResource("KafkaProducer.class").getPath().contains(name + ".jar")) {
      throw new IllegalStateException("this is not version " + name);
    }
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            args[0],
            "group.id",
            name,
            "auto.offset.reset",
            "earliest",
            "enable.auto.commit",
            false);
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int i = 1; i <= 100; i++) {
        producer.send(new ProducerRecord<>(name, "key " + i, String.valueOf(i)));
      }
    }
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      for (int read = 0; read < 100; ) {
        var records = consumer.poll(Duration.ofSeconds(1));
        records.forEach(it -> System.out.println(it.value()));
        read += records.count();
      }
      consumer.commitSync();
    }
  }
}
