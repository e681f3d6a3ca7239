package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Names;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests what a new client is told after all hosts have restarted together.
class StartingHostTest {
  private static final GroupId PLACED = GroupId.of("g1");

  private final AutopilotCluster cluster = new AutopilotCluster(Layout.HOST_DIRECTORY, 2);
  private final List<Machine> hosts = cluster.hosts.machines.subList(0, 3);
  private final List<HostDirectory> directories = new ArrayList<>();

  @BeforeEach
  void storeTwoGroupsAndRestartWithoutOpeningThem() {
    cluster.form();
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    assertThat(cluster.hosts.get(() -> admin.create(PLACED)).problems()).isEmpty();
    cluster.hosts.write(PLACED, "first");
    hosts.forEach(Machine::crash);
    hosts.forEach(Machine::boot);
  }

  @Test
  void clientBacksOffUntilTheRootGroupOpens() {
    RaftClient<String, Long> client = clientOf(GROUP);
    CompletableFuture<Outcome<Long>> write = submit(client);
    cluster.run(4);
    assertThat(write).isNotDone();
    assertThat(client.stats().attempts()).isLessThan(200);

    openRoots(host -> host::describe);

    assertThat(cluster.hosts.get(() -> write)).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void clientWaitsUntilItsStoredGroupIsResumed() {
    openRoots(host -> host::describe);
    CompletableFuture<Outcome<Long>> write = submit(clientOf(PLACED));
    cluster.run(4);
    assertThat(write).isNotDone();

    resumeAll();

    assertThat(cluster.hosts.get(() -> write)).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void unknownGroupIsNotServedAlthoughResumeAllIsNeverCalled() {
    openRoots(host -> host::describe);

    assertNotServed(GroupId.of("misspelt"));
  }

  @Test
  void closedGroupsAreNotServedAlthoughResumeAllIsNeverCalled() {
    openRoots(host -> host::describe);
    for (Machine host : hosts) {
      HostDirectory data = directories.get(host.slot);
      host.attempt(() -> host.describe(host.host(), PLACED).storage(data.place(PLACED)).resume());
      host.attempt(() -> host.node(PLACED).close(Duration.ZERO));
      host.attempt(() -> host.node(GROUP).close(Duration.ZERO));
    }
    cluster.run(2);

    assertNotServed(PLACED);
    assertNotServed(GROUP);
  }

  @Test
  void placedGroupThatFailedToOpenIsNotServed() {
    openRoots(_ ->
        (_, _) -> {
          throw new IllegalStateException("no settings");
        });
    resumeAll();
    cluster.run(1);

    assertNotServed(PLACED);
  }

  @Test
  void rootGroupThatFailedToOpenIsNotServed() {
    for (Machine host : hosts) {
      host.attempt(
          () -> host.describe(host.host(), GROUP).directory(Path.of("/unmounted/root")).open());
      assertThat(host.refusal).isNotNull();
    }

    assertNotServed(GROUP);
  }

  @Test
  void hostWithoutAutopilotServesNoGroupBeforeItIsOpen() {
    cluster.hosts.hostOptions = _ -> {};
    hosts.forEach(Machine::boot);

    assertNotServed(GROUP);
  }

  private void openRoots(Function<Machine, GroupFactory> factories) {
    for (Machine host : hosts) {
      host.attempt(() -> {
        HostDirectory data =
            host.host()
                .directory(
                    cluster.hosts.directory(GROUP), DamageCluster.OPTIONS, factories.apply(host));
        directories.add(data);
        host.describe(host.host(), GROUP).storage(data.place(GROUP)).open();
      });
      assertThat(host.refusal).isNull();
    }
  }

  private void resumeAll() {
    directories.forEach(data -> cluster.hosts.get(() -> data.resumeAll(_ -> {})));
  }

  private RaftClient<String, Long> clientOf(GroupId group) {
    return cluster.hosts.openClient(
        group, hosts.stream().map(host -> Names.address(host.slot)).toList());
  }

  private CompletableFuture<Outcome<Long>> submit(RaftClient<String, Long> client) {
    List<CompletableFuture<Outcome<Long>>> started = new ArrayList<>();
    cluster.hosts.simulation.run(() -> started.add(client.submit("early")));
    return started.getFirst();
  }

  private void assertNotServed(GroupId group) {
    RaftClient<String, Long> client = clientOf(group);
    assertThat(cluster.hosts.get(() -> client.submit("x")))
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            refused -> assertThat(refused.refusal()).isInstanceOf(Refusal.NotServed.class));
  }
}
