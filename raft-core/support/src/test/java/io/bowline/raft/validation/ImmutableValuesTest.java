package io.bowline.raft.validation;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ImmutableValuesTest {
  private static final CommandType<Long, Object> ANY =
      CommandType.of("any", Codec.int64(), Codec.of(_ -> new byte[0], _ -> ""));

  private record Box(long id, Object content) {}

  @SuppressWarnings("UnusedVariable") // Read by reflection.
  private static class Account {
    long balance;
  }

  @SuppressWarnings("UnusedVariable") // Read by reflection.
  private static final class NamedAccount extends Account {
    final String name = "ada";
  }

  @SuppressWarnings("UnusedVariable") // Read by reflection.
  private static final class Loop {
    final Loop next = this;
  }

  /// Returns the value alone, and inside each container that is as immutable as its content.
  private static Stream<Object> withContainers(Object value) {
    return Stream.of(
        value,
        new Box(1, value),
        Optional.of(value),
        List.of(value),
        Stream.of(value).toList(),
        Set.of(value),
        Map.of(value, ""),
        Map.of("", value),
        ANY.reply(value));
  }

  @Test
  void valuesAndTheirContainersAreImmutable() {
    Stream<Object> values =
        Stream.of(
            "text",
            1L,
            BigDecimal.TEN,
            TimeUnit.DAYS,
            Instant.EPOCH,
            ZoneId.of("Europe/Paris"),
            new Box(1, null),
            ANY.rejection("no"));

    assertThat(values.flatMap(ImmutableValuesTest::withContainers))
        .allMatch(ImmutableValues::isImmutable);
  }

  @Test
  void oneMutablePartMakesTheWholeValueMutable() {
    Stream<Object> values =
        Stream.of(
            new byte[1],
            ByteBuffer.allocate(1),
            new ArrayList<>(),
            new HashMap<>(),
            Collections.unmodifiableList(new ArrayList<>()),
            new AtomicLong(),
            new Account(),
            new NamedAccount(),
            new Loop());

    assertThat(values.flatMap(ImmutableValuesTest::withContainers))
        .noneMatch(ImmutableValues::isImmutable);
  }
}
