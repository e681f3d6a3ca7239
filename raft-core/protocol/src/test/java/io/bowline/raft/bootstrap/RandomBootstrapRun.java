package io.bowline.raft.bootstrap;

import io.bowline.raft.bootstrap.BootstrapFixtures.FakeLink;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Runs one bootstrap on a random schedule, in which handshake messages are delayed, reordered and
/// delivered after their connection has closed. Unlike [BootstrapModelChecker], it models each
/// message individually. A fault-free phase at the end reconnects all nodes and delivers all
/// messages.
final class RandomBootstrapRun {
  private final Random random;
  private final int size;
  private final Membership list;
  private final Node[] nodes;
  private final List<Handshake> inFlight = new ArrayList<>();
  private int streams;

  /// One process and its stored bootstrap state.
  private static final class Node {
    final int incarnation;
    final BootstrapProtocol protocol;
    final @Nullable FakeLink[] dialled;
    Founding durable;
    Founding writing = Founding.FRESH;
    boolean isWriting;
    boolean isExcluded;

    Node(int incarnation, Founding durable, BootstrapProtocol protocol, int size) {
      this.incarnation = incarnation;
      this.durable = durable;
      this.protocol = protocol;
      this.dialled = new @Nullable FakeLink[size];
    }
  }

  /// A handshake request or reply in transit. It is addressed to one process, so a node does not
  /// receive it after restarting.
  private record Handshake(
      boolean isHello,
      Node from,
      Node to,
      FakeLink line,
      int node,
      long number,
      ReplicaState senderState) {}

  RandomBootstrapRun(long seed, int size) {
    this.random = new Random(seed);
    this.size = size;
    this.list = BootstrapFixtures.list(size);
    this.nodes = new Node[size];
    for (int i = 0; i < size; i++) {
      start(i, 0, Founding.FRESH);
    }
  }

  private void start(int i, int incarnation, Founding durable) {
    ReplicaState state = BootstrapFixtures.state(i + 1, incarnation, durable, list);
    BootstrapProtocol protocol = new BootstrapProtocol(BootstrapFixtures.id(i + 1), state, list);
    nodes[i] = new Node(incarnation, durable, protocol, size);
    runEffects(i, protocol.start());
  }

  /// Runs the given number of steps with faults, then continues without faults until idle.
  void run(int steps, int wipes, int restarts) {
    int wipesLeft = wipes;
    int restartsLeft = restarts;
    for (int step = 0; step < steps; step++) {
      int i = random.nextInt(size);
      int what = random.nextInt(100);
      if (wipesLeft > 0 && random.nextInt(steps) < 4) {
        wipesLeft--;
        start(i, nodes[i].incarnation + 1, Founding.FRESH);
      } else if (restartsLeft > 0 && random.nextInt(steps) < 2) {
        restartsLeft--;
        Node old = nodes[i];
        boolean isKept = old.isWriting && random.nextBoolean();
        start(i, old.incarnation, isKept ? old.writing : old.durable);
        assertAtMostOneRecord();
      } else if (what < 6) {
        dial(i, random.nextInt(size));
      } else if (what < 8) {
        disconnect(i, random.nextInt(size));
      } else if (what < 30) {
        completeWrite(i);
      } else if (!inFlight.isEmpty()) {
        deliver(inFlight.remove(random.nextInt(inFlight.size())));
      }
    }
    settle();
  }

  private void settle() {
    closeAll();
    for (int i = 0; i < size; i++) {
      for (int j = 0; j < size; j++) {
        dial(i, j);
      }
    }
    for (int step = 0; step < 10_000; step++) {
      boolean isDone = inFlight.isEmpty();
      for (int i = 0; i < size; i++) {
        isDone &= !nodes[i].isWriting;
        completeWrite(i);
      }
      if (isDone) {
        return;
      }
      if (!inFlight.isEmpty()) {
        deliver(inFlight.removeFirst());
      }
    }
    throw new AssertionError("the handshakes did not terminate");
  }

