/// An example transport for peers and clients, over any reliable byte stream. `StreamTransport`
/// serves a host, and `StreamClientTransport` a client. Only `TcpNetwork` uses sockets, so another
/// `Network` is all that another kind of stream needs.
///
/// It has no TLS and no authentication, and the CLI cannot connect to it.
@NullMarked
package io.bowline.raft.examples.plugins.transport;

import org.jspecify.annotations.NullMarked;
