package io.tidemark.example.life;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a few randomly chosen steps. The script {@code run} runs all steps. */
class LifeTest {
  @Test
  void stored_data_matches_the_acknowledged_writes_after_each_random_operational_step(
      @TempDir Path directory) {
    long seed = Long.parseLong(System.getProperty("life.seed", "" + new Random().nextInt(1 << 30)));
    String wanted = System.getProperty("life.steps", "few");
    Random random = new Random(seed);
    List<Step> steps =
        switch (wanted) {
          case "few" -> Step.few(random);
          case "all" -> Step.all(random);
          default -> Stream.of(wanted.split(",")).map(Step::valueOf).toList();
        };
    String command = "examples/life/run " + seed + " " + wanted;
    Life.log(command + ": " + steps);

    try (Life life = new Life(random, directory)) {
      life.live(steps);
    } catch (Exception | AssertionError e) {
      throw new AssertionError(command + " fails: " + e, e);
    }
  }
}
