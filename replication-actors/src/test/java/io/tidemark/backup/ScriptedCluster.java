package io.tidemark.backup;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.archive.ObjectStore;
import io.tidemark.archive.ObjectStoreException;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Catalogs;
import io.tidemark.catalog.Cut;
import io.tidemark.catalog.FencedStore;
import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.controller.Decision;
import io.tidemark.controller.MetadataBatchBuilder;
import io.tidemark.log.LeaderEpochs;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.BackupRequest;
import io.tidemark.protocol.BackupResponse;
import io.tidemark.protocol.BackupTask;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;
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
 * A controller's work on backups in virtual time, with a store and with leaders that only answer.
 */
final class ScriptedCluster extends QuietPort {
  static final BackupSettings SETTINGS =
      new BackupSettings(true, 1_000, 10_000, 20_000, 200, 1_000, "moved:1");
  private static final long TICK_MS = 50;
  private static final AtomicLong IDS = new AtomicLong();

  final Catalog catalog;
  final Map<PartitionId, Long> ends = new HashMap<>();
  final Map<Integer, Long> delays = new HashMap<>();
  final Map<Integer, Long> longestHold = new HashMap<>();
  BackupSettings settings = SETTINGS;
  int uploadRequests;
  long localStart;
  long clockAheadMs;
  FencedStore fenced;
  private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
  private long process;
  private BackupCore core;

  ScriptedCluster(ObjectStore store) {
    catalog = new Catalog(store);
    apply(new MetadataRecord.ClusterNamed(new UUID(1, IDS.incrementAndGet())));
    restartAt("production:1");
  }

  ScriptedCluster copy() {
    ScriptedCluster copy = new ScriptedCluster(catalog.store());
    copy.image = image;
    copy.nowMs = nowMs;
    copy.restartAt("staging:1");
    return copy;
  }

  void restartAt(String address) {
    process = IDS.incrementAndGet();
    apply(
        new MetadataRecord.BrokerRegistered(
            1, new UUID(0, process), new UUID(0, 1), address, 0, "", 1 << 20, "", 0, "", 1, 2));
    apply(new MetadataRecord.BrokerUnfenced(1, image.brokers().get(1).epoch()));
    fenced = new FencedStore(catalog.store(), new Host());
    newController();
  }

  void newController() {
    events.clear();
    core = new BackupCore(settings, this);
  }

  void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  PartitionId create(String topic, int leader) {
    PartitionId id = new PartitionId(new UUID(2, IDS.incrementAndGet()), 0);
    apply(new MetadataRecord.TopicCreated(topic, id.topicId(), Map.of()));
    lead(id, leader);
    return id;
  }

  void lead(PartitionId id, int leader) {
    List<Integer> replicas = List.of(Math.max(1, leader));
    apply(
        new MetadataRecord.PartitionChanged(
            id, new PartitionState(replicas, replicas, List.of(), leader, 0, 0, false)));
  }

  static void run(long ms, ScriptedCluster... clusters) {
    for (long passed = 0; passed < ms; passed += TICK_MS) {
      Stream.of(clusters).forEach(ScriptedCluster::tick);
    }
  }

  private void tick() {
    nowMs += TICK_MS;
    core.step();
    while (!events.isEmpty() && events.firstKey() <= nowMs) {
      events.pollFirstEntry().getValue().forEach(Runnable::run);
      core.step();
    }
  }

  /** The answer when the task has ended, or after 20 s. */
  ControllerResponse await(BackupTask task) {
    UUID id = new UUID(3, IDS.incrementAndGet());
    long end = nowMs + 20_000;
    while (ask(id, task) instanceof ControllerResponse.BackupTaskState it
        && !it.done()
        && nowMs < end) {
      tick();
    }
    return ask(id, task);
  }

  ControllerResponse ask(UUID id, BackupTask task) {
    return core.asked(new ControllerRequest.RunBackupTask(id, task, null));
  }

  List<Backup> backups() {
    return catalog.list(image.clusterId());
  }

  String problem() {
    return image.backups().status().problem();
  }

  static void assertHas(String part, Object text) {
    assertTrue(text.toString().contains(part), text::toString);
  }

  private void after(long ms, Runnable event) {
    events.computeIfAbsent(nowMs + ms, it -> new ArrayList<>()).add(event);
  }

  @Override
  public long process() {
    return process;
  }

  @Override
  public long wallClockMs() {
    return nowMs + clockAheadMs;
  }

  /** No replica ever completes a restore. */
  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    BackupRequest asked = (BackupRequest) request;
    if (asked.kind() == BackupRequest.Kind.HOLD) {
      longestHold.merge(broker, asked.value(), Math::max);
    } else if (asked.kind() == BackupRequest.Kind.UPLOAD) {
      uploadRequests++;
    }
    long end = ends.getOrDefault(asked.partition(), 0L);
    var answer =
        new BackupResponse(
            asked.kind() == BackupRequest.Kind.RESTORED
                ? ErrorCode.OFFSET_NOT_AVAILABLE
                : ErrorCode.NONE,
            "",
            asked.kind() == BackupRequest.Kind.UPLOAD ? localStart : 0,
            end,
            end,
            end,
            true,
            Cut.encode(LeaderEpochs.EMPTY.assign(0, 0)));
    after(delays.getOrDefault(broker, 0L), () -> core.answered(requestId, answer));
  }

  @Override
  public void decide(Decision decision, Consumer<ControllerResponse> answer) {
    after(
        0,
        () -> {
          MetadataBatchBuilder changes = new MetadataBatchBuilder(image);
          ControllerResponse response = decision.decide(changes);
          image = changes.image();
          answer.accept(response);
        });
  }

  @Override
  public <T> void offload(
      Function<Catalogs, T> work, Consumer<T> done, Consumer<RuntimeException> failed) {
    after(
        0,
        () -> {
          try {
            T result = work.apply(url -> new Catalog(fenced));
            after(0, () -> done.accept(result));
          } catch (ObjectStoreException | IllegalArgumentException e) {
            failed.accept(e);
          }
        });
  }

  private final class Host implements FencedStore.Host {
    @Override
    public MetadataImage image() {
      return image;
    }

    @Override
    public long process() {
      return process;
    }

    @Override
    public void await(BooleanSupplier condition) {}
  }
}
