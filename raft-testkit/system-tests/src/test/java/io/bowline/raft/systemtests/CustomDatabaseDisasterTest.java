package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.BowlineCli.bowline;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Runs `bowline disaster` with a child JVM that reads a custom [DurableState].
@Isolated
@Tag("slow")
class CustomDatabaseDisasterTest {
  private final String address = "127.0.0.1:" + Ports.free(1).getFirst();

  @TempDir Path temp;

  /// Appends each command to a text, in a properties file that every open rewrites.
  static final class Notes implements StateMachine<String, String>, DurableState {
    private static final String TEXT = "text";
    private static final HexFormat HEX = HexFormat.of();

    private final Path file;
    private final Properties values = new Properties();

    Notes(Path file) throws IOException {
      this.file = file;
      if (Files.exists(file)) {
        try (InputStream in = Files.newInputStream(file)) {
          values.load(in);
        }
      }
      store(List.of());
    }

    public static void main(String[] args) {
      System.exit(DurableState.runDatabaseTool(Notes::new, args));
    }

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      while (batch.next()) {
        values.setProperty(TEXT, query("") + batch.command());
        batch.reply(query(""));
      }
      store(batch.records());
    }

    @Override
    public String query(String any) {
      return values.getProperty(TEXT, "");
    }

    @Override
    public List<StateRecord> stored() {
      return values.stringPropertyNames().stream()
          .filter(key -> !key.equals(TEXT))
          .map(key -> StateRecord.put(HEX.parseHex(key), HEX.parseHex(values.getProperty(key))))
          .toList();
    }

    @Override
    public void store(List<StateRecord> changes) {
      for (StateRecord change : changes) {
        byte[] value = change.value();
        values.compute(
            HEX.formatHex(change.key()), (_, _) -> value == null ? null : HEX.formatHex(value));
      }
      try (OutputStream out = Files.newOutputStream(file)) {
        values.store(out, "written at " + System.nanoTime());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public StateSnapshot snapshot() {
      byte[] copy = query("").getBytes(UTF_8);
      return out -> out.write(copy);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      values.setProperty(TEXT, new String(state.readAllBytes(), UTF_8));
    }
  }

  @Test
  void groupIsRestoredFromADatabaseFileWhoseLogIsLost() throws Exception {
    try (RaftHost host = openHost()) {
      append(describe(host).bootstrap(Membership.parse("n1=" + address)), "kept, ");
    }
    ProcessCluster.wipe(temp.resolve("log"));
    Files.createDirectories(temp.resolve("log"));
    String database = Files.readString(temp.resolve("notes"));
    String program = " --classpath CLASS_PATH --database-main " + Notes.class.getName();

    String report =
        run(
            "report TEMP/log --database TEMP/notes --cluster shop --group notes --node n1 --address "
                + address
                + program);
    Files.writeString(temp.resolve("n1.report"), report);
    String plan = run("plan TEMP/n1.report --levels 3,1 --write TEMP/shop.plan");
    assertThat(plan).containsPattern("restores +notes on n1, from n1's database");
    String applied = "APPLIED plan " + plan.replaceFirst("(?s).*Wrote plan (\\w{8}) .*", "$1");
    String apply = "apply TEMP/shop.plan --node n1" + program;
    assertThat(run(apply))
        .contains(applied)
        .containsPattern("old databases to \\S+/disaster\\+\\w{8}/databases")
        .doesNotContain("ALREADY");
    assertThat(run(apply)).contains(applied, "ALREADY");

    try (var files = Files.walk(temp)) {
      assertThat(files.filter(file -> file.endsWith("databases/notes")))
          .singleElement()
          .satisfies(moved -> assertThat(moved).hasContent(database));
    }
    try (RaftHost host = openHost()) {
      assertThat(append(describe(host).resume(), "new")).isEqualTo("kept, new");
    }
  }

  @Test
  void fileThatTheDatabaseCreatesBesideItselfIsRefusedWhateverItsName() throws Exception {
    Path database = Files.writeString(temp.resolve("notes"), "");
    Files.writeString(temp.resolve("unrelated"), "text");
    Path journal = temp.resolve("redo");
    StateMachineFactory<String, String> factory =
        file -> {
          Files.writeString(file.resolveSibling(journal.getFileName()), "");
          return new Notes(file);
        };
    assertThat(DurableState.runDatabaseTool(factory, "describe", database.toString())).isZero();

    Files.writeString(journal, "writes");

    assertThat(DurableState.runDatabaseTool(factory, "describe", database.toString())).isOne();
  }

  private String run(String step) {
    String[] words = ("disaster " + step).split(" ", -1);
    for (int i = 0; i < words.length; i++) {
      words[i] =
          words[i].equals("CLASS_PATH")
              ? System.getProperty("java.class.path")
              : words[i].replace("TEMP/", temp + "/");
    }
    return bowline(words);
  }

  private RaftHost openHost() throws Exception {
    return RaftHost.builder()
        .cluster(ClusterId.of("shop"))
        .node(NodeId.of("n1"))
        .transport(GrpcTransport.builder().plaintext().listen(address).build())
        .open();
  }

  private GroupBuilder<String, String> describe(RaftHost host) throws IOException {
    return host.group(GroupId.of("notes"), new Notes(temp.resolve("notes")))
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .directory(temp.resolve("log"));
  }

  private static String append(RaftNode<String, String> node, String text) {
    await().atMost(Duration.ofMinutes(1)).until(() -> node.read("").join().hasReply());
    return node.propose(text).join().orElseThrow();
  }
}
