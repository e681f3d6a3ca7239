package io.bowline.raft.testkit.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests the search against made-up bugs, in which each command is one character.
class CommandShrinkerTest {
  private static final long MILLISECOND = 1_000_000;
  private static final long PAUSE = 1_234_567_891;

  private long replayedCommands;

  private static ByteBuffer command(char name) {
    return ByteBuffer.wrap(new byte[] {(byte) name});
  }

  private static CommandList list(String names) {
    return new CommandList(
        IntStream.range(0, names.length())
            .mapToObj(i -> new Entry(10 + i, 1, (i + 1) * PAUSE, 1, command(names.charAt(i))))
            .toList(),
        null);
  }

  private static String names(CommandList list) {
    StringBuilder names = new StringBuilder();
    list.entries().forEach(entry -> names.append((char) entry.command().get(0)));
    return names.toString();
  }

  private static Finding finding(CommandList list, String type, boolean leftTimersDue) {
    return new Finding(list, List.of(), new Finding.WrongReply(type, null), leftTimersDue);
  }

  private Function<CommandList, Finding> failsIf(Predicate<CommandList> bug) {
    return list -> {
      replayedCommands += list.size();
      return bug.test(list) ? finding(list, "get", false) : null;
    };
  }

  private static String shrink(
      Function<CommandList, Finding> replayer, String run, UnaryOperator<CommandList> generator) {
    return names(new CommandShrinker(replayer, replayer.apply(list(run))).shrink(generator).list());
  }

  private List<Entry> simplify(String run, Predicate<CommandList> bug) {
    Finding start = failsIf(bug).apply(list(run));
    return new CommandShrinker(failsIf(bug), start)
        .simplify(start, command('t'), 1)
        .list()
        .entries();
  }

  @Test
  void removesEveryInnocentCommand() {
    var bug = failsIf(list -> names(list).matches(".*a.*b.*c"));

    assertThat(shrink(bug, "xxaxxxxxxbxxxxxbxxxxxxxc", _ -> list(""))).isEqualTo("abc");
  }

  @Test
  void rejectsAShorterListThatFailsAtAnotherTypeOfCommand() {
    Function<CommandList, Finding> twoBugs =
        list -> finding(list, names(list).matches(".*a.*b") ? "get" : "put", false);

    assertThat(shrink(twoBugs, "xaxxb", _ -> list(""))).isEqualTo("ab");
  }

  @Test
  void rejectsAShorterListInWhichTooManyTimersAreDue() {
    Function<CommandList, Finding> burst = list -> finding(list, "get", !names(list).contains("t"));

    assertThat(shrink(burst, "xxtxx", _ -> list(""))).isEqualTo("t");
  }

  @Test
  void prefersAGeneratedListIfNoCommandCanBeRemoved() {
    // A digit names the ID that so many earlier commands have created.
    var bug = failsIf(list -> names(list).matches("n{9}9|x*nx*1"));

    assertThat(shrink(bug, "nnnnnnnnn9", _ -> list(""))).isEqualTo("nnnnnnnnn9");
    assertThat(shrink(bug, "nnnnnnnnn9", _ -> list("xxnx1"))).isEqualTo("n1");
  }

  @Test
  void stopsAfterItsBudgetOfCommands() {
    String run = "x".repeat(5_000);

    assertThat(shrink(failsIf(list -> list.size() == 5_000), run, _ -> list("xxx"))).isEqualTo(run);
    assertThat(replayedCommands).isLessThan(2L * (CommandShrinker.BUDGET + run.length()));
  }

  @Test
  void turnsAWaitingCommandIntoATickAndRoundsItsPause() {
    List<Entry> simple =
        simplify("ab", list -> names(list).startsWith("a") && pause(list) >= 1_150 * MILLISECOND);

    assertThat(simple)
        .containsExactly(
            new Entry(1, 1, 0, 1, command('a')),
            new Entry(2, 1, 1_200 * MILLISECOND, 1, command('t')));
  }

  @Test
  void keepsAnIndexAndAPauseThatTheFailureNeeds() {
    List<Entry> simple =
        simplify("ab", list -> list.entries().getFirst().index() == 10 && pause(list) == PAUSE);

    assertThat(simple).extracting(Entry::index).containsExactly(10L, 11L);
    assertThat(simple).extracting(Entry::timeNanos).containsExactly(0L, PAUSE);
  }

  private static long pause(CommandList list) {
    return list.entries().get(1).timeNanos() - list.entries().get(0).timeNanos();
  }
}
