package io.tidemark.testkit;

import static io.tidemark.testkit.BackupTest.assertFails;
import static io.tidemark.testkit.BackupTest.producer;
import static io.tidemark.testkit.BackupTest.read;
import static io.tidemark.testkit.BackupTest.settings;
import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.stream.KillSwitches;
import akka.stream.RestartSettings;
import akka.stream.UniqueKillSwitch;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.BackupAdmin;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RestoreOptions;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Backup;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.security.Caller;
import io.tidemark.serialization.Deserializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups of three nodes under load and kills. {@code -Dtidemark.restore.clusters} sets how many of
 * the 20 moments are restored as whole clusters; all are restored as copies of a topic.
 */
@Tag("long")
@Tag("restores")
class RestoreUnderFaultsTest {

  private static final int MOMENTS = 20;
  private static final int CLUSTERS = Integer.getInteger("tidemark.restore.clusters", 1);
  private static final int ACCOUNTS = 3;
  private static final Map<String, String> SHORT_LIVED = Map.of("retention-time", "1 ms");

  @TempDir Path store;

  private static ConditionFactory polling() {
    return Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofMinutes(1));
  }

  /** Books each amount on two accounts, one after the other, so that cuts fall between them. */
  private static void transfer(Producer<String, String> bank, int amount, AtomicBoolean goesOn) {
    bank.transactAsync(
            tx ->
                tx.send(new ProducerRecord<>("accounts", amount % ACCOUNTS, null, "" + -amount))
                    .thenCompose(
                        it ->
                            tx.send(
                                new ProducerRecord<>(
                                    "accounts", (amount + 1) % ACCOUNTS, null, "" + amount))))
        .thenRunAsync(
            () -> {
              if (goesOn.get()) {
                transfer(bank, amount + 1, goesOn);
              }
            },
            CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS));
  }

  private static UniqueKillSwitch copy(TidemarkTestKit kit) {
    var input =
        ConsumerSettings.create(kit.client(), Deserializer.string(), Deserializer.string())
            .withGroupId("audit")
            .withSessionTimeout(Duration.ofSeconds(3));
    return Consumer.restartOnFailures(
            RestartSettings.create(Duration.ofMillis(100), Duration.ofSeconds(1), 0),
            () ->
                Transactional.source(input, Subscriptions.topics("accounts"))
                    .map(
                        it ->
                            it.produce(
                                new ProducerRecord<String, String>("audit", it.record().value())))
                    .via(Transactional.flow(producer(kit), "audit")))
        .viaMat(KillSwitches.single(), Keep.right())
        .to(Sink.ignore())
        .run(kit.system());
  }

  private static List<Integer> amounts(TidemarkTestKit kit, String topic) {
    return read(kit, topic).stream().map(Integer::valueOf).sorted().toList();
  }

  /** Checks scenarios a01 and a02. */
  @Test
  void
      backups_under_load_contain_only_whole_transactions_and_a_restored_stream_resumes_exactly_once() {
    List<Backup> moments = new ArrayList<>();
    List<List<Integer>> copies = new ArrayList<>();
    try (TidemarkTestKit source =
        TidemarkTestKit.threeNodes().withSettings(settings(store)).start()) {
      BackupAdmin backups = source.client().admin().backups();
      source.createTopic("accounts", ACCOUNTS);
      source.createTopic("audit", 1);
      AtomicBoolean goesOn = new AtomicBoolean(true);
      transfer(Producer.create(producer(source).withTransactionalId("bank-1")), 1, goesOn);
      transfer(Producer.create(producer(source).withTransactionalId("bank-2")), 1_000_000, goesOn);
      UniqueKillSwitch copier = copy(source);
      polling().until(() -> !read(source, "audit").isEmpty());
      for (int i = 0; i < MOMENTS; i++) {
        CompletionStage<Backup> taken = backups.take(progress -> {});
        if (i == MOMENTS / 2) {
          int leader = source.leader("accounts", 0);
          source.kill(leader);
          source.restart(leader);
        }
        moments.add(await(taken));
      }
      goesOn.set(false);
      copier.shutdown();

      for (Backup moment : moments) {
        String name = "accounts-" + copies.size();
        await(
            backups.restore(
                RestoreOptions.from("").at(moment.time()).topic("accounts", name), it -> {}));
        copies.add(amounts(source, name));
        assertEquals(0, copies.get(copies.size() - 1).stream().mapToLong(it -> it).sum(), name);
      }
      assertThat(copies.get(0).size()).isLessThan(copies.get(MOMENTS - 1).size());
    }
    for (int i = MOMENTS - CLUSTERS; i < MOMENTS; i++) {
      try (TidemarkTestKit target = TidemarkTestKit.singleNode().start()) {
        await(
            target
                .client()
                .admin()
                .backups()
                .restore(
                    RestoreOptions.from(store.toString()).at(moments.get(i).time()), it -> {}));
        await(target.client().admin().backups().finishRestore());
        copy(target);

        List<Integer> expected = copies.get(i);
        polling().untilAsserted(() -> assertEquals(expected, amounts(target, "accounts")));
        polling().untilAsserted(() -> assertEquals(expected, amounts(target, "audit")));
      }
    }
  }

  private static <A extends ReplicaResponse> A sendRequest(
      TidemarkTestKit kit, ReplicaRequest<A> request) {
    CompletableFuture<A> response = new CompletableFuture<>();
    Node.of(kit.node(1)).broker().sendToReplica(Caller.APPLICATION, request, response::complete);
    return await(response);
  }

  /** Checks scenario a08. */
  @Test
  void a_restore_resumes_after_a_crash_pauses_retention_and_fences_clients_of_the_old_cluster()
      throws IOException {
    PartitionId orders;
    try (TidemarkTestKit source =
        TidemarkTestKit.threeNodes().withSettings(settings(store)).start()) {
      source.createTopic("orders", 1);
      Producer<String, String> shop = Producer.create(producer(source).withTransactionalId("shop"));
      await(shop.transact(tx -> tx.send(new ProducerRecord<>("orders", "old"))));
      // A commit returns before its marker is written, and the restored log must end as the backup.
      polling().until(() -> !read(source, "orders").isEmpty());
      // Each answer of the store lets retention run, so it begins only after the upload.
      await(source.client().admin().backups().take(progress -> {}));
      await(source.client().admin().alterTopicConfigs("orders", SHORT_LIVED, List.of()));
      await(source.client().admin().backups().take(progress -> {}));
      orders = new PartitionId(await(source.client().describeTopic("orders")).topicId(), 0);
    }
    Path object = BackupTest.objectsOf(store, orders.topicId()).get(0);
    Path away = Files.move(object, store.resolve("away"));
    RestoreOptions restore = RestoreOptions.from(store.toString());
    try (TidemarkTestKit target =
        TidemarkTestKit.singleNode()
            .withSettings("tidemark.replication.retention-check-interval = 100 ms")
            .start()) {
      BackupAdmin backups = target.client().admin().backups();
      assertFails(backups.restore(restore, it -> {}), "topic 'orders'", orders + "", "is missing");
      assertFails(backups.finishRestore(), "still runs");
      target.kill(1);
      Files.move(away, object);
      target.restart(1);
      await(backups.restore(restore, it -> {}));

      target.createTopic("unrestored", 1, SHORT_LIVED);
      BackupTest.write(target, "unrestored", "new");
      polling().until(() -> earliest(target, "unrestored") > 0);
      assertEquals(List.of("old"), read(target, "orders"));

      FetchResponse ahead =
          sendRequest(
              target,
              FetchRequest.forConsumer(
                      orders,
                      /* leaderEpoch= */ -1,
                      /* offset= */ 10,
                      /* maxWaitMs= */ 0,
                      /* maxBytes= */ 1_000)
                  .withLastFetchedEpoch(7));
      assertEquals(
          await(await(target.client().reader("orders", 0)).latest()),
          ahead.diverging().endOffset());
      var abort =
          new TransactionRequest.EndTransaction(
              new TransactionalProducer("shop", 0, (short) 1, false), false);
      PartitionId coordinator =
          new PartitionId(
              await(target.client().describeTopic(TopicName.TRANSACTIONS)).topicId(),
              abort.coordinatorPartition(ControllerRequest.CreateInternalTopic.PARTITIONS));
      polling()
          .until(
              () ->
                  sendRequest(target, new CoordinatorRequest(coordinator, abort))
                      .toString()
                      .contains("restored from a backup"));

      await(backups.finishRestore());
      polling().until(() -> earliest(target, "orders") > 0);
    }
  }

  private static long earliest(TidemarkTestKit kit, String topic) {
    PartitionReader reader = await(kit.client().reader(topic, 0));
    return await(reader.earliest().whenComplete((offset, failure) -> reader.stop()));
  }

  @Test
  void expired_backups_are_deleted_together_with_the_objects_that_no_other_backup_needs()
      throws IOException {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .withSettings(settings(store))
            .withSettings(
                "tidemark.backup { interval = 200 ms, upload-interval = 100 ms, retention = 2 s }")
            .start()) {
      TidemarkAdmin admin = kit.client().admin();
      UUID gone = await(admin.createTopic(NewTopic.of("gone", 1, 1)));
      UUID kept = await(admin.createTopic(NewTopic.of("kept", 1, 1)));
      BackupTest.write(kit, "gone", "secret");
      BackupTest.write(kit, "kept", "secret");
      Backup first = await(admin.backups().take(it -> {}));
      Path deleted = BackupTest.objectsOf(store, kept).get(0);
      BackupTest.write(kit, "kept", "public");

      await(admin.deleteTopic("gone"));
      await(admin.deleteRecords("kept", 0, 1));

      polling()
          .ignoreExceptions()
          .until(() -> BackupTest.objectsOf(store, gone).isEmpty() && !Files.exists(deleted));
      assertFalse(await(admin.backups().list("")).contains(first));
      assertEquals(List.of(), await(admin.backups().verify("", it -> {})).problems());
      await(admin.backups().restore(RestoreOptions.from("").topic("kept", "copy"), it -> {}));
      assertEquals(List.of("public"), read(kit, "copy"));
    }
  }
}
