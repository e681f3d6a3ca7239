package io.bowline.raft.testkit.report;

import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.checks.model.GeneratorModel;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Explains a run's failure by a few commands, if the commands alone repeat it.
///
/// A misleading list is worse than none. There is therefore no list unless the run's own commands
/// fail the same check at the same command, and unless the short list fails however it is batched.
public final class CommandReport<C, R> {
  private static final Set<String> CHECKS = Set.of("MODEL", "INVARIANT", Finding.Divergence.CHECK);
  private static final int MAX_GENERATED_COMMANDS = 30;

  /// Static state that the run has filled looks the same to every replay in this JVM.
  private static final String STATIC_STATE_HINT =
      "\nhint     if the calls pass in a new JVM, look for static state";

  /// A generated list lasts as long as the run until its failure, halved up to this many times.
  private static final int MAX_HALVINGS = 8;

  /// The number of commands spent on making a nondeterministic service differ again.
  private static final int DIVERGENCE_BUDGET = 10_000;

  private final Served<C, R> service;
  private final SimulationFailure failure;
  private final CommandList run;
  private final boolean isDivergence;
  private final CommandReplayer<C, R> replayer;

  private CommandReport(Served<C, R> service, SimulationFailure failure, CommandList run) {
    this.service = service;
    this.failure = failure;
    this.run = run;
    this.isDivergence = failure.check().equals(Finding.Divergence.CHECK);
    this.replayer = new CommandReplayer<>(service, isDivergence);
  }

  /// Returns nothing if no list can explain such a failure. It calls none of the user's code.
  public static Optional<CommandReport<?, ?>> of(
      Served<?, ?> service, Throwable error, CommandRecorder recorder) {
    CommandList run = recorder.untilFailure();
    return run != null
            && error instanceof SimulationFailure failure
            && CHECKS.contains(failure.check())
            && FailureKind.of(failure) == FailureKind.SERVICE
        ? Optional.of(new CommandReport<>(service, failure, run))
        : Optional.empty();
  }

  /// Searches for a list, and returns it as the start of a report.
  ///
  /// @param repeats whether the run is deterministic. If not, a list could fail the model or the
  ///   invariant only because of an earlier replay
  /// @param diagnosis the lines that follow the list, each after a line break
  public Optional<String> search(boolean repeats, String diagnosis) {
    try {
      Finding own = repeats || isDivergence ? replayRun(repeats) : null;
      Finding found = own == null ? null : shrink(own);
      if (own == null || found == null) {
        return Optional.empty();
      }
      return Optional.of(
          CommandListFormatter.format(service, found, failure.seed())
              + diagnosis
              + CommandListFormatter.formatOtherEnd(service, own, found)
              + (repeats ? STATIC_STATE_HINT : ""));
    } catch (RuntimeException | Error _) {
      return Optional.empty(); // A failure of the user's toString must not hide the run's failure.
    }
  }

  private @Nullable Finding replayRun(boolean repeats) {
    // Two machines can agree by chance, for example if both read the clock in one millisecond.
    int retries = repeats ? 0 : DIVERGENCE_BUDGET / Math.max(1, run.size());
    for (int i = 0; i <= retries; i++) {
      Finding found = replayer.replay(run);
      if (failsAtEnd(found, run)) {
        return found;
      }
    }
    return null;
  }

  private boolean failsAtEnd(@Nullable Finding found, CommandList list) {
    return found != null
        && found.problem().check().equals(failure.check())
        && found.list().equals(list);
  }

  private @Nullable Finding shrink(Finding own) {
    CommandShrinker shrinker = new CommandShrinker(replayer::replay, own);
    Prng random = new Prng(0);
    Finding best = shrinker.shrink(shortest -> generate(shortest, random));
    if (best.size() > CommandShrinker.MAX_COMMANDS) {
      return null;
    }
    TimedStateMachine<C, R> timed = service.replica().asTimedStateMachine();
    ByteBuffer tick = timed == null ? null : encode(timed.tick());
    best = shrinker.simplify(best, tick, service.applicationLevel());
    // A list shows no batches. Two machines that differ had the same ones, so they need no check.
    boolean needsNoBoundary =
        isDivergence || failsAtEnd(replayer.replayAsOneBatch(best.list()), best.list());
    return needsNoBoundary ? best : null;
  }

  /// Returns other commands, another request for the run's read, or both.
  private CommandList generate(CommandList best, Prng random) {
    Read<?, ?> read = run.read();
    try {
      // A read from the 60th row on needs 60 rows, so another request can allow a shorter list.
      GeneratorModel<C, R> model = new GeneratorModel<>(service);
      List<Entry> entries = best.entries();
      if (read != null && random.nextBoolean()) {
        entries.forEach(entry ->
            model.onCommand(
                entry.command(), entry.term(), entry.timeNanos(), List.of(), () -> null));
      } else {
        entries = generate(model, random);
      }
      return new CommandList(
          entries, read == null ? null : model.generate(() -> generate(read, random)));
    } catch (RuntimeException | AssertionError _) {
      return new CommandList(List.of(), null); // A generator may allow only so many calls.
    }
  }

  /// Generates the first commands of another run.
  private List<Entry> generate(GeneratorModel<C, R> model, Prng random) {
    Entry last = run.entries().get(run.size() - 1);
    long span = (last.timeNanos() >> random.nextInt(MAX_HALVINGS + 1)) + 1;
    int count = random.nextInt(MAX_GENERATED_COMMANDS) + 1;
    List<Entry> entries = new ArrayList<>();
    for (long time : random.longs(count, 0, span).sorted().toArray()) {
      long serial = entries.size() + 1L;
      ByteBuffer command = encode(model.generate(() -> service.command(random, serial)));
      model.onCommand(command, 1, time, List.of(), () -> null);
      entries.add(new Entry(serial, 1, time, last.level(), command));
    }
    return entries;
  }

  private static <Q, A> Read<Q, A> generate(Read<Q, A> read, Prng random) {
    return new Read<>(read.query(), read.query().first().apply(random), read.lateNanos());
  }

  private ByteBuffer encode(C command) {
    return ByteBuffer.wrap(service.commands().encode(command));
  }
}
