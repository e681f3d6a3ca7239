package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Plants bugs in the recipes, and repeats each printed list of calls as a unit test.
class FailureReportTest {
  private static final Pattern ACQUIRE =
      Pattern.compile(
          " +([\\d.]+)s  acquire Acquire\\[lock=(\\w+), owner=(\\w+), leaseMillis=(\\d+),"
              + " waitMillis=(\\d+)] -> .*");
  private static final Pattern RELEASE =
      Pattern.compile(" +([\\d.]+)s  release Release\\[lock=(\\w+), token=(\\d+)] -> .*");
  private static final Pattern TICK = Pattern.compile(" +([\\d.]+)s  tick");

  /// The report of docs/guide/testing.md.
  @SimTest(seeds = 1, firstSeed = 1, nodes = 3, clients = 2)
  void lateTimer(SimCluster cluster) throws IOException {
    var late =
        ServiceUnderTest.of(BookingsTest.withLateTimer())
            .asking(_ -> Bookings.HOLD.command(new Bookings.Claim("A1", "ada")))
            .explainedBy(BookingsModel.EMPTY, BookingsModel::after, BookingsModel::reply)
            .advancingTime(BookingsModel::at);

    Throwable report = catchThrowable(() -> cluster.run(cluster.plan().withSeed(1), late));

    assertThat(Files.readString(Path.of("../../docs/guide/testing.md")))
        .contains("```text\n" + report.getMessage() + "\n```");
    assertThat(report.getCause()).isInstanceOf(SimulationFailure.class);
  }

  @Test
  void unitTestOfTheGuideFailsOnlyWithTheLateTimer() {
    holdExpiresAfterTwoSeconds(Bookings.SERVICE);

    assertThatThrownBy(() -> holdExpiresAfterTwoSeconds(BookingsTest.withLateTimer()))
        .isInstanceOf(AssertionError.class);
  }

  private static void holdExpiresAfterTwoSeconds(RocksService service) {
    var bookings = service.inMemory();
    var claim = new Bookings.Claim("A1", "ada");
    bookings.call(Bookings.HOLD, claim);
    bookings.letPass(Duration.ofSeconds(2));
    assertTrue(bookings.call(Bookings.HOLD, claim));
  }

  @Test
  void listForAReusedTokenFailsOnlyWithTheBug() {
    // A read can also find this bug, but this test applies only commands.
    var service =
        ServiceUnderTest.of(new LocksSimTest.ReusesTokens().service())
            .asking(LocksSimTest::command)
            .explainedBy(LockModel.FREE, LockModel::after, LockModel::reply)
            .advancingTime(LockModel::at);

    List<String> list = listOf(service);

    List<String> calls = list.subList(1, list.size() - 1);
    String expected = list.getLast().replace("but the model expects", "").strip();
    assertThat(calls).hasSizeBetween(2, 4);
    assertThat(lastReply(new Locks(), calls)).hasToString(expected);
    assertThat(lastReply(new LocksSimTest.ReusesTokens(), calls)).doesNotHaveToString(expected);
  }

  private static Object lastReply(Locks recipe, List<String> calls) {
    var locks = recipe.service().inMemory();
    Duration now = Duration.ZERO;
    Object reply = "none";
    for (String line : calls) {
      Matcher call =
          Stream.of(ACQUIRE, RELEASE, TICK)
              .map(pattern -> pattern.matcher(line))
              .filter(Matcher::matches)
              .findFirst()
              .orElseThrow();
      Duration time = Duration.parse("PT" + call.group(1) + "S");
      locks.letPass(time.minus(now));
      now = time;
      if (call.pattern().equals(ACQUIRE)) {
        long lease = Long.parseLong(call.group(4));
        long wait = Long.parseLong(call.group(5));
        reply =
            locks.call(Locks.ACQUIRE, new Locks.Acquire(call.group(2), call.group(3), lease, wait));
      } else if (call.pattern().equals(RELEASE)) {
        long token = Long.parseLong(call.group(3));
        reply = locks.call(Locks.RELEASE, new Locks.Release(call.group(2), token));
      }
    }
    return reply;
  }

  @Test
  void listForATimerThatOutlivesItsJobEndsWithTheTick() {
    class KeepsTheLease extends Scheduler {
      @Override
      void endLease(Job job, RocksTransaction tx) {}
    }
    var submit = new Scheduler.Submit("resize", 0);
    var take = new Scheduler.Take("ann", 1_000, 0);
    var done = new Scheduler.Done(1, 1);
    List<Command> commands =
        List.of(
            Scheduler.SUBMIT.command(submit),
            Scheduler.TAKE.command(take),
            Scheduler.DONE.command(done));
    Consumer<Scheduler> unitTest =
        recipe -> {
          var jobs = recipe.service().inMemory();
          jobs.call(Scheduler.SUBMIT, submit);
          jobs.call(Scheduler.TAKE, take);
          jobs.call(Scheduler.DONE, done);
          jobs.letPass(Duration.ofSeconds(1));
        };

    List<String> list = listOf(ServiceUnderTest.of(new KeepsTheLease().service()).asking(commands));

    assertThat(list.subList(1, 5))
        .containsExactly(
            "   0.000s  submit Submit[task=resize, delayMillis=0] -> 1",
            "   0.000s  take Take[worker=ann, leaseMillis=1000, waitMillis=0]"
                + " -> id=1 task=resize attempt=1 worker=ann",
            "   0.000s  done Done[id=1, attempt=1] -> true",
            "   1.000s  tick");
    assertThat(list.get(5)).contains("a handler threw", "a timer of timer table 'releases'");
    unitTest.accept(new Scheduler());
    assertThatThrownBy(() -> unitTest.accept(new KeepsTheLease()))
        .hasRootCauseInstanceOf(NoSuchElementException.class);
  }

  /// Returns the lines of the report that precede the suspect.
  private static List<String> listOf(ServiceUnderTest<Command, Reply, ?> broken) {
    RunPlan plan = RunPlan.of(1).withNodes(3).withClients(1).withSchedule(FaultSchedule.none());
    return catchThrowable(() -> RaftProperty.run(plan, broken))
        .getMessage()
        .lines()
        .takeWhile(line -> !line.startsWith("suspect"))
        .toList();
  }
}
