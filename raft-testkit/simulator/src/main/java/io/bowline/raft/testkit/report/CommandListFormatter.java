package io.bowline.raft.testkit.report;

import static io.bowline.raft.testkit.values.ValueText.difference;
import static io.bowline.raft.testkit.values.ValueText.printable;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.call.CallOutcome;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.checks.model.LateReadCheck;
import io.bowline.raft.testkit.service.Served;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Formats a finding: a line for each command, with its time and reply, and then the problem.
final class CommandListFormatter {
  private static final int MAX_MESSAGE_LINES = 20;
  private static final String ARROW = " -> ";

  private final Served<?, ?> service;
  private final Finding finding;

  /// The number of decimals that show every time exactly, because a unit test may need them.
  private final int decimals;

  private final List<String> lines = new ArrayList<>();

  private CommandListFormatter(Served<?, ?> service, Finding finding) {
    this.service = service;
    this.finding = finding;
    List<Entry> entries = finding.list().entries();
    decimals = entries.stream().allMatch(entry -> entry.timeNanos() % 1_000_000 == 0) ? 3 : 9;
  }

  static String format(Served<?, ?> service, Finding finding, long seed) {
    return new CommandListFormatter(service, finding).format(seed);
  }

  /// Returns a line with the run's failing call if the list ends in another, and otherwise "".
  static String formatOtherEnd(Served<?, ?> service, Finding run, Finding list) {
    String call = new CommandListFormatter(service, run).describeLastCall();
    String other = new CommandListFormatter(service, list).describeLastCall();
    return call.split(ARROW, 2)[0].equals(other.split(ARROW, 2)[0])
        ? ""
        : "\nrun      failed at another call, perhaps for another reason: " + call;
  }

  private String format(long seed) {
    Read<?, ?> read = finding.list().read();
    int calls = finding.size() + (read == null ? 0 : 1);
    lines.add(
        String.format(
            Locale.ROOT,
            "%s broken with seed 0x%X. A new state machine fails after %s:",
            finding.problem().check(),
            seed,
            calls == 1 ? "this call" : "these " + calls + " calls"));
    long time = 0;
    for (int i = 0; i < finding.size(); i++) {
      Entry entry = finding.list().entries().get(i);
      time = entry.timeNanos();
      // The search keeps the index and the level only if the failure depends on them.
      boolean isUsual = entry.index() == i + 1 && entry.level() == service.applicationLevel();
      String place = "  (index " + entry.index() + ", application level " + entry.level() + ")";
      String term = entry.term() == 1 ? "" : "  (term " + entry.term() + ")";
      addCall(time, describeCommand(i) + (isUsual ? "" : place) + term);
    }
    int last = finding.size() - 1;
    Finding.Problem problem = finding.problem();
    switch (problem) {
      case Finding.WrongRead wrong -> {
        addCall(Math.max(time, requireNonNull(read).lateNanos()), describeLastCall());
        addExpected(wrong.actual(), wrong.expected());
        if (wrong.afterTimers() != null) {
          addRemark("or, after the overdue timers, " + printable(wrong.afterTimers()));
          addRemark(LateReadCheck.REMEDY);
        }
      }
      case Finding.WrongReply wrong -> {
        Object expected = wrong.expected();
        addExpected(reply(last), expected == null ? null : unwrap(last, expected));
      }
      case Finding.BrokenInvariant broken -> {
        String message = broken.thrown().getMessage();
        ("then the invariant fails: " + (message == null ? broken.thrown() : message.strip()))
            .lines()
            .limit(MAX_MESSAGE_LINES)
            .forEach(line -> addRemark(printable(line)));
      }
      case Finding.Divergence other -> {
        byte[] reply = other.otherReply();
        if (reply == null) {
          addRemark("then another replica has another state");
        } else {
          addContrast("but another replica replies ", reply(last), decodeReply(last, reply));
        }
      }
    }
    return String.join("\n", lines);
  }

  private String describeLastCall() {
    Read<?, ?> read = finding.list().read();
    if (read == null || !(finding.problem() instanceof Finding.WrongRead wrong)) {
      return describeCommand(finding.size() - 1);
    }
    String name = read.query().type().name();
    return "read " + name + " " + printable(read.request()) + ARROW + printable(wrong.actual());
  }

  private String describeCommand(int position) {
    Object command = command(position);
    BuiltInCommand builtIn = BuiltInCommand.from(command);
    if (builtIn != null) {
      long time = finding.list().entries().get(position).timeNanos();
      return switch (builtIn.kind()) {
        case DATE_CORRECTION ->
            "set the date to "
                + Instant.ofEpochMilli(GroupDate.after(null, builtIn, 1, time).millisAt(time));
        case CALL_OUTCOME -> describe(CallOutcome.from(builtIn));
        case ACTIVATION -> "tick"; // Firing the due timers is all that a service sees of it.
      };
    }
    return Command.tick().equals(command)
        ? "tick"
        : printable(command) + ARROW + printable(reply(position));
  }

  private String describe(CallOutcome outcome) {
    String call = outcome.table() + " " + printable(outcome.key());
    Payload result = outcome.result();
    if (result == null) {
      return "fail an attempt of " + call;
    }
    return service.resultModels().stream()
        .filter(model -> model.type().name().equals(outcome.table()))
        .findAny()
        .map(model -> " with " + printable(model.type().results().decode(result.view())))
        .map(text -> "complete " + call + text)
        .orElse("complete " + call);
  }

  private Object command(int position) {
    Entry entry = finding.list().entries().get(position);
    return service.commands().decode(entry.command().asReadOnlyBuffer());
  }

  private Object reply(int position) {
    return decodeReply(position, finding.replies().get(position));
  }

  private Object decodeReply(int position, byte[] bytes) {
    return unwrap(position, service.replies().decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer()));
  }

  /// Returns the user's value inside a service's reply, so that an array in it can be printed.
  private Object unwrap(int position, Object reply) {
    try {
      return reply instanceof Reply typed && command(position) instanceof Command command
          ? typed.value(command.type())
          : reply;
    } catch (IllegalArgumentException | IllegalStateException _) {
      // The reply is of another type, or is a rejection.
      return reply;
    }
  }

  private void addExpected(Object actual, @Nullable Object expected) {
    if (expected == null) {
      addRemark("but the model forbids that reply");
    } else {
      addContrast("but the model expects ", actual, expected);
    }
  }

  private void addContrast(String start, Object actual, Object other) {
    addRemark(start + printable(other) + difference(actual, other));
  }

  private void addCall(long nanos, String text) {
    // Only a late read is rounded, and it stays after its deadline.
    String seconds =
        BigDecimal.valueOf(nanos, 9).setScale(decimals, RoundingMode.UP).toPlainString();
    lines.add(" ".repeat(Math.max(0, decimals + 5 - seconds.length())) + seconds + "s  " + text);
  }

  private void addRemark(String text) {
    lines.add((" ".repeat(decimals + 8) + text).stripTrailing());
  }
}
