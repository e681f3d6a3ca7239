package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.BowlineCli.bowline;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.DateTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores and recovers a service with calls and dates, and activates it with the CLI.
@Tag("slow")
class ActivationTest {
  private static final GroupId GROUP = GroupId.of("mail");
  private static final CallTable<String, String> MAILS =
      CallTable.of("mails", Codec.utf8(), Codec.utf8());
  private static final DateTable<String> DUE = DateTable.of("due", KeyCodec.utf8());
  private static final CommandType<String, String> SEND =
      CommandType.of("send", Codec.utf8(), Codec.utf8());
  private static final CommandType<String, String> SEND_OVERDUE =
      CommandType.of("sendOverdue", Codec.utf8(), Codec.utf8());
  private static final CommandType<Boolean, Long> NOW =
      CommandType.of("now", Codec.bool(), Codec.int64());

  private static final RocksService ONLY_CALLS =
      RocksService.of()
          .calls(MAILS, (_, _, _) -> {})
          .command(
              SEND,
              (key, tx) -> {
                MAILS.start(tx, key, key);
                return key;
              });

  private static final RocksService WITH_DATES =
      ONLY_CALLS
          .timers(DUE, (key, tx) -> MAILS.start(tx, key, key))
          .command(NOW, (_, tx) -> tx.now().toEpochMilli())
          .command(
              SEND_OVERDUE,
              (key, tx) -> {
                DUE.schedule(tx, key, Instant.EPOCH);
                return key;
              });

  @TempDir Path root;

  private final String address = "127.0.0.1:" + Ports.free(1).getFirst();
  private final Set<String> sent = ConcurrentHashMap.newKeySet();
  private final AtomicInteger startedTasks = new AtomicInteger();
  private volatile Duration clockError = Duration.ZERO;
  private RocksService service = WITH_DATES;
  private boolean isShared;
  private int generation;
  private NodeEnvironment environment;
  private RaftHost host;
  private RaftNode<Command, Reply> node;

