package io.bowline.raft.compatibility;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens the archives of the releases before the latest one. */
@Tag("long")
@ParameterizedClass
@ValueSource(strings = {"bf041975", "8074054a", "848ca5ec"})
class OlderGoldenArchiveTest extends GoldenArchiveTest {
  OlderGoldenArchiveTest(String release) {
    super(release);
  }
}
