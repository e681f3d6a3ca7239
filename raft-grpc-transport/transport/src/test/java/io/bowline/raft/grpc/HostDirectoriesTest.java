package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests three hosts that each spread their groups over two storage directories, using gRPC and
/// real disks.
@Timeout(120)
@Tag("slow")
class HostDirectoriesTest {
  private static final List<GroupId> GOOD = ids("good");
  private static final List<GroupId> BAD = ids("bad");

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();
  private final Set<String> halted = ConcurrentHashMap.newKeySet();
  private final AtomicInteger messages = new AtomicInteger();
  private volatile Completion.Action beforeBadFsync = () -> {};

  private static List<GroupId> ids(String name) {
    return IntStream.range(0, 12).mapToObj(number -> GroupId.of(name + number)).toList();
  }

  /// Replies to each command with its log index.
  private static final class IndexStateMachine implements StateMachine<String, Long> {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(batch.index());
      }
    }

    @Override
    public Long query(String any) {
      return 0L;
    }
  }

  /// A disk that lets a test inject a fault before each fsync in the directory named "bad" on node
  /// n1.
  private final class FaultyDisk extends ForwardingDisk {
    FaultyDisk() {
      super(new FileDisk());
    }

    @Override
    public DiskFile create(Path path) throws IOException {
      DiskFile file = super.create(path);
      return !path.startsWith(directory.resolve("n1/bad"))
          ? file
          : new ForwardingDiskFile(file) {
            @Override
            public void force(Completion done) {
              done.after(() -> {
                beforeBadFsync.run();
                file.force();
              });
            }
          };
    }
  }

  private Transport countingSends(Transport real) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, arguments) -> {
              messages.addAndGet(method.getName().equals("send") ? 1 : 0);
              return method.invoke(real, arguments);
            });
  }

  private GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return host.group(group, new IndexStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .listener(
            new RaftListener() {
              @Override
              public void halted(String reason) {
                halted.add(host.node() + " " + group);
              }
            });
  }

  @BeforeEach
  void start() throws IOException, RaftException {
    for (String id : List.of("n1", "n2", "n3")) {
      hosts.add(
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of(id))
              .disk(new FaultyDisk())
              .transport(
                  countingSends(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build()))
              .open());
    }
    Membership all =
        Membership.of(
            hosts.stream()
                .map(host -> Member.voter(host.node(), host.address()))
                .toArray(Member[]::new));
    for (RaftHost host : hosts) {
      for (List<GroupId> groups : List.of(GOOD, BAD)) {
        Path path =
            Files.createDirectories(directory.resolve(host.node().value()))
                .resolve(groups.equals(BAD) ? "bad" : "good");
        HostDirectory place = host.directory(path, StorageOptions.defaults(), this::describe);
        for (GroupId group : groups) {
          describe(host, group).storage(place.place(group)).bootstrap(all);
        }
      }
    }
    write(GOOD);
    write(BAD);
    await()
        .atMost(Duration.ofSeconds(30))
        .during(Duration.ofSeconds(1))
        .until(() -> messages.getAndSet(0) == 0);
  }

  @AfterEach
  void stop() {
    hosts.parallelStream().forEach(RaftHost::close);
  }

  @SuppressWarnings("unchecked") // describe() creates every group with these types.
  private Optional<RaftNode<String, Long>> leader(GroupId group) {
    return hosts.stream()
        .map(host -> (RaftNode<String, Long>) host.groups().get(group))
        .filter(node -> node != null && node.isLeader())
        .findFirst();
  }

  private void write(List<GroupId> groups) {
    for (GroupId group : groups) {
      await()
          .atMost(Duration.ofSeconds(20))
          .pollInterval(Duration.ofMillis(2))
          .until(() ->
              leader(group).map(node -> node.propose("x").join()).orElse(null)
                  instanceof Outcome.Committed);
    }
  }

  @Test
  void statusOfIdleGroupReportsLiveMembersWithoutResumingHeartbeats() {
    await()
        .during(Duration.ofMillis(1_500))
        .until(
            () -> leader(GOOD.getFirst()).orElseThrow().status().join().mayFail().orElse(-1) == 1);

    assertThat(messages).hasValue(0);
  }

  @Test
  void failedFsyncHaltsOnlyGroupsInThatDirectory() {
    beforeBadFsync =
        () -> {
          throw new IOException("input/output error");
        };

    write(BAD.subList(0, 1));

    await()
        .untilAsserted(() ->
            assertThat(halted)
                .containsExactlyInAnyOrderElementsOf(
                    BAD.stream().map(group -> "n1 " + group).toList()));
    write(BAD);
    write(GOOD);
  }

  /// Makes fsync hang in one storage directory and expects groups in the other to keep working. The
  /// hung directory has more groups than there are log writer threads, so the test fails if each
  /// blocked group occupies a thread.
  @Test
  void hungDirectoryDoesNotBlockOthers() throws ClassNotFoundException {
    CompletableFuture<String> released = new CompletableFuture<>();
    beforeBadFsync = released::join;
    try (CapturedWarnings warnings =
        new CapturedWarnings(Class.forName("io.bowline.raft.runtime.observe.NodeObserver"))) {
      RaftHost first = hosts.getFirst();
      // Force a new term in each group of the hung directory. n1 cannot persist that term, so it
      // stops answering heartbeats for those groups.
      BAD.stream()
          .map(this::leader)
          .flatMap(Optional::stream)
          .map(node ->
              node.admin().transfer(NodeId.of(NodeId.of("n2").equals(node.leader()) ? "n3" : "n2")))
          .toList()
          .forEach(CompletableFuture::join);
      await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> !warnings.containing("streams to n1 stay").isEmpty());
      write(GOOD);

      await()
          .until(() ->
              GOOD.stream()
                  .map(first.groups()::get)
                  .allMatch(node -> node.status().join().durableIndex() >= 3));
      assertThat(warnings.containing("are being reset")).isEmpty();
    } finally {
      released.complete("");
    }
  }
}
