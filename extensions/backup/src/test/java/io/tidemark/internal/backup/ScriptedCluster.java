package io.tidemark.internal.backup;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.FencedObjectStore;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeRestore;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A controller's work on backups in virtual time, with a slow store and with leaders that only
 * answer.
 */
public final class ScriptedCluster extends StubBackupPort {
  public static final BackupSettings SETTINGS =
      new BackupSettings(
          /* enabled= */ true,
          /* intervalMs= */ 1_000,
          /* retentionMs= */ 10_000,
          /* overdueMs= */ 20_000,
          /* commitPauseMs= */ 200,
          /* uploadIntervalMs= */ 1_000,
          "moved:1");
  private static final long TICK_MS = 50;
  private static final AtomicLong IDS = new AtomicLong();

  public final BackupCatalog catalog;

  /** The store as the controller uses it. */
  public final SlowStore slowStore;

  public Consumer<PartitionId> onUploadRequest = _ -> {};
  public final Map<PartitionId, Long> endOffsets = new HashMap<>();
  public final Map<Integer, Long> responseDelaysMs = new HashMap<>();
  public final Map<Integer, Long> longestPauseMs = new HashMap<>();
  public BackupSettings settings = SETTINGS;
  public int uploadRequests;
  public long logStartOffset;
  public long clockAheadMs;
  public FencedObjectStore fencedStore;
  private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
  private long process;
  private BackupCore core;

  public ScriptedCluster(ObjectStore store) {
    catalog = new BackupCatalog(store);
    slowStore = new SlowStore(store);
    // The intervals are a sixtieth of the default or less, so the latency is shorter too.
    slowStore.latencyMs = SlowStore.DEFAULT_LATENCY_MS / 20;
    apply(new MetadataRecord.ClusterNamed(new UUID(1, IDS.incrementAndGet())));
    restartAt("production:1");
  }

  public ScriptedCluster copy() {
    ScriptedCluster copy = new ScriptedCluster(catalog.store());
    copy.image = image;
    copy.nowMs = nowMs;
    copy.restartAt("staging:1");
    return copy;
  }

  public void restartAt(String address) {
    process = IDS.incrementAndGet();
    apply(
        new MetadataRecord.BrokerRegistered(
            /* brokerId= */ 1,
            /* incarnation= */ new UUID(0, process),
            /* directoryId= */ new UUID(0, 1),
            address,
            /* livenessPort= */ 0,
            /* rack= */ "",
            /* maxMessageBytes= */ 1 << 20,
            /* kafkaAddress= */ "",
            /* clientPort= */ 0,
            /* version= */ "",
            /* minLevel= */ 1,
            /* maxLevel= */ 2));
    apply(new MetadataRecord.BrokerUnfenced(1, image.brokers().get(1).epoch()));
    fencedStore = new FencedObjectStore(slowStore, new Host());
    failOverController();
  }

  public void failOverController() {
    events.clear();
    core = new BackupCore(settings, this);
  }

  public void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  public PartitionId createTopic(String topic, int leader) {
    PartitionId id = new PartitionId(new UUID(2, IDS.incrementAndGet()), 0);
    apply(new MetadataRecord.TopicCreated(topic, id.topicId(), Map.of()));
    setLeader(id, leader);
    return id;
  }

  public void setLeader(PartitionId id, int leader) {

    apply(new MetadataRecord.PartitionChanged(id, SingleReplicaStates.ledBy(leader)));
  }

  public static void run(long ms, ScriptedCluster... clusters) {
    for (long passed = 0; passed < ms; passed += TICK_MS) {
      Stream.of(clusters).forEach(ScriptedCluster::tick);
    }
  }

  private void tick() {
    long untilMs = nowMs + TICK_MS;
    while (!events.isEmpty() && events.firstKey() < untilMs) {
      runNextEvents();
    }
    nowMs = untilMs;
    core.step();
    while (!events.isEmpty() && events.firstKey() <= nowMs) {
      runNextEvents();
    }
  }

  private void runNextEvents() {
    nowMs = Math.max(nowMs, events.firstKey());
    events.pollFirstEntry().getValue().forEach(Runnable::run);
    core.step();
  }

  /** The answer when the task has ended, or after 20 s. */
  public ControllerResponse awaitTask(BackupTask task) {
    UUID id = new UUID(3, IDS.incrementAndGet());
    long end = nowMs + 20_000;
    while (requestTask(id, task) instanceof ControllerResponse.BackupTaskState it
        && !it.done()
        && nowMs < end) {
      tick();
    }
    return requestTask(id, task);
  }

  public ControllerResponse requestTask(UUID id, BackupTask task) {
    return core.handleRequest(new ControllerRequest.RunBackupTask(id, task, null));
  }

  public ControllerResponse request(ControllerRequest request) {
    return core.handleRequest(request);
  }

  public List<Backup> backups() {
    return catalog.list(image.clusterId());
  }

  public String problem() {
    return image.backups().status().problem();
  }

  public static void assertContains(String part, Object text) {
    assertTrue(text.toString().contains(part), text::toString);
  }

  private void after(long ms, Runnable event) {
    events.computeIfAbsent(nowMs + ms, it -> new ArrayList<>()).add(event);
  }

  @Override
  public long processId() {
    return process;
  }

  @Override
  public long wallClockMs() {
    return nowMs + clockAheadMs;
  }

  /** No replica ever completes a restore. */
  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    BackupResponse response = respond(broker, request);
    after(
        responseDelaysMs.getOrDefault(broker, 0L), () -> core.handleResponse(requestId, response));
  }

  private BackupResponse respond(int broker, ReplicaRequest<?> request) {
    long end = endOffsets.getOrDefault(request.partition(), 0L);
    if (request instanceof UploadRecords) {
      uploadRequests++;
      onUploadRequest.accept(request.partition());
      return new UploadProgress(logStartOffset, end, "");
    } else if (request instanceof DescribeRestore) {
      return RestoreProgress.copyingAt(end);
    } else if (request instanceof PauseCommits pause) {
      longestPauseMs.merge(broker, pause.maxPauseMs(), Math::max);
    }
    return new LogOffsets(0, end, end, end, true, LeaderEpochs.EMPTY.assign(0, 0).encode());
  }

  @Override
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> respond) {
    after(
        0,
        () -> {
          MetadataBatchBuilder changes = new MetadataBatchBuilder(image);
          ControllerResponse response = decision.decide(changes);
          image = changes.image();
          respond.accept(response);
        });
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    after(
        0,
        () -> {
          try {
            slowStore.takeElapsedMs();
            T result = work.apply(new Catalogs());
            after(slowStore.takeElapsedMs(), () -> done.accept(result));
          } catch (ObjectStoreException | IllegalArgumentException e) {
            failed.accept(e);
          }
        });
  }

  private final class Catalogs implements BackupCatalogProvider {
    @Override
    public BackupCatalog catalogAt(String url) {
      return new BackupCatalog(fencedStore);
    }

    @Override
    public ParallelRequests parallelRequests() {
      return slowStore;
    }
  }

  private final class Host implements FencedObjectStore.Host {
    @Override
    public MetadataImage image() {
      return image;
    }

    @Override
    public long processId() {
      return process;
    }

    @Override
    public void await(BooleanSupplier condition) {}
  }
}
