import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * JavaTransactions BROKERS NAME: commits a transaction, aborts one, and leaves one open. For
 * clients before 4.0.
 */
public class JavaTransactions {
  public static void main(String[] args) throws Exception {
    String name = args[1];
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            args[0],
            "transactional.id",
            name,
            "transaction.timeout.ms",
            600_000);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    for (String value : List.of("committed", "aborted")) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(name, value)).get();
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(value.length())), name);
      if (value.equals("committed")) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
    }
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, "open")).get();
  }
}
