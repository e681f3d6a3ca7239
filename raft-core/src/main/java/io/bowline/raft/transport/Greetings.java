package io.bowline.raft.transport;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Which founding of each group the client at the other end of one connection was told (identity
 * 20): kept by the connection, for the host. Safe from any thread.
 */
public final class Greetings {
  private final Map<GroupId, FoundingId> told = new ConcurrentHashMap<>();

  private final Map<GroupId, Runnable> atEnd = new ConcurrentHashMap<>();
  private final String name;
  private volatile boolean ended;

  /** Of a new connection whose client has proved no name: nothing was told yet. */
  public Greetings() {
    this("");
  }

  /**
   * The same of a client that has: its sessions have that name, see {@link
   * io.bowline.raft.model.SessionOpening}.
   */
  public Greetings(String name) {
    this.name = name;
  }

  /** As it was proved; empty for none. */
  public String name() {
    return name;
  }

  /** The client was told so, and goes on with that group. */
  public void tell(GroupId group, FoundingId founding) {
    told.put(group, founding);
  }

  /** It asked for another one. */
  public void forget(GroupId group) {
    told.remove(group);
  }

  /** What the host does for that group when the connection has ended, in place of an earlier. */
  public void atEnd(GroupId group, Runnable forget) {
    atEnd.put(group, forget);
    if (ended) {
      forget.run();
    }
  }

  /** The transport calls this when the connection is gone; until then the host keeps it. */
  public void end() {
    ended = true;
    atEnd.values().forEach(Runnable::run);
  }

  /** What it was told last; {@code null} if it has not asked, or was refused. */
  public @Nullable FoundingId told(GroupId group) {
    return told.get(group);
  }
}
