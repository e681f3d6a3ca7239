package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import io.grpc.NameResolver;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the order in which gRPC is given the addresses of a name.
class AddressResolverProviderTest {
  private final AddressResolverProvider.HostResolver system = AddressResolverProvider.system;

  @AfterEach
  void restoreResolver() {
    AddressResolverProvider.system = system;
  }

  @Test
  void addressesOfANameComeInEveryOrderAlthoughOtherLookupsRunInStep() {
    AddressResolverProvider.system =
        _ ->
            Stream.of("127.0.0.1", "127.0.0.2", "127.0.0.3")
                .map(InetAddresses::forString)
                .toArray(InetAddress[]::new);
    Set<List<SocketAddress>> orders = new HashSet<>();

    for (int round = 0; round < 200; round++) {
      List<SocketAddress> found = resolve("members.test:1");
      assertThat(found).hasSize(3).doesNotHaveDuplicates();
      orders.add(found);
      resolve("127.0.0.4:1");
      resolve("127.0.0.5:1");
    }

    assertThat(orders).hasSize(6);
  }

  private static List<SocketAddress> resolve(String address) {
    URI target = URI.create(AddressResolverProvider.target(address));
    CompletableFuture<NameResolver.ResolutionResult> resolved = new CompletableFuture<>();
    NameResolverRegistry.getDefaultRegistry()
        .getProviderForScheme(target.getScheme())
        .newNameResolver(target, null)
        .start(
            new NameResolver.Listener2() {
              @Override
              public void onResult(NameResolver.ResolutionResult result) {
                resolved.complete(result);
              }

              @Override
              public void onError(Status error) {
                resolved.completeExceptionally(error.asException());
              }
            });
    return resolved.join().getAddressesOrError().getValue().stream()
        .flatMap(group -> group.getAddresses().stream())
        .toList();
  }
}
