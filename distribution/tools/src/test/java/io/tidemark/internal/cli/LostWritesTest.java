package io.tidemark.internal.cli;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Table;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Machines;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.recipes.FencedLock;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients outside of a cluster keep running while it loses their last writes. */
@Tag("long")
@Tag("disaster-recovery")
class LostWritesTest {
  private static final List<Integer> IDS = List.of(3, 2, 1);

  @TempDir private Path dir;
  private final Map<String, String> settings = new ConcurrentHashMap<>();
  private LocalCluster cluster;
  private ReplicatedMap<String> owners;
  private Producer<String, String> producer;
  private Table<String, String> prices;
  private volatile String watched = "";
  private long token;
  private long revision;

  @BeforeEach
  void start() {
    settings.put("tidemark.backup.url", dir.resolve("store").toString());
    cluster = new LocalCluster(dir, settings);
    IDS.forEach(this::startApplication);
    var client = cluster.client();
    await(client.createTopic("prices", 1, 3, Map.of("cleanup-policy", "compact")));
    Machines outside = Machines.connect(cluster.clientSystem(), cluster.clientAddresses());
    owners = ReplicatedMap.of(outside, "owners", String.class);
    producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    prices =
        Table.of(
            ConsumerSettings.create(client, Deserializer.string(), Deserializer.string()),
            "prices");
    owners
        .watch("house")
        .runForeach(it -> it.ifPresent(owner -> watched = owner.value()), cluster.clientSystem());
    write("kept", 1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void
      fencing_tokens_and_revisions_keep_increasing_and_clients_continue_after_a_forced_quorum_recovery()
          throws IOException {
    cluster.awaitAssert(
        () ->
            assertEquals(
                List.of(),
                await(ClusterMonitor.get(cluster.node(3)).snapshot()).status().problems()));
    cluster.stop(3);
    write("lost", 20);
    loseDisks(List.of(1, 2));

    assertEquals(
        0, Main.execute("quorum", "recover", "--force", cluster.directoryOf(3).toString()));

    restart();
    assertClientsContinue();
  }

  @Test
  void
      fencing_tokens_and_revisions_keep_increasing_and_clients_continue_when_a_backup_is_restored_twice()
          throws IOException {
    Backup backup = await(cluster.client().admin().backups().take(progress -> {}));
    settings.put("tidemark.restore.from", settings.remove("tidemark.backup.url"));
    settings.put("tidemark.restore.time", backup.time().toString());
    for (int restores = 0; restores < 2; restores++) {
      write("lost", 20);
      loseDisks(IDS);
      restart();
      Tidemark restored = Tidemark.get(cluster.node(1));
      await(restored.whenReady());
      await(restored.client().admin().backups().finishRestore());
      assertClientsContinue();
    }
  }

  private void startApplication(int id) {
    ReplicatedMap.of(Machines.get(cluster.node(id)), "owners", String.class);
    Locks.get(cluster.node(id));
    ClusterMonitor.get(cluster.node(id));
  }

  private void loseDisks(List<Integer> ids) throws IOException {
    cluster.crashAll();
    for (int id : ids) {
      Files.move(cluster.directoryOf(id), dir.resolve("lost-" + UUID.randomUUID()));
    }
  }

  private void restart() {
    IDS.forEach(cluster::start);
    IDS.forEach(this::startApplication);
  }

  private void assertClientsContinue() {
    awaitReaders("kept");
    assertEquals("kept", await(owners.getLocal("house")).orElseThrow().value());
    assertTrue(await(owners.compareAndSet("house", revision, "stale")).isEmpty());
    sendFirstRecordAfterLoss();
    write("new", 1);
  }

  /**
   * If the recovered log still knows the producer, the lost records leave a gap in the producer's
   * sequence numbers, and its next record fails for that reason. No other failure is acceptable.
   */
  private void sendFirstRecordAfterLoss() {
    try {
      await(producer.send(new ProducerRecord<>("prices", "tea", "gap")));
    } catch (CompletionException e) {
      ProducerException failure = assertInstanceOf(ProducerException.class, e.getCause());
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, failure.error(), failure::toString);
    }
  }

  private void write(String value, int times) {
    for (int i = 0; i < times; i++) {
      FencedLock lock = Locks.get(cluster.node(1)).acquire("report", Duration.ofMinutes(1));
      token = above(token, await(lock.granted()));
      await(lock.release());
      revision = above(revision, await(owners.put("house", value)));
      await(producer.send(new ProducerRecord<>("prices", "tea", value)));
    }
    awaitReaders(value);
  }

  private static long above(long earlier, long later) {
    assertThat(later).as(later + " follows " + earlier).isGreaterThan(earlier);
    return later;
  }

  private void awaitReaders(String value) {
    cluster.awaitAssert(() -> assertEquals(value, watched));
    cluster.awaitAssert(() -> assertEquals(Optional.of(value), prices.get("tea")));
  }
}
