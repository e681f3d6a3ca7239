package io.bowline.raft.examples.plugins.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/// Byte streams over TCP, without TLS or authentication.
public final class TcpNetwork implements Network {
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  private final boolean loopbackOnly;

  /// Creates a network that listens only on loopback addresses.
  public TcpNetwork() {
    this(true);
  }

  private TcpNetwork(boolean loopbackOnly) {
    this.loopbackOnly = loopbackOnly;
  }

  /// Returns a network that listens on any address. Everyone who can reach that address can read,
  /// change and destroy the replicated state.
  public static TcpNetwork trusted() {
    return new TcpNetwork(false);
  }

  @Override
  public Listener listen(String address) throws IOException {
    InetSocketAddress local = resolve(address);
    if (loopbackOnly && !local.getAddress().isLoopbackAddress()) {
      throw new IOException(
          address
              + " is not a loopback address, and this transport has no TLS or authentication:"
              + " listen on 127.0.0.1, or use TcpNetwork.trusted()");
    }
    ServerSocketChannel server = ServerSocketChannel.open();
    try {
      // A restarted node must not wait for the connections of its last run to leave TIME_WAIT.
      server.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(local);
    } catch (IOException e) {
      server.close();
      throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
    }
    String host = address.substring(0, address.lastIndexOf(':'));
    return new TcpListener(server, host + ":" + server.socket().getLocalPort());
  }

  @Override
  public Stream connect(String address) throws IOException {
    InetSocketAddress remote = resolve(address);
    SocketChannel channel = SocketChannel.open();
    try {
      channel.socket().connect(remote, CONNECT_TIMEOUT_MILLIS);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    return toStream(channel);
  }

  private static InetSocketAddress resolve(String address) throws IOException {
    int colon = address.lastIndexOf(':');
    InetSocketAddress resolved;
    try {
      int port = Integer.parseInt(address.substring(colon + 1));
      resolved = new InetSocketAddress(address.substring(0, colon), port);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IOException("invalid address '" + address + "': use host:port", e);
    }
    if (resolved.isUnresolved()) {
      throw new UnknownHostException("cannot resolve the host of " + address);
    }
    return resolved;
  }

  private static Stream toStream(SocketChannel channel) throws IOException {
    try {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      return new TcpStream(channel, String.valueOf(channel.getRemoteAddress()));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  private record TcpListener(ServerSocketChannel server, String address) implements Listener {
    @Override
    public Stream accept() throws IOException {
      return toStream(server.accept());
    }

    @Override
    public void close() throws IOException {
      server.close();
    }
  }

  private record TcpStream(SocketChannel channel, String remote) implements Stream {
    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return channel.read(ByteBuffer.wrap(bytes, offset, length));
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
