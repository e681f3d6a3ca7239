package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.peer.ReplicationIoResult;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.PendingRequest;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.Query;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The input queue of the node's event loop (the Raft stage).
///
/// Client requests and peer messages enter through `offer`, which enforces the limits; the caller
/// must then wake the loop. Results of the node's own work, such as completed log writes, wake the
/// loop themselves. They are never rejected, because there can be no more of them than the tasks
/// that the loop started.
///
/// Any thread may add items. Only the Raft stage removes them.
public final class Mailbox implements LogWriter.Listener {
  /// An element of the queue.
  sealed interface Item {}

  /// Proposals that one caller submitted together.
  public record Proposals(List<? extends Proposal> proposals, long bytes) implements Item {}

  /// Queries that one caller submitted together.
  public record Queries(List<? extends Query> queries) implements Item {}

  /// A peer's message.
  record Received(Message message, Incarnation sender) implements Item {
    /// The size of the entries or snapshot chunk in the message; 0 for other messages.
    long entryBytes() {
      return message instanceof Message.AppendEntries append
          ? append.entries().byteLength()
          : message instanceof Message.SnapshotChunk chunk ? chunk.bytes().length() : 0;
    }
  }

  /// An event from another part of this node, such as a completed log write, that is passed to the
  /// Raft core unchanged.
  record CoreInput(Input input) implements Item {}

  /// The result of background I/O for replication.
  record Transfer(ReplicationIoResult result) implements Item {}

  /// A membership change or a leadership transfer.
  record Admin(AdminRequests.Request request) implements Item {}

  /// A request to transfer leadership and then close the node, by the deadline at the latest.
  record Close(long deadlineNanos) implements Item {}

  /// The log has run out of disk space, or has space again.
  record DiskSpace(boolean available) implements Item {}

  /// A failed log write. The node notifies the core and then halts.
  record WriteFailed(long write, IOException cause) implements Item {}

  /// A task to run on the Raft stage.
  record Task(Runnable task) implements Item {}

  private final ConcurrentLinkedQueue<Item> items = new ConcurrentLinkedQueue<>();
  private final AtomicInteger callerItems = new AtomicInteger();
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicLong messageBytes = new AtomicLong();

  /// Bytes reserved in the host's budget, from a message's arrival until its entries are durable.
  private final AtomicLong reservedBytes = new AtomicLong();

  /// The part of [#reservedBytes] that has left the queue. Owned by the Raft stage.
  private long polledBytes;

  private final ReceiveBudget budget;
  private final RuntimeConfig config;
  private final AdmissionControl admission;
  private final LongSupplier undurableBytes;
  private final Runnable wake;
  private final Runnable wakeInline;

  /// Creates an empty mailbox.
  ///
  /// @param undurableBytes supplies the size of the entries and snapshot chunks that have left the
  ///   mailbox but are not on disk yet
  /// @param wake schedules the loop on its executor
  /// @param wakeInline like `wake`, but may run the loop on the calling thread
  public Mailbox(
      RuntimeConfig config,
      AdmissionControl admission,
      ReceiveBudget budget,
      LongSupplier undurableBytes,
      Runnable wake,
      Runnable wakeInline) {
    this.config = config;
    this.budget = budget;
    this.admission = admission;
    this.undurableBytes = undurableBytes;
    this.wake = wake;
    this.wakeInline = wakeInline;
  }

  /// Queues the proposals and returns null, or returns a refusal that names the exceeded limit.
  public @Nullable Refusal offer(Proposals waiting) {
    int count = waiting.proposals().size();
    if (count == 1 && waiting.proposals().getFirst().correctsDate) {
      // The proposals that wait for the date may fill every limit. A leader has one such at a time.
      callerItems.incrementAndGet();
      admission.admitBeyondLimits(waiting.proposals().getFirst());
      items.add(waiting);
      return null;
    }
    Refusal refusal = reserveItems(count);
    if (refusal == null) {
      refusal =
          admission.admitProposals(count, waiting.bytes() + (long) count * Frame.HEADER_BYTES);
    }
    return enqueueIfAdmitted(waiting, waiting.proposals(), refusal);
  }

  /// Queues the queries and returns null, or returns a refusal that names the exceeded limit.
  public @Nullable Refusal offer(Queries waiting) {
    int count = waiting.queries().size();
    Refusal refusal = reserveItems(count);
    if (refusal == null) {
      long bytes = 0;
      for (Query query : waiting.queries()) {
        bytes += query.heldBytes();
      }
      refusal = admission.admitReads(count, bytes);
    }
    return enqueueIfAdmitted(waiting, waiting.queries(), refusal);
  }

