package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.fixtures.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// The hosts of a cluster, and where they keep their files. All paths are relative to the cluster's
/// root directory, so that they hold for every copy of it.
///
/// @param voters the number of voters with which each group is bootstrapped
/// @param ports one for each of the hosts n1, n2 and so on
/// @param segmentBytes by default 16 blocks, so that a few dozen writes cause compaction and
///   cleaning
record Topology(Layout layout, State state, int voters, List<Integer> ports, int segmentBytes) {
  static final String CLUSTER = "shop";
  static final Path BACKUPS = Path.of("backups");
  static final Path ARCHIVE = Path.of("archive");

  private static final String OWN = "";

  enum Layout {
    OWN_DIRECTORY(OWN),
    TWO_OWN_DIRECTORIES(OWN, OWN),
    HOST_DIRECTORY("log", "log", "log"),
    TWO_HOST_DIRECTORIES("log", "log", "log2"),
    HOST_AND_OWN_DIRECTORY("log", "log", OWN);

    /// The host directory of each of the groups g0, g1 and so on.
    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> hostDirectories;

    Layout(String... hostDirectories) {
      this.hostDirectories = List.of(hostDirectories);
    }
  }

  enum State {
    MEMORY(3),
    DATABASE_WITH_FULL_SNAPSHOTS(1),
    DATABASE(3);

    final int featureLevel;

    State(int featureLevel) {
      this.featureLevel = featureLevel;
    }
  }

  /// A log directory.
  ///
  /// @param groups the groups that belong here, if the node has replicas of them
  record Directory(String node, Path log, boolean isShared, List<String> groups) {
    /// Returns the directory that a `RocksService` is configured with.
    Path service(String group) {
      return isShared ? Path.of(node, "db", group) : Path.of(node, group);
    }

    Path database(String group) {
      return service(group).resolve("database");
    }
  }

  Topology(Layout layout, State state, int voters, int hosts) {
    this(layout, state, voters, Ports.freeForLongRun(hosts), 64 << 10);
  }

  /// Keeps each entry in the block that it was written to. The cleaner packs many into one.
  Topology withoutCleaning() {
    return new Topology(layout, state, voters, ports, 1 << 20);
  }

  static boolean isArchiveOf(String group, Path folder) {
    return folder.getFileName().toString().startsWith(group + ".");
  }

  boolean hasDatabases() {
    return state != State.MEMORY;
  }

  List<String> nodes() {
    return IntStream.rangeClosed(1, ports.size()).mapToObj(number -> "n" + number).toList();
  }

  List<String> groups() {
    return IntStream.range(0, layout.hostDirectories.size()).mapToObj(i -> "g" + i).toList();
  }

  String address(String node) {
    return "127.0.0.1:" + ports.get(nodes().indexOf(node));
  }

  /// Each group begins one host further on, so that the groups lose different replicas.
  List<String> initialVoters(String group) {
    int first = groups().indexOf(group);
    return IntStream.range(first, first + voters)
        .mapToObj(i -> nodes().get(i % ports.size()))
        .toList();
  }

  List<Directory> directories(String node) {
    return groups().stream().map(group -> directory(node, group)).distinct().toList();
  }

  Directory directory(String node, String group) {
    String name = hostDirectory(group);
    if (name.equals(OWN)) {
      Path log = Path.of(node, group, hasDatabases() ? "raft" : "");
      return new Directory(node, log, false, List.of(group));
    }
    List<String> sharing = groups().stream().filter(g -> hostDirectory(g).equals(name)).toList();
    return new Directory(node, Path.of(node, name), true, sharing);
  }

  private String hostDirectory(String group) {
    return layout.hostDirectories.get(groups().indexOf(group));
  }

  @Override
  public String toString() {
    return layout + ", " + state + ", " + voters + " voters on " + ports.size() + " hosts";
  }
}
