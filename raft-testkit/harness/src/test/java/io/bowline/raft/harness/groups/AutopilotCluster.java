package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Five simulated hosts under autopilot, numbered from 1, of which the first three are listed.
/// [DamageCluster#GROUP] is the root group, and any other group is placed.
final class AutopilotCluster {
  final DamageCluster hosts;
  final String[] lists = new String[5];

  /// The groups whose data a host has asked its application to delete.
  final List<GroupId> destroyed = new ArrayList<>();

  /// The host directory that was opened last.
  HostDirectory lastDirectory;

  UnaryOperator<AutopilotConfig> settings = config -> config;

  AutopilotCluster(Layout layout, int groups) {
    hosts = new DamageCluster(1, layout, lists.length, groups);
    list(1, 2, 3);
    IntStream.rangeClosed(1, lists.length).forEach(this::wipe);
  }

  static String listOf(int... numbers) {
    return Arrays.stream(numbers)
        .mapToObj(number -> Names.id(number - 1) + "=" + Names.address(number - 1))
        .collect(Collectors.joining("\n"));
  }

  /// Gives all hosts a new list.
  void list(int... numbers) {
    Arrays.fill(lists, listOf(numbers));
  }

  Machine host(int number) {
    return hosts.machines.get(number - 1);
  }

  /// Stops a host, and mounts an empty volume.
  void wipe(int number) {
    SimulatedDisk empty = SimulatedDisk.standalone(new Prng(number));
    host(number).crash();
    host(number).disk.replaceWith(empty);
  }

  /// Starts or restarts hosts, always in the same way.
  void start(int... numbers) {
    for (int number : numbers) {
      Machine machine = host(number);
      AutopilotConfig config = settings.apply(AutopilotConfig.polling(() -> lists[number - 1]));
      hosts.hostOptions = builder -> builder.autopilot(config);
      machine.boot();
      open(number);
    }
  }

  /// Opens a running host's directory and groups.
  void open(int number) {
    Machine machine = host(number);
    GroupFactory factory =
        new GroupFactory() {
          @Override
          public GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
            return machine.describe(host, group);
          }

          @Override
          public void destroyed(RaftHost host, GroupId group) {
            destroyed.add(group);
          }
        };
    machine.refusal = null;
    machine.attempt(() -> {
      if (hosts.layout == Layout.GROUP_DIRECTORY) {
        machine.builder(GROUP).open();
      } else {
        HostDirectory data =
            machine.host().directory(hosts.directory(GROUP), DamageCluster.OPTIONS, factory);
        machine.describe(machine.host(), GROUP).storage(data.place(GROUP)).open();
        lastDirectory = data;
        var _ = data.resumeAll(_ -> {});
      }
    });
  }

  MembershipOutcome bootstrap(int number) {
    return hosts.get(host(number).node(GROUP).admin().within(Duration.ofSeconds(10))::bootstrap);
  }

  /// Starts the first three hosts, and forms the root group.
  AutopilotCluster form() {
    start(1, 2, 3);
    assertThat(bootstrap(1)).isInstanceOf(MembershipOutcome.Done.class);
    hosts.write(GROUP, "first");
    return this;
  }

  void run(int seconds) {
    hosts.simulation.run(Duration.ofSeconds(seconds));
  }

  NodeStatus status(int number) {
    return hosts.get(host(number).node(GROUP)::status);
  }

  NodeStatus leaderStatus(GroupId group) {
    return hosts.get(hosts.leader(group).node(group)::status);
  }

  AutopilotStatus plan() {
    return leaderStatus(GROUP).service().autopilot().orElseThrow();
  }

  Membership membership() {
    return leaderStatus(GROUP).membership();
  }

  /// Returns the root group's members, with learners in brackets, as in `n1 n2 n3 (n4)`.
  String members() {
    List<Member> members = membership().members();
    return members.stream()
        .map(one -> one.role() == Member.Role.VOTER ? one.id().value() : "(" + one.id() + ")")
        .collect(Collectors.joining(" "));
  }

  void awaitMembers(String expected) {
    hosts.await(expected, () -> members().equals(expected) && !membership().isJoint());
    hosts.write(GROUP, "probe");
  }

  void awaitReady(int number) {
    hosts.await("n" + number + " is ready", () -> status(number).service().trouble().isEmpty());
  }
}
