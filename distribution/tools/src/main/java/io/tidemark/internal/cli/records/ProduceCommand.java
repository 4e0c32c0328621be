package io.tidemark.internal.cli.records;

import static io.tidemark.internal.cli.client.ClusterConnection.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.Acks;
import io.tidemark.internal.channel.FrameSize;
import io.tidemark.internal.cli.client.ClusterConnection;
import io.tidemark.internal.cli.client.ConnectionOptions;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Defines the options of {@code tidemark produce}, and starts a {@link SupervisedLoad}. */
@Command(
    name = "produce",
    description = {
      "Writes each line of a file or of standard input to a topic, except blank lines.",
      "It stops at the first error, and says which lines were stored. Exit code 0 only if all were."
    })
public final class ProduceCommand implements Callable<Integer> {
  /** JSON takes up to six characters for a byte, and some more around each header. */
  private static final int MAX_CHARS_PER_BYTE = 8;

  /** Enough for the ledger's window and the largest record, so that the buffer is never full. */
  private static final long BUFFER_BYTES = 128 << 20;

  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions options;

  @Parameters(index = "0", paramLabel = "TOPIC", description = "An existing topic.")
  private String topic;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "The input (default: standard input).")
  private @Nullable Path file;

  @Option(names = "--json", description = "Reads whole records, as 'consume --json' prints them.")
  private boolean isJson;

  @Option(
      names = "--key-field",
      paramLabel = "FIELD",
      description =
          "Stores each line of JSON as a value, with this field as the key: a name, or a path such"
              + " as /device/id.")
  private @Nullable String keyField;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      converter = KeySeparatorConverter.class,
      description = "Each line has a key, this text, and a value. \\t is a tab.")
  private @Nullable String keySeparator;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description = "The input's encoding (default: UTF-8). Records are stored in UTF-8.")
  private Charset encoding = UTF_8;

  @Override
  public Integer call() throws IOException, InterruptedException {
    LineParser parser = chooseParser();
    Path source = file == null || file.toString().equals("-") ? null : file;
    if (source != null && Files.isDirectory(source)) {
      throw new IOException(source + ": is a directory");
    }
    long inputBytes = source != null && Files.isRegularFile(source) ? Files.size(source) : 0;
    try (InputStream opened = source == null ? null : Files.newInputStream(source);
        ClusterConnection cluster = options.connect()) {
      // A producer would wait for a missing topic until its delivery timeout.
      await(cluster.client().describeTopic(topic));
      int maxChars = MAX_CHARS_PER_BYTE * FrameSize.maxBytes(cluster.settings());
      var lines = new TextLineReader(opened == null ? System.in : opened, encoding, maxChars);
      var loader = new LineLoader(lines, parser, newProducer(cluster), new LineLedger());
      return new SupervisedLoad(loader, topic, inputBytes).run();
    }
  }

  private LineParser chooseParser() {
    if (Stream.of(isJson, keyField != null, keySeparator != null).filter(it -> it).count() > 1) {
      throw new ParameterException(
          spec.commandLine(),
          "choose one of --json (the output of 'consume --json'), --key-field (your own JSON) and --key-separator");
    }
    if (keyField != null) {
      return new KeyFieldParser(keyField, topic);
    } else if (keySeparator != null) {
      return LineParser.keysBefore(keySeparator, topic);
    }
    return isJson ? new RecordJsonParser(topic) : LineParser.valuesOnly(topic);
  }

  private static Producer<ByteBuffer, ByteBuffer> newProducer(ClusterConnection cluster) {
    return Producer.create(
        ProducerSettings.create(cluster.client(), Serializer.bytes(), Serializer.bytes())
            .forBytes()
            // With fewer acknowledgements, the summary could call a lost record stored.
            .withAcks(Acks.ALL)
            .withBufferMemory(BUFFER_BYTES));
  }
}
