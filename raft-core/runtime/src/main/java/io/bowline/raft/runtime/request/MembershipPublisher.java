package io.bowline.raft.runtime.request;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.ClientHandshakes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Sends the member addresses to each client at its handshake and whenever they change. Pushing
/// them adds no cost to requests and also reaches idle clients.
///
/// Only committed memberships are sent, because clients order them by log index and an uncommitted
/// entry may be overwritten.
///
/// The Raft stage publishes and transport threads subscribe, under one lock.
public final class MembershipPublisher {
  private final GroupId group;
  private final UserCodeGuard guard;

  /// The open connections that have completed a handshake. Its lock also guards [#published].
  private final Map<ClientHandshakes, ReplyBuffer> subscribers = new LinkedHashMap<>();

  private ClientReply.@Nullable Members published;

  public MembershipPublisher(GroupId group, UserCodeGuard guard) {
    this.group = group;
    this.guard = guard;
  }

  /// Sends the member addresses to a client connection, now and on every change until it closes.
  /// The caller must flush `replies` afterwards. Thread-safe.
  public void subscribe(ClientHandshakes connection, ReplyBuffer replies) {
    // Use a local variable, so that the cleanup lambda does not retain this publisher. The
    // connection may outlive the node.
    Map<ClientHandshakes, ReplyBuffer> all = subscribers;
    synchronized (all) {
      all.put(connection, replies);
      if (published != null) {
        replies.add(published);
      }
    }
    connection.atEnd(
        group,
        () -> {
          synchronized (all) {
            all.remove(connection);
          }
        });
  }

  /// Whether any client is connected. Thread-safe.
  public boolean hasSubscribers() {
    synchronized (subscribers) {
      return !subscribers.isEmpty();
    }
  }

  /// Publishes the newest committed membership if its addresses changed. Calls must not overlap.
  public void publish(FoundingId bootstrapId, long index, Membership membership) {
    List<String> addresses = membership.members().stream().map(Member::address).distinct().toList();
    ClientReply.Members update = new ClientReply.Members(bootstrapId, index, addresses);
    List<ReplyBuffer> recipients;
    synchronized (subscribers) {
      if (published != null && published.addresses().equals(update.addresses())) {
        return;
      }
      published = update;
      recipients = List.copyOf(subscribers.values());
    }
    for (ReplyBuffer replies : recipients) {
      replies.add(update);
      guard.call("a client's connection", replies::flush);
    }
  }
}
