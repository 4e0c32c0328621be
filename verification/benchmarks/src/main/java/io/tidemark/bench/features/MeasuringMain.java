package io.tidemark.bench.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.bench.features.fixture.Fixture;
import java.io.BufferedReader;
import java.io.InputStreamReader;

/**
 * The main class of the JVM in which features are measured. It reads one {@link Job} from each line
 * of its standard input, and prints the job's {@link Rounds}, both as JSON. It halts if a job
 * fails, or if its input ends because the parent process has exited.
 */
public final class MeasuringMain {
  /** Distinguishes a result from whatever else the JVM prints. */
  static final String RESULT = "result ";

  /**
   * One size of one row.
   *
   * @param patience multiplies the row's time for the warmup and the measurement
   * @param withPeer whether to measure the peer too, whose cost is otherwise 0
   */
  public record Job(String row, int size, Metric metric, double patience, boolean withPeer) {}

  private MeasuringMain() {}

  /** The only argument is the JSON of the fixture's options. */
  public static void main(String[] args) {
    ObjectMapper json = new ObjectMapper();
    try (var jobs = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      Fixture fixture = new Fixture(json.readValue(args[0], Fixture.Options.class));
      for (String line = jobs.readLine(); line != null; line = jobs.readLine()) {
        Rounds rounds = measure(json.readValue(line, Job.class), fixture);
        System.out.println(RESULT + json.writeValueAsString(rounds));
      }
    } catch (Throwable failure) {
      failure.printStackTrace(System.err);
    }
    // The servers must not write to their directories while the parent removes them.
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }

  private static Rounds measure(Job job, Fixture fixture) throws Exception {
    Row row = Rows.named(job.row());
    Feature feature = row.feature().prepare(fixture, job.size());
    Feature peer = job.withPeer() ? row.target().peer().prepare(fixture, job.size()) : metric -> 0;
    Rounds rounds =
        Rounds.measure(
            () -> feature.measure(job.metric()),
            () -> peer.measure(job.metric()),
            job.patience() * row.seconds());
    feature.cleanUp();
    peer.cleanUp();
    return rounds;
  }
}
