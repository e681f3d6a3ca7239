package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.RaftStorage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The starts of others that one group has met (identity 11). The start is kept for the other's
 * directory, so all groups between two host directories need one write when one of them starts.
 */
final class Remembered {
  private final Contents contents;
  private final GroupCommit commit;
  private final Incarnation owner;
  private List<Incarnation> met;

  Remembered(Contents contents, GroupCommit commit, Incarnation owner) {
    this.contents = contents;
    this.commit = commit;
    this.owner = owner;
    this.met = Forms.met(contents.values.get(owner, Kind.MET));
  }

  synchronized Map<Incarnation, StartPair> all() {
    Map<Incarnation, StartPair> all = new LinkedHashMap<>();
    for (Incarnation other : met) {
      StartPair start = contents.start(other);
      if (start != null) {
        all.put(other, start);
      }
    }
    return all;
  }

  /** As {@link RaftStorage#remember}. */
  synchronized @Nullable Incarnation remember(
      Incarnation of, StartPair start, Predicate<Incarnation> isMember) throws StorageException {
    StartPair known = contents.start(of);
    boolean isNew = !met.contains(of);
    if (!isNew && known != null && known.counter() >= start.counter()) {
      return null;
    }
    List<Incarnation> next = new ArrayList<>(met);
    Incarnation forgotten = null;
    if (isNew && next.size() >= RaftStorage.MOST_REMEMBERED) {
      forgotten = next.stream().filter(isMember.negate()).findFirst().orElseThrow();
    }
    next.remove(forgotten);
    next.remove(of);
    next.add(of);
    byte[] list = Forms.encode(next);
    Consumer<Staging> records =
        block -> {
          put(block, Contents.directoryOf(of), start);
          if (isNew) {
            contents.values.put(block, owner, Kind.MET, list);
          }
        };
    commit.await(
        new Write(
            owner, 2 * Kind.HEADER_BYTES + 2 * Long.BYTES + list.length, records, true, any -> {}));
    contents.started(of, start);
    met = next;
    return forgotten;
  }

  private void put(Staging block, Incarnation directory, StartPair start) {
    byte[] written = contents.values.get(directory, Kind.PEER);
    if (written == null || Forms.start(written).counter() < start.counter()) {
      contents.values.put(block, directory, Kind.PEER, Forms.encode(start));
    }
  }
}
