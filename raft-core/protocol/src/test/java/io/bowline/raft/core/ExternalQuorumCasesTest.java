package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Runs the quorum test cases of other Raft projects (see [ExternalTestCases]).
class ExternalQuorumCasesTest {
  private static final Pattern CFG = Pattern.compile("cfg=\\(([^)]*)\\)");
  private static final Pattern OTHER_CFG = Pattern.compile("cfgj=\\(([^)]*)\\)");
  private static final Pattern MEMBER_VALUES = Pattern.compile("(?:idx|votes)=\\(([^)]*)\\)");

  @Test
  void passesQuorumCasesFromOtherRaftProjects() throws IOException {
    for (Path file : ExternalTestCases.files("quorum")) {
      assertThat(runAll(Files.readAllLines(file))).as("cases in " + file).isPositive();
    }
  }

  private static int runAll(List<String> lines) {
    int cases = 0;
    for (int i = 0; i + 1 < lines.size(); i++) {
      if (lines.get(i + 1).equals("----")) {
        String command = lines.get(i);
        int end = i + 2;
        while (end < lines.size() && !lines.get(end).isBlank()) {
          end++;
        }
        String expected = lines.get(end - 1);
        assertThat(evaluate(command, expected)).as(command).isEqualTo(expected);
        cases++;
      }
    }
    return cases;
  }

  private static String evaluate(String command, String expected) {
    List<String> first = words(CFG, command);
    List<String> second = words(OTHER_CFG, command);
    boolean joint = command.contains("cfgj=");
    Set<String> ids = new LinkedHashSet<>(first);
    ids.addAll(second);
    List<Member> members = new ArrayList<>();
    for (String id : ids) {
      Member.Role role = first.contains(id) ? Member.Role.JOINING : Member.Role.LEAVING;
      boolean both = !joint || (first.contains(id) && second.contains(id));
      members.add(
          new Member(
              NodeId.of("n" + id), null, "", both ? Member.Role.VOTER : role, 0, 1, 1, List.of()));
    }
    List<String> values = words(MEMBER_VALUES, command);
    if (command.startsWith("vote")) {
      return vote(members, values);
    }
    long[] indexes = new long[members.size()];
    for (int i = 0; i < indexes.length && i < values.size(); i++) {
      indexes[i] = values.get(i).equals("_") ? 0 : Long.parseLong(values.get(i));
    }
    long agreed = Quorum.quorumValue(members, indexes);
    boolean anything = agreed == Long.MAX_VALUE && expected.endsWith("∞");
    return anything ? expected : String.valueOf(agreed);
  }

  private static String vote(List<Member> members, List<String> values) {
    byte[] votes = new byte[members.size()];
    for (int i = 0; i < votes.length && i < values.size(); i++) {
      byte no = values.get(i).equals("n") ? Quorum.NO : Quorum.UNKNOWN;
      votes[i] = values.get(i).equals("y") ? Quorum.YES : no;
    }
    return switch (Quorum.vote(members, votes)) {
      case WON -> "VoteWon";
      case LOST -> "VoteLost";
      case PENDING -> "VotePending";
    };
  }

  private static List<String> words(Pattern pattern, String line) {
    Matcher found = pattern.matcher(line);
    return Optional.of(found)
        .filter(Matcher::find)
        .map(match -> match.group(1))
        .filter(text -> !text.isBlank())
        .map(text -> List.of(text.split(", *", -1)))
        .orElse(List.of());
  }
}
