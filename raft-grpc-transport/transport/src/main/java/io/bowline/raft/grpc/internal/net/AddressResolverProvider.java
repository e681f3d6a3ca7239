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
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Resolves `host:port` for gRPC. It accepts every address that [HostPort] parses, including IPv6
/// literals and names with underscores, which gRPC's resolver rejects.
///
/// Each lookup runs on its own thread, with at most one lookup per name in flight. An unresponsive
/// DNS server therefore ties up one thread per name and blocks nothing else.
public final class AddressResolverProvider extends NameResolverProvider {
  /// Resolves a host name. May block.
  @FunctionalInterface
  public interface HostResolver {
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  private static final String SCHEME = "bowline";
  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("bowline-names").factory());

  private static final Map<String, CompletableFuture<InetAddress[]>> PENDING_LOOKUPS =
      new ConcurrentHashMap<>();

  /// The system resolver. Tests replace it.
  public static volatile HostResolver system = InetAddress::getAllByName;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new AddressResolverProvider());
  }

  private AddressResolverProvider() {}

  /// Returns the channel target for an address.
  public static String target(String address) {
    try {
      return new URI(SCHEME, "", "/" + address, null, null).toString();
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
    return new Resolver(HostPort.parse("address", target.getPath().substring(1)));
  }

  private static final class Resolver extends NameResolver {
    private final HostPort address;
    private volatile boolean isShutdown;

    Resolver(HostPort address) {
      this.address = address;
    }

    @Override
    public String getServiceAuthority() {
      return address.toString();
    }

    @Override
    public void start(Listener2 listener) {
      CompletableFuture<?> _ =
          lookUp(address.host())
              .whenComplete((found, failure) -> {
                try {
                  if (!isShutdown) {
                    notifyListener(listener, found, failure);
                  }
                } catch (RuntimeException | Error e) { // the future would swallow it
                  listener.onError(
                      Status.UNAVAILABLE
                          .withDescription("cannot use the addresses of " + address + ": " + e)
                          .withCause(e));
                }
              });
    }

    private void notifyListener(
        Listener2 listener, InetAddress @Nullable [] found, @Nullable Throwable failure) {
      ResolutionResult.Builder result = ResolutionResult.newBuilder();
      if (found != null) {
        result.setAddressesOrError(StatusOr.fromValue(shuffle(found)));
      } else {
        String why =
            failure == null
                ? "the lookup returned no result"
                : NetworkInputChecks.sanitize(failure);
        result.setAddressesOrError(StatusOr.fromStatus(DnsFailureLog.reportFailure(address, why)));
      }
      listener.onResult(result.build());
    }

    /// Returns the resolved IP addresses, in a random order on each lookup. Otherwise connection
    /// attempts could always time out on the first addresses and never try the rest. A rotation
    /// would not do, because it nearly always puts a silent address before the one that follows it.
    private List<EquivalentAddressGroup> shuffle(InetAddress[] found) {
      List<InetAddress> shuffled = new ArrayList<>(Arrays.asList(found));
      Collections.shuffle(shuffled, ThreadLocalRandom.current());
      return shuffled.stream()
          .map(one -> new EquivalentAddressGroup(new InetSocketAddress(one, address.port())))
          .toList();
    }

    @Override
    public void shutdown() {
      isShutdown = true;
    }
  }

  private static CompletableFuture<InetAddress[]> lookUp(String host) {
    if (InetAddresses.isInetAddress(host)) {
      return CompletableFuture.completedFuture(new InetAddress[] {InetAddresses.forString(host)});
    }
    return PENDING_LOOKUPS.computeIfAbsent(host, AddressResolverProvider::startLookup);
  }

  private static CompletableFuture<InetAddress[]> startLookup(String host) {
    CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
    THREADS.execute(() -> {
      try {
        InetAddress[] addresses = system.addresses(host);
        PENDING_LOOKUPS.remove(host, found);
        found.complete(addresses);
      } catch (UnknownHostException | RuntimeException | Error e) {
        PENDING_LOOKUPS.remove(host, found);
        found.completeExceptionally(e);
      }
    });
    return found;
  }
}
