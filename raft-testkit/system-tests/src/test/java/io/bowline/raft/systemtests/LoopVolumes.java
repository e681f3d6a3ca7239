package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// File systems whose power a test can cut. Each is an ext4 image on a loop device, mounted in a
/// private mount namespace. The kernel unmounts and detaches them when the namespace's last process
/// exits. Needs root.
final class LoopVolumes implements AutoCloseable {
  /// Keeps the namespace alive until its stdin closes.
  private final Process holder;

  LoopVolumes() throws IOException {
    holder =
        new ProcessBuilder(
                "unshare", "--mount", "--propagation=private", "sh", "-c", "echo ready; exec cat")
            .start();
    assertThat(holder.inputReader(UTF_8).readLine()).as("unshare's output").isEqualTo("ready");
  }

  /// Returns a command line that runs `command` where the volumes are visible.
  List<String> enter(List<String> command) {
    return Stream.concat(
            Stream.of("nsenter", "--mount", "--target=" + holder.pid()), command.stream())
        .toList();
  }

  /// Mounts a new, empty volume at an absolute path without symbolic links.
  void create(Path mountPoint) throws Exception {
    Files.createDirectories(mountPoint);
    run("mkfs.ext4", "-q", image(mountPoint), "2G");
    mount(mountPoint);
  }

  /// Discards every write that was not fsynced. The volume fails all I/O until it is remounted.
  void cutPower(Path mountPoint) throws Exception {
    // The command stops whichever file system holds the path, even the machine's own.
    requireOwnVolume(mountPoint);
    run("xfs_io", "-x", "-c", "shutdown", mountPoint.toString());
  }

  /// Throws unless this path is the mount point of its image's loop device, and of nothing else.
  void requireOwnVolume(Path mountPoint) throws Exception {
    String device =
        run("losetup", "--noheadings", "--output=NAME", "--associated", image(mountPoint));
    assertThat(device).as("the loop device of %s", mountPoint).matches("/dev/loop\\d+");
    assertThat(run("findmnt", "--noheadings", "--output=SOURCE", "--mountpoint=" + mountPoint))
        .as("the devices that are mounted at %s", mountPoint)
        .isEqualTo(device);
  }

  /// Mounts the volume again, which replays ext4's journal.
  void remount(Path mountPoint) throws Exception {
    run("umount", mountPoint.toString());
    mount(mountPoint);
  }

  private void mount(Path mountPoint) throws Exception {
    // A long commit interval keeps ext4 from hiding a missing fsync.
    run("mount", "-o", "loop,commit=600", image(mountPoint), mountPoint.toString());
  }

  private static String image(Path mountPoint) {
    return mountPoint + ".ext4";
  }

  private String run(String... command) throws Exception {
    Process process = new ProcessBuilder(enter(List.of(command))).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.waitFor()).as("%s: %s", List.of(command), output).isZero();
    return output;
  }

  @Override
  public void close() {
    holder.destroy();
  }
}
