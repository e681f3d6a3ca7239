package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.ConfigException;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class RaftClientBuilderTest {
  @Test
  void openReportsAllInvalidSettingsWithValueAndRange() {
    RaftClientBuilder<?, ?> builder =
        RaftClient.builder()
            .commands(Codec.utf8())
            .timeout(Duration.ZERO)
            .backOff(Duration.ofSeconds(2), Duration.ofSeconds(1))
            .maxInFlight(0);

    assertThatThrownBy(builder::open)
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("7 problems in RaftClient: ")
        .hasMessageContaining("group=null")
        .hasMessageContaining("replies=null")
        .hasMessageContaining("transport=null")
        .hasMessageContaining("addresses=[] must be at least one host:port")
        .hasMessageContaining("timeout=PT0S is not within PT0.001S to PT24H")
        .hasMessageContaining("backOff=PT2S is over maxBackOff=PT1S")
        .hasMessageContaining("maxInFlight=0 is not within 1 to 1048576");
  }

  @Test
  @SuppressWarnings("NullAway") // callers without null checking can pass null
  void openReportsNullSettings() {
    RaftClientBuilder<?, ?> builder =
        RaftClient.builder()
            .addresses(Arrays.asList("host:1", null))
            .timeout(null)
            .backOff(null, Duration.ofSeconds(1));

    assertThatThrownBy(builder::open)
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("addresses=[host:1, null] must be at least one host:port")
        .hasMessageContaining("timeout=null is not within PT0.001S to PT24H")
        .hasMessageContaining("backOff=null is not within PT0.001S to PT24H");
  }
}
