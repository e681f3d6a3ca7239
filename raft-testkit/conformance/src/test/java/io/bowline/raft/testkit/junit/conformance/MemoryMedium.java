package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.NonDurableMemoryStorage;
import java.util.ArrayList;
import java.util.List;

/// An in-memory medium that keeps its data across simulated process kills and power cuts.
/// Subclasses override a method to introduce a defect.
class MemoryMedium implements StorageMedium {
  private final List<RaftStorage> open = new ArrayList<>();
  NonDurableMemoryStorage memory = new NonDurableMemoryStorage();

  /// Lets a subclass wrap each storage that is opened.
  RaftStorage wrap(RaftStorage storage) {
    return storage;
  }

  @Override
  public StorageProvider process() {
    return new ForwardingStorage.Provider(memory) {
      @Override
      RaftStorage wrap(RaftStorage storage) {
        open.add(storage);
        return MemoryMedium.this.wrap(storage);
      }
    };
  }

  /// Closes all open storages, because a process releases its locks when it exits.
  final void release() {
    open.forEach(RaftStorage::close);
    open.clear();
  }

  @Override
  public boolean survivesKill() {
    return true;
  }

  @Override
  public boolean survivesPowerCut() {
    return true;
  }

  @Override
  public void killProcess() {
    release();
  }

  @Override
  public void powerCut() {
    release();
  }
}
