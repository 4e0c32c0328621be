package io.tidemark.internal.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tidemark.common.Compression;
import io.tidemark.internal.record.PayloadGenerator.Payload;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that every consumer reads the same records from whatever a leader accepts, and that a
 * leader accepts whatever clients write. To repeat a run, set {@code tidemark.payloads.seed}, and
 * to search for longer, multiply the rounds with {@code tidemark.payloads.factor}.
 */
@Tag("long")
@Tag("compressed-payloads")
class PayloadFuzzTest {
  /** Allows for the largest content that validation permits, and for an array that doubles. */
  private static final long MAX_ALLOCATED_BYTES = 56 << 20;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Most rounds go to Zstandard, which has by far the most rules. */
  @ParameterizedTest
  @CsvSource({"GZIP, 1000", "SNAPPY, 3000", "LZ4, 3000", "ZSTD, 12000"})
  void every_reader_gets_the_same_records_from_each_payload_that_a_leader_accepts(
      Compression codec, int usualRounds, @TempDir Path folder) throws IOException {
    long seed = Seeds.fromProperty("tidemark.payloads.seed");
    double factor = Double.parseDouble(System.getProperty("tidemark.payloads.factor", "1"));
    int rounds = (int) (usualRounds * factor);
    System.out.println(codec + " with -Dtidemark.payloads.seed=" + seed);
    SplittableRandom seeds = new SplittableRandom(seed);
    Map<String, String> firstOfEachFault = new TreeMap<>();
    int acceptedDeviations = 0;
    int rejected = 0;

    try (PayloadReaders readers = new PayloadReaders(folder)) {
      for (int round = 0; round < rounds; round++) {
        Payload payload = new PayloadGenerator(codec, seeds.nextLong()).generate();
        List<String> faults = new ArrayList<>();
        if (!check(payload, readers, faults)) {
          rejected++;
        } else if (!payload.deviations().isEmpty()) {
          acceptedDeviations++;
        }
        for (String fault : faults) {
          firstOfEachFault.putIfAbsent(
              fault.replaceAll("-?\\d+", "N"), "round " + round + " " + payload.deviations());
        }
      }
    }

    System.out.printf(
        "%s: %s payloads, %s rejected, %s accepted although they deviate%n",
        codec, rounds, rejected, acceptedDeviations);
    firstOfEachFault.forEach((fault, where) -> System.out.println(where + ": " + fault));
    assertThat(firstOfEachFault).as("faults with the seed " + seed).isEmpty();
    assertThat(rejected).isPositive();
    assertThat(acceptedDeviations).isPositive();
  }

  /** Adds the payload's faults to the list, and returns whether a leader has accepted it. */
  private static boolean check(Payload payload, PayloadReaders readers, List<String> faults)
      throws IOException {
    long allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
    String withNativeCode = PayloadReaders.validate(payload.batch());
    if (THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore > MAX_ALLOCATED_BYTES) {
      faults.add("validation allocates too much");
    }
    List<String> verdicts =
        List.of(withNativeCode, readers.validateWithoutNativeCode(payload.batch()));
    boolean isAccepted = verdicts.contains(PayloadReaders.ACCEPTED);
    boolean mayBeRejected = !isAccepted && !payload.deviations().isEmpty();
    for (String verdict : verdicts) {
      boolean isRightRejection = mayBeRejected && verdict.startsWith(PayloadReaders.REJECTED);
      if (!verdict.equals(PayloadReaders.ACCEPTED) && !isRightRejection) {
        faults.add((isAccepted ? "only one leader accepts; the other: " : "leader: ") + verdict);
      }
    }
    if (isAccepted) {
      Map<String, String> results = readers.read(payload.batch());
      String expected =
          payload.deviations().isEmpty()
              ? PayloadReaders.readWithTidemark(payload.plain())
              : results.get("Tidemark");
      results.forEach(
          (reader, result) -> {
            if (!result.startsWith("records ") || !result.equals(expected)) {
              faults.add("accepted, but " + reader + " gets: " + result);
            }
          });
    }
    return isAccepted;
  }
}
