import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * WordCount FROM TO SETTING=VALUE...: counts words with Kafka Streams, and writes the counts as
 * text.
 */
public class WordCount {
  public static void main(String[] args) {
    Properties settings = new Properties();
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("commit.interval.ms", "500");
    settings.put("heartbeat.interval.ms", "500");
    for (String setting : List.of(args).subList(2, args.length)) {
      settings.put(setting.split("=")[0], setting.split("=")[1]);
    }
    StreamsBuilder topology = new StreamsBuilder();
    topology.<String, String>stream(args[0])
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word)
        .count()
        .toStream()
        .mapValues(count -> count.toString())
        .to(args[1]);
    new KafkaStreams(topology.build(), settings).start();
  }
}
