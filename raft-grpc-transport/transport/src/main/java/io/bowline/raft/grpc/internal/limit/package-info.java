/// Owns accepted connections and the limits on their rate, number and memory. Not part of the
/// public API.
///
/// Each new connection takes a permit for its IP address (for IPv6, its /64) and returns it after
/// Bowline's handshake. An address is *known* after one successful handshake in either direction.
/// In plaintext, permits refill ten times as fast. These limits are fixed:
///
/// ```
/// Resource                             Limit                         When exceeded
/// Permits per unknown address          16, up to 64; refill 1/s      Closed before TLS
/// Permits of all unknown addresses     32; refill 4/s                Closed before TLS
/// Permits per known address            64; refill 20/s               Closed before TLS
/// Permits of all known addresses       256; refill 100/s             Closed before TLS
/// Time for a handshake                 5 s                           Closed
/// Wait for the TLS thread              1 s, if 8 others wait         Closed
/// Bytes before the first handshake     64 KiB                        Closed
/// Streams without a handshake          1,024 per connection          Stream refused
/// Streams with unread replies          128 per connection            Further streams refused
/// Settings, reset and empty frames     256; refill 100/s             Closed; costs 8 permits
/// A malformed or over 64 MiB message   Costs 8 permits, 16 frames    Stream ended; then banned
/// A non-member's unknown groups        1,024 handshakes              Stream ended
/// Opening one connection's streams     1 ms at a time                Paused for twice as long
/// Data for closed streams              32 frames at a time           Paused for 20 ms
/// Time without a stream                1 min                         Closed
/// Compressed messages                  Not accepted                  Stream ended
/// ```
///
/// Connections without a handshake may use a quarter of the connection limit per address, and half
/// of it each for all known and all unknown addresses. A ban blocks new connections from the
/// address for 30 s; existing ones stay open. After their handshake, peers and operators are
/// disconnected but not banned for bad frames or messages. Each kind of rejection produces at most
/// ten log lines a minute.
@NullMarked
package io.bowline.raft.grpc.internal.limit;

import org.jspecify.annotations.NullMarked;
