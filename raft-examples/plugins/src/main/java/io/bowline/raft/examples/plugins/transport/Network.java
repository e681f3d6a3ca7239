package io.bowline.raft.examples.plugins.transport;

import java.io.Closeable;
import java.io.IOException;

/// Opens reliable, ordered, bidirectional byte streams. Implement this to run the transport over
/// something other than TCP; [TcpNetwork] is the model.
///
/// An address always has the form `host:port`, because Bowline validates members' addresses. An
/// implementation may map it to anything, such as a path. Implementations must be thread-safe.
public interface Network {
  /// Starts listening. Port 0 selects a port that is not in use.
  Listener listen(String address) throws IOException;

  /// Opens a stream. Fails within a few seconds if nothing listens at the address.
  Stream connect(String address) throws IOException;

  /// Accepts the streams that are opened to one address.
  interface Listener extends Closeable {
    /// Returns the `host:port` to connect to, with the port that was selected.
    String address();

    /// Waits for the next stream.
    Stream accept() throws IOException;

    /// Frees the address, and makes a waiting [#accept] throw.
    @Override
    void close() throws IOException;
  }

  /// One end of a stream. One thread reads while another writes, and any thread may close it.
  interface Stream extends Closeable {
    /// Waits for at least one byte. Returns how many were read, or -1 at the end of the stream.
    int read(byte[] bytes, int offset, int length) throws IOException;

    /// Writes all the bytes, and waits while the other end is not reading.
    void write(byte[] bytes, int offset, int length) throws IOException;

    /// Describes the other end, for log messages.
    String remote();

    /// Makes a waiting [#read] or [#write] throw. Idempotent, and should not block, because the
    /// peer is not dialled again until the read has ended. With TLS, close the plain socket:
    /// `SSLSocket.close` waits for a blocked write.
    @Override
    void close() throws IOException;
  }
}
