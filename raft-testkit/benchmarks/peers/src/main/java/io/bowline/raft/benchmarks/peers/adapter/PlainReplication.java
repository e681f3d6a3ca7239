package io.bowline.raft.benchmarks.peers.adapter;

import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Durable replication over gRPC streams, without terms, elections, sessions, snapshots or flow
/// control. It shows what the disk and gRPC alone cost.
///
/// Server 0 always leads. It sends the queued writes to both followers as one batch, and then
/// writes and fsyncs that batch itself. A follower fsyncs all queued batches together. A write is
/// acknowledged once two servers have it. A batch is its last index, followed by checksummed
/// records. Every reply is an index, and an empty request asks for the committed one.
public final class PlainReplication implements Adapter {
  private static final int MAX_BATCH_WRITES = 1_024;

  /// The queues never fill, because the client limits its outstanding writes.
  private static final int MAX_QUEUED = 1 << 16;

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException {
    Log log = new Log(Files.createDirectories(directory).resolve("log"));
    Function<StreamObserver<byte[]>, Consumer<byte[]>> role =
        number == 0 ? new Leader(log, endpoints)::accept : replies -> follow(log, replies);
    return PlainGrpc.serve(endpoints.socket(number), role);
  }

  @Override
  public Client connect(Endpoints endpoints) {
    return PlainGrpc.connect(endpoints.socket(0));
  }

  private static Consumer<byte[]> follow(Log log, StreamObserver<byte[]> replies) {
    return startBatching(batches -> {
      log.appendAndSync(batches);
      replies.onNext(PlainGrpc.encode(ByteBuffer.wrap(batches.getLast()).getLong()));
    });
  }

  /// Returns the input of a queue, whose thread passes all waiting messages to the handler.
  private static Consumer<byte[]> startBatching(Consumer<List<byte[]>> handler) {
    BlockingQueue<byte[]> queue = new LinkedBlockingQueue<>(MAX_QUEUED);
    Runnable loop =
        () -> {
          try {
            for (List<byte[]> batch = new ArrayList<>(); ; batch.clear()) {
              batch.add(queue.take());
              queue.drainTo(batch, MAX_BATCH_WRITES - 1);
              handler.accept(batch);
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        };
    new Thread(loop, "log").start();
    return queue::add;
  }

  /// Serves one client.
  private static final class Leader {
    private final Log log;
    private final List<StreamObserver<byte[]>> followers = new ArrayList<>();
    private final CRC32C checksum = new CRC32C();
    private long lastIndex;

    // Guarded by this.
    private final long[] durable = new long[Endpoints.SERVERS];
    private long committed;
    private @Nullable StreamObserver<byte[]> client;

    Leader(Log log, Endpoints endpoints) {
      this.log = log;
      for (int number : List.of(1, 2)) {
        followers.add(PlainGrpc.open(endpoints.socket(number), index -> onDurable(number, index)));
      }
    }

    synchronized Consumer<byte[]> accept(StreamObserver<byte[]> replies) {
      client = replies;
      Consumer<byte[]> queue = startBatching(this::replicate);
      return request -> {
        if (request.length == 0) {
          sendCommitted();
        } else {
          queue.accept(request);
        }
      };
    }

    private void replicate(List<byte[]> writes) {
      int bytes = Long.BYTES;
      for (byte[] write : writes) {
        bytes += 2 * Integer.BYTES + write.length;
      }
      lastIndex += writes.size();
      ByteBuffer batch = ByteBuffer.allocate(bytes).putLong(lastIndex);
      for (byte[] write : writes) {
        checksum.reset();
        checksum.update(write);
        batch.putInt(write.length).putInt((int) checksum.getValue()).put(write);
      }
      followers.forEach(follower -> follower.onNext(batch.array()));
      log.appendAndSync(List.of(batch.array()));
      onDurable(0, lastIndex);
    }

    private synchronized void onDurable(int server, long index) {
      durable[server] = index;
      long median =
          Math.max(
              Math.min(durable[0], durable[1]),
              Math.min(Math.max(durable[0], durable[1]), durable[2]));
      while (committed < median) {
        committed++;
        sendCommitted();
      }
    }

    private synchronized void sendCommitted() {
      Objects.requireNonNull(client).onNext(PlainGrpc.encode(committed));
    }
  }

  /// A preallocated file that is overwritten in a circle, so that an fsync changes no metadata.
  private static final class Log {
    private static final int BYTES = 64 << 20;

    private final FileChannel file;
    private long position;

    Log(Path path) throws IOException {
      file = FileChannel.open(Files.write(path, new byte[BYTES]), StandardOpenOption.WRITE);
      file.force(true);
    }

    void appendAndSync(List<byte[]> batches) {
      try {
        for (byte[] batch : batches) {
          position = position + batch.length > BYTES ? 0 : position;
          for (ByteBuffer rest = ByteBuffer.wrap(batch); rest.hasRemaining(); ) {
            position += file.write(rest, position);
          }
        }
        file.force(false);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
