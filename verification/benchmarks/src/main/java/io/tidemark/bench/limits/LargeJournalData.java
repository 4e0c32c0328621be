package io.tidemark.bench.limits;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.machines.MachineException;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Writes the data of {@link LargeJournalScenario}, and remembers which writes were acknowledged.
 *
 * <p>Ordinary entities get two large events in one write, which fills the journal quickly. For each
 * thousand of them, there is also one old entity whose 100 small events are scattered over the
 * whole log. Old entities are the expensive case for a recovery. The map has one key for each
 * ordinary entity.
 */
final class LargeJournalData {
  static final int VALUE_BYTES = 400;
  static final int OLD_EVENTS = 100;

  /** With two such events, a million entities take 8 GiB. */
  private static final int EVENT_BYTES = 4_300;

  private static final int EVENTS = 2;
  private static final int OLD_EVENT_BYTES = 400;
  private static final int ENTITIES_PER_REQUEST = 50;
  private static final int FILL_REQUESTS_IN_FLIGHT = 30;
  private static final int PUTS_IN_FLIGHT = 2_000;
  private static final int CHECKS_IN_FLIGHT = 500;
  private static final int SAMPLE_ONE_IN = 10;

  private final EntityClient entities;
  private final CheckedMap map;
  private final RetryingRequestRunner requests;
  private final int size;

  /** By ID, how often both the entity and the key have been updated since they were created. */
  private final AtomicIntegerArray updates;

  LargeJournalData(BenchCluster bench, EntityClient entities, CheckedMap map, int size) {
    this.entities = entities;
    this.map = map;
    this.requests = new RetryingRequestRunner(bench.processes(), bench.progress());
    this.size = size;
    this.updates = new AtomicIntegerArray(size);
  }

  int oldEntities() {
    return Math.max(1, size / 1_000);
  }

  void fillJournal() throws InterruptedException {
    int groups = (size + ENTITIES_PER_REQUEST - 1) / ENTITIES_PER_REQUEST;
    // Each round adds one event to every old entity, and a hundredth of the ordinary entities.
    for (int round = 0; round < OLD_EVENTS; round++) {
      int firstGroup = groups * round / OLD_EVENTS;
      int count = groups * (round + 1) / OLD_EVENTS - firstGroup;
      EntityRequest old = EntityRequest.fill(size, oldEntities(), round + 1, OLD_EVENT_BYTES);
      requests.run(
          "filling the journal, round %s of %s".formatted(round + 1, OLD_EVENTS),
          count + 1,
          FILL_REQUESTS_IN_FLIGHT,
          i -> entities.send(i == 0 ? old : fillGroup(firstGroup + i - 1)));
    }
  }

  private EntityRequest fillGroup(int group) {
    int first = group * ENTITIES_PER_REQUEST;
    return EntityRequest.fill(
        first, Math.min(ENTITIES_PER_REQUEST, size - first), EVENTS, EVENT_BYTES);
  }

  void fillMap() throws InterruptedException {
    requests.run("filling the map", size, PUTS_IN_FLIGHT, id -> map.put(id, 0));
  }

  /** Checks and then updates one entity and one key. Concurrent callers must use different IDs. */
  void update(int id) throws ExecutionException, InterruptedException {
    int version = updates.get(id);
    repeatUntilDone(
        () ->
            entities.send(
                new EntityRequest(id, 1, EVENTS + version, EVENTS + version + 1, EVENT_BYTES)));
    repeatUntilDone(() -> map.check(id, version));
    repeatUntilDone(() -> map.put(id, version + 1));
    updates.incrementAndGet(id);
  }

  private static void repeatUntilDone(Supplier<CompletionStage<?>> request)
      throws ExecutionException, InterruptedException {
    while (true) {
      try {
        request.get().toCompletableFuture().get();
        return;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof MachineException)) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(RetryingRequestRunner.BACKOFF_MS);
      }
    }
  }

  void recoverOldEntities() throws InterruptedException {
    requests.run(
        "recovering old entities",
        oldEntities(),
        CHECKS_IN_FLIGHT,
        i -> entities.send(EntityRequest.recover(size + i, OLD_EVENTS, OLD_EVENT_BYTES)));
  }

  /** Returns every ID that was updated, and a random sample of the others. */
  int[] idsToCheck(Random random) {
    return IntStream.range(0, size)
        .filter(id -> updates.get(id) > 0 || random.nextInt(SAMPLE_ONE_IN) == 0)
        .toArray();
  }

  void checkEntities(int[] ids) throws InterruptedException {
    requests.run(
        "checking entities",
        ids.length,
        CHECKS_IN_FLIGHT,
        i ->
            entities.send(
                EntityRequest.recover(ids[i], EVENTS + updates.get(ids[i]), EVENT_BYTES)));
  }

  void checkKeys(int[] ids) throws InterruptedException {
    requests.run(
        "checking keys", ids.length, CHECKS_IN_FLIGHT, i -> map.check(ids[i], updates.get(ids[i])));
  }
}
