package io.bowline.raft.grpc.internal.net;

import com.google.common.net.InetAddresses;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Resolves {@code host:port} for gRPC. It accepts every address that {@link HostPort} parses,
 * including IPv6 literals and names with underscores, which gRPC's resolver rejects.
 *
 * <p>Each lookup runs on its own thread, with at most one lookup per name in flight. An
 * unresponsive DNS server therefore ties up one thread per name and blocks nothing else.
 */
public final class AddressResolverProvider extends NameResolverProvider {
  /** Resolves a host name. May block. */
  @FunctionalInterface
  public interface LookUp {
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  private static final String SCHEME = "bowline";
  private static final String LOOPBACK_QUERY = "loopback-only";

  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "bowline-names");
            thread.setDaemon(true);
            return thread;
          });

  private static final Map<String, CompletableFuture<InetAddress[]>> RUNNING =
      new ConcurrentHashMap<>();

  private static final AtomicInteger LOOK_UPS = new AtomicInteger();

  /** The system resolver. Tests replace it. */
  public static volatile LookUp system = InetAddress::getAllByName;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new AddressResolverProvider());
  }

  private AddressResolverProvider() {}

  /** Returns the channel target for an address, optionally restricted by {@link LoopbackPolicy}. */
  public static String target(String address, boolean loopbackOnly) {
    try {
      return new URI(SCHEME, "", "/" + address, loopbackOnly ? LOOPBACK_QUERY : null, null)
          .toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("address '" + address + "' is not a valid gRPC target", e);
    }
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    return new Resolver(
        HostPort.parse("address", target.getPath().substring(1)),
        LOOPBACK_QUERY.equals(target.getQuery()));
  }

  private static final class Resolver extends NameResolver {
    private final HostPort where;
    private final boolean loopbackOnly;
    private volatile boolean isOver;

    Resolver(HostPort where, boolean loopbackOnly) {
      this.loopbackOnly = loopbackOnly;
      this.where = where;
    }

    @Override
    public String getServiceAuthority() {
      return where.toString();
    }

    @Override
    public void start(Listener2 listener) {
      // Every outgoing connection passes here, including those to addresses learned from peers.
      if (loopbackOnly && !LoopbackPolicy.allows(where)) {
        listener.onError(
            Status.UNAVAILABLE.withDescription(LoopbackPolicy.refusal("address", where)));
        return;
      }
      CompletableFuture<InetAddress[]> told =
          lookUp((loopbackOnly ? LoopbackPolicy.toLiteral(where) : where).host())
              .whenComplete(
                  (found, failure) -> {
                    if (!isOver) {
                      tell(listener, found, failure);
                    }
                  });
      assert told != null; // The future is unused because the listener also receives failures.
    }

    private void tell(
        Listener2 listener, InetAddress @Nullable [] found, @Nullable Throwable failure) {
      ResolutionResult.Builder result = ResolutionResult.newBuilder();
      if (found != null) {
        result.setAddressesOrError(StatusOr.fromValue(inTurn(found)));
      } else {
        String why = failure == null ? "the lookup returned no result" : InputBounds.text(failure);
        result.setAddressesOrError(StatusOr.fromStatus(DnsFailureLog.status(where, why)));
      }
      listener.onResult(result.build());
    }

    /**
     * Rotates the addresses on each lookup, because a connection attempt may time out before it has
     * tried them all.
     */
    private List<EquivalentAddressGroup> inTurn(InetAddress[] found) {
      List<InetAddress> turned = new ArrayList<>(Arrays.asList(found));
      Collections.rotate(turned, Math.floorMod(LOOK_UPS.getAndIncrement(), found.length));
      return turned.stream()
          .map(one -> new EquivalentAddressGroup(new InetSocketAddress(one, where.port())))
          .toList();
    }

    @Override
    public void shutdown() {
      isOver = true;
    }
  }

  private static CompletableFuture<InetAddress[]> lookUp(String host) {
    if (InetAddresses.isInetAddress(host)) {
      return CompletableFuture.completedFuture(new InetAddress[] {InetAddresses.forString(host)});
    }
    return RUNNING.computeIfAbsent(host, AddressResolverProvider::begin);
  }

  private static CompletableFuture<InetAddress[]> begin(String host) {
    CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
    THREADS.execute(
        () -> {
          try {
            InetAddress[] addresses = system.addresses(host);
            RUNNING.remove(host, found);
            found.complete(addresses);
          } catch (UnknownHostException | RuntimeException | Error e) {
            RUNNING.remove(host, found);
            found.completeExceptionally(e);
          }
        });
    return found;
  }
}
