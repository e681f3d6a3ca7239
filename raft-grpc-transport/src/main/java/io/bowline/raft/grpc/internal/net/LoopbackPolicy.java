package io.bowline.raft.grpc.internal.net;

import com.google.common.net.InetAddresses;
import io.bowline.raft.model.Problems;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Restricts a transport to the local machine if neither {@code tls(...)} nor {@code plaintext()}
 * was called on its builder, so that forgetting TLS never exposes data to a network.
 *
 * <p>Only loopback literals and {@code localhost} are allowed. Names are never resolved, because
 * the answer could change between the check and the connection.
 */
public final class LoopbackPolicy {
  public static final String REMEDY =
      "call tls(...) on the transport builder, or plaintext() if the network is trusted";

  public static final String WARNING =
      "neither TLS nor plaintext was chosen, so the transport uses plaintext on loopback addresses"
          + " only. Any local user can read and write all data; "
          + REMEDY;

  private LoopbackPolicy() {}

  public static boolean allows(HostPort address) {
    String host = toLiteral(address).host();
    return InetAddresses.isInetAddress(host) && InetAddresses.forString(host).isLoopbackAddress();
  }

  /** Replaces {@code localhost} with the loopback literal; returns other addresses unchanged. */
  public static HostPort toLiteral(HostPort address) {
    return address.host().equalsIgnoreCase("localhost")
        ? new HostPort(InetAddress.getLoopbackAddress().getHostAddress(), address.port())
        : address;
  }

  public static void check(String field, @Nullable HostPort address, Problems problems) {
    if (address != null) {
      problems.unless(allows(address), "%s", refusal(field, address));
    }
  }

  public static String refusal(String field, HostPort address) {
    return field + " '" + address + "' is not a loopback address: " + REMEDY;
  }
}
