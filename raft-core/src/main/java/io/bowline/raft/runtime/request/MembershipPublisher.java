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
 * Tells each connected client where the members are: when it greets, and unasked when that changes,
 * so that no call pays for it and a client that is idle hears it too. Only what is committed is
 * told: an index orders two lists only if neither can be overwritten.
 */
public final class MembershipPublisher {
  private final GroupId group;
  private final UserCodeGuard foreign;

  /** The connections that have greeted and not ended; it guards itself and {@code told}. */
  private final Map<Greetings, ReplyBuffer> audience = new LinkedHashMap<>();

  private ClientReply.@Nullable Members told;

  public MembershipPublisher(GroupId group, UserCodeGuard foreign) {
    this.group = group;
    this.foreign = foreign;
  }

  /** That connection has greeted, and hears until it ends; the caller flushes. Any thread. */
  public void follow(Greetings connection, ReplyBuffer replies) {
    Map<Greetings, ReplyBuffer> all = audience; // a connection may outlive this node: not `this`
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

  /** Whether a client is connected. Any thread. */
  public boolean hasAudience() {
    synchronized (audience) {
      return !audience.isEmpty();
    }
  }

  /** That membership is the newest one that is known to be committed. One thread at a time. */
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
