package io.tidemark.internal.cli.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class DemoCommandTest {
  @Test
  void the_divergence_demo_rejects_options_that_it_would_ignore() {
    StringWriter errors = new StringWriter();
    CommandLine command = new CommandLine(Main.class).setErr(new PrintWriter(errors));

    assertEquals(Main.USAGE_EXIT_CODE, command.execute("demo", "--diverge", "--nodes", "5"));
    assertTrue(
        errors.toString().contains("allows only --dir, --json and --watch"), errors::toString);
  }

  @Test
  void the_entities_demo_without_the_benchmarks_says_where_to_run_it() {
    StringWriter errors = new StringWriter();
    CommandLine withoutBenchmarks = new CommandLine(Main.class).setErr(new PrintWriter(errors));

    assertEquals(Main.USAGE_EXIT_CODE, withoutBenchmarks.execute("demo", "--entities"));
    assertTrue(errors.toString().contains("run bin/tidemark demo --entities"), errors::toString);
  }
}
