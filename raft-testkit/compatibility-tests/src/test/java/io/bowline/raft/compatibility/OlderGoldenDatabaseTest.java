package io.bowline.raft.compatibility;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens the databases of the releases before the latest one. */
@Tag("long")
@ParameterizedClass
@ValueSource(strings = {"33adec5a", "fd01f100", "bf041975", "8074054a", "848ca5ec"})
class OlderGoldenDatabaseTest extends GoldenDatabaseTest {
  OlderGoldenDatabaseTest(String release) {
    super(release);
  }
}
