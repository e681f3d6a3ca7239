package io.bowline.raft.runtime.request;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.Greetings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends the member addresses to each client at its handshake and whenever they change. Pushing them
 * adds no cost to requests and also reaches idle clients.
 *
 * <p>Only committed memberships are sent, because clients order them by log index and an
 * uncommitted entry may be overwritten.
 *
 * <p>The Raft stage publishes and transport threads subscribe, under one lock.
 */
public final class MembershipPublisher {
  private final GroupId group;
  private final UserCodeGuard foreign;

  /** The open connections that have completed a handshake. Its lock also guards {@link #told}. */
  private final Map<Greetings, ReplyBuffer> audience = new LinkedHashMap<>();

  private ClientReply.@Nullable Members told;

  public MembershipPublisher(GroupId group, UserCodeGuard foreign) {
    this.group = group;
    this.foreign = foreign;
  }

  /** Subscribes a connection until it closes. The caller must flush the buffer. Thread-safe. */
  public void follow(Greetings connection, ReplyBuffer replies) {
    // do not capture this: the connection may outlive the node
    Map<Greetings, ReplyBuffer> all = audience;
    synchronized (all) {
      all.put(connection, replies);
      if (told != null) {
        replies.add(told);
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

  /** Whether any client is connected. Thread-safe. */
  public boolean hasAudience() {
    synchronized (audience) {
      return !audience.isEmpty();
    }
  }

  /** Publishes the newest committed membership if its addresses changed. Calls must not overlap. */
  public void committed(FoundingId founding, long index, Membership membership) {
    List<String> addresses = membership.members().stream().map(Member::address).distinct().toList();
    ClientReply.Members news = new ClientReply.Members(founding, index, addresses);
    List<ReplyBuffer> hearers;
    synchronized (audience) {
      if (told != null && told.addresses().equals(news.addresses())) {
        return;
      }
      told = news;
      hearers = List.copyOf(audience.values());
    }
    for (ReplyBuffer replies : hearers) {
      replies.add(news);
      foreign.call("a client's connection", replies::flush);
    }
  }
}
