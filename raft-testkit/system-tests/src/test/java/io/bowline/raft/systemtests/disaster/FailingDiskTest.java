package io.bowline.raft.systemtests.disaster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.systemtests.disaster.HistoryWriter.Stop;
import io.bowline.raft.systemtests.disaster.Topology.Layout;
import io.bowline.raft.systemtests.disaster.Topology.State;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Reports a sole voter's directory from a disk that fails.
@Tag("slow")
class FailingDiskTest {
  private static final int SECTOR = 4096;
  private static final String EIO = "Input/output error";
  private static final String[] ADVICE = {"ddrescue", "in its place", "never report both"};

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path temp;

  private Path log;

  @ParameterizedTest
  @EnumSource(names = {"OWN_DIRECTORY", "HOST_DIRECTORY"})
  void badSectorInAnyFileFailsTheReportOrCostsOnlyItsOwnEntry(Layout layout) throws Exception {
    writeHistory(layout);
    List<Path> refused = new ArrayList<>();
    List<Path> kept = new ArrayList<>();
    long last = lastIndexes(new FileDisk()).get("g0");
    for (Path file : FileTrees.files(log)) {
      byte[] bytes = Files.readAllBytes(file);
      for (int offset = 0; offset < bytes.length; offset += SECTOR) {
        Map<String, Long> ends;
        try {
          ends = lastIndexes(new BadSectorDisk(file, offset, Integer.MAX_VALUE));
        } catch (IOException e) {
          assertThat(e).hasMessageContainingAll(ADVICE).hasMessageContaining(file.toString());
          refused.add(file.getFileName());
          continue;
        }
        byte[] rescued = bytes.clone();
        Arrays.fill(rescued, offset, Math.min(bytes.length, offset + SECTOR), (byte) 0);
        Files.write(file, rescued);
        assertThat(ends).as("%s at %d", file, offset).isEqualTo(lastIndexes(new FileDisk()));
        Files.write(file, bytes);
        assertThat(ends.get("g0")).as("%s at %d", file, offset).isGreaterThanOrEqualTo(last - 1);
        kept.add(file);
      }
    }
    assertThat(refused).anyMatch(name -> name.toString().endsWith(".snapshot"));
    if (layout == Layout.HOST_DIRECTORY) {
      assertThat(kept).anyMatch(name -> name.toString().endsWith(".log"));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"OWN_DIRECTORY", "HOST_DIRECTORY"})
  void errorThatDoesNotRecurFailsTheReport(Layout layout) throws Exception {
    writeHistory(layout);
    List<Path> segments = FileTrees.files(log, ".log");
    Disk disk = new BadSectorDisk(segments.getFirst(), 0, 1);

    assertThatIOException().isThrownBy(() -> lastIndexes(disk)).withMessageContainingAll(ADVICE);
    assertThat(lastIndexes(disk)).isEqualTo(lastIndexes(new FileDisk()));
  }

  @Test
  void folderThatIsListedButCannotBeExaminedFailsTheReport() throws Exception {
    writeHistory(Layout.OWN_DIRECTORY);
    Disk disk =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public boolean exists(Path file) throws IOException {
            if (file.startsWith(log.resolve("log"))) {
              throw new FileSystemException(file.toString(), null, EIO);
            }
            return super.exists(file);
          }

          @Override
          public List<String> list(Path directory) throws IOException {
            return exists(directory) ? super.list(directory) : List.of();
          }
        };

    assertThatIOException().isThrownBy(() -> lastIndexes(disk)).withMessageContainingAll(ADVICE);
  }

  @Test
  void directoryThatCannotBeLockedIsToBeCopied() throws Exception {
    log = Files.createDirectory(temp.resolve("log"));
    for (IOException error :
        List.of(
            new FileSystemException("LOCK", null, "Read-only file system"),
            new AccessDeniedException("LOCK", null, "Read-only file system"), // as from FileDisk
            new IOException(EIO))) {
      Disk disk =
          new ForwardingDisk(new FileDisk()) {
            @Override
            public Closeable lock(Path file, String holder) throws IOException {
              throw error;
            }
          };

      assertThatIOException()
          .isThrownBy(() -> lastIndexes(disk))
          .withMessageContainingAll(ADVICE)
          .withMessageNotContaining("chown");
    }
  }

  private void writeHistory(Layout layout) throws Exception {
    Topology topology = new Topology(layout, State.MEMORY, 1, 1);
    try (HistoryWriter cluster = new HistoryWriter(topology, temp.resolve("history"))) {
      cluster.bootstrap();
      cluster.writeUpToSnapshot("g0");
      cluster.write("g0", 3);
      log = cluster.finish(Stop.GRACEFUL).root().resolve(topology.directory("n1", "g0").log());
    }
  }

  private Map<String, Long> lastIndexes(Disk disk) throws IOException {
    ClusterId cluster = ClusterId.of(Topology.CLUSTER);
    String report =
        new DisasterRecovery(disk, new SecureRandom(), null, _ -> {})
            .report(log, "none", List.of(), List.of(), cluster, NodeId.of("n1"), null, "n1:1");
    Map<String, Long> ends = new TreeMap<>();
    for (Source source : ReportFormat.decode("report", report).sources()) {
      ends.put(source.group().value(), source.last().index());
    }
    return ends;
  }

  /// Fails a limited number of the reads that cover one sector.
  private static final class BadSectorDisk extends ForwardingDisk {
    private final Path path;
    private final long offset;
    private int failures;

    BadSectorDisk(Path path, long offset, int failures) {
      super(new FileDisk());
      this.path = path;
      this.offset = offset;
      this.failures = failures;
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return withBadSector(file, super.open(file));
    }

    @Override
    public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
      super.scan(files, (file, open) -> visitor.visit(file, withBadSector(file, open)));
    }

    private DiskFile withBadSector(Path file, DiskFile open) {
      return new ForwardingDiskFile(open) {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
          boolean isHit = position < offset + SECTOR && offset < position + target.remaining();
          if (file.equals(path) && isHit && failures-- > 0) {
            throw new IOException(EIO);
          }
          return super.read(target, position);
        }
      };
    }
  }
}
