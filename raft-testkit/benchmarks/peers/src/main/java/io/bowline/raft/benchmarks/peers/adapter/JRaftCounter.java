package io.bowline.raft.benchmarks.peers.adapter;

import com.alipay.remoting.CustomSerializerManager;
import com.alipay.remoting.DefaultCustomSerializer;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.ResponseCommand;
import com.alipay.remoting.rpc.RpcServer;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.remoting.rpc.protocol.RpcResponseCommand;
import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.RouteTable;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.BytesUtil;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// A counter on SOFAJRaft, with its default RocksDB log and Bolt transport, and with fsyncs for
/// both the log and the vote. It has no sessions and takes no snapshots. Reads use its default read
/// index, without a lease.
///
/// Three settings make it faster than its own counter example: requests bypass Hessian, they are
/// handled on the network thread, and the write buffers hold all outstanding requests.
public final class JRaftCounter implements Adapter {
  public static final List<String> JVM_FLAGS =
      List.of(
          "-Dbolt.channel_write_buf_low_water_mark=" + (4 << 20),
          "-Dbolt.channel_write_buf_high_water_mark=" + (8 << 20),
          // Otherwise Bolt writes its logs to the user's home directory.
          "-Dsofa.middleware.log.disable=true");

  private static final String GROUP = "counter";
  private static final int TIMEOUT_MILLIS = 10_000;

  /// Asks for the count. Every write is longer.
  private static final Frame QUERY = new Frame(new byte[1]);

  /// A request or a reply. A reply holds the count, which is negative after a failure.
  private static final class Frame {
    final byte[] bytes;

    Frame(byte[] bytes) {
      this.bytes = bytes;
    }

    static Frame of(long count) {
      return new Frame(ByteBuffer.allocate(Long.BYTES).putLong(count).array());
    }

    long count() {
      return ByteBuffer.wrap(bytes).getLong();
    }
  }

  /// The leader that any client found in its latest [Client#applied].
  private final AtomicReference<Endpoint> leader = new AtomicReference<>();

  public JRaftCounter() {
    CustomSerializerManager.registerCustomSerializer(Frame.class.getName(), new FrameSerializer());
  }

  private static Configuration members(Endpoints endpoints) {
    return JRaftUtils.getConfiguration(String.join(",", endpoints.addresses()));
  }

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException {
    Counter counter = new Counter();
    NodeOptions options = new NodeOptions();
    options.setFsm(counter);
    options.setLogUri(Files.createDirectories(directory).resolve("log").toString());
    options.setRaftMetaUri(directory.resolve("meta").toString());
    options.setInitialConf(members(endpoints));
    options.getRaftOptions().setSync(true);
    options.getRaftOptions().setSyncMeta(true);
    // These are the steps of SOFAJRaft's factory, which would listen on all interfaces.
    BoltRpcServer rpc =
        new BoltRpcServer(new RpcServer(Endpoints.HOST, endpoints.port(number, 0), true));
    RpcFactoryHelper.rpcFactory().ensurePipeline();
    RaftRpcServerFactory.addRaftRequestProcessors(rpc);
    RaftGroupService service =
        new RaftGroupService(
            GROUP, JRaftUtils.getPeerId(endpoints.address(number, 0)), options, rpc);
    LocalClient local = new LocalClient(service.start(false), counter);
    rpc.registerProcessor(new Processor(local));
    rpc.init(null);
    return new CounterServer(local.node()::isLeader, local, new AppendCounter(), service::shutdown);
  }

  private static final class Counter extends StateMachineAdapter {
    /// Written only by the thread that applies. Reads can complete on other threads.
    private volatile long count;

    @Override
    public void onApply(Iterator entries) {
      for (long applied = count; entries.hasNext(); entries.next()) {
        count = ++applied;
        Closure done = entries.done();
        if (done != null) {
          done.run(Status.OK());
        }
      }
    }
  }

  private record LocalClient(Node node, Counter counter) implements Client {
    /// Passes on the count after the write, or -1 after a failure.
    void write(byte[] command, LongConsumer done) {
      node.apply(new Task(ByteBuffer.wrap(command), status -> done.accept(count(status))));
    }

    /// Passes on the current count, or -1 after a failure.
    void readCount(LongConsumer done) {
      node.readIndex(
          BytesUtil.EMPTY_BYTES,
          new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
              done.accept(count(status));
            }
          });
    }

    private long count(Status status) {
      return status.isOk() ? counter.count : -1;
    }

    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      byte[] payload = Client.payload(bytes);
      return () -> {
        CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
        write(payload, count -> result.complete(outcome(count)));
        return result;
      };
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
      readCount(count -> result.complete(outcome(count)));
      return result;
    }
  }

  private static Outcome<Long> outcome(long count) {
    return count >= 0 ? Client.success(count) : new Outcome.Unknown<>("the node failed the call");
  }

  private record Processor(LocalClient local) implements RpcProcessor<Frame> {
    @Override
    public void handleRequest(RpcContext call, Frame request) {
      LongConsumer reply = count -> call.sendResponse(Frame.of(count));
      if (request.bytes.length == QUERY.bytes.length) {
        local.readCount(reply);
      } else {
        local.write(request.bytes, reply);
      }
    }

    @Override
    public String interest() {
      return Frame.class.getName();
    }

    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }

  @Override
  public Client connect(Endpoints endpoints) {
    CliClientServiceImpl service = new CliClientServiceImpl();
    service.init(new CliOptions());
    RouteTable routes = RouteTable.getInstance();
    routes.updateConfiguration(GROUP, members(endpoints));
    return new Client() {
      @Override
      public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
        Frame request = new Frame(Client.payload(bytes));
        return () -> call(request);
      }

      @Override
      public CompletableFuture<Outcome<Long>> read() {
        return call(QUERY);
      }

      private CompletableFuture<Outcome<Long>> call(Frame request) {
        CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
        try {
          service
              .getRpcClient()
              .invokeAsync(
                  leader.get(),
                  request,
                  (reply, failure) ->
                      result.complete(
                          reply instanceof Frame frame
                              ? outcome(frame.count())
                              : new Outcome.Unknown<>("the call failed: " + failure)),
                  TIMEOUT_MILLIS);
        } catch (InterruptedException | RemotingException e) {
          result.completeExceptionally(e);
        }
        return result;
      }

      @Override
      public long applied() throws Exception {
        if (!routes.refreshLeader(service, GROUP, TIMEOUT_MILLIS).isOk()) {
          throw new IOException("SOFAJRaft has no leader");
        }
        leader.set(routes.selectLeader(GROUP).getEndpoint());
        return Client.super.applied();
      }
    };
  }

  private static final class FrameSerializer extends DefaultCustomSerializer {
    @Override
    public <T extends RequestCommand> boolean serializeContent(T request, InvokeContext context) {
      request.setContent(((Frame) ((RpcRequestCommand) request).getRequestObject()).bytes);
      return true;
    }

    @Override
    public <T extends ResponseCommand> boolean serializeContent(T response) {
      response.setContent(((Frame) ((RpcResponseCommand) response).getResponseObject()).bytes);
      return true;
    }

    @Override
    public <T extends RequestCommand> boolean deserializeContent(T request) {
      ((RpcRequestCommand) request).setRequestObject(new Frame(request.getContent()));
      return true;
    }

    @Override
    public <T extends ResponseCommand> boolean deserializeContent(
        T response, InvokeContext context) {
      ((RpcResponseCommand) response).setResponseObject(new Frame(response.getContent()));
      return true;
    }
  }
}
