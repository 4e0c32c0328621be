package io.tidemark.filesystems;

import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * A real file system on a loop device, which a test can freeze, break or cut off from the power.
 * The device's image file has only what the file system has written to the device, and nothing that
 * is merely in the page cache. A copy of the image is therefore what a power loss would leave.
 *
 * <p>Invariant: faults affect only the file system and the device that this object has created.
 */
final class LoopDisk implements AutoCloseable {
  /** Puts ext4's journal and inodes at the beginning of the device, ahead of all file data. */
  private static final String MAKE_EXT4 =
      "mkfs.ext4 -b 4096 -N 8192 -J size=32 -E packed_meta_blocks=1,lazy_itable_init=0";

  /** The size of that journal and those inodes, rounded up. */
  private static final int EXT4_METADATA_BYTES = 35 << 20;

  enum Type {
    EXT4(MAKE_EXT4, "loop"),
    /** The mode of ext4 that does least for applications that forget a flush. */
    EXT4_WRITEBACK(MAKE_EXT4, "loop,data=writeback,noauto_da_alloc,commit=60"),
    XFS("mkfs.xfs", "loop,nouuid"),
    BTRFS("mkfs.btrfs", "loop");

    private final String makeCommand;
    private final String mountOptions;

    Type(String makeCommand, String mountOptions) {
      this.makeCommand = makeCommand;
      this.mountOptions = mountOptions;
    }
  }

  private static final String CAPTURE =
      """
      jvm=$1 file=$2
      trap 'kill -CONT $jvm' EXIT
      kill -STOP $jvm
      while grep -sq '^State:.[RSD]' /proc/$jvm/task/*/status; do
        ((SECONDS < 60))
        sleep 0.01
      done
      cp "$file" "$file.captured"
      for disk in "${@:3}"; do
        device=/sys/block/$(basename "$(findmnt -no SOURCE --mountpoint "$disk/mount")")
        # Copy again if the kernel has written meanwhile, so that the copy shows a single instant.
        while true; do
          before=$(<"$device/stat")
          cp --sparse=always "$disk/image" "$disk/captured"
          read -r _ writes_in_flight <"$device/inflight"
          [[ $writes_in_flight != 0 || $before != "$(<"$device/stat")" ]] || break
          ((SECONDS < 60))
        done
      done
      """;

  /** Thaws when its input is closed, or else after a minute, in case the JVM is stuck. */
  private static final String FREEZE =
      """
      trap '' HUP INT TERM PIPE
      mountpoint -q "$1"
      trap 'fsfreeze --unfreeze "$1"' EXIT
      fsfreeze --freeze "$1"
      echo frozen
      read -rt 60 || (($? == 1)) || { echo "The JVM was stuck until the disk was thawed"; exit 1; }
      """;

  /** The program losetup cannot change the size limit of a device that is in use. */
  private static final String LIMIT_SIZE =
      """
      python3 - "$(findmnt -no SOURCE --mountpoint "$1")" "$2" <<'END'
      import fcntl, struct, sys
      LOOP_SET_STATUS64, LOOP_GET_STATUS64 = 0x4C04, 0x4C05
      STATUS_BYTES, SIZE_LIMIT_AT = 232, 32
      with open(sys.argv[1], "rb") as device:
          status = bytearray(STATUS_BYTES)
          fcntl.ioctl(device, LOOP_GET_STATUS64, status)
          struct.pack_into("Q", status, SIZE_LIMIT_AT, int(sys.argv[2]))
          fcntl.ioctl(device, LOOP_SET_STATUS64, status)
      END
      """;

  private static final int NO_LIMIT = 0;

  private final Path directory = MountNamespace.newDirectory("disk");
  private final Path image = directory.resolve("image");
  private final Path mountPoint = Files.createDirectory(directory.resolve("mount"));
  private final Type type;

  LoopDisk(Type type) throws IOException {
    this.type = type;
    ShellScript.run("truncate --size=1G \"$1\"; $2 -q \"$1\"", image, type.makeCommand);
    mount();
  }

  Path mountPoint() {
    return mountPoint;
  }

  private void mount() throws IOException {
    ShellScript.run("mount -o \"$@\"", type.mountOptions, image, mountPoint);
  }

  /**
   * Suspends this JVM, and copies the contents of the devices for {@link #revertToCapture}.
   *
   * @return the lines that the given file had at that instant
   */
  static List<String> capture(List<LoopDisk> disks, Path file) throws IOException {
    List<Object> arguments = new ArrayList<>(List.of(ProcessHandle.current().pid(), file));
    disks.forEach(disk -> arguments.add(disk.directory));
    ShellScript.run(CAPTURE, arguments.toArray());
    return Files.readAllLines(Path.of(file + ".captured"));
  }

  /** Mounts the captured image instead of the current one. The disk's node must have stopped. */
  void revertToCapture() throws IOException {
    close();
    Files.move(directory.resolve("captured"), image);
    mount();
  }

  /** Blocks all writes, as backup tools do, until the caller finishes the returned script. */
  ShellScript freeze() throws IOException {
    ShellScript freeze = new ShellScript(FREEZE, mountPoint);
    freeze.expectLine("frozen");
    return freeze;
  }

  /**
   * Makes the device fail all requests beyond its first megabytes. Ext4 can still write its
   * journal, and so usually keeps running. XFS and Btrfs give up until they are mounted again.
   */
  void startFailing() throws IOException {
    // Freezing empties the journal, so that ext4 has no need to write directory blocks soon.
    freeze().finish();
    ShellScript.run(LIMIT_SIZE, mountPoint, EXT4_METADATA_BYTES);
  }

  void stopFailing() throws IOException {
    ShellScript.run(LIMIT_SIZE, mountPoint, NO_LIMIT);
  }

  /** Returns false if the file system has shut down or become read-only after an error. */
  boolean isWritable() {
    try {
      Files.writeString(
          mountPoint.resolve("probe"), "probe", StandardOpenOption.CREATE, StandardOpenOption.SYNC);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    // A background thread of the stopped node may still be closing its last file.
    ShellScript.run("umount --lazy \"$1\"", mountPoint);
    Files.delete(image);
  }
}
