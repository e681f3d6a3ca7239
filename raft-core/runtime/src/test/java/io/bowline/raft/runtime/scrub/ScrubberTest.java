package io.bowline.raft.runtime.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScrubberTest {
  private static final long BYTES_PER_SECOND = 1 << 16;
  private static final long PAUSE_SECONDS = 10;

  private final ManualEnvironment environment = new ManualEnvironment();
  private final long startNanos = environment.nanoTime();
  private final List<Long> secondsOfReads = new ArrayList<>();

  /// One intact file of two parts.
  private class TwoParts implements ScrubTarget, StoredFile {
    private final long partBytes;

    TwoParts(long partBytes) {
      this.partBytes = partBytes;
    }

    @Override
    public Verified verify(long offset) throws IOException {
      secondsOfReads.add((environment.nanoTime() - startNanos) / ManualEnvironment.SECOND);
      return new Verified(offset + partBytes, offset > 0);
    }

    @Override
    public Path path() {
      return Path.of("file");
    }

    @Override
    public Map<GroupId, Long> repair() {
      throw new AssertionError("the file is intact");
    }

    @Override
    public List<StoredFile> files() {
      return List.of(this);
    }

    @Override
    public List<ReplicaRepairer> replicas() {
      return List.of();
    }

    @Override
    public boolean isOpen() {
      return true;
    }
  }

  /// A file that no repair cures.
  private final class CorruptFile extends TwoParts {
    private final Path path;
    int repairs;

    CorruptFile(String name) {
      super(1);
      this.path = Path.of(name);
    }

    @Override
    public Verified verify(long offset) throws IOException {
      throw new CorruptFileException("a flipped bit");
    }

    @Override
    public Path path() {
      return path;
    }

    @Override
    public Map<GroupId, Long> repair() {
      repairs++;
      return Map.of();
    }
  }

  @Test
  void repairsANewCorruptFileAtOnceAlthoughAnotherRepairHasBackedOff() {
    Scrubber scrubber =
        new Scrubber(
            environment, List::of, BYTES_PER_SECOND, PAUSE_SECONDS * ManualEnvironment.SECOND);
    scrubber.start();
    CorruptFile older = new CorruptFile("older");
    CorruptFile newer = new CorruptFile("newer");
    scrubber.verifySoon(older, older);
    environment.advance(60 * ManualEnvironment.SECOND);

    scrubber.verifySoon(newer, newer);
    environment.run();

    assertThat(newer.repairs).isEqualTo(1);
  }

  /// A tiny part counts as 64 KiB, which limits the number of disk operations.
  @ParameterizedTest
  @CsvSource({"196608, 3", "1, 1"})
  void keepsItsRateLimitAndPausesBeforeEachPass(long partBytes, long secondsPerPart) {
    List<ScrubTarget> targets = List.of(new TwoParts(partBytes));
    new Scrubber(
            environment, () -> targets, BYTES_PER_SECOND, PAUSE_SECONDS * ManualEnvironment.SECOND)
        .start();
    long secondPass = 2 * PAUSE_SECONDS + 2 * secondsPerPart;

    environment.advance(secondPass * ManualEnvironment.SECOND + ManualEnvironment.MILLI);

    assertThat(secondsOfReads)
        .containsExactly(PAUSE_SECONDS, PAUSE_SECONDS + secondsPerPart, secondPass);
  }
}
