package io.tidemark.fuzz;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.storage.check.ReadOnlyStorage;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Feeds each {@link Decoder} with samples, with changed samples, and with what Jazzer makes. */
class DecodersTest {
  private static final String SECONDS = "tidemark.jazzer.seconds";
  private static final Path FROZEN =
      ProjectTree.path("extensions/services/src/test/resources/formats/version-1.txt");
  private static final List<byte[]> SAMPLES = new ArrayList<>();

  @BeforeAll
  static void collectSamples() throws IOException {
    for (Compression codec : Compression.values()) {
      add(Decoder.BATCH, CompressedBatches.of(codec, 3, 20, 2));
    }
    addRequests(ReplicaRequest.class, null, Decoder.DATA_MESSAGE);
    addRequests(GroupRequest.class, BrokerMessage.AskGroup.class, Decoder.CLIENT_MESSAGE);
    addRequests(ControllerRequest.class, BrokerMessage.AskController.class, Decoder.CLIENT_MESSAGE);
    for (String line : Files.readAllLines(FROZEN)) {
      String[] parts = line.split(" ");
      if (parts[0].equals("metadata") || parts[0].equals("group")) {
        Decoder decoder = parts[0].equals("group") ? Decoder.GROUP_RECORD : Decoder.METADATA_RECORD;
        add(decoder, ByteBuffer.wrap(HexFormat.of().parseHex(parts[2])));
      }
    }
    for (Class<?> kind : ClientPortRequests.leavesOf(TransactionRecord.class)) {
      TransactionRecord record = (TransactionRecord) plain(kind).record(kind, "");
      add(Decoder.TRANSACTION_RECORD, ByteBuffer.wrap(TransactionRecord.CODEC.encode(record)));
    }
    addStorage();
  }

  private static void add(Decoder decoder, ByteBuffer sample) {
    SAMPLES.add(decoder.input(sample));
  }

  private static ClientPortRequests plain(Class<?> kind) {
    var values = new Mutation(new Random(1), new UUID(1, 2), "", Mutation.Kind.DISTINCT, 1);
    return new ClientPortRequests(values, kind, CompressedBatches.of(Compression.NONE, 1, 1, 0));
  }

  /**
   * @param message what carries the request; null for none
   */
  private static void addRequests(Class<?> request, Class<?> message, Decoder decoder) {
    for (Class<?> kind : ClientPortRequests.leavesOf(request)) {
      byte[] frame = plain(kind).frame(message == null ? kind : message);
      // Without the frame's length and the number of the call.
      add(decoder, ByteBuffer.wrap(frame).put(8, frame[4]).position(8));
    }
  }

  private static void addStorage() throws IOException {
    ReadOnlyStorage storage = ReadOnlyStorage.open(SampleStorage.DIRECTORY);
    for (String id : storage.persistenceIds()) {
      storage.readSnapshots(id, it -> add(Decoder.LOG_STATE, it.payload()));
      storage.check(id, (it, file, position) -> add(Decoder.LOG_EVENT, it.payload()), bytes -> {});
    }
    for (int i = 0; i < SampleStorage.FILES.size(); i++) {
      byte[] file = Files.readAllBytes(SampleStorage.FILES.get(i));
      int length = Math.min(file.length, 2_000);
      add(
          Decoder.STORAGE_FILE,
          ByteBuffer.allocate(1 + length).put((byte) i).put(file, 0, length).flip());
    }
  }

  private static void assertHandled(byte[] input) {
    assertDoesNotThrow(
        () -> Decoder.fuzzerTestOneInput(input), () -> HexFormat.of().formatHex(input));
  }

  @Test
  @Tag("long")
  void corrupted_or_truncated_samples_are_decoded_or_rejected_without_an_unexpected_exception() {
    Random random = new Random(Seeds.ofThisRun());
    byte[] extremes = {0, 1, 0x7f, -0x80, -1};
    for (byte[] sample : SAMPLES) {
      assertHandled(sample);
      for (int i = 0; i < 20; i++) {
        byte[] changed = sample.clone();
        changed[random.nextInt(1, sample.length)] = extremes[random.nextInt(extremes.length)];
        assertHandled(changed);
        assertHandled(Arrays.copyOf(changed, random.nextInt(sample.length)));
      }
    }
  }

  @Test
  void earlier_fuzzer_findings_are_decoded_or_rejected_without_an_unexpected_exception()
      throws IOException {
    Files.readAllLines(Path.of("src/test/resources/fuzz/findings.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> assertHandled(HexFormat.of().parseHex(line)));
  }

  /** The property also activates the profile that puts Jazzer on the class path. */
  @Test
  @EnabledIfSystemProperty(named = SECONDS, matches = "\\d+")
  void jazzer_finds_no_failing_input() throws IOException, InterruptedException {
    Path corpus = Files.createDirectories(Path.of("target/jazzer/corpus"));
    for (byte[] sample : SAMPLES) {
      Files.write(corpus.resolve("sample" + Arrays.hashCode(sample)), sample);
    }
    Process jazzer =
        new ProcessBuilder(
                JavaCommand.JAVA,
                "-Xmx1g",
                "-XX:-OmitStackTraceInFastThrow",
                "-cp",
                System.getProperty("java.class.path"),
                "com.code_intelligence.jazzer.Jazzer",
                "--target_class=" + Decoder.class.getName(),
                "--instrumentation_includes=io.tidemark.**:com.fasterxml.jackson.dataformat.**:net.jpountz.**",
                "--keep_going=20",
                "--reproducer_path=target/jazzer",
                "-artifact_prefix=target/jazzer/",
                "-timeout=20",
                "-max_total_time=" + System.getProperty(SECONDS),
                corpus.toString())
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target/jazzer/output.txt").toFile())
            .start();
    try {
      assertEquals(0, jazzer.waitFor(), "see target/jazzer/output.txt");
      assertEquals(
          List.of(),
          Files.readAllLines(Path.of("target/jazzer/output.txt")).stream()
              .filter(line -> line.startsWith("== Java Exception"))
              .toList());
    } finally {
      jazzer.destroyForcibly();
    }
  }
}
