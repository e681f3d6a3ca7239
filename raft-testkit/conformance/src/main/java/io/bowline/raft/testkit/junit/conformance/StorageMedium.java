package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.StorageProvider;
import java.util.function.Function;

/// The device or service that holds the data of the storage under test. The conformance tests use
/// it to simulate process starts, process kills and power cuts. Called from one thread.
///
/// The tests leave many storages open, at a simulated crash and when a test ends. A medium whose
/// storages hold real files, locks or threads must therefore record each storage that its providers
/// open, and close them in [#killProcess], [#powerCut] and [#close]. Some of them are already
/// closed by then.
public interface StorageMedium extends AutoCloseable {
  /// Returns the storage provider that a newly started process would use, without opening the
  /// storage.
  StorageProvider process();

  /// Returns whether completed writes survive [#killProcess]. If false, the tests never call that
  /// method.
  default boolean survivesKill() {
    return false;
  }

  /// Returns whether completed writes survive [#powerCut]. If false, the tests never call that
  /// method.
  default boolean survivesPowerCut() {
    return false;
  }

  /// Simulates a process kill. The tests make no further calls, not even `close`, on any storage
  /// that the process opened.
  ///
  /// For real files, copy them while the storage is still open, close the storage, and let
  /// [#process] use the copy. Closing alone is no kill, because it flushes what a kill would lose.
  /// If the storage changes files in the background, pause that work during the copy.
  default void killProcess() {
    throw new UnsupportedOperationException(
        "override killProcess() if survivesKill() returns true");
  }

  /// Simulates a power cut, which may lose data that was written but not made durable.
  default void powerCut() {
    throw new UnsupportedOperationException(
        "override powerCut() if survivesPowerCut() returns true");
  }

  /// Releases the medium's resources after the test, including storages that are still open.
  @Override
  default void close() {}

  /// Returns a simulated disk for a storage that is built on [Disk]. It supports process kills and
  /// power cuts, and lets the tests inject faults into individual disk operations.
  ///
  /// @param providerFactory creates the storage provider on the given disk; called once per
  ///   simulated process
  static StorageMedium onDisk(Function<Disk, StorageProvider> providerFactory) {
    return new SimulatedDiskMedium(providerFactory, 1);
  }
}
