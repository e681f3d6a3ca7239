package io.bowline.raft.testkit;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A storage without any optional feature, such as compaction.
public abstract class MinimalStorage implements RaftStorage {
  protected MinimalStorage() {}

  @Override
  public void saveFoundingAsync(Founding next, Completion done) {
    done.after(() -> saveFounding(next));
  }

  @Override
  public @Nullable BootId sharedBootId(Incarnation peer) {
    return null;
  }

  @Override
  public void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    RaftStorage.rememberAndReport(this, of, bootId, isMember, done);
  }

  @Override
  public @Nullable BootArchive bootArchive() {
    return null;
  }

  @Override
  public long storedCommitIndex() {
    return 0;
  }

  @Override
  public boolean hasUnsavedLogEnd() {
    return false;
  }

  @Override
  public void saveLogEnd(Completion done) {
    done.completed(null);
  }

  @Override
  public void onFailure(Consumer<IOException> listener) {}

  @Override
  public void onCleanup(Consumer<@Nullable String> listener) {}

  @Override
  public void compact(long upTo) {}

  @Override
  public List<StoredFile> storedFiles() {
    return List.of();
  }

  @Override
  public long logBytes() {
    return 0;
  }

  @Override
  public boolean isNonBlocking() {
    return false;
  }

  @Override
  public long usableBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public long bytesFrom(long index) {
    return 0;
  }

  @Override
  public long compactedIndex() {
    return 0;
  }
}
