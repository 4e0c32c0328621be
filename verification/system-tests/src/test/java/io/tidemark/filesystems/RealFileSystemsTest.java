package io.tidemark.filesystems;

import static io.tidemark.filesystems.LoopDisk.Type.BTRFS;
import static io.tidemark.filesystems.LoopDisk.Type.EXT4;
import static io.tidemark.filesystems.LoopDisk.Type.EXT4_WRITEBACK;
import static io.tidemark.filesystems.LoopDisk.Type.XFS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.processes.ShellScript;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Power losses, failed flushes and frozen disks under topics, state machines and entities. */
@Tag("long")
@ExtendWith(MountNamespace.class)
class RealFileSystemsTest {
  private static final String FLUSHED = "each-commit";
  private static final String UNFLUSHED = "os";

  /** The kernel writes back its cache whenever it likes, which occasionally spoils a fault. */
  private static final int MAX_ATTEMPTS = 3;

  record SetAlarm(Duration delay) implements Command<Long, Long> {}

  record Ring() implements Command<Long, Long> {}

  @Test
  void acknowledged_writes_survive_a_power_loss_on_all_nodes() throws IOException {
    try (var cluster = new LoopDiskCluster(FLUSHED, EXT4, XFS, BTRFS)) {
      cluster.workload.start();

      cluster.losePower();

      assertNothingIsLostAfterReboot(cluster);
    }
  }

  /** The control, which shows that the other tests would notice a missing flush. */
  @Test
  void a_power_loss_loses_acknowledged_writes_if_flushing_is_disabled() throws IOException {
    assertUnflushedWritesAreLost(EXT4);
  }

  @Test
  void a_node_continues_after_failed_flushes_and_loses_nothing() throws IOException {
    assertWritesContinueAfterFailedFlushes(EXT4);
  }

  @Test
  void a_timer_that_fires_on_a_frozen_file_system_does_not_block_garbage_collection()
      throws IOException {
    AtomicBoolean hasRung = new AtomicBoolean();
    try (var cluster = new LoopDiskCluster(FLUSHED, EXT4)) {
      LoopDisk disk = cluster.disks.get(0);
      MachineRef<Long> alarm =
          Machines.get(cluster.nodes.node(1)).init(alarmType(hasRung)).refFor("alarm");

      // On a busy host, the timer can fire before the disk is frozen, and needs a longer delay.
      boolean hasRungEarly = true;
      for (Duration delay = Duration.ofMillis(300); hasRungEarly; delay = delay.multipliedBy(2)) {
        hasRung.set(false);
        InProcessNodes.await(alarm.ask(new SetAlarm(delay)));
        ShellScript freeze = disk.freeze();
        hasRungEarly = hasRung.get();
        ConditionPoller.pollUntil(
            "the timer to fire on the frozen disk", hasRung::get, rung -> rung);
        System.gc();
        freeze.finish();
      }

      cluster.workload.start();
      assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
          .filteredOn(mapping -> mapping.contains(disk.mountPoint().toString()))
          .isEmpty();
    }
  }

  @Test
  @Tag("file-systems")
  void a_single_node_survives_power_losses_under_load_during_its_start_and_after_a_graceful_stop()
      throws IOException {
    for (LoopDisk.Type type : List.of(EXT4_WRITEBACK, XFS, BTRFS)) {
      try (var cluster = new LoopDiskCluster(FLUSHED, type)) {
        cluster.workload.start();
        cluster.losePower();
        cluster.reboot();
        cluster.losePower();
        assertNothingIsLostAfterReboot(cluster);

        cluster.workload.start();
        cluster.stopAndLosePower();
        assertNothingIsLostAfterReboot(cluster);
      }
    }
  }

  @Test
  @Tag("file-systems")
  void xfs_and_btrfs_also_lose_acknowledged_writes_if_flushing_is_disabled() throws IOException {
    assertUnflushedWritesAreLost(XFS);
    assertUnflushedWritesAreLost(BTRFS);
  }

  @Test
  @Tag("file-systems")
  void a_cluster_continues_after_failed_flushes_on_all_nodes_and_loses_nothing()
      throws IOException {
    assertWritesContinueAfterFailedFlushes(EXT4, EXT4_WRITEBACK, EXT4);
  }

  @Test
  @Tag("file-systems")
  void acknowledged_writes_survive_a_power_loss_directly_after_failed_flushes() throws IOException {
    for (LoopDisk.Type type : List.of(EXT4, XFS, BTRFS)) {
      try (var cluster = new LoopDiskCluster(FLUSHED, type)) {
        cluster.workload.start();

        cluster.failFlushes();
        cluster.losePower();

        assertNothingIsLostAfterReboot(cluster);
      }
    }
  }

  private static void assertNothingIsLostAfterReboot(LoopDiskCluster cluster) throws IOException {
    cluster.reboot();
    assertThat(cluster.lostWrites()).as("lost writes").isEmpty();
  }

  private static void assertUnflushedWritesAreLost(LoopDisk.Type type) throws IOException {
    List<String> kindsWithoutLoss = new ArrayList<>(List.of("topic", "state machine", "entity"));
    for (int attempt = 0; attempt < MAX_ATTEMPTS && !kindsWithoutLoss.isEmpty(); attempt++) {
      try (var cluster = new LoopDiskCluster(UNFLUSHED, type)) {
        cluster.workload.start();
        cluster.losePower();
        // With an unchanged boot ID, the node trusts its logs as if it had flushed them.
        cluster.nodes.restart(1);
        cluster.lostWrites().forEach(write -> kindsWithoutLoss.removeIf(write::startsWith));
      }
    }
    assertThat(kindsWithoutLoss).as("writers that lost nothing on %s", type).isEmpty();
  }

  private static void assertWritesContinueAfterFailedFlushes(LoopDisk.Type... types)
      throws IOException {
    try (var cluster = new LoopDiskCluster(FLUSHED, types)) {
      boolean stayedWritable = false;
      for (int attempt = 0; attempt < MAX_ATTEMPTS && !stayedWritable; attempt++) {
        cluster.workload.start();
        cluster.failFlushes();
        // Ext4 becomes read-only if one of the failed writes was to a directory.
        stayedWritable = cluster.disks.stream().allMatch(LoopDisk::isWritable);
        if (stayedWritable) {
          cluster.workload.awaitProgress();
          cluster.stopAndLosePower();
        } else {
          cluster.losePower();
        }
        assertNothingIsLostAfterReboot(cluster);
      }
      assertThat(stayedWritable).as("the file systems stayed writable").isTrue();
    }
  }

  private static MachineType<Ring, Long> alarmType(AtomicBoolean hasRung) {
    return MachineType.<Ring, Long>of("alarm", 0L)
        .withPartitions(1)
        .onCommand(
            SetAlarm.class,
            (state, command, effects) ->
                effects
                    .none()
                    .startTimer("ring", new Ring(), command.delay())
                    .thenReply(same -> same))
        .onCommand(
            Ring.class,
            (state, command, effects) -> {
              hasRung.set(true);
              return effects.none().thenReply(same -> same);
            });
  }
}
