package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RocksServiceTest {
  private static final Table<String, String> NOTES =
      Table.of("notes", KeyCodec.utf8(), Codec.utf8());
  private static final TimerTable<Long> A = TimerTable.of("a", KeyCodec.int64());
  private static final TimerTable<Long> B = TimerTable.of("b", KeyCodec.int64());
  private static final CommandType<Long, String> RUN =
      CommandType.of("run", Codec.int64(), Codec.utf8());
  private static final CommandType<String, Long> NEW =
      CommandType.of("new", Codec.utf8(), Codec.int64()).since(2);
  private static final QueryType<String, String> GET =
      QueryType.of("get", Codec.utf8(), Codec.utf8());

  private final List<Consumer<RocksTransaction>> scripts = new ArrayList<>();
  private final List<String> signals = new ArrayList<>();
  private final RocksService service =
      RocksService.withoutSafeguards()
          .command(
              RUN,
              (number, tx) -> {
                scripts.get(number.intValue()).accept(tx);
                return tx.get(NOTES, "fired").orElse("");
              })
          .lookup(GET, (view, key) -> view.get(NOTES, key).orElse(""));

  private static void record(String timer, RocksTransaction tx) {
    tx.merge(NOTES, "fired", timer + " ", String::concat);
    tx.signal(timer);
  }

  private RocksService withTimers() {
    return service
        .timers(B, (key, tx) -> record("b" + key, tx))
        .timers(A, (key, tx) -> record("a" + key, tx));
  }

  @Test
  void firesTimersByDeadlineThenTableNameBeforeTheCommand() throws Exception {
    var machine = withTimers().inMemory();
    run(
        machine,
        0,
        tx -> {
          B.put(tx, 1L, 10);
          A.put(tx, 2L, 20);
          B.put(tx, 3L, 20);
          A.put(tx, 4L, 21);
        });
    assertThat(((TimedStateMachine<?, ?>) machine).nextDeadline()).hasValue(10);

    assertThat(run(machine, 20, _ -> {})).isEqualTo("b1 a2 b3 ");
    assertThat(((TimedStateMachine<?, ?>) machine).nextDeadline()).hasValue(21);
  }

  @Test
  void timerThatAnEarlierHandlerCancelsDoesNotFire() throws Exception {
    var machine =
        service
            .timers(
                A,
                (key, tx) -> {
                  record("a" + key, tx);
                  A.remove(tx, key + 1);
                })
            .inMemory();
    run(machine, 0, tx -> List.of(1L, 2L, 3L).forEach(key -> A.put(tx, key, 5)));

    assertThat(run(machine, 5, _ -> {})).isEqualTo("a1 a3 ");
  }

  @Test
  void firesAtMostOneThousandTimersPerCommand() throws Exception {
    var machine =
        service
            .timers(
                A,
                (count, tx) -> {
                  tx.put(NOTES, "fired", count.toString());
                  A.schedule(tx, count + 1, Duration.ZERO);
                })
            .inMemory();
    run(machine, 0, tx -> A.put(tx, 1L, 0));

    assertThat(run(machine, 0, _ -> {})).isEqualTo("1000");
    assertThat(run(machine, 0, _ -> {})).isEqualTo("2000");
  }

  @Test
  void rollbackUndoesOnlyTheCurrentCommand() throws Exception {
    var machine = withTimers().inMemory();
    run(
        machine,
        0,
        tx -> {
          tx.put(NOTES, "stored", "old");
          A.put(tx, 1L, 5);
        });

    run(
        machine,
        5,
        tx -> tx.put(NOTES, "same batch", "old"),
        tx -> {
          tx.put(NOTES, "same batch", "new");
          tx.put(NOTES, "same batch", "newer");
          assertThat(tx.remove(NOTES, "stored")).hasValue("old");
          tx.put(NOTES, "added", "new");
          B.put(tx, 2L, 6);
          tx.signal("undone");
          tx.rollback();
          tx.put(NOTES, "after", "new");
          tx.signal("after");
        });
    run(machine, 6, tx -> A.put(tx, 3L, 7));
    run(machine, 7, RocksTransaction::rollback);

    assertThat(machine.<List<Map.Entry<String, String>>>inspect(view -> view.scan(NOTES).toList()))
        .containsExactly(
            Map.entry("after", "new"),
            Map.entry("fired", "a1 a3 "),
            Map.entry("same batch", "old"),
            Map.entry("stored", "old"));
    assertThat(signals).containsExactly("a1", "after", "a3");
  }

  @Test
  void commandThatRewritesAKeyDoesNotRetainItsEarlierValues() throws Exception {
    List<WeakReference<byte[]>> written = new ArrayList<>();
    Codec<Long> tracked =
        Codec.of(
            number -> {
              byte[] value = Codec.int64().encode(number);
              written.add(new WeakReference<>(value));
              return value;
            },
            ByteBuffer::getLong);
    Table<String, Long> counts = Table.of("counts", KeyCodec.utf8(), tracked);

    run(
        service.inMemory(),
        0,
        tx -> {
          LongStream.range(0, 100).forEach(count -> tx.put(counts, "key", count));
          System.gc();
          assertThat(written.stream().filter(value -> !value.refersTo(null)).count()).isOne();
        });
  }

  @Test
  void commandHoldsBackABoundedNumberOfDistinctSignals() throws Exception {
    run(
        service.inMemory(),
        0,
        tx -> {
          LongStream.range(0, 10_000).forEach(_ -> tx.signal("same"));
          assertThat(signals).isEmpty();
          LongStream.range(0, 10_000).forEach(key -> tx.signal("key" + key));
          assertThat(signals.size()).isGreaterThan(5_000);
        });

    assertThat(signals.size()).isEqualTo(10_001);
  }

  @Test
  void tableUsesTheCodecsVariantForStorage() throws Exception {
    Codec<String> strict =
        new Codec<>() {
          @Override
          public byte[] encode(String value) {
            return Codec.utf8().encode(value);
          }

          @Override
          public String decode(ByteBuffer bytes) {
            throw new IllegalArgumentException("over the limit for requests");
          }

          @Override
          public Codec<String> forStorage() {
            return Codec.utf8();
          }
        };
    Table<Long, String> texts = Table.of("texts", KeyCodec.int64(), strict);

    run(
        service.inMemory(),
        0,
        tx -> tx.put(texts, 1L, "long"),
        tx -> assertThat(tx.get(texts, 1L)).hasValue("long"));
  }

  @Test
  void keysDecodesNoValues() throws Exception {
    var machine = service.inMemory();
    run(machine, 0, tx -> List.of("b", "a").forEach(key -> tx.put(NOTES, key, "short")));
    Table<String, Long> undecodable = Table.of("notes", KeyCodec.utf8(), Codec.int64());

    assertThat(machine.<List<String>>inspect(view -> view.keys(undecodable.range()).toList()))
        .containsExactly("a", "b");
  }

  @Test
  void warnsOnceAboutATimerTableWithoutAHandler() throws Exception {
    var machine = service.timers(A, (_, _) -> {}).inMemory();

    List<String> log =
        Scripts.logOf(() -> {
          run(machine, 0, tx -> A.put(tx, 1L, 5), tx -> B.put(tx, 1L, 5));
          return run(machine, 0, tx -> B.put(tx, 2L, 5));
        });

    assertThat(log).singleElement().asString().contains("WARN", "timer table 'b' has no handler");
  }

  @Test
  void scansAPairByItsFirstPart() throws Exception {
    record Posting(String account, long number) {}
    Table<Posting, String> postings =
        Table.of(
            "postings",
            KeyCodec.pair(
                Posting::new, Posting::account, KeyCodec.utf8(), Posting::number, KeyCodec.int64()),
            Codec.utf8());
    run(
        service.inMemory(),
        0,
        tx -> {
          List.of("ad", "ada", "adam")
              .forEach(name -> tx.put(postings, new Posting(name, -1), name));
          var ofAda = postings.range().withFirst("ada");
          var newer = ofAda.after(new Posting("ada", -2));
          var newestFirst = ofAda.reversed();
          for (var range : List.of(ofAda, newer, newestFirst)) {
            assertThat(tx.scan(range).map(Map.Entry::getValue)).containsExactly("ada");
          }
        });
  }

  @Test
  void refusesDuplicateNames() {
    assertThatThrownBy(() -> service.command(RUN.since(2), (_, _) -> ""))
        .hasMessageContaining("already has a command 'run'");
    assertThatThrownBy(() -> service.scan(GET, (_, _) -> ""))
        .hasMessageContaining("already has a query 'get'");
    assertThatThrownBy(() -> withTimers().timers(A, (_, _) -> {}))
        .hasMessageContaining("already has a timer table 'a'");
  }

  @Test
  void newCommandWaitsForItsLevelWhileOldMembersFireTheSameTimers() {
    scripts.add(tx -> A.schedule(tx, 1L, Duration.ofSeconds(1)));
    RocksService upgraded = withTimers().command(NEW, (text, _) -> (long) text.length());
    SimulatedCluster cluster = SimulatedCluster.of(3);
    SimulatedService<Command, Reply> notes =
        cluster.serve(simulated(upgraded).upgradedFrom(simulated(withTimers())));
    cluster.nodes().subList(0, 2).forEach(cluster::upgrade);
    notes.write(RUN, 0L);
    cluster.letPass(Duration.ofSeconds(2));
    assertThat(notes.read(GET, "fired")).isEqualTo("a1 ");
    cluster.upgrade(cluster.nodes().get(2));

    assertThat(notes.tryToWrite(NEW.command("four")))
        .isInstanceOf(Outcome.NotCommitted.class)
        .asString()
        .contains("command 'new' needs application level 2, but the group is at level 1");
    cluster.settle();
    assertThat(cluster.change(new MemberChange.RaiseApplicationLevel(2)))
        .isInstanceOf(MembershipOutcome.Done.class);
    assertThat(notes.write(NEW, "four")).isEqualTo(4);
    cluster.settle();
  }

  @Test
  void querySeesTimePassInAnIdleGroup() {
    QueryType<Long, Long> left = QueryType.of("left", Codec.int64(), Codec.int64());
    scripts.add(tx -> A.schedule(tx, 1L, Duration.ofSeconds(30)));
    SimulatedCluster cluster = SimulatedCluster.of(3);
    SimulatedService<Command, Reply> notes =
        cluster.serve(
            simulated(
                withTimers()
                    .scan(left, (view, key) -> A.get(view, key).orElse(0) - view.timeNanos())));
    notes.write(RUN, 0L);

    cluster.letPass(Duration.ofSeconds(10));

    assertThat(Duration.ofNanos(notes.read(left, 1L)))
        .isBetween(Duration.ofSeconds(19), Duration.ofSeconds(21));
  }

  private static ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> simulated(
      RocksService version) {
    return ServiceUnderTest.of(version::inMemory).hashedBy(RocksStateMachine::stateHash);
  }

  /// Applies the scripts as one batch, and returns the timers that the last one saw fired.
  @SafeVarargs
  private String run(
      RocksStateMachine<Command, Reply> machine, long time, Consumer<RocksTransaction>... batch)
      throws Exception {
    scripts.clear();
    for (Consumer<RocksTransaction> script : batch) {
      scripts.add(script);
    }
    List<Command> commands = LongStream.range(0, batch.length).mapToObj(RUN::command).toList();
    return Scripts.applyTyped(machine, time, commands, signals).get(batch.length - 1).value(RUN);
  }
}
