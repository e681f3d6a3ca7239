package io.bowline.raft.testkit.network;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A client transport over the [SimulatedNetwork]. Its connections deliver in order until they
/// break.
final class SimulatedClientTransport implements ClientTransport {
  private final SimulatedNetwork network;
  private final ProcessLifetime life;
  private final List<Stream> streams = new ArrayList<>();
  private final ExpiredSessionChecks sessions;

  SimulatedClientTransport(SimulatedNetwork network, ProcessLifetime life) {
    this.network = network;
    this.life = life;
    this.sessions = new ExpiredSessionChecks(network.simulation(), life.slot());
  }

  @Override
  public Connection connect(String address, Listener listener) {
    Stream stream = new Stream(network, life, address, listener, sessions);
    streams.add(stream);
    stream.dial();
    return stream;
  }

  @Override
  public void close() {
    List.copyOf(streams).forEach(Stream::close);
    streams.clear();
  }

  /// One connection from a client to a node.
  static final class Stream implements Connection, TransportHandler.ReplySink {
    private final SimulatedNetwork network;
    private final Simulation simulation;
    private final ProcessLifetime client;
    private final String address;
    private final Listener listener;
    private final SessionProgressChecks progress;
    private final ClientHandshakes handshakes = new ClientHandshakes();
    private final RetriedCommandTracker repeated;
    private final ExpiredSessionChecks sessions;
    private @Nullable SimulatedTransport node;
    private @Nullable OneWayPipe out;
    private @Nullable OneWayPipe back;
    private boolean open;
    private boolean closed;

    Stream(
        SimulatedNetwork network,
        ProcessLifetime client,
        String address,
        Listener listener,
        ExpiredSessionChecks sessions) {
      this.sessions = sessions;
      this.network = network;
      this.simulation = network.simulation();
      this.repeated = new RetriedCommandTracker(simulation.marks());
      this.client = client;
      this.address = address;
      this.listener = listener;
      this.progress = new SessionProgressChecks(simulation, client.slot());
    }

    boolean belongsTo(ProcessLifetime life) {
      return client == life || (node != null && node.life() == life);
    }

    boolean isServerDead() {
      return node != null && node.life().isDead();
    }

    private void schedule(long nanos, Runnable task) {
      simulation.at(
          simulation.now() + nanos,
          new Event(Event.Kind.CONNECTION, client) {
            @Override
            public void happen() {
              simulation.run(task);
            }

            @Override
            public String describe() {
              return "stream to " + address;
            }
          });
    }

    private void dial() {
      Integer slot = network.slotOf(address);
      if (slot == null) {
        schedule(network.randomDelayUpToSeconds(0.01), () -> end("unknown address " + address));
        return;
      }
      schedule(2 * network.delay(client.slot(), slot), () -> completeDial(slot));
    }

    private void completeDial(int slot) {
      SimulatedTransport reached = network.endpoint(slot);
      boolean cut =
          network.isBlocked(client.slot(), slot) || network.isBlocked(slot, client.slot());
      if (closed) {
        return;
      }
      // A partitioned node does not respond at all, so the connection attempt times out instead of
      // being refused.
      if (cut) {
        schedule(network.randomDelayUpToSeconds(3), () -> end(address + " does not answer"));
      } else if (reached == null || network.refuses(slot)) {
        end(address + " refused the connection");
      } else {
        node = reached;
        out = new OneWayPipe(network, client.slot(), slot);
        back = new OneWayPipe(network, slot, client.slot());
        open = true;
        network.register(this);
        // Like gRPC, so that a node also executes the requests of a dial that the client has left.
        List<ClientRequest> first = listener.takeFirstRequests();
        if (first.isEmpty() || send(first)) {
          listener.opened();
        } else {
          close();
        }
      }
    }

