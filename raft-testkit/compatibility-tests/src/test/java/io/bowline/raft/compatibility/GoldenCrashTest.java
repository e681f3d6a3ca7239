package io.bowline.raft.compatibility;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Opens the files that [GoldenDatabaseWriter] left in both layouts when it was killed. As with
/// [GoldenDatabaseTest], never regenerate the data.
@Tag("slow")
class GoldenCrashTest {
  @ParameterizedTest
  @ValueSource(strings = {"712cc152", "e1caec45", "2b2b76ac", "6e9b7a4d"})
  void killedGroupKeepsEveryAcknowledgedWrite(String release, @TempDir Path data) throws Exception {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-killed.zip"), data);

    GoldenDatabaseTest.assertGroupContinues(data);
  }
}
