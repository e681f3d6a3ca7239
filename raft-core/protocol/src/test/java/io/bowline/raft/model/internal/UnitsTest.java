package io.bowline.raft.model.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UnitsTest {
  @ParameterizedTest
  @CsvSource({
    "0,0",
    "5s,5000",
    "PT5S,5000",
    "500 MS,500",
    "1.5s,1500",
    "1m 30s,90000",
    "1d,86400000"
  })
  void parsesDurations(String text, long millis) {
    assertThat(Units.parseDuration(text)).hasMillis(millis);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "-5s", "PT-5S", "1,5s", "1m30", "5x", "P", "999999999d"})
  void refusesAmbiguousOrMalformedDurations(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Units.parseDuration(text))
        .withMessageContaining("'%s' is not a valid duration", text);
  }

  @ParameterizedTest
  @CsvSource({
    "512 B,512",
    "'4,096',4096",
    "1.5k,1536",
    "1MB,1048576",
    "1Mi,1048576",
    "4 GiB,4294967296"
  })
  void parsesSizes(String text, long bytes) {
    assertThat(Units.parseBytes(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-1", "4.096", "1,500GiB", "MiB", "8192PiB", "9223372036854775808"})
  void refusesAmbiguousOrMalformedSizes(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Units.parseBytes(text))
        .withMessageContaining("'%s' is not a valid size", text);
  }
}
