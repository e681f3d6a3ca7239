package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.request.ClientRequestBatch;
import io.bowline.raft.host.request.LocalReplyCopier;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.threads.QueryHeapGuard;
import io.bowline.raft.validation.LossyWrites;
import io.bowline.raft.validation.NewRequests;
import io.bowline.raft.validation.StringRequests;
import io.bowline.raft.watch.WatchProtocol;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Adapts the application's state machine and codecs to the runtime's [Applier] interface.
record StateMachineAdapter<C, R>(
    StateMachine<C, R> stateMachine,
    Codec<C> commands,
    Codec<R> replies,
    QueryHandlerRegistry typedQueries,
    LocalReplyCopier copier)
    implements Applier, ClientRequestBatch.Decoder {
  @Override
  public void apply(Commands cursor) throws Exception {
    LossyWrites.tolerating()
        .call(() -> {
          stateMachine.apply(new DecodingCommittedBatch<>(cursor, commands));
          return true;
        });
  }

  @Override
  // The cast to R is safe, because the reply came from CommittedBatch.reply(R).
  @SuppressWarnings("unchecked")
  public byte[] encodeReply(Object reply) {
    return LossyWrites.tolerating().call(() -> encode((R) reply));
  }

  private byte[] encode(R reply) {
    return requireEncoded(replies.encode(reply), "encoded a reply to null");
  }

  @Override
  public boolean mustCopyReply(Object reply) {
    return copier.mustCopy(reply);
  }

  @Override
  public @Nullable Snapshots snapshots() {
    return stateMachine instanceof Snapshottable machine ? new SnapshotAdapter(machine) : null;
  }

  @Override
  public @Nullable Durable durable() {
    if (!(stateMachine instanceof DurableState machine)) {
      return null;
    }
    return new Durable() {
      @Override
      public List<StateRecord> stored() throws Exception {
        List<StateRecord> stored = machine.stored();
        if (stored == null) {
          throw new IllegalStateException(
              "DurableState.stored returned null. Return an empty list instead");
        }
        return stored;
      }

      @Override
      public void store(List<StateRecord> changes) throws Exception {
        machine.store(changes);
      }

      @Override
      public void recreate() throws Exception {
        machine.replaceDamagedDatabase();
      }

      @Override
      public boolean needsReopening(StorageException error) {
        return machine.needsReopening(error);
      }

      @Override
      public boolean reopensAfterReadError() {
        return machine.reopensAfterReadError();
      }

      @Override
      public void reopen() throws Exception {
        machine.reopenDatabase();
      }

      @Override
      public Map<String, Long> databaseMetrics() {
        return machine.databaseMetrics();
      }

      @Override
      public @Nullable String checkStoredTables() {
        return machine.checkStoredTables().orElse(null);
      }

      @Override
      public @Nullable String tableProblem() {
        return machine.tableProblem().orElse(null);
      }

      @Override
      public @Nullable String changedRows() {
        return machine.changedRows().orElse(null);
      }

      @Override
      public boolean isOutOfDiskSpace() {
        return machine.isOutOfDiskSpace();
      }

      @Override
      public boolean isWriteBacklogFull() {
        return machine.isWriteBacklogFull();
      }

      @Override
      public long diskBytesToKeepFree(Path directory) {
        return machine.diskBytesToKeepFree(directory);
      }
    };
  }

  @Override
  public @Nullable Syncable syncable() {
    if (!(stateMachine instanceof SyncableState machine)) {
      return null;
    }
    return new Syncable() {
      @Override
      public Callable<?> beginSync() throws Exception {
        Callable<Void> task = machine.beginSync();
        if (task == null) {
          throw new IllegalStateException(
              "SyncableState.beginSync returned null instead of a task");
        }
        return task;
      }

      @Override
      public OptionalLong holdWritesAfter(long storedIndex) throws Exception {
        return machine.holdWritesAfter(storedIndex);
      }

      @Override
      public void discardHeldWrites() {
        machine.discardHeldWrites();
      }

      @Override
      public long estimatedSnapshotBytes() {
        return machine.estimatedSnapshotBytes();
      }
    };
  }

  @Override
  public boolean isComparable() {
    return stateMachine instanceof ComparableState;
  }

  @Override
  public CanonicalForm canonicalForm() throws Exception {
    ComparableState machine = (ComparableState) stateMachine;
    return new CanonicalForm(
        machine.canonicalVersion(),
        adapt(machine, machine.canonicalForm(), "ComparableState.canonicalForm"));
  }

  @Override
  public Captured scrubbingView() throws Exception {
    ComparableState machine = (ComparableState) stateMachine;
    return adapt(machine, machine.scrubbingView(), "ComparableState.scrubbingView");
  }

  static Captured adapt(Object machine, StateSnapshot taken, String source) {
    if (taken == null) {
      throw new IllegalStateException(source + " returned null instead of a StateSnapshot");
    }
    return new Captured() {
      @Override
      public boolean isIsolated() {
        return machine instanceof DurableState || taken.isIsolated();
      }

      @Override
      public void writeTo(OutputStream out) throws Exception {
        taken.writeTo(out);
      }

      @Override
      public void close() throws IOException {
        taken.close();
      }
    };
  }

  /// Adapts a [Snapshottable] to the runtime's snapshot interface.
  private record SnapshotAdapter(Snapshottable machine) implements Snapshots {
    @Override
    public Captured capture() throws Exception {
      return adapt(machine, machine.snapshot(), "Snapshottable.snapshot");
    }

    @Override
    public void restore(InputStream state) throws Exception {
      LossyWrites.tolerating()
          .call(() -> {
            machine.restore(state);
            return true;
          });
    }
  }

  byte[] encodeCommand(C command) {
    return requireEncoded(
        commands.encode(StringRequests.requireWellFormed(command)), "encoded a command to null");
  }

  @Override
  public Callable<Payload> prepare(Payload query, WatchProtocol.@Nullable Request watch) {
    Callable<Payload> typed = typedQueries.prepareEncoded(query, watch);
    return typed != null
        ? typed
        : () -> {
          R reply = query(NewRequests.decode(commands, query.view()));
          return Payload.of(QueryHeapGuard.encodeReply(() -> encode(reply)));
        };
  }

  @Override
  public boolean isWatch(Payload request) {
    return typedQueries.isWatch(request);
  }

  /// Runs a query for a caller in this process.
  R queryLocally(C query) throws Exception {
    return copier.copyIfMutable(query(query), replies);
  }

  /// Returns the call for a typed query from this process.
  <Q, A, T> Callable<T> prepareLocal(QueryType<Q, A> type, Q request, Function<A, T> toResult) {
    return typedQueries.prepare(
        type, request, reply -> toResult.apply(copier.copyIfMutable(reply, type.replies())));
  }

  private R query(C query) throws Exception {
    R answer = stateMachine.query(query);
    if (answer == null) {
      throw new IllegalStateException("StateMachine.query returned null. Answers must not be null");
    }
    return answer;
  }

  /// Rejects null, because a user's codec may ignore the nullness annotations.
  private static byte[] requireEncoded(byte[] bytes, String what) {
    if (bytes == null) {
      throw new IllegalArgumentException("the codec " + what);
    }
    return bytes;
  }
}
