import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * FillKeys BROKERS TOPIC RECORDS KEYS VALUE_BYTES: writes each key of 12 bytes once, and then
 * overwrites keys at random.
 */
public class FillKeys {
  public static void main(String[] args) {
    int records = Integer.parseInt(args[2]);
    int keys = Integer.parseInt(args[3]);
    Random random = new Random(1);
    byte[] value = new byte[Integer.parseInt(args[4])];
    random.nextBytes(value);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", args[0], "batch.size", 65_536, "linger.ms", 50);
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < records; i++) {
        byte[] key = ("key" + (100_000_000 + (i < keys ? i : random.nextInt(keys)))).getBytes();
        producer.send(
            new ProducerRecord<>(args[1], 0, key, value),
            (written, failure) -> {
              if (failure != null) {
                failure.printStackTrace();
                Runtime.getRuntime().halt(1);
              }
            });
      }
    }
  }
}
