package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Faulty transports that each violate a rule about clients.
final class FaultyClientTransports {
  private FaultyClientTransports() {}

  /// Keeps a client's state after the connection has closed.
  static final class HidesClosedClients extends WithClients {
    HidesClosedClients(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void onClientClosed(ClientHandshakes client) {}
  }

  static final class CountsNoticesAsAnswers extends WithClients {
    CountsNoticesAsAnswers(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean isAnswer(ClientReply reply) {
      return true;
    }
  }

  static final class LosesReadMode extends WithClients {
    LosesReadMode(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    ClientRequest carryRequest(ClientRequest request) {
      return request instanceof ClientRequest.Query query
          ? new ClientRequest.Query(query.id(), query.group(), query.timeoutNanos(), query.query())
          : request;
    }
  }

  static final class LosesLeaderAddress extends WithClients {
    LosesLeaderAddress(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    ClientReply carryReply(ClientReply reply) {
      return reply instanceof ClientReply.Refused refused
          ? new ClientReply.Refused(refused.id(), refused.refusal(), refused.leader(), null)
          : reply;
    }
  }

  static final class DropsLargeReplies extends WithClients {
    DropsLargeReplies(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean hasRoomFor(ClientReply reply) {
      return !(reply instanceof ClientReply.Done done && done.reply().length() >= 512 << 10);
    }
  }

  static final class NeverReportsWritable extends WithClients {
    NeverReportsWritable(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean hasRoomFor(ClientRequest request) {
      return !(request instanceof ClientRequest.Query query && query.query().length() == 16 << 10);
    }
  }

  /// Connects clients to its own host, and limits their unanswered requests.
  abstract static class WithClients extends LoopbackTransport implements ClientTransportProvider {
    private static final int MAX_UNANSWERED = 1_024;

    WithClients(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    ClientRequest carryRequest(ClientRequest request) {
      return request;
    }

    ClientReply carryReply(ClientReply reply) {
      return reply;
    }

    boolean isAnswer(ClientReply reply) {
      return !reply.isUnsolicited();
    }

    boolean hasRoomFor(ClientRequest request) {
      return true;
    }

    boolean hasRoomFor(ClientReply reply) {
      return true;
    }

    void onClientClosed(ClientHandshakes client) {
      client.end();
    }

    @Override
    public ClientTransport clientTransport() {
      return new ClientTransport() {
        @Override
        public Connection connect(String address, Listener listener) {
          return new DirectConnection(listener);
        }

        @Override
        public void close() {}
      };
    }

    private final class DirectConnection implements ClientTransport.Connection, ReplySink {
      private final ClientTransport.Listener listener;
      private final ClientHandshakes handshakes = new ClientHandshakes();
      private final List<ClientRequest> waiting = new ArrayList<>();
      private long unanswered;

      DirectConnection(ClientTransport.Listener listener) {
        this.listener = listener;
      }

      @Override
      public boolean send(List<ClientRequest> batch) {
        if (!batch.stream().allMatch(WithClients.this::hasRoomFor)) {
          return false;
        }
        batch.forEach(request -> waiting.add(carryRequest(request)));
        deliverWaiting();
        return true;
      }

      private void deliverWaiting() {
        if (unanswered < MAX_UNANSWERED && !waiting.isEmpty()) {
          unanswered += waiting.size();
          List<ClientRequest> batch = List.copyOf(waiting);
          waiting.clear();
          handler().requests(batch, this);
        }
      }

      @Override
      public void reply(List<ClientReply> replies) {
        unanswered -= replies.stream().filter(WithClients.this::isAnswer).count();
        listener.replies(
            replies.stream()
                .filter(WithClients.this::hasRoomFor)
                .map(WithClients.this::carryReply)
                .toList());
        deliverWaiting();
      }

      @Override
      public Refusal checkCapacity() {
        return null;
      }

      @Override
      public ClientHandshakes handshakes() {
        return handshakes;
      }

      @Override
      public void close() {
        onClientClosed(handshakes);
      }
    }
  }
}
