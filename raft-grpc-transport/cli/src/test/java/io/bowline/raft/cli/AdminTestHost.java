package io.bowline.raft.cli;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// A test host with TLS and the admin service. Control commands open its groups and inject faults.
/// Process arguments: `DIRECTORY CLUSTER ID ADDRESS`.
final class AdminTestHost implements AutoCloseable {
  /// The configuration of the group "stuck", whose leader must stay for several commands although
  /// it cannot commit. Such a leader steps down after five election timeouts.
  private static final RaftConfig PATIENT =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(5)).build();

  final RaftHost host;
  private final Path data;

  /// The active faults, each as "GROUP FAULT".
  private final Set<String> faults = ConcurrentHashMap.newKeySet();

  private final Map<GroupId, Set<Peer>> peers = new ConcurrentHashMap<>();

  AdminTestHost(Path directory, String cluster, String id, String address) throws RaftException {
    this.data = directory.resolve(cluster).resolve(id);
    GrpcTransport grpc =
        GrpcTransport.builder()
            .listen(address)
            .tls(OpenSslCa.tls(directory.resolve(cluster + "-tls/node/" + id)))
            .build();
    Transport transport =
        (Transport)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Transport.class},
                (_, method, given) ->
                    method.getName().equals("send")
                        ? send(grpc, (GroupId) given[0], (Peer) given[1], (Message) given[2])
                        : method.invoke(grpc, given));
    this.host =
        RaftHost.builder()
            .cluster(ClusterId.of(cluster))
            .node(NodeId.of(id))
            .transport(transport)
            .disk(new FaultyDisk())
            .open();
    grpc.serveAdmin(
        host,
        (group, settings, backup) -> {
          Restoration.restore(
              backup,
              new FileDisk(),
              data.resolve(group.value()),
              new Restoration.Wish(
                  ClusterId.of(cluster), group, host.node(), host.address(), settings),
              new SecureRandom());
          group(group.value()).resume();
        });
  }

  public static void main(String[] args) throws Exception {
    try (AdminTestHost node = new AdminTestHost(Path.of(args[0]), args[1], args[2], args[3])) {
      ParentLink.serve(node::execute);
    }
  }

  /// Executes a control command and returns "ok" or the error. The commands are `found GROUP
  /// ID=ADDRESS...` (bootstrap), `join|resume|close GROUP`, `on|off GROUP FAULT` and `write GROUP
  /// WORD COUNT`.
  String execute(String line) {
    List<String> words = List.of(line.split(" ", -1));
    String group = words.get(1);
    try {
      switch (words.get(0)) {
        case "found" ->
            group(group)
                .bootstrap(
                    Membership.of(
                        words.stream()
                            .skip(2)
                            .map(pair -> pair.split("=", 2))
                            .map(pair -> Member.voter(NodeId.of(pair[0]), pair[1]))
                            .toArray(Member[]::new)));
        case "join" -> group(group).join();
        case "resume" -> group(group).resume();
        case "close" -> node(group).close();
        case "on" -> faults.add(group + " " + words.get(2));
        case "off" -> faults.remove(group + " " + words.get(2));
        default ->
            Stream.generate(() -> node(group).propose(words.get(2)))
                .limit(Long.parseLong(words.get(3)))
                .forEach(_ -> {});
      }
      return "ok";
    } catch (RaftException | RuntimeException e) {
      return e.toString();
    }
  }

  @SuppressWarnings("unchecked") // this class opens every group with these types
  RaftNode<String, Long> node(String group) {
    return (RaftNode<String, Long>) Objects.requireNonNull(host.groups().get(GroupId.of(group)));
  }

  private GroupBuilder<String, Long> group(String id) {
    FaultyWordCounter machine = new FaultyWordCounter(fault -> faults.contains(id + " " + fault));
    return host.group(GroupId.of(id), id.equals("plain") ? machine.withoutSnapshots() : machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .applicationLevel(faults.contains(id + " old-release") ? 1 : 2)
        .config(id.equals("stuck") ? PATIENT : RaftConfig.builder().build())
        .storageOptions(
            StorageOptions.defaults().withSegmentBytes(id.equals("orders") ? 16 << 20 : 64 << 10))
        .directory(data.resolve(id));
  }

  private boolean send(Transport real, GroupId group, Peer to, Message message) {
    if (faults.isEmpty()) {
      return real.send(group, to, message);
    }
    Set<Peer> known = peers.computeIfAbsent(group, _ -> ConcurrentHashMap.newKeySet());
    known.add(to);
    if (message instanceof Message.TimeoutNow && faults.contains(group + " wrong-successor")) {
      return known.stream()
          .filter(other -> !other.equals(to))
          .anyMatch(other -> real.send(group, other, message));
    }
    boolean isLost =
        faults.contains(group + " mute")
            || (message instanceof Message.AppendEntries && faults.contains(group + " no-entries"));
    return isLost || real.send(group, to, message);
  }

  @Override
  public void close() {
    faults.clear();
    host.close();
  }

  private final class FaultyDisk extends ForwardingDisk {
    FaultyDisk() {
      super(new FileDisk());
    }

    private boolean hasFault(Path file, String fault) {
      return file.startsWith(data)
          && faults.contains(data.relativize(file).getName(0) + " " + fault);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      if (hasFault(file, "full")) {
        throw new IOException("No space left on device");
      }
      return super.create(file);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      if (hasFault(file, "unreadable")
          && StackWalker.getInstance()
              .walk(all -> all.anyMatch(frame -> frame.getClassName().endsWith(".BackupJob")))) {
        throw new IOException("Input/output error");
      }
      return super.open(file);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
      return hasFault(directory, "full") ? 0 : super.usableBytes(directory);
    }
  }
}