  /// Closes all streams, including half-open ones.
  private void closeAll() {
    for (int stream = 0; stream < streams; stream++) {
      for (int i = 0; i < size; i++) {
        for (int j = 1; j <= size; j++) {
          runEffects(i, nodes[i].protocol.linkClosed(BootstrapFixtures.link(j, "s" + stream)));
        }
      }
    }
    inFlight.clear();
  }

  private void dial(int i, int j) {
    if (i != j) {
      FakeLink line = BootstrapFixtures.link(j + 1, "s" + streams++);
      nodes[i].dialled[j] = line;
      runEffects(i, nodes[i].protocol.linkOpened(line));
    }
  }

  private void disconnect(int i, int j) {
    FakeLink line = nodes[i].dialled[j];
    if (line != null) {
      nodes[i].dialled[j] = null;
      runEffects(i, nodes[i].protocol.linkClosed(line));
      runEffects(j, nodes[j].protocol.linkClosed(BootstrapFixtures.link(i + 1, line.name())));
    }
  }

  private void completeWrite(int i) {
    Node node = nodes[i];
    if (node.isWriting) {
      node.isWriting = false;
      node.durable = node.writing;
      runEffects(i, node.protocol.onWriteDurable());
      assertAtMostOneRecord();
    }
  }

  /// Delivers a message unless its receiver has died. Messages from a dead sender still arrive.
  private void deliver(Handshake message) {
    int to = index(message.to);
    if (to < 0) {
      return;
    }
    FakeLink line = BootstrapFixtures.link(message.node + 1, message.line.name());
    if (message.isHello) {
      runEffects(to, message.to.protocol.onHello(line, message.senderState));
      ReplicaState senderState = message.to.protocol.state();
      inFlight.add(
          new Handshake(
              false, message.to, message.from, message.line, to, message.number, senderState));
    } else {
      runEffects(to, message.to.protocol.onHelloReply(line, message.number, message.senderState));
    }
  }

  private int index(Node node) {
    for (int i = 0; i < size; i++) {
      if (nodes[i] == node) {
        return i;
      }
    }
    return -1;
  }

  private void runEffects(int i, List<BootstrapEffect> effects) {
    Node node = nodes[i];
    for (BootstrapEffect effect : effects) {
      if (effect instanceof BootstrapEffect.Write write) {
        if (node.isWriting || node.durable.isComplete()) {
          throw new AssertionError("concurrent write, or write after completion: " + write);
        }
        node.isWriting = true;
        node.writing = write.next();
      } else if (effect instanceof BootstrapEffect.SendHello greet) {
        FakeLink line = (FakeLink) greet.link();
        Node to = nodes[Integer.parseInt(line.peer().value().substring(1)) - 1];
        inFlight.add(new Handshake(true, node, to, line, i, greet.number(), node.protocol.state()));
      } else if (effect instanceof BootstrapEffect.Excluded) {
        node.isExcluded = true;
      }
    }
  }

  private void assertAtMostOneRecord() {
    Membership one = null;
    for (Node node : nodes) {
      if (node.durable.isComplete()) {
        if (one != null && !one.equals(node.durable.record())) {
          throw new AssertionError(
              "two different complete records: " + one + " and " + node.durable.record());
        }
        one = node.durable.record();
      }
    }
  }

  /// Returns whether each node has completed bootstrap, has been left out of the group, or is
  /// waiting for a node that was left out.
  boolean hasTerminated() {
    boolean anyExcluded = false;
    boolean anyComplete = false;
    for (Node node : nodes) {
      anyExcluded |= node.isExcluded;
      anyComplete |= node.durable.isComplete();
    }
    for (Node node : nodes) {
      boolean mayWait = node.isExcluded || (anyExcluded && !anyComplete);
      if (!node.durable.isComplete() && !mayWait) {
        return false;
      }
    }
    return true;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Node node : nodes) {
      text.append(node.protocol.status().text()).append(node.isExcluded).append('\n');
    }
    return text.toString();
  }

  /// Returns whether all nodes have completed bootstrap.
  boolean allComplete() {
    for (Node node : nodes) {
      if (!node.durable.isComplete()) {
        return false;
      }
    }
    return true;
  }
}
