package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.SerialCodec;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An application in one run: what all nodes and clients share of it, and what is known of it. */
public final class Service<C, R> {
  private final Simulation simulation;
  private final GroupId group;
  private final Served<C, R> application;
  private final SerialCodec<C> commands;
  private final GhostLog<C, R> ghost;
  private final History<C, R> history;
  private final Map<Integer, Replica<C, R>> replicas = new TreeMap<>();

  private @Nullable ReadChecks reads;

  /** The service of that group. */
  public Service(Simulation simulation, Served<C, R> application, GroupId group) {
    this.group = group;
    this.simulation = simulation;
    this.application = application;
    this.commands = new SerialCodec<>(simulation, application.commands());
    this.ghost = new GhostLog<>(simulation, application);
    this.history = new History<>(this);
  }

  public Simulation simulation() {
    return simulation;
  }

  public GroupId group() {
    return group;
  }

  public Served<C, R> application() {
    return application;
  }

  public SerialCodec<C> commands() {
    return commands;
  }

  public GhostLog<C, R> ghost() {
    return ghost;
  }

  public History<C, R> history() {
    return history;
  }

  /** What runs on a node, from one start to the next. */
  public Replica<C, R> replica(int slot) {
    Replica<C, R> fresh = application.replica();
    replicas.put(slot, fresh);
    return fresh;
  }

  /** All calls of clients, as they know them. */
  public List<ClientCall<C, R>> calls() {
    List<ClientCall<C, R>> calls = new ArrayList<>();
    for (Call<C> call : history.calls()) {
      calls.add(history.told(call));
    }
    return calls;
  }

  /** The state machines of the nodes in those slots, which serve. */
  public List<Replica<C, R>> replicas(List<Integer> slots) {
    List<Replica<C, R>> serving = new ArrayList<>();
    for (int slot : slots) {
      serving.add(Objects.requireNonNull(replicas.get(slot), "a node that serves has one"));
    }
    return serving;
  }

  /**
   * Searches the history that clients saw for an order that explains it; knows nothing of indexes
   * but as hints what to try first.
   */
  public void checkHistory() {
    Model<?, Request<C>, R> model = application.model();
    if (model != null) {
      ClientHistory.check(this, model);
    }
  }

  /** For the group whose messages are looked at. */
  public void readsAreConfirmedBy(ReadChecks seen) {
    reads = seen;
  }

  /** The node in that slot has answered a read that it was asked at that time. */
  public void read(int slot, long askedAt, ReadMode mode) {
    if (reads != null) {
      reads.read(slot, askedAt, mode);
    }
  }
}
