package io.bowline.raft.testkit.overload;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.NonDurableMemoryStorage;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;

/// A log in memory whose appends take virtual time, so that it limits a group's throughput.
final class SlowDisk {
  static final int ENTRIES_PER_SECOND = 200;

  /// A node bounds a write by its bytes, and these entries are far smaller than those that fill a
  /// real disk. Without this bound, the leader's write of a backlog would count as a stall.
  static final int MAX_ENTRIES_PER_WRITE = 100;

  private final Simulation simulation;
  private final Duration fsync;
  private final StorageProvider memory = new NonDurableMemoryStorage();
  private RaftStorage opened;
  private long stalledUntilNanos;

  SlowDisk(Simulation simulation, Duration fsync) {
    this.simulation = simulation;
    this.fsync = fsync;
  }

  /// Returns the storage for one process. Its unfinished appends are lost when the process ends.
  StorageProvider mount(ProcessLifetime process) {
    if (opened != null) {
      opened.close();
    }
    return proxy(
        StorageProvider.class,
        (_, method, arguments) -> {
          Object result = method.invoke(memory, arguments);
          return result instanceof RaftStorage storage ? delayAppends(storage, process) : result;
        });
  }

  void stallFor(Duration span) {
    stalledUntilNanos = simulation.now() + span.toNanos();
  }

  private RaftStorage delayAppends(RaftStorage storage, ProcessLifetime process) {
    opened = storage;
    return proxy(
        RaftStorage.class,
        (_, method, arguments) -> {
          if (!method.getName().equals("append")) {
            return method.invoke(storage, arguments);
          }
          simulation.at(
              endOfWriteNanos((List<?>) arguments[0]),
              new Event(Event.Kind.DISK, process) {
                @Override
                public void happen() {
                  invoke(method, storage, arguments);
                }
              });
          return null;
        });
  }

  private long endOfWriteNanos(List<?> batches) {
    int entries = batches.stream().mapToInt(batch -> ((EntryBatch) batch).count()).sum();
    long transferNanos =
        Math.min(entries, MAX_ENTRIES_PER_WRITE) * 1_000_000_000L / ENTRIES_PER_SECOND;
    return Math.max(simulation.now(), stalledUntilNanos) + Math.max(fsync.toNanos(), transferNanos);
  }

  private static void invoke(Method method, Object target, Object[] arguments) {
    try {
      method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