  private @Nullable Refusal enqueueIfAdmitted(
      Item item, List<? extends PendingRequest> requests, @Nullable Refusal limitRefusal) {
    if (limitRefusal != null) {
      callerItems.addAndGet(-requests.size());
      admission.onRefused(requests);
      return limitRefusal;
    }
    Refusal shareRefusal = admission.checkFairShare(requests, callerItems.get());
    if (shareRefusal == null) {
      items.add(item);
    } else {
      callerItems.addAndGet(-requests.size());
    }
    return shareRefusal;
  }

  /// Counts the requests as queued, even if it refuses them. The caller undoes that on any refusal.
  private @Nullable Refusal reserveItems(int count) {
    int queued = callerItems.getAndAdd(count);
    return queued + count > config.maxMailboxItems() && queued > 0
        ? new Refusal.Overloaded("maxMailboxItems", config.maxMailboxItems(), queued)
        : null;
  }

  /// Queues a peer's message, or drops it to bound memory use. Raft tolerates lost messages.
  boolean offer(Received received) {
    long bytes = received.entryBytes();
    // The byte limits do not apply to heartbeats, so a slow follower still hears from its leader.
    if (messages.incrementAndGet() > config.maxMailboxMessages()
        || (bytes > 0 && !tryReserveBytes(bytes))) {
      messages.decrementAndGet();
      admission.countDroppedMessage();
      return false;
    }
    items.add(received);
    return true;
  }

  private boolean tryReserveBytes(long bytes) {
    long waiting = messageBytes.getAndAdd(bytes) + undurableBytes.getAsLong();
    if ((waiting > 0 && waiting + bytes > config.maxReceivedBytes())
        || !budget.tryReserve(bytes, reservedBytes.get())) {
      messageBytes.addAndGet(-bytes);
      return false;
    }
    reservedBytes.addAndGet(bytes);
    return true;
  }

  /// Returns how many unacknowledged snapshot bytes the leader may send without risking a drop. The
  /// window shrinks as the host's groups queue more, but stays positive, because 0 would tell the
  /// leader that this node queues no chunks at all.
  long snapshotWindow() {
    return Math.max(1, Math.min(config.maxReceivedBytes() / 2, budget.freeBytes()));
  }

  /// Returns the bytes of handled messages to the host's budget, except for entries that a running
  /// node has yet to make durable. The Raft stage calls this after each iteration.
  void releaseHandledBytes(boolean stopped) {
    if (stopped) {
      admission.onStopped();
    }
    long released =
        stopped || polledBytes == 0 ? polledBytes : polledBytes - undurableBytes.getAsLong();
    if (released > 0) {
      polledBytes -= released;
      budget.release(released);
      reservedBytes.addAndGet(-released);
    }
  }

  /// Queues an internal item, without checking limits, and wakes the loop.
  void put(Item item) {
    items.add(item);
    wake.run();
  }

  public void post(Input input) {
    put(new CoreInput(input));
  }

  void postResult(ReplicationIoResult result) {
    put(new Transfer(result));
  }

  /// Runs the task on the Raft stage, even after the node has stopped.
  void execute(Runnable task) {
    put(new Task(task));
  }

  /// Makes the loop run one more iteration.
  void requestIteration() {
    execute(() -> {});
  }

  @Override
  public void onDurable(long write) {
    items.add(new CoreInput(new Input.Durable(write)));
    // Run the event loop on this thread if possible, because a thread switch would add to commit
    // latency.
    wakeInline.run();
  }

  @Override
  public void onProgress() {
    post(new Input.Durable(0)); // the core takes a write that is already durable for progress
  }

  @Override
  public void onWriteFailed(long write, IOException cause) {
    put(new WriteFailed(write, cause));
  }

  @Override
  public void onDiskSpaceChanged(boolean available) {
    put(new DiskSpace(available));
  }

  @Override
  public void onCompacted(long index) {
    post(new Input.Compacted(index));
  }

  public @Nullable Item poll() {
    Item item = items.poll();
    if (item instanceof Proposals proposals) {
      callerItems.addAndGet(-proposals.proposals().size());
    } else if (item instanceof Queries queries) {
      callerItems.addAndGet(-queries.queries().size());
    } else if (item instanceof Received received) {
      messages.decrementAndGet();
      messageBytes.addAndGet(-received.entryBytes());
      polledBytes += received.entryBytes();
    }
    return item;
  }

  /// Whether the queued requests may wait for more: they are fewer than wanted, and so far from the
  /// limit that waiting causes no refusal.
  boolean hasFewerRequestsThan(int wanted) {
    return callerItems.get() < Math.min(wanted, config.maxMailboxItems() / 4);
  }

  int outstandingRequests() {
    return admission.outstandingRequests();
  }

  boolean isEmpty() {
    return items.isEmpty();
  }
}
