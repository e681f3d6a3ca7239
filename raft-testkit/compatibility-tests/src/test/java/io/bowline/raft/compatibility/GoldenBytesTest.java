package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Compares the bytes of the public codecs with those that released builds wrote. Users have stored
/// such bytes, and replicas of two releases must write the same, so never regenerate the files.
class GoldenBytesTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/bytes");

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  record Line(String item, Long count) {}

  record Tag(String name) {}

  record Basket(
      Set<Line> lines,
      @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Collection<Tag> tags,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> notes,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) Set<Month> months,
      Instant unset,
      Optional<String> alsoUnset) {}

  static class Profile {
    public Long limit = 5L;
  }

  record Slot(DayOfWeek day, LocalTime time) {}

  @Test
  // These unusual values are the ones whose JSON could change.
  @SuppressWarnings({"JavaUtilDate", "NullOptional", "FloatingPointLiteralPrecision"})
  void annotatedTypesAndCollectionsKeepTheirJson() throws IOException {
    List<Month> months = List.of(Month.MARCH, Month.APRIL);
    Profile unlimited = new Profile();
    unlimited.limit = null;
    Basket basket =
        new Basket(
            new LinkedHashSet<>(List.of(new Line("z", 1L), new Line("a", null))),
            List.of(new Tag("z"), new Tag("a")),
            Set.of(),
            EnumSet.copyOf(months),
            null,
            null);
    List<Object> values =
        List.of(
            basket,
            unlimited,
            new LinkedHashSet<>(months),
            EnumSet.copyOf(months),
            Collections.unmodifiableSet(new TreeSet<>(months)),
            new HashSet<>(List.of("a", "p")),
            new HashSet<>(List.of(9, 10)),
            Set.of(2e23),
            Map.of(LocalDate.EPOCH, 1, LocalDate.MAX, 2),
            Map.of(LocalTime.NOON, new BigDecimal("1.50")),
            new Date(5),
            new UUID(1, 2));

    assertJson(values, "types.json");
  }

  @Test
  void timesAndSortedSetsKeepTheirJson() throws IOException {
    ZonedDateTime start = Instant.parse("2026-03-01T09:30:00.120Z").atZone(ZoneId.of("Etc/GMT+5"));
    List<Object> values =
        List.of(
            List.of(Instant.MIN, Instant.EPOCH, start.toInstant(), Instant.MAX),
            List.of(Duration.ZERO, Duration.ofNanos(-1), Duration.ofDays(2), Period.of(1, -2, 3)),
            List.of(LocalDate.MIN, LocalTime.NOON, LocalTime.MAX, start.toLocalDateTime()),
            List.of(MonthDay.of(2, 29), YearMonth.of(10000, 1), Year.of(-1)),
            List.of(start, start.toOffsetDateTime(), start.toOffsetDateTime().toOffsetTime()),
            List.of(start.getZone(), start.getOffset(), ZoneOffset.UTC),
            Map.of(Instant.MAX, 1, Instant.EPOCH, 2),
            Set.of(LocalDate.MAX, LocalDate.EPOCH, LocalDate.MIN),
            Set.of("b", "a", "B", "\u00e4"),
            Set.of(9, 10, -1),
            Set.of(
                new Slot(DayOfWeek.MONDAY, LocalTime.NOON),
                new Slot(DayOfWeek.FRIDAY, LocalTime.MIDNIGHT)),
            new HashSet<>(List.of(Month.values())));

    assertJson(values, "times.json");
  }

  private static void assertJson(List<Object> values, String file) throws IOException {
    byte[] bytes = JacksonCodec.stableUnchecked(Object.class).encode(values);

    assertThat(new String(bytes, UTF_8)).isEqualTo(Files.readString(GOLDEN.resolve(file)).strip());
  }

  @Test
  void wireCodecWritesAndReadsTheSameBytes() throws IOException {
    NodeId node = NodeId.of("n1");
    GroupId group = GroupId.of("main");
    Payload payload = Payload.of(new byte[] {0, -1, 7});
    Message vote = new Message.RequestVote(node, 9, new EntryId(4, 4), false);
    Message answer = new Message.VoteReply(node, 9, true);
    List<ClientRequest> requests =
        List.of(
            new ClientRequest.Command(
                1, group, 500, new SessionHeader(3, new SessionKey(1, 2), 5, 4), payload),
            new ClientRequest.Query(2, group, 500, payload));
    List<ClientReply> replies =
        List.of(
            new ClientReply.Done(1, 12, payload),
            new ClientReply.Refused(2, new Refusal.NotLeader(), node, "localhost:1"));
    List<byte[]> golden =
        Files.readAllLines(GOLDEN.resolve("wire.hex")).stream()
            .map(HexFormat.of()::parseHex)
            .toList();

    assertThat(golden)
        .containsExactly(
            WireCodec.encode(vote),
            WireCodec.encode(answer),
            WireCodec.encodeRequests(requests),
            WireCodec.encodeReplies(replies));
    assertThat(WireCodec.decodeMessage(node, golden.get(0))).isEqualTo(vote);
    assertThat(WireCodec.decodeMessage(node, golden.get(1))).isEqualTo(answer);
    assertThat(WireCodec.decodeRequests(golden.get(2))).isEqualTo(requests);
    assertThat(WireCodec.decodeReplies(golden.get(3))).isEqualTo(replies);
  }
}
