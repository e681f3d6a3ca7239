package io.bowline.raft.host.autopilot;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.entry;

import io.bowline.raft.host.autopilot.HostList.Host;
import io.bowline.raft.host.config.PropertiesFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostListTest {
  private static final List<GroupId> GROUPS =
      IntStream.range(0, 200).mapToObj(number -> GroupId.of("shard-" + number)).toList();

  private static HostList read(Callable<String> source) {
    return new AutopilotSettings("hosts", source, 3, 0, false, Duration.ofMinutes(10)).read();
  }

  private static String text(int hosts) {
    return IntStream.rangeClosed(1, hosts)
        .mapToObj(number -> "n" + number + "=host" + number + ":7101")
        .collect(joining("\n"));
  }

  private static HostList hosts(int count) {
    return read(() -> text(count));
  }

  @Test
  void fileMayHaveAByteOrderMarkCommentsBlankLinesAndWindowsLineEndings(@TempDir Path directory)
      throws IOException {
    String text =
        String.join(
            "\r\n",
            "\uFEFFn3=host3:7101 # was n9=host9:7101, für später",
            "",
            "# two more",
            "\tn1 = host1:7101   zone=a, n2=[::1]:7102,",
            "");
    Path file = Files.writeString(directory.resolve("hosts"), text);

    assertThat(read(() -> PropertiesFile.readText(file)).hosts())
        .containsExactly(
            entry(NodeId.of("n1"), new Host("host1:7101", "a")),
            entry(NodeId.of("n2"), new Host("[::1]:7102", "")),
            entry(NodeId.of("n3"), new Host("host3:7101", "")));
  }

  @ParameterizedTest
  @CsvSource({
    "n4 host4:7101, 'n4 host4:7101'' is invalid'",
    "n4=host4:7101 rack=a, is invalid",
    "n4=host4:7101 zone=, is invalid",
    "n4=host4, the address 'host4'",
    "n4=host4:99999, the address 'host4:99999'",
    "n4=\"host4:99999\", the address 'host4:99999'",
    "n4=\"host1:7101\", host1:7101' is listed twice",
    "n/4=host4:7101, n/4",
    "n1=host4:7101, n1' is listed twice",
    "n4=host1:7101, host1:7101' is listed twice"
  })
  void errorNamesTheLine(String line, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(() -> "# hosts\r\n\r\n" + text(3) + "\r\n" + line))
        .withMessageStartingWith("hosts, line 6: ")
        .withMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"%s\"", "'%s'", "\u201C%s\u201D"})
  void quotesAroundAnAddressAreStripped(String quoted) {
    String text = "\nn4=" + quoted.formatted("h:1") + " zone=a,n5=" + quoted.formatted("[::1]:2");

    assertThat(read(() -> text(3) + text).hosts())
        .contains(
            entry(NodeId.of("n4"), new Host("h:1", "a")),
            entry(NodeId.of("n5"), new Host("[::1]:2", "")));
  }

  @Test
  void zoneKeywordIgnoresCaseButZoneNamesStayAsWritten() {
    assertThat(read(() -> text(3) + "\nn4=h:1 ZONE=\"A\"").hosts())
        .containsEntry(NodeId.of("n4"), new Host("h:1", "\"A\""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "n5=0.0.0.0:1|'0.0.0.0:1' is a wildcard",
        "n5=\"0.0.0.0:1\"|'0.0.0.0:1' is a wildcard",
        "n5=[::]:1|is a wildcard",
        "n5=[0:0:0:0:0:0:0:0]:1|is a wildcard",
        "n5=*:1|is a wildcard",
        "n5=\"h:2|contains a quote",
        "n5=h:2 zone=A|'A' and 'a' are different zones",
        "n5=h:2 zone='a'|are different zones"
      })
  void doubtfulEntryIsAcceptedWithAWarningThatNamesTheLine(String line, String message) {
    List<String> warnings = new ArrayList<>();
    String text = text(3) + "\nn4=10.0.0.0:1 zone=a\n" + line + "\nn6=[::1]:1 zone=b";

    assertThat(HostList.parse("hosts", text, warnings::add)).hasSize(6);
    assertThat(warnings).singleElement().asString().startsWith("hosts, line 5: ").contains(message);
  }

  @Test
  void listHasThreeToFiftySixHosts() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> hosts(2))
        .withMessageContaining("at least three");
    assertThat(hosts(56).hosts()).hasSize(56);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> hosts(57))
        .withMessage("hosts, line 57: list at most 56 hosts");
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void replicasSpreadWithinAQuarterOfTheMean(int count) {
    HostList list = hosts(count);
    long mean = 3L * GROUPS.size() / count;

    Map<NodeId, Long> replicas =
        GROUPS.stream()
            .flatMap(group -> list.votersOf(group).stream())
            .collect(groupingBy(id -> id, counting()));

    assertThat(replicas.values())
        .hasSize(count)
        .allSatisfy(held -> assertThat(held).isBetween(mean * 3 / 4, mean * 5 / 4));
  }

  @Test
  void addingAHostMovesReplicasOnlyToThatHost() {
    HostList four = hosts(4);
    HostList five = hosts(5);
    for (GroupId group : GROUPS) {
      Set<NodeId> gained = new TreeSet<>(five.votersOf(group));
      gained.removeAll(four.votersOf(group));

      assertThat(gained).isSubsetOf(NodeId.of("n5"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"aaabbc", "aaaab", "abcde"})
  void votersSpreadOverAsManyZonesAsPossible(String zones) {
    HostList list =
        read(() ->
            IntStream.range(0, zones.length())
                .mapToObj(i -> "n" + i + "=host" + i + ":7101 zone=" + zones.charAt(i))
                .collect(joining(",")));
    for (GroupId group : GROUPS) {
      assertThat(list.votersOf(group)).hasSize(3);
      assertThat(list.votersOf(group).stream().map(id -> list.hosts().get(id).zone()).distinct())
          .hasSize((int) Math.min(3, zones.chars().distinct().count()));
    }
  }

  @Test
  void digestCoversWhatChoosesVotersButNotAddressesOrOrder() {
    HostList list = hosts(3);

    assertThat(read(() -> "n3=c:1, n2=b:1, n1=a:1").digest()).isEqualTo(list.digest());
    assertThat(
            List.of(
                list,
                hosts(4),
                read(() -> text(3) + " zone=a"),
                new HostList(list.hosts(), 0, 0),
                new HostList(list.hosts(), 3, 2)))
        .extracting(HostList::digest)
        .doesNotHaveDuplicates();
  }

  /// Hosts of different releases must compute the same. A change needs a new placement version.
  @Test
  void rankingAndDigestAreThoseOfTheFirstRelease() {
    HostList list = hosts(7);

    assertThat(GROUPS.stream().limit(6).map(list::votersOf).map(Set::toString))
        .containsExactly(
            "[n3, n4, n7]",
            "[n1, n5, n7]",
            "[n5, n6, n7]",
            "[n1, n2, n4]",
            "[n3, n4, n7]",
            "[n1, n5, n7]");
    assertThat(list.digest()).isEqualTo(-469315293587096210L);
  }
}
