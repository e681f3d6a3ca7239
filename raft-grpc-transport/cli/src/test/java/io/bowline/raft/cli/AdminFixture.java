package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import io.bowline.raft.RaftException;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs CLI commands against a three-process cluster, asserts their exit codes and output, and
/// records a transcript.
final class AdminFixture implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  final Path directory;
  final OpenSslCa authority;
  final ProcessCluster nodes;
  final StringBuilder transcript = new StringBuilder();

  /// The commands that the cluster has refused so far, each recorded as "command REASON".
  final Set<String> refusals = ConcurrentHashMap.newKeySet();

  private final String format;
  private final List<AdminTestHost> extraHosts = new ArrayList<>();
  private final Set<Integer> usedPorts = new HashSet<>();
  private final GrpcAdmin admin;
  private final PrintStream console = System.out;

  /// Captures `System.out` per thread, because some commands run concurrently.
  private static final InheritableThreadLocal<@Nullable OutputStream> TERMINAL =
      new InheritableThreadLocal<>();

  AdminFixture(Path directory, String format) throws IOException {
    this.directory = directory;
    this.format = format;
    this.authority = new OpenSslCa(directory.resolve("shop-tls"), "shop");
    for (String holder : List.of("node/n1", "node/n2", "node/n3", "client/shop")) {
      authority.issue(holder);
    }
    this.admin = GrpcAdmin.of(OpenSslCa.tls(authority.issue("admin/ann")));
    this.nodes =
        new ProcessCluster(
            directory.resolve("logs"),
            3,
            (all, number) ->
                ProcessCluster.java(
                    List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"),
                    AdminTestHost.class.getName(),
                    List.of(
                        directory.toString(),
                        "shop",
                        all.name(number),
                        all.addresses().get(number))));
    nodes.startAll();
    System.setOut(
        new PrintStream(
            new OutputStream() {
              @Override
              public void write(int one) throws IOException {
                Objects.requireNonNullElse(TERMINAL.get(), console).write(one);
              }
            },
            true,
            UTF_8));
  }

  String address(int node) {
    return nodes.addresses().get(node - 1);
  }

  void sendControl(int node, String line) {
    assertThat(nodes.process(node - 1).ask(line, TIMEOUT)).contains("ok");
  }

  void sendControlToAll(String line) {
    IntStream.rangeClosed(1, 3).forEach(node -> sendControl(node, line));
  }

  /// Bootstraps a group on the first `size` nodes and makes n1 its leader.
  void bootstrap(String group, int size) {
    String members =
        IntStream.rangeClosed(1, size)
            .mapToObj(node -> "n" + node + "=" + address(node))
            .collect(Collectors.joining(" "));
    IntStream.rangeClosed(1, size)
        .forEach(node -> sendControl(node, "found " + group + " " + members));
    makeN1Leader(group);
  }

  /// Transfers leadership to n1 and waits until all members are healthy.
  void makeN1Leader(String group) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> {
          Survey.Seen best =
              requireNonNull(
                      Survey.only(admin, nodes.addresses(), group, TIMEOUT).groups().get(group))
                  .getFirst();
          admin.ask(
              best.address(),
              AdminRequest.newBuilder().setGroup(group).setTransfer("n1").build(),
              TIMEOUT,
              _ -> {});
          GroupView view = view(group);
          return view.hasMayFail()
              && view.getTrouble().isEmpty()
              && view.getMembersList().stream()
                  .allMatch(member ->
                      member.getReplication().getAlive()
                          && member.getReplication().getApplied() > 0);
        });
  }

  /// Returns the group's status on n1.
  GroupView view(String group) throws IOException {
    return admin.status(address(1), group, TIMEOUT).getGroups(0);
  }

  void awaitStatus(String group, Predicate<GroupView> condition) {
    await().atMost(TIMEOUT).until(() -> condition.test(view(group)));
  }

  /// Starts an extra in-process host that waits to join the group.
  AdminTestHost startJoiningHost(String id, String group) throws IOException, RaftException {
    authority.issue("node/" + id);
    AdminTestHost guest = new AdminTestHost(directory, "shop", id, "127.0.0.1:" + unusedPort());
    extraHosts.add(guest);
    assertThat(guest.execute("join " + group)).isEqualTo("ok");
    return guest;
  }

  /// Returns a port that this fixture has not used before, because the address of a closed host may
  /// still be in the membership.
  int unusedPort() {
    int port;
    do {
      port = Ports.free(1).getFirst();
    } while (!usedPorts.add(port));
    return port;
  }

  void section(String title, String text) {
    transcript
        .append(transcript.isEmpty() ? "" : "```\n")
        .append("\n## ")
        .append(title)
        .append("\n\n")
        .append(text)
        .append("\n\n```\n");
  }

  /// Adds a comment to the transcript.
  void note(String text) {
    transcript.append("# ").append(text).append('\n');
  }

  /// Runs a command without adding it to the transcript.
  CommandOutput runUnrecorded(String command) {
    return runUnrecorded(command, new ByteArrayOutputStream());
  }

  private CommandOutput runUnrecorded(String command, ByteArrayOutputStream out) {
    List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
    words.addAll(List.of("--output", format));
    if (!command.startsWith("restore")) {
      words.addAll(command.contains("--nodes") ? List.of() : List.of("--nodes", address(1)));
      words.addAll(
          command.contains("--tls")
              ? List.of()
              : List.of("--tls", authority.directory() + "/admin/ann"));
    }
    StringWriter err = new StringWriter();
    TERMINAL.set(out);
    try {
      int exit =
          BowlineMain.commandLine()
              .setErr(new PrintWriter(err, true))
              .execute(words.toArray(String[]::new));
      return new CommandOutput(exit, out.toString(UTF_8), err.toString());
    } finally {
      TERMINAL.remove();
    }
  }

  /// Runs a command on a new thread. Pass the result to [#recordAndAssert] to record it.
  CompletableFuture<CommandOutput> runAsync(String command) {
    return runAsync(command, new ByteArrayOutputStream());
  }

  /// Also lets the caller read the output while the command runs.
  CompletableFuture<CommandOutput> runAsync(String command, ByteArrayOutputStream out) {
    return CompletableFuture.supplyAsync(
        () -> runUnrecorded(command, out), task -> new Thread(task).start());
  }

  String recordAndAssert(String command, CommandOutput output, int exit, String... words) {
    String all =
        output.err().lines().limit(3).map(line -> line + "\n").collect(Collectors.joining())
            + output.out();
    transcript
        .append(("$ bowline " + command + "\n" + all).replace(directory + "/", ""))
        .append(exit == 0 ? "" : "[exit code " + exit + "]\n");
    console.println(command + ": " + output.exit());
    assertThat(output.exit()).as("%s: %s", command, all).isEqualTo(exit);
    Stream.of(words).forEach(word -> assertThat(all).as(command).containsIgnoringCase(word));
    if (format.equals("json")) {
      assertThat(output.out().lines())
          .as(command)
          .isNotEmpty()
          .allMatch(line -> JsonParser.parseString(line).isJsonObject());
    }
    return all;
  }

  String run(String command, int exit, String... words) {
    return recordAndAssert(command, runUnrecorded(command), exit, words);
  }

  String assertSucceeds(String command, String... words) {
    return run("admin " + command, 0, words);
  }

  void assertRefused(String command, String reason) {
    assertRefused(command, runUnrecorded("admin " + command), reason);
  }

  void assertRefused(String command, CommandOutput output, String reason) {
    recordAndAssert("admin " + command, output, 1, reason);
    String name = command.split(" ", 2)[0];
    refusals.add(
        (List.of("transfer", "snapshot", "backup", "restore").contains(name) ? name : "change")
            + " "
            + reason);
  }

  @Override
  public void close() {
    System.setOut(console);
    extraHosts.forEach(AdminTestHost::close);
    admin.close();
    nodes.close();
  }
}
