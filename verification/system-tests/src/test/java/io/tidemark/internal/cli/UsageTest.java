package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UsageTest {
  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "\"\" | a command is missing",
        "nonsense | nonsense",
        "demo --unknown | --unknown",
        "demo no-such-file | no-such-file: no such file",
        "demo . | .: not a readable file",
        "demo --acks most FILE | --acks most; allowed: none, leader, all, 0, 1",
        "demo --nodes 2 | --nodes 2; allowed: 3 to 9",
        "demo --nodes many | --nodes",
        "demo --partitions 0 | --partitions 0; allowed: 1 to 200",
        "quorum | repair, recover or fork is missing",
        "quorum repair . | .: not a storage directory of a node",
        "demo --no-fault --kill-all | exclude each other",
        "demo --dir FILE | is not an empty directory",
        "demo | the project's own sources were not found; name a FILE",
        "bench | what to measure is missing: throughput, latency",
        "bench fast | fast",
        "bench throughput --size 0 | --size 0; allowed: 1 to 1000000",
        "bench throughput --acks most | --acks most; allowed: none, leader, all, 0, 1",
        "bench throughput --partitions many | --partitions",
        "bench throughput --batch 100 | --batch 100; allowed: 1024 to 1048576",
        "bench latency --rate 0 | --rate 0; allowed: 1 to 10000000",
        "bench latency --flush never | --flush never; allowed: each-commit, os",
        "bench latency --runs 0 | --runs 0; allowed: 1 to 100",
        "bench failover --kill follower | --kill follower; allowed: leader, controller, both",
        "bench budget --works all | --works all; allowed: lone, batches",
        "bench features --rows all | --rows all; allowed: actorResume, shardedResume",
        "bench features --scale 0 | --scale 0.0; allowed: 0.001 to 10",
        "bench machines --calls all | --calls all; allowed: commands, queries, puts, gets",
        "bench entities --fault fire | --fault fire; allowed: kill, cut, suspend",
        "bench catchup --gib 0 | --gib 0.0; allowed: 0.01 to 1000",
        "bench read --source all | --source all; allowed: plain, committable",
        "bench read --backlog 0 | --backlog 0; allowed: 1 to 100000",
        "bench backup --backups 0 | --backups 0; allowed: 1 to 1000",
        "bench idle --partitions 0 | --partitions 0; allowed: 1 to 5000",
        "bench latency --directory FILE | FILE: not a directory that can be written to",
        "chaos --faults kill,fire | --faults fire; allowed: kill, restart, pause",
        "chaos damage --every 0 | --every 0; allowed: 1 to 86400",
        "chaos --seconds 20 damage | --seconds has no effect before 'damage'",
        "backup | Missing required option: '--at",
        "backup show --at h:1 | show; allowed: list, verify",
        "backup --at h:1 --from d | --from needs list or verify",
        "restore --at h:1 | --from is missing",
        "restore --at h:1 --from d --time 2030-01-31T09:30 | allowed: a time with its zone",
        "restore --at h:1 --topic orders | --topic and --as need each other",
        "restore --at h:1 --from d --finish | --finish comes after a restore",
        "log | list, dump or verify is missing",
        "log list | Missing required parameter: 'DIR'",
        "log verify no-such-directory | no-such-directory: no such directory",
        "log verify FILE | FILE: not a directory",
        "log dump / | /: not a storage directory, because it has no meta.properties",
        "log dump / --from 3 --to 2 | --from 3 is above --to 2",
        "log dump / --from-offset 3 --to-offset 2 | --from-offset 3 is above --to-offset 2",
        "node | Missing required",
        "node --id 1 --port 1 --seed h:1 | --dir is missing",
        "node --id 1 --dir d --port 0 --seed h:1 | --port 0; allowed: 1 to 65535",
        "node --id 1 --dir d --port 70000 --seed h:1 | --port 70000; allowed: 1 to 65535",
        "node --id -1 --dir d --port 1 --seed h:1 | tidemark.broker.id is -1; allowed: 0 to",
        "node --id 1 --dir d --port 1 --seed host | --seed host; allowed: host:port",
        "node --id 1 --dir d --port 1 --seed h:1 --host 0.0.0.0 | --insecure on the command line",
        "node --id 1 --dir d --port 1 --seed h:1 --config none | --config none: no such file",
        "node --id 1 --dir d --port 1 --seed h:1 --config FILE | FILE",
      })
  @Tag("long")
  void a_usage_error_is_reported_in_one_line(String arguments, String expectedMessage)
      throws Exception {
    Path file = Files.writeString(dir.resolve("FILE"), "{ is no configuration");
    String[] words = arguments.replace("FILE", file.toString()).trim().split(" +");

    CommandResult result = CommandResult.of(arguments.isEmpty() ? new String[0] : words);

    assertEquals(2, result.exitCode(), result::error);
    assertEquals("", result.output());
    assertEquals(1, result.error().lines().count(), result::error);
    assertTrue(result.error().startsWith("tidemark"), result::error);
    assertTrue(result.error().contains(expectedMessage), result::error);
    assertTrue(result.error().endsWith(" --help\n"), result::error);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--help",
        "demo --help",
        "node --help",
        "--version",
        "demo --version",
        "log dump --help",
        "bench --help",
        "bench throughput --help",
        "chaos --help",
        "chaos damage --help",
        "chaos attack --help"
      })
  void help_and_version_options_print_to_standard_output_and_exit_with_0(String arguments)
      throws Exception {
    CommandResult result = CommandResult.of(arguments.split(" "));

    assertEquals(0, result.exitCode(), result::error);
    assertEquals("", result.error());
    assertTrue(result.output().toLowerCase(Locale.ROOT).contains("tidemark"), result::output);
  }
}
