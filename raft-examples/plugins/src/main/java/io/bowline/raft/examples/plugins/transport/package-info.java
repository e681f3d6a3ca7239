/**
 * An example transport for peers and clients, over any reliable byte stream. {@code
 * StreamTransport} serves a host, and {@code StreamClientTransport} a client. Only {@code
 * TcpNetwork} uses sockets, so another {@code Network} is all that another kind of stream needs.
 *
 * <p>It has no TLS and no authentication, and the CLI cannot connect to it.
 */
@NullMarked
package io.bowline.raft.examples.plugins.transport;

import org.jspecify.annotations.NullMarked;