  @AfterEach
  void stop() {
    if (host != null) {
      host.close();
      environment.close();
      host = null;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupWaitsAfterEachRestoreButNotAfterARestart(boolean shared) throws Exception {
    isShared = shared;
    bootstrap(Membership.FEATURE_LEVEL);
    restart();
    assertActs();

    restore(backUp());
    assertWaits();
    restart();
    assertWaitsUntilActivated();
    restart();
    assertActs();
    assertThat(admin("activate").output()).contains("was not waiting");

    restore(backUp());
    assertWaitsUntilActivated();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupWaitsAfterARewindThatReplaysAnActivation(boolean shared) throws Exception {
    isShared = shared;
    bootstrap(Membership.FEATURE_LEVEL);
    restore(backUp());
    Path backup = backUp();
    assertWaitsUntilActivated();
    long applied = node.status().join().lastApplied();

    restore(backup, "--log=" + log(), "--applied=" + applied);

    assertWaitsUntilActivated();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupWaitsAfterADisaster(boolean shared) throws Exception {
    isShared = shared;
    bootstrap(Membership.FEATURE_LEVEL);
    stop();
    String classPath = "--classpath=" + System.getProperty("java.class.path");
    String database = "--database=" + home().resolve(shared ? "{group}" : "mail") + "/database";
    Path report = root.resolve("report");
    Files.writeString(report, bowline("disaster", "report", "" + log(), database, classPath));
    String plan = root.resolve("plan").toString();
    bowline("disaster", "plan", "" + report, "--from=n1", "--write=" + plan);

    assertThat(bowline("disaster", "apply", plan, "--node=n1", classPath))
        .contains("bowline admin activate --all");

    restart();
    assertWaitsUntilActivated();
  }

  @Test
  void serviceWithoutDatesWaitsOnlyIfItsBackupIsFromLevelFive() throws Exception {
    service = ONLY_CALLS;
    bootstrap(4);
    restore(backUp());
    assertActs();
    assertThat(node.admin().raiseFeatureLevel(5).join()).isInstanceOf(MembershipOutcome.Done.class);
    assertActs();

    restore(backUp());

    assertWaitsUntilActivated();
  }

  @Test
  void activationRefusesAWrongClockUntilItIsAccepted() throws Exception {
    bootstrap(Membership.FEATURE_LEVEL);
    Path backup = backUp();
    stop();
    clockError = Duration.ofDays(365);
    restore(backup);
    assertThat(admin("activate").output()).contains("WRONG_CLOCK", "from the caller's");
    BowlineCli.Result all = admin("activate", "--all");
    assertThat(all.exitCode()).isOne();
    assertThat(all.output()).contains("mail: ", "may still wait: 1");
    assertWaits();

    clockError = Duration.ofDays(-365);
    Instant wrong = Instant.now().plus(clockError);
    assertThat(node.admin().activate(wrong).join().toString()).contains("behind the stored date");
    assertWaits();

    assertThat(admin("activate", "--accept-clock").exitCode()).isZero();
    assertActs();
    assertThat(date()).isBetween(wrong.minusSeconds(5), wrong.plusSeconds(600));
  }

  @Test
  void soleVoterWhoseDateRanAheadFollowsItsClockOnceThatIsAccepted() throws Exception {
    clockError = Duration.ofDays(365);
    bootstrap(Membership.FEATURE_LEVEL);
    clockError = Duration.ZERO;
    restart();
    await().until(() -> doctor().contains("activate --accept-clock"));
    assertHasNoDate();
    assertThat(admin("activate").output()).contains("WRONG_CLOCK", "behind the stored date");

    assertThat(admin("activate", "--accept-clock").output()).contains("now active");

    assertActs();
    assertThat(date()).isBefore(Instant.now().plusSeconds(600));
    assertThat(doctor()).doesNotContain("activate");
  }

  @Test
  void activatingAllFailsWhileAGroupHasNoLeader() throws Exception {
    bootstrap(Membership.FEATURE_LEVEL);
    restore(backUp());
    assertWaits();
    host.group(GroupId.of("absent"), WITH_DATES.inMemory())
        .withoutCalls()
        .directory(root.resolve("absent"))
        .join();

    BowlineCli.Result result = admin("activate", "--all", "--within=1");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output()).contains("absent: ", "may still wait: 1");
    assertActs();
  }

  private void assertActs() {
    String key = send(SEND, "prompt");
    await().until(() -> sent.contains(key) && startedTasks.get() > 0);
    if (service != ONLY_CALLS) {
      await().until(() -> node.propose(NOW, true).join().hasReply());
    }
  }

  /// Returns the keys of the mails that wait.
  private List<String> assertWaits() {
    await().until(() -> doctor().contains("run bowline admin activate"));
    List<String> keys =
        service == ONLY_CALLS
            ? List.of(send(SEND, "held"))
            : List.of(send(SEND, "held"), send(SEND_OVERDUE, "overdue"));
    if (service != ONLY_CALLS) {
      assertHasNoDate();
    }
    await().during(Duration.ofMillis(200)).until(sent::isEmpty);
    assertThat(startedTasks).hasValue(0);
    return keys;
  }

  private void assertWaitsUntilActivated() {
    List<String> keys = assertWaits();

    BowlineCli.Result result = admin("activate", "--all");

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(result.output()).contains("mail: the group is now active");
    await().until(() -> sent.containsAll(keys) && startedTasks.get() == 1);
    assertThat(doctor()).doesNotContain("activate");
  }

  private void assertHasNoDate() {
    assertThat(node.propose(NOW, true).join())
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            refused -> assertThat(refused.refusal()).isInstanceOf(Refusal.Unconfirmed.class));
  }

  private Instant date() {
    return Instant.ofEpochMilli(node.propose(NOW, true).join().orElseThrow());
  }

  private String send(CommandType<String, String> type, String prefix) {
    String key = prefix + node.status().join().lastIndex();
    return node.propose(type, key).join().orElseThrow();
  }

  private BowlineCli.Result admin(String... words) {
    Stream<String> connection = Stream.of("admin", "--plaintext", "--nodes=" + address);
    return BowlineCli.run(Stream.concat(connection, Stream.of(words)).toArray(String[]::new));
  }

  private String doctor() {
    return BowlineCli.run("doctor", "--plaintext", "--nodes=" + address).output();
  }

  private Path backUp() {
    Path file = root.resolve(generation + ".backup");
    BowlineCli.Result result = admin("backup", file.toString());
    assertThat(result.exitCode()).as(result.output()).isZero();
    return file;
  }

  /// Restores into a new directory, and starts the node there.
  private void restore(Path backup, String... options) throws Exception {
    stop();
    generation++;
    Files.createDirectories(log().getParent());
    Stream<String> command =
        Stream.of(
            "restore",
            backup.toString(),
            log().toString(),
            "--cluster=shop",
            "--group=mail",
            "--node=n1",
            "--address=" + address,
            "--host-directory=" + isShared);
    assertThat(bowline(Stream.concat(command, Stream.of(options)).toArray(String[]::new)))
        .contains("bowline admin activate");
    restart();
  }

  private Path home() {
    return root.resolve("data" + generation);
  }

  private Path log() {
    return home().resolve(isShared ? "log" : "mail/raft");
  }

  private void bootstrap(int featureLevel) throws Exception {
    node = openHost().bootstrap(Membership.parse("n1=" + address).withFeatureLevel(featureLevel));
    awaitLeadership();
    assertActs();
  }

  private void restart() throws Exception {
    stop();
    node = openHost().resume();
    awaitLeadership();
  }

  private void awaitLeadership() {
    await().until(() -> node.admin().confirmReadIndex().join().hasReply());
  }

  private GroupBuilder<Command, Reply> openHost() throws Exception {
    sent.clear();
    startedTasks.set(0);
    Files.createDirectories(home());
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(address).build();
    RaftHost.Builder builder =
        RaftHost.builder().cluster(ClusterId.of("shop")).node(NodeId.of("n1")).transport(transport);
    NodeEnvironment real = NodeEnvironment.real("activation", null, new FileDisk());
    environment = real;
    EnvironmentInjector.inject(
        builder,
        (NodeEnvironment)
            Proxy.newProxyInstance(
                NodeEnvironment.class.getClassLoader(),
                new Class<?>[] {NodeEnvironment.class},
                (_, method, arguments) ->
                    method.getName().equals("currentTimeMillis")
                        ? real.currentTimeMillis() + clockError.toMillis()
                        : method.invoke(real, arguments)));
    host = builder.open();
    transport.serveAdmin(host);
    GroupBuilder<Command, Reply> group =
        host.group(GROUP, service)
            .directory(home().resolve("mail"))
            .performing(MAILS.by((key, _) -> String.valueOf(sent.add(key))))
            .whileLeader(_ -> {
              startedTasks.incrementAndGet();
              return () -> {};
            });
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    return isShared
        ? group.storage(host.directory(log(), options, (_, _) -> group).place(GROUP))
        : group.storageOptions(options);
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20));
  }
}
