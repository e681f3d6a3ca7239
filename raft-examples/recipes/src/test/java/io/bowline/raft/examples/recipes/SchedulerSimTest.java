package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.Scheduler.Done;
import io.bowline.raft.examples.recipes.Scheduler.Job;
import io.bowline.raft.examples.recipes.Scheduler.Submit;
import io.bowline.raft.examples.recipes.Scheduler.Take;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates workers that take jobs, miss deadlines and report stale attempts.
@Tag("slow")
class SchedulerSimTest {
  private static String worker(RandomGenerator random) {
    return "w" + random.nextInt(12);
  }

  private static ServiceUnderTest<Command, Reply, ?> service(Scheduler jobs) {
    return ServiceUnderTest.of(jobs.service())
        .asking((random, serial) ->
            RecipeSimulations.any(
                random,
                Scheduler.SUBMIT.command(new Submit("task", random.nextInt(-50, 100))),
                Scheduler.TAKE.command(
                    new Take(worker(random), random.nextInt(500), random.nextInt(500))),
                Scheduler.DONE.command(
                    new Done(random.nextLong(1 + serial / 6), random.nextInt(3)))))
        .watching(Scheduler.ASSIGNED, SchedulerSimTest::worker, (worker, _) -> worker)
        .endingWith(end -> {
          assertThat(
                  RecipeSimulations.replies(end, Scheduler.TAKE)
                      .distinct()
                      .map(job -> List.of(job.id(), job.attempt())))
              .as("hand-outs")
              .doesNotHaveDuplicates();
          assertThat(
                  end.calls().stream()
                      .filter(call -> Scheduler.DONE.reply(true).equals(call.reply()))
                      .map(call -> call.request().value().request(Scheduler.DONE).id()))
              .as("ends")
              .doesNotHaveDuplicates();
        });
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  void eachJobAttemptGoesToOneWorkerAndNoJobCompletesTwice(SimCluster cluster) {
    cluster.run(service(new Scheduler()));
  }

  @Test
  void jobCostsThreeEntriesAndWakesOnlyTheFirstOfOneHundredIdleWorkers() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var jobs = cluster.serve(ServiceUnderTest.of(new Scheduler().service()));
    List<CompletableFuture<Outcome<Job>>> watches = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      assertThat(jobs.write(Scheduler.TAKE, new Take("w" + i, 60_000, 300_000)))
          .isEqualTo(Scheduler.NONE);
      watches.add(jobs.await(Scheduler.ASSIGNED, "w" + i, Duration.ofMinutes(5)));
    }
    cluster.letPass(Duration.ofSeconds(1));
    long before = lastIndex(jobs);

    for (int i = 0; i < 10; i++) {
      long id = jobs.write(Scheduler.SUBMIT, new Submit("task", 0));
      assertThat(jobs.outcomeOf(watches.get(i)).orElseThrow())
          .isEqualTo(new Job(id, "task", 1, "w" + i));
      assertThat(jobs.write(Scheduler.DONE, new Done(id, 1))).isTrue();
      jobs.write(Scheduler.TAKE, new Take("w" + i, 60_000, 300_000));
    }

    assertThat(lastIndex(jobs) - before).isEqualTo(3 * 10);
    assertThat(watches.subList(10, 100)).noneMatch(CompletableFuture::isDone);
  }

  private static long lastIndex(SimulatedService<Command, Reply> jobs) {
    Outcome<Job> read = jobs.tryToRead(Scheduler.ASSIGNED, "nobody", ReadMode.linearizable());
    return ((Outcome.Committed<Job>) read).index();
  }

  @Test
  void detectsBuggySchedulerThatReusesAttemptNumbers() {
    class Broken extends Scheduler {
      @Override
      long nextAttempt(Job job, RocksTransaction tx) {
        return 1;
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken()))).contains("hand-outs");
  }
}
