package io.bowline.raft.examples.recipes;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DirectorySnapshot;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.storage.directory.Restoration;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The state machine and the import of docs/guide/import.md. The command `REQUEST_ID TEXT` stores a
/// note of one line under its log index, and a query returns the note of an index.
///
/// The notes share a fixed number of files, because a restore costs an fsync for each file. These
/// files stand in for a storage engine, which would not copy a file for each write.
final class NoteFiles implements StateMachine<String, String>, Snapshottable, Closeable {
  private static final int FILES = 16;
  private static final String REQUESTS = "requests";
  private static final Pattern COMMAND = Pattern.compile("([\\w:-]{1,64}) (.*)");

  private final RequestTable requests = new RequestTable();
  private final Closeable lock;
  private final Path live;
  private final Path copies;

  NoteFiles(Path scratch) throws IOException {
    // Without the lock, a second start by mistake would delete a running member's files.
    lock = new FileDisk().lock(Files.createDirectories(scratch).resolve("LOCK"), "notes");
    live = scratch.resolve("live");
    copies = scratch.resolve("copies");
    for (Path directory : List.of(live, copies)) {
      DirectorySnapshot.delete(directory); // Every start restores a snapshot, and replays the log.
      Files.createDirectory(directory);
    }
  }

  @Override
  public StateSnapshot snapshot() throws IOException {
    Path copy = Files.createTempDirectory(copies, null);
    try (Stream<Path> tree = Files.walk(live)) {
      for (Path path : tree.toList()) {
        Path target = copy.resolve(live.relativize(path));
        if (Files.isDirectory(path)) {
          Files.createDirectories(target);
        } else {
          Files.createLink(target, path); // A link suffices, because no file changes in place.
        }
      }
      requests.save(copy.resolve(REQUESTS));
    } catch (IOException | RuntimeException e) {
      DirectorySnapshot.delete(copy);
      throw e;
    }
    return DirectorySnapshot.ofTemporary(copy);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DirectorySnapshot.delete(live);
    DirectorySnapshot.read(in, live);
    requests.load(live.resolve(REQUESTS));
    Files.deleteIfExists(live.resolve(REQUESTS));
  }

  @Override
  public void apply(CommittedBatch<String, String> batch) throws IOException {
    while (batch.next()) {
      Matcher command = COMMAND.matcher(batch.command());
      if (!command.matches()) {
        batch.reply("invalid");
        continue;
      }
      long first = requests.firstIndex(command.group(1), batch.index());
      if (first == batch.index()) {
        store(first, command.group(2));
      }
      batch.reply(Long.toString(first)); // A retry gets the reply of the first attempt.
    }
  }

  /// Replaces the file, because a snapshot may hold a link to the old one.
  private void store(long index, String text) throws IOException {
    Path next = copies.resolve("next");
    Files.writeString(next, contents(index) + index + " " + text + "\n");
    Files.move(next, fileOf(index), StandardCopyOption.REPLACE_EXISTING);
  }

  @Override
  public String query(String index) throws IOException {
    String prefix = index + " ";
    return contents(Long.parseLong(index))
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .findFirst()
        .orElse("");
  }

  private String contents(long index) throws IOException {
    return Files.exists(fileOf(index)) ? Files.readString(fileOf(index)) : "";
  }

  private Path fileOf(long index) {
    return live.resolve("notes-" + Math.floorMod(index, FILES));
  }

  /// Call after the node has closed.
  @Override
  public void close() throws IOException {
    lock.close();
  }

  /// Keeps the flag set while the node leads and its state is up to date.
  static void serveWhileLeader(GroupBuilder<String, String> group, AtomicBoolean serving) {
    group.whileLeader(_ -> {
      serving.set(true);
      return () -> serving.set(false);
    });
  }

  /// Waits until this member's state holds every write that was acknowledged before the call.
  static void awaitState(RaftNode<String, String> node) throws Exception {
    while (true) {
      Outcome<String> read = node.read("0", ReadMode.anyMember()).get(); // Any cheap query.
      if (read.hasReply()) {
        return;
      } else if (read instanceof Outcome.NotCommitted<String> refused
          && refused.refusal() instanceof Refusal.Closed closed) {
        throw new IllegalStateException(closed.detail());
      }
      Thread.sleep(100);
    }
  }

  /// Runs once, on n1 only, before its node first starts.
  static void importOnce(Path oldSnapshot, long lastIndex, String address, Path directory)
      throws IOException {
    var settings = GroupSettings.defaults();
    var options =
        new Restoration.Wish(
            ClusterId.of("shop"), GroupId.of("notes"), NodeId.of("n1"), address, settings);
    StateSnapshot state = DirectorySnapshot.of(oldSnapshot);
    Restoration.importState(
        state, lastIndex, new FileDisk(), directory, options, new SecureRandom());
  }
}
