package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Lets autopilot spread many groups over gRPC hosts in one JVM, while a client writes to them.
@Tag("long")
@Isolated
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ManyGroupsPlacementTest {
  private static final int VOTERS = 3;
  private static final GroupId ROOT = GroupId.of("root");
  private static final List<GroupId> GROUPS =
      IntStream.range(0, 200).mapToObj(number -> GroupId.of("shard-" + number)).toList();

  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration MOVE_TIMEOUT = Duration.ofMinutes(10);
  private static final RaftConfig CONFIG =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(500))
          .electionTimeout(Duration.ofSeconds(4))
          .build();

  /// Counts its commands.
  private static final class Counter implements StateMachine<String, Long> {
    private long count;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(++count);
      }
    }

    @Override
    public Long query(String any) {
      return count;
    }
  }

  @TempDir private Path directory;
  private final List<String> addresses =
      Ports.freeForLongRun(5).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<RaftHost> hosts = new ArrayList<>();
  private final GrpcClientTransport clientTransport = GrpcClientTransport.plaintext();
  private final Map<GroupId, RaftClient<String, Long>> clients = new ConcurrentHashMap<>();
  private final Map<GroupId, Long> acknowledged = new ConcurrentHashMap<>();
  private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong writes = new AtomicLong();

  /// The groups that have sent a message since the set was last cleared.
  private final Set<GroupId> active = ConcurrentHashMap.newKeySet();

  private volatile List<GroupId> loaded = GROUPS;

  /// Completes only if a write fails.
  private Future<?> load;

  @AfterEach
  void stop() {
    writer.shutdownNow();
    clients.values().forEach(RaftClient::close);
    clientTransport.close();
    hosts.parallelStream().forEach(RaftHost::close);
  }

  @Test
  void replicasSpreadToNewHostsAndLeaveARetiredOneUnderLoad() throws Exception {
    list(0, 1, 2);
    for (int number = 0; number < 3; number++) {
      start(number);
    }
    assertThat(hosts.get(0).groups().get(ROOT).admin().within(CALL_TIMEOUT).bootstrap().join())
        .isInstanceOf(MembershipOutcome.Done.class);
    GroupAdmin admin = GroupAdmin.of(hosts.get(0), CALL_TIMEOUT);
    for (int first = 0; first < GROUPS.size(); first += 20) {
      for (var created : GROUPS.subList(first, first + 20).stream().map(admin::create).toList()) {
        assertThat(created.join().problems()).isEmpty();
      }
    }
    load = writer.scheduleWithFixedDelay(this::writeNext, 0, 100, TimeUnit.MILLISECONDS);

    start(3);
    start(4);
    moveTo(0, 1, 2, 3, 4);
    moveTo(0, 2, 3, 4);
    hosts.get(1).close();

    loaded = GROUPS.subList(0, 5);
    awaitQuiescence();
    assertThat(load.cancel(false)).as("the load is still running").isTrue();
    writer.submit(() -> GROUPS.forEach(this::write)).get();
  }

  private static NodeId id(int number) {
    return NodeId.of("n" + (number + 1));
  }

  private void list(int... numbers) throws IOException {
    String list =
        IntStream.of(numbers)
            .mapToObj(number -> id(number) + "=" + addresses.get(number))
            .collect(Collectors.joining("\n"));
    Path next = Files.writeString(directory.resolve("next"), list);
    Files.move(next, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
  }

  private void start(int number) throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("placement"))
            .node(id(number))
            .transport(
                observed(GrpcTransport.builder().plaintext().listen(addresses.get(number)).build()))
            .autopilot(AutopilotConfig.watching(directory.resolve("hosts")).withVoters(VOTERS))
            .open();
    hosts.add(host);
    HostDirectory data =
        host.directory(
            directory.resolve(id(number).value()),
            StorageOptions.defaults(),
            ManyGroupsPlacementTest::describe);
    describe(host, ROOT).storage(data.place(ROOT)).open();
    assertThat(data.resumeAll(_ -> {}).join().problems()).isEmpty();
  }

  private static GroupBuilder<String, Long> describe(RaftHost host, GroupId group) {
    return host.group(group, new Counter())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(CONFIG);
  }

  /// Returns a transport that records in [#active] which groups send messages.
  private Transport observed(Transport transport) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, arguments) -> {
              if (method.getName().equals("send")) {
                active.add((GroupId) arguments[0]);
              }
              return method.invoke(transport, arguments);
            });
  }

  private void writeNext() {
    List<GroupId> groups = loaded;
    write(groups.get((int) (writes.getAndIncrement() % groups.size())));
  }

  /// Each group has one writer, so a lost or repeated write shows in the reply.
  private void write(GroupId group) {
    var outcome = clients.computeIfAbsent(group, this::openClient).submit("add").join();
    assertThat(outcome.orElse(-1L))
        .as("%s in %s", outcome, group)
        .isEqualTo(acknowledged.merge(group, 1L, Long::sum));
  }

  private RaftClient<String, Long> openClient(GroupId group) {
    return RaftClient.builder()
        .cluster(ClusterId.of("placement"))
        .group(group)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .addresses(addresses)
        .timeout(CALL_TIMEOUT)
        .transport(clientTransport)
        .open();
  }

  private void requireNoFailedWrite() throws Exception {
    if (load.isDone()) {
      load.get();
    }
  }

  /// Lists these hosts, and waits until they share all replicas evenly.
  private void moveTo(int... listed) throws Exception {
    long startNanos = System.nanoTime();
    list(listed);
    Set<NodeId> ids =
        IntStream.of(listed).mapToObj(ManyGroupsPlacementTest::id).collect(Collectors.toSet());
    double mean = (double) GROUPS.size() * VOTERS / listed.length;
    await()
        .atMost(MOVE_TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          requireNoFailedWrite();
          for (RaftHost host : hosts) {
            assertThat((double) placedReplicas(host))
                .as("replicas on %s", host.node())
                .isCloseTo(ids.contains(host.node()) ? mean : 0, withinPercentage(25));
          }
          hosts.forEach(host -> host.groups().forEach(ManyGroupsPlacementTest::assertSettled));
        });
    List<Integer> replicas = hosts.stream().map(ManyGroupsPlacementTest::placedReplicas).toList();
    assertThat(replicas.stream().mapToInt(count -> count).sum()).isEqualTo(GROUPS.size() * VOTERS);
    System.out.printf(
        "replicas %s after %d s and %d writes in all%n",
        replicas, Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(), writes.get());
  }

  private static int placedReplicas(RaftHost host) {
    return host.groups().size() - 1;
  }

  private static void assertSettled(GroupId group, RaftNode<?, ?> replica) {
    NodeStatus status = replica.status().join();
    List<Member> members = status.membership().members();
    assertThat(status.service().trouble()).as("%s", status).isEmpty();
    if (!group.equals(ROOT)) {
      assertThat(members).as("%s", status).allMatch(member -> member.role() == Member.Role.VOTER);
      assertThat(members.stream().map(Member::id))
          .as("%s", status)
          .contains(status.self())
          .containsExactlyInAnyOrderElementsOf(status.service().autopilot().orElseThrow().voters());
    }
  }

  /// Waits for two election timeouts in which no idle, placed group sends a message.
  private void awaitQuiescence() {
    await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(CONFIG.electionTimeout().multipliedBy(2))
        .untilAsserted(() -> {
          requireNoFailedWrite();
          Set<GroupId> senders = Set.copyOf(active);
          active.clear();
          assertThat(senders)
              .filteredOn(group -> !group.equals(ROOT))
              .containsExactlyInAnyOrderElementsOf(loaded);
        });
  }
}