    @Override
    public boolean send(List<ClientRequest> batch) {
      SimulatedTransport to = node;
      OneWayPipe pipe = out;
      if (!open || to == null || pipe == null || client.isDead()) {
        return false;
      }
      sessions.onRequests(this, batch);
      progress.onRequests(batch);
      byte[] bytes = network.requests.encode(new SimulatedNetwork.RequestBatch(batch));
      if (!pipe.hasCapacity(bytes.length)) {
        schedule(network.delay(client.slot(), to.slot()), this::notifyWritable);
        return false;
      }
      pipe.sendInOrder(
          new OneWayPipe.Packet(Event.Kind.CLIENT, to.life(), bytes) {
            @Override
            void arrive() {
              deliverRequests(to, network.requests.decode(bytes()).batch());
            }

            @Override
            String type() {
              return "ClientRequest";
            }

            @Override
            String describe() {
              return network.requests.decode(bytes()).toString();
            }
          });
      if (network.faultRandom().chance(network.rates().resets)) {
        breakAfter(network.delay(client.slot(), to.slot()));
      }
      return true;
    }

    private void notifyWritable() {
      if (open) {
        listener.writable();
      }
    }

    private void deliverRequests(SimulatedTransport to, List<ClientRequest> batch) {
      TransportHandler handler = to.handler();
      repeated.onRequests(batch);
      simulation.run(() -> handler.requests(batch, this));
    }

    @Override
    public @Nullable Refusal checkCapacity() {
      return null;
    }

    @Override
    public ClientHandshakes handshakes() {
      return handshakes;
    }

    @Override
    public void reply(List<ClientReply> replies) {
      SimulatedTransport from = node;
      OneWayPipe pipe = back;
      if (!open || from == null || pipe == null || from.life().isDead()) {
        return;
      }
      for (ClientReply reply : replies) {
        if (reply instanceof ClientReply.Refused refused) {
          OverloadLimitCoverage.refused(simulation.marks(), refused.refusal());
        }
        repeated.onReply(reply);
      }
      network.observers().answered(client.slot(), replies);
      byte[] bytes = network.replies.encode(new SimulatedNetwork.ReplyBatch(replies));
      pipe.sendInOrder(
          new OneWayPipe.Packet(Event.Kind.CLIENT, client, bytes) {
            @Override
            void arrive() {
              if (open) {
                List<ClientReply> answers = network.replies.decode(bytes()).batch();
                sessions.onReplies(Stream.this, answers);
                progress.onReplies(answers);
                simulation.run(() -> listener.replies(answers));
              }
            }

            @Override
            String type() {
              return "ClientReply";
            }

            @Override
            String describe() {
              return network.replies.decode(bytes()).toString();
            }
          });
    }

    void pathChanged(int from, int to) {
      SimulatedTransport other = node;
      OneWayPipe changed = null;
      if (other != null && from == client.slot() && to == other.slot()) {
        changed = out;
      } else if (other != null && to == client.slot() && from == other.slot()) {
        changed = back;
      }
      if (changed == null) {
        return;
      }
      if (network.isBlocked(from, to)) {
        long keepAliveNanos =
            network.randomDelayUpToSeconds(network.random().nextBoolean() ? 0.5 : 8);
        simulation.world(
            simulation.now() + keepAliveNanos,
            client.slot(),
            "keep-alive",
            () -> {
              if (network.isBlocked(from, to)) {
                breakAfter(0);
              }
            });
      } else {
        changed.resume();
      }
    }

    void breakAfter(long nanos) {
      if (client.isDead()) {
        // A dead client handles no events, but the node must still see the connection end.
        simulation.world(
            simulation.now() + nanos,
            client.slot(),
            "reset",
            () -> simulation.run(handshakes::end));
      } else {
        schedule(nanos, () -> end("the connection to " + address + " broke"));
      }
    }

    private void end(String reason) {
      if (!closed) {
        closed = true;
        open = false;
        network.unregister(this);
        sessions.closed(this);
        handshakes.end();
        listener.closed(reason);
      }
    }

    @Override
    public void close() {
      schedule(0, () -> end("closed"));
    }
  }
}
